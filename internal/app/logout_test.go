package app_test

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"

	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

const loggedOutUser = "auth0|5f"

var loggedOutPath = "/users/" + url.PathEscape(loggedOutUser)

// freshBearer returns the header for a token of loggedOutUser that is issued now, in whole seconds.
func freshBearer(scope string) string {
	now := time.Now().Unix()

	return "Authorization: Bearer " + gatewaytest.Token(gatewaytest.Claims{"sub": loggedOutUser, "iat": now, "exp": now + 3600, "scope": scope})
}

func TestLogoutRejectsTokensFromBeforeAndAcceptsTheNext(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "HERALD_JWT_BACKENDS="+loggedOutUser)

	for range 2 {
		succeed(t, g, "POST", "/sessions", `{"userId":"`+loggedOutUser+`"}`)
	}

	before := freshBearer("publish")
	answer := g.Backend("POST", loggedOutPath+"/logout", "")
	after := freshBearer("")

	if strings.TrimSpace(answer.Body) != `{"revoked":2}` {
		t.Errorf("%d %s", answer.Status, answer.Body)
	}
	expectAnswer(t, g.Do("GET", "/inbox", "", after), 200, "")
	expectAnswer(t, g.Do("GET", "/inbox", "", before), 401, "was issued (iat) before")
	expectAnswer(t, g.Do("GET", "/inbox", "", "Authorization: Bearer "+gatewaytest.UserToken(loggedOutUser)), 401, "has no iat")
	expectAnswer(t, g.Do("GET", "/inbox", "", "Authorization: Bearer "+gatewaytest.UserToken("bo")), 200, "")
	expectAnswer(t, g.Do("POST", "/notify", `{"userId":"bo","message":1}`, before), 401, "was issued (iat) before")

	succeed(t, g, "DELETE", loggedOutPath, "")
	expectAnswer(t, g.Backend("GET", loggedOutPath+"/export", ""), 200, `"loggedOutAt"`)
}

func TestLoggedOutTokenCountsTowardItsAddressesLimit(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "HERALD_CONNECT_LIMIT=1/1h")

	before := freshBearer("")
	succeed(t, g, "POST", loggedOutPath+"/logout", "")

	expectAnswer(t, g.Do("GET", "/inbox", "", before), 401, "logged out")
	expectAnswer(t, g.Do("GET", "/inbox", "", before), 429, "")
	expectAnswer(t, g.Do("GET", "/inbox", "", freshBearer("")), 200, "")
}

func TestLogoutSurvivesAnErasureAndARestart(t *testing.T) {
	t.Parallel()
	redis := "REDIS_URL=" + redistest.Start(t).URL()
	g := apptest.Start(t, redis)

	before := freshBearer("")
	succeed(t, g, "POST", loggedOutPath+"/logout", "")
	succeed(t, g, "DELETE", loggedOutPath, "")
	g.Stop()

	expectAnswer(t, apptest.Start(t, redis).Do("GET", "/inbox", "", before), 401, "logged out")
}

func TestLogoutNeedsItsScopeAndTakesNoFilter(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "HERALD_JWT_BACKENDS="+loggedOutUser)
	token := freshBearer("publish")

	expectAnswer(t, g.Do("POST", loggedOutPath+"/logout", "", token), 403, "sessions")
	expectAnswer(t, g.Backend("POST", loggedOutPath+"/logout?device=phone", ""), 400, "everywhere")
	expectAnswer(t, g.Backend("POST", loggedOutPath+"/logout", `{"deviceId":"phone"}`), 400, "everywhere")
	expectAnswer(t, g.Backend("POST", loggedOutPath+"/logout", `{"dryRun":true}`), 400, "nothing was changed")
	expectAnswer(t, g.Do("GET", "/inbox", "", token), 200, "")
}

func TestLogoutLeavesTheAppsSessionsAndSaysSo(t *testing.T) {
	t.Parallel()
	redis := miniredis.RunT(t)
	g := apptest.Start(t, "REDIS_URL=redis://"+redis.Addr(), "HERALD_SESSION_FORMAT=json")

	id := strings.Repeat("s", 32)
	_ = redis.Set("session:"+id, `{"userId":"`+loggedOutUser+`"}`)

	expectAnswer(t, g.Backend("POST", loggedOutPath+"/logout", ""), 200, `{"revoked":0,"appLoginsKept":true}`)
	expectAnswer(t, g.Do("GET", "/inbox", "", "Cookie: sid="+id), 200, "")
}

