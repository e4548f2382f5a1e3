package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
)

// expectSuspended checks that the user has one push subscription, and whether it is suspended.
func expectSuspended(t *testing.T, g *gatewaytest.Gateway, userID string, want bool) {
	t.Helper()

	list := g.Backend("GET", "/users/"+userID+"/push/subscriptions", "").Body
	if strings.Count(list, `"id"`) != 1 || strings.Contains(list, `"suspended":true`) != want {
		t.Fatalf("%s has %s, want one subscription with suspended=%t", userID, list, want)
	}
}

func TestRejectedCopyOfACookieIsNoLogout(t *testing.T) {
	t.Parallel()

	app := startWhoAmI(t)
	g, _ := node(t, app.setting, "HERALD_AUTH_TTL=1s", "HERALD_PUSH_HOSTS=127.0.0.1")
	service := pushtest.Start(t)

	// Each function connects, calls reject once it is connected, and expects 4001.
	transports := map[string]func(t *testing.T, cookie string, reject func()){
		"websocket": func(t *testing.T, cookie string, reject func()) {
			s := connectByCookie(t, g, cookie)
			reject()
			s.expectClose(t, 4001)
		},
		"events": func(t *testing.T, cookie string, reject func()) {
			s := subscribe(t, g, "/events", cookie)
			s.expect(t, "hello")
			reject()

			bye, _ := s.expect(t, "bye")
			if bye.Code != 4001 {
				t.Fatalf("the stream ended with %+v", bye)
			}
		},
		"poll": func(t *testing.T, cookie string, reject func()) {
			response := make(chan string, 1)
			go func() {
				got, _ := g.Try("GET", "/poll?since=0&wait=25", "", cookie)
				response <- got.Body
			}()

			app.awaitCalls(t, cookie, 2) // the second request is a check of the waiting poll
			reject()

			body := <-response
			if !strings.Contains(body, "4001") {
				t.Fatalf("the poll ended with %s", body)
			}
		},
	}

	for user, expectExpired := range transports {
		t.Run(user, func(t *testing.T) {
			t.Parallel()

			g := g.For(t)
			old := app.set("old="+user, user)
			browser := subscribePushByCookie(t, g, service, old)

			expectExpired(t, old, func() { app.set("old="+user, "") })
			expectSuspended(t, g, user, true)

			current := app.set("current="+user, user)
			connectByCookie(t, g, current).alive(t)
			expectSuspended(t, g, user, true)

			g.Do("POST", "/push/subscriptions", browser.Subscription, current, g.Origin())
			expectSuspended(t, g, user, false)
		})
	}
}

func TestLoginCheckSaysThatItIsNoPageView(t *testing.T) {
	t.Parallel()

	g, _ := loginNode(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"userId":%q}`, r.Header.Get("X-Requested-With"))
	})

	expectUser(t, g, "XMLHttpRequest", "Cookie: app=1")
}
