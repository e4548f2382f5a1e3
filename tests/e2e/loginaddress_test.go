package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

func TestTheLoginRouteGetsTheBrowsersAddressAndAgent(t *testing.T) {
	t.Parallel()
	const trusted = "HERALD_TRUSTED_PROXIES=127.0.0.1"

	// The user's ID shows what the route has received.
	route := func(w http.ResponseWriter, r *http.Request) {
		agent, _, _ := strings.Cut(r.UserAgent(), "/")
		fmt.Fprintf(w, `{"userId":"%s|%s"}`, agent, strings.Join(r.Header.Values("X-Forwarded-For"), "|"))
	}

	for setting, requests := range map[string]map[string]string{
		"HERALD_AUTH_FORWARD=": {"X-Forwarded-For: 127.0.0.9": "Fox|127.0.0.1", "Forwarded: for=127.0.0.9": "Fox|127.0.0.1"},
		trusted: {
			"X-Forwarded-For: 127.0.0.9":                   "Fox|127.0.0.9",
			"X-Forwarded-For: 127.0.0.7, 127.0.0.8":        "Fox|127.0.0.8",
			"X-Forwarded-For: 127.0.0.6, 127.0.0.1":        "Fox|127.0.0.6",
			"X-Forwarded-For: 2001:db8::1:2":               "Fox|2001:db8::1:2",
			"X-Forwarded-For: ::ffff:127.0.0.5":            "Fox|::ffff:127.0.0.5",
			"X-Forwarded-For: ::ffff:127.0.0.4, 127.0.0.4": "Fox|127.0.0.4",
			"X-Forwarded-For: 127.0.0.3, unknown":          "Fox|127.0.0.1",
			`Forwarded: for="[2001:db8::7]:4711"`:          "Fox|2001:db8::7",
		},
		"HERALD_AUTH_FORWARD=agent":   {"Accept: */*": "Fox|"},
		"HERALD_AUTH_FORWARD=address": {"Accept: */*": "Go-http-client|127.0.0.1"},
		"HERALD_AUTH_FORWARD=off":     {"Accept: */*": "Go-http-client|"},
	} {
		g, _ := loginNode(t, route, setting)
		for header, want := range requests {
			expectUser(t, g, want, "Cookie: app=1", "User-Agent: Fox", header)
		}
	}
}

func TestALogoutEndsPushAlthoughTheAddressAndAgentHaveChanged(t *testing.T) {
	t.Parallel()

	// Nodes that forward only cookies store subscriptions as release 0.13.0 does by default.
	for _, subscribing := range []string{"HERALD_AUTH_FORWARD=", "HERALD_AUTH_FORWARD=off"} {
		var loggedOut atomic.Bool
		route := func(w http.ResponseWriter, _ *http.Request) {
			if loggedOut.Load() {
				w.WriteHeader(http.StatusUnauthorized)
			}
			fmt.Fprint(w, `{"userId":"ana"}`)
		}

		shared := []string{"REDIS_URL=" + redistest.Start(t).URL(), "HERALD_TRUSTED_PROXIES=127.0.0.1"}
		first, _ := loginNode(t, route, append(shared, subscribing)...)
		second, _ := loginNode(t, route, shared...)

		subscription := pushtest.Start(t).Subscribe().Subscription
		responds(t, first.Do("POST", "/push/subscriptions", subscription, "Cookie: app=1", first.Origin(), "User-Agent: Fox/1", "X-Forwarded-For: 127.0.0.8"), 204, "")
		responds(t, second.Backend("GET", "/users/ana/push/subscriptions", ""), 200, `"id"`)

		loggedOut.Store(true)
		expectGet(t, second, "/inbox", 401, "Cookie: app=1", "User-Agent: Fox/2", "X-Forwarded-For: 127.0.0.9")
		responds(t, second.Backend("GET", "/users/ana/push/subscriptions", ""), 200, "[]")
	}
}