// receivers are the routes on which a user registers for push, with a body for each.
func receivers(t *testing.T) (settings []string, bodies map[string]string) {
	settings = []string{"HERALD_PUSH_HOSTS=127.0.0.1", withApps(t, mobiletest.NewAPNs(t).App())}
	bodies = map[string]string{
		"/push/subscriptions": pushtest.Start(t).Subscribe().Subscription,
		"/devices":            fmt.Sprintf(`{"app":"ios","token":%q}`, strings.Repeat("ab", 32)),
	}

	return settings, bodies
}

func TestLogoutRemovesPushSubscriptionsAndDevicesInAFullRedis(t *testing.T) {
	t.Parallel()
	redis := redistest.Start(t)
	settings, bodies := receivers(t)
	g := apptest.Start(t, append(settings, "REDIS_URL="+redis.URL())...)

	before := freshBearer("")
	succeed(t, g, "POST", "/sessions", `{"userId":"`+loggedOutUser+`"}`)
	for path, body := range bodies {
		g.Do("POST", path, body, before)
		expectAnswer(t, g.Backend("GET", loggedOutPath+path, ""), 200, `"id"`)
	}

	redistest.SetMaxMemory(t, redis.Client(), 1)
	expectAnswer(t, g.Backend("POST", loggedOutPath+"/logout", ""), 200, `"revoked":1`)

	expectAnswer(t, g.Do("GET", "/inbox", "", before), 401, "logged out")
	for path := range bodies {
		expectAnswer(t, g.Backend("GET", loggedOutPath+path, ""), 200, `:[]`)
	}
}

func TestSubscriptionThatRacesWithALogoutIsRemoved_Race(t *testing.T) {
	t.Parallel()
	settings, bodies := receivers(t)

	for path, body := range bodies {
		redis := miniredis.RunT(t)
		g := apptest.Start(t, append(settings, "REDIS_URL=redis://"+redis.Addr())...)

		// The request has passed its guard, and the logout happens before its first command for the user.
		var intercepted atomic.Bool
		var logout sync.WaitGroup
		redis.Server().SetPreHook(func(_ *server.Peer, _ string, args ...string) bool {
			if strings.Contains(strings.Join(args, " "), "auth0") && intercepted.CompareAndSwap(false, true) {
				logout.Go(func() { g.Backend("POST", loggedOutPath+"/logout", "") })
				logout.Wait()
			}

			return false
		})

		expectAnswer(t, g.Do("POST", path, body, freshBearer("")), 401, "logged out")
		expectAnswer(t, g.Backend("GET", loggedOutPath+path, ""), 200, `:[]`)
	}
}

func TestAnUnreadableLogoutMarkRemovesNoSubscription(t *testing.T) {
	t.Parallel()
	settings, bodies := receivers(t)

	for path, body := range bodies {
		redis := miniredis.RunT(t)
		g := apptest.Start(t, append(settings, "REDIS_URL=redis://"+redis.Addr())...)

		// The request has passed its guard. Another user's logout then makes the node look up marks.
		var intercepted atomic.Bool
		var failedLookups atomic.Int32
		redis.Server().SetPreHook(func(peer *server.Peer, command string, args ...string) bool {
			if !strings.Contains(strings.Join(args, " "), "auth0") {
				return false
			}

			if intercepted.CompareAndSwap(false, true) {
				g.Backend("POST", "/users/bo/logout", "")
			}

			isLookup := command == "GET" && strings.HasSuffix(args[0], ":logout1")
			if isLookup {
				failedLookups.Add(1)
				peer.WriteError("ERR unreadable")
			}

			return isLookup
		})

		if answer := g.Do("POST", path, body, freshBearer("")); answer.Status >= 300 || failedLookups.Load() == 0 {
			t.Errorf("%s: %d %s after %d failed lookups", path, answer.Status, answer.Body, failedLookups.Load())
		}
		expectAnswer(t, g.Backend("GET", loggedOutPath+path, ""), 200, `"id"`)
	}
}

func TestTokensCostNoLookupUntilTheLogoutIsUsed(t *testing.T) {
	t.Parallel()
	redis := miniredis.RunT(t)
	g := apptest.Start(t, "REDIS_URL=redis://"+redis.Addr())

	var lookups atomic.Int32
	redis.Server().SetPreHook(func(_ *server.Peer, _ string, args ...string) bool {
		if slices.ContainsFunc(args, func(arg string) bool { return strings.HasSuffix(arg, ":logout1") }) {
			lookups.Add(1)
		}

		return false
	})

	for _, transport := range []string{"ws", "events", "poll"} {
		g.Open(loggedOutUser, transport, "")
	}
	expectAnswer(t, g.Do("GET", "/inbox", "", freshBearer("")), 200, "")

	if n := lookups.Load(); n != 0 {
		t.Errorf("%d lookups", n)
	}
}
