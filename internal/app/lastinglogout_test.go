package app_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"

	"herald/internal/app"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/openapi"
	"herald/internal/testing/redistest"
)

const everyScope = "publish sessions presence online broadcast timeline herald:support herald:sending live"

// scopedToken returns a token with every scope. It has no iat if issued is zero.
func scopedToken(userID string, issued time.Time) string {
	claims := gatewaytest.Claims{"sub": userID, "exp": time.Now().Add(time.Hour).Unix(), "scope": everyScope}
	if !issued.IsZero() {
		claims["iat"] = issued.Unix()
	}

	return gatewaytest.Token(claims)
}

func scopedBearer(userID string, issued time.Time) string {
	return "Authorization: Bearer " + scopedToken(userID, issued)
}

// expectAccess checks a token on a user's route and on a backend's.
func expectAccess(t *testing.T, g *apptest.Gateway, bearer string, asUser, asBackend int) {
	t.Helper()

	expectAnswer(t, g.Do("GET", "/inbox", "", bearer), asUser, "")
	expectAnswer(t, g.Do("GET", "/users/bo/export", "", bearer), asBackend, "")
}

func TestEveryRouteThatTakesATokenRejectsALoggedOutOne(t *testing.T) {
	t.Parallel()

	document, err := openapi.Load("../../docs/openapi.yaml") // other tests keep it equal to the route table
	if err != nil {
		t.Fatal(err)
	}

	for _, ending := range [][2]string{{"POST", "/users/agent/logout"}, {"DELETE", "/users/agent"}} {
		g := apptest.Start(t, "HERALD_JWT_BACKENDS=*", "HERALD_DEMO=off", "HERALD_ADMIN_LOGIN=required")
		token := scopedToken("agent", time.Now())
		bearer := "Authorization: Bearer " + token

		expectAccess(t, g, bearer, 200, 200)
		succeed(t, g, ending[0], ending[1], "")

		paths := document.Root.Child("paths")
		rejected := 0

		for _, path := range paths.Names() {
			for _, name := range slices.DeleteFunc(paths.Child(path).Names(), func(name string) bool { return name == "parameters" }) {
				send := func(header ...string) gatewaytest.Answer {
					return g.Do(strings.ToUpper(name), pathParameter.ReplaceAllString(path, "7"), "", append(header, "Origin: "+g.URL)...)
				}
				if path == "/ws" {
					send = func(header ...string) gatewaytest.Answer {
						return g.Do("GET", path, "", append(header, "Connection: Upgrade", "Upgrade: websocket",
							"Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==")...)
					}
				}

				response := send(bearer)
				if response.Status == 401 && strings.Contains(response.Body, "logged out") {
					rejected++
					continue
				}

				// A route that takes no token responds alike to every request.
				anonymous := send().Status
				if response.Status != anonymous || send(scopedBearer("colleague", time.Now())).Status != anonymous {
					t.Errorf("%s: %s %s: %d %.200s", ending, name, path, response.Status, response.Body)
				}
			}
		}

		if rejected < 80 {
			t.Errorf("%s: only %d routes have rejected the token", ending, rejected)
		}

		for _, pattern := range g.AdminPatterns() {
			method, path, _ := strings.Cut(strings.NewReplacer("{$}", "", "{name}", "key.js").Replace(pattern), " ")
			admin := *g
			admin.URL = g.AdminURL

			isOpen := wasAdmitted(admin.Do(method, path, ""))
			for _, header := range []string{bearer, "Herald-Key: " + token} {
				if !isOpen && wasAdmitted(admin.Do(method, path, "", header)) {
					t.Errorf("%s: the admin listener admits the token on %s", ending, pattern)
				}
			}
		}
	}
}

func TestLogoutNeverExpiresExceptForTokensWithoutIssueTime(t *testing.T) {
	t.Parallel()
	redis, clock := redistest.StartWithClock(t)
	settings := []string{"REDIS_URL=" + redis.URL(), "HERALD_JWT_BACKENDS=*"}
	g := apptest.Start(t, settings...)

	dated, undated := scopedBearer("agent", time.Now()), scopedBearer("agent", time.Time{})
	succeed(t, g, "POST", "/users/agent/logout", "")
	expectAccess(t, g, dated, 401, 401)
	expectAccess(t, g, undated, 401, 200)
	g.Stop()

	clock.Set(400 * 24 * time.Hour)
	g = apptest.Start(t, settings...)

	expectAccess(t, g, dated, 401, 401)
	expectAccess(t, g, undated, 200, 200)
	expectAccess(t, g, scopedBearer("agent", time.Now()), 200, 200)
}

