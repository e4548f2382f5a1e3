package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

// sessionOfSize returns a JSON session of alice.
func sessionOfSize(size int) string {
	const head, tail = `{"userId":"alice","cart":"`, `"}`

	return head + strings.Repeat("x", size-len(head)-len(tail)) + tail
}

func TestASessionThatCannotBeReadHasNotEnded(t *testing.T) {
	t.Parallel()
	const key = "sess:alice-0123456789abcdefghijkl"

	for name, c := range map[string]struct {
		setting string
		spoil   func(appSessions)
		cause   string
		listing int // the status of requests for the user's subscriptions and devices meanwhile
	}{
		"too large":             {"HERALD_SESSION_REDIS_URL", func(a appSessions) { a.Client().Set(a.t.Context(), key, sessionOfSize(1<<20+1), time.Hour) }, "1 MiB", 200},
		"too large, same Redis": {"REDIS_URL", func(a appSessions) { a.Client().Set(a.t.Context(), key, sessionOfSize(1<<20+1), time.Hour) }, "1 MiB", 200},
		"a hash": {"HERALD_SESSION_REDIS_URL", func(a appSessions) {
			a.Client().HSet(a.t.Context(), "next", "userId", "alice")
			a.Client().Rename(a.t.Context(), "next", key)
		}, "WRONGTYPE", 200},
		"not permitted": {"HERALD_SESSION_REDIS_URL", func(a appSessions) { a.setRules("resetkeys", "~sess:bo*") }, "NOPERM", 503},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			app := appSessions{t, redistest.StartAlone(t, "--notify-keyspace-events", "Kgx$")}
			app.setRules("+@all", "~*", "&*")

			expo := mobiletest.NewExpo(t)
			g := gatewaytest.Start(t, gatewaytest.Settings("", append([]string{
				c.setting + "=redis://herald:secret@" + app.Addr, "HERALD_SESSION_CHECK=1s", "HERALD_PUSH_HOSTS=127.0.0.1",
				"HERALD_MOBILE_APPS_FILE=" + mobiletest.AppsFile(t, map[string]map[string]any{"expo": expo.App()}),
			}, appSessionSettings...)...)...)

			page := app.logIn(g, "alice")
			app.Client().Set(t.Context(), key, sessionOfSize(1<<20), time.Hour)

			s, _ := connect(t, g, dialOptions{header: page})
			other, _ := connect(t, g, dialOptions{header: app.logIn(g, "bo")})
			browser := subscribePushByCookie(t, g, pushtest.Start(t), page[0])
			responds(t, g.Do("POST", "/devices", fmt.Sprintf(`{"app":"expo","token":%q}`, expo.Token("alice")), page...), 200, "")

			expectLists := func(status int, part string) {
				t.Helper()
				responds(t, g.Backend("GET", "/users/alice/push/subscriptions", ""), status, part)
				responds(t, g.Backend("GET", "/users/alice/devices", ""), status, part)
			}

			c.spoil(app)
			eventually(t, "a check to name the cause", func() bool {
				_, after, _ := strings.Cut(g.Log(), "sessions of open connections cannot be checked")
				return strings.Contains(after, c.cause)
			})

			for _, path := range []string{"/inbox", "/poll?wait=0", "/events"} {
				checkProblem(t, g.Do("GET", path, "", page...), 503)
			}
			checkProblem(t, g.Do("GET", "/ws", "", append(page, upgrading...)...), 503)
			expectLists(c.listing, "")

			app.logOut("bo")
			other.expectClose(t, 4002)

			g.Publish("alice", "1")
			s.expect(t, "notification")

			if c.listing == 200 {
				responds(t, g.Do("GET", "/inbox", "", page...), 503, "1 MiB")
				pushToAlice(t, g)
				browser.Await(t, 1)
				s.expect(t, "notification")
			}

			app.setRules("~*")
			app.logIn(g, "alice")
			expectLists(200, `"id"`)

			app.logOut("alice")
			s.expectClose(t, 4002)
			expectLists(200, "[]")
		})
	}
}