func TestErasureEndsEarlierTokensAndKeepsNoID(t *testing.T) {
	t.Parallel()
	redis := redistest.StartAlone(t, "--rdbcompression", "no")
	settings := []string{"REDIS_URL=" + redis.URL(), "HERALD_JWT_BACKENDS=*"}
	g, other := apptest.Start(t, settings...), apptest.Start(t, settings...)

	for i := range 3 {
		userID := fmt.Sprint("erased-user-", i)
		earlier := scopedBearer(userID, time.Now())
		if i == 0 { // the others have never shown a token
			expectAccess(t, other, earlier, 200, 200)
		}

		await.True(t, "the erasure", func() bool { return g.Backend("DELETE", "/users/"+userID, "").Status == 200 })
		later := scopedBearer(userID, time.Now())

		for _, node := range []*apptest.Gateway{g, other} {
			expectAccess(t, node, earlier, 401, 401)
			expectAccess(t, node, later, 200, 200)
			expectAccess(t, node, scopedBearer(userID, time.Time{}), 200, 200)
		}
	}

	earlier := scopedBearer("forgotten-user", time.Now())
	await.True(t, "the erasure", func() bool { return g.Backend("DELETE", "/users/forgotten-user", "").Status == 200 })
	expectAccess(t, apptest.Start(t, settings...), earlier, 401, 401)

	rdb := redis.Client()
	for _, key := range rdb.Keys(t.Context(), "*").Val() {
		if key != "revoked" && strings.Contains(key+rdb.Dump(t.Context(), key).Val(), "forgotten-user") {
			t.Errorf("%s has the user's ID", key)
		}
	}
}

func TestErasureRemovesTheDataWhileANodeIsSilent(t *testing.T) {
	t.Parallel()

	var g *apptest.Gateway
	silentNode := module.Module{EraseStage: module.Credentials, Erase: func(context.Context, string) error {
		erased := await.Within(time.Minute, func() bool {
			inbox, _ := g.Try("GET", "/users/ana/inbox", "", gatewaytest.BearerKey)
			contact, _ := g.Try("GET", "/users/ana/contact", "", gatewaytest.BearerKey)

			return !strings.Contains(inbox.Body, "private") && !strings.Contains(contact.Body, "ana@example.com")
		})
		if !erased {
			t.Error("the data stays while the erasure waits for a node")
		}

		return api.ErrSilentNode
	}}
	g = apptest.StartWith(t, []app.Feature{only(silentNode)})

	succeed(t, g, "PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	publish(t, g, "ana", "private")
	earlier := scopedBearer("ana", time.Now())

	expectAnswer(t, g.Backend("DELETE", "/users/ana", ""), 503, "a node has not confirmed")
	expectAnswer(t, g.Do("GET", "/inbox", "", earlier), 401, "logged out")
}

func TestBackendsTokenIsNotLookedUpForEachRequest(t *testing.T) {
	t.Parallel()
	redis := miniredis.RunT(t)
	g := apptest.Start(t, "REDIS_URL=redis://"+redis.Addr(), "HERALD_JWT_BACKENDS=*")
	succeed(t, g, "POST", "/users/bo/logout", "")

	var lookups atomic.Int32
	redis.Server().SetPreHook(func(_ *server.Peer, _ string, args ...string) bool {
		if slices.Contains(args, "user:{billing}:logout1") {
			lookups.Add(1)
		}

		return false
	})

	bearer := scopedBearer("billing", time.Now())
	for range 50 {
		expectAnswer(t, g.Do("POST", "/notify", `{"userId":"ana","message":1}`, bearer), 200, "")
	}

	if n := lookups.Load(); n != 1 {
		t.Errorf("%d lookups", n)
	}
}

func TestBackendsRoutesThatNeedNoRedisWorkWithoutIt(t *testing.T) {
	t.Parallel()
	redis := redistest.StartAlone(t)
	g := apptest.Start(t, "REDIS_URL="+redis.URL(), "HERALD_JWT_BACKENDS=*")

	loggedOut := scopedBearer("agent", time.Now())
	succeed(t, g, "POST", "/users/agent/logout", "")
	redis.Kill()

	want := g.Backend("POST", "/notify", `{}`).Status
	expectAnswer(t, g.Do("POST", "/notify", `{}`, scopedBearer("billing", time.Now())), want, "userId")
	expectAnswer(t, g.Do("POST", "/notify", `{}`, loggedOut), 401, "logged out")
}
