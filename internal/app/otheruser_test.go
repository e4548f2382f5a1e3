package app_test

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

// logInBothWays returns the header lines of a user's session cookie and token, by their names.
func logInBothWays(t *testing.T, g *apptest.Gateway, userID string) map[string]string {
	t.Helper()

	var session gatewaytest.Session
	g.Backend("POST", "/sessions", `{"userId":"`+userID+`"}`).Decode(t, &session)

	return map[string]string{"cookie": session.Cookie(), "token": "Authorization: Bearer " + gatewaytest.UserToken(userID)}
}

// browserPatterns returns the routes that pages may call. Only their paths allow a preflight.
func browserPatterns(g *apptest.Gateway) (patterns []string) {
	for _, path := range g.PublicPaths() {
		allowed := g.Do("TRACE", path, "").Header.Get("Allow")
		if !strings.Contains(allowed, "OPTIONS") {
			continue
		}

		for method := range strings.SplitSeq(allowed, ", ") {
			if method != "OPTIONS" && method != "HEAD" {
				patterns = append(patterns, method+" "+path)
			}
		}
	}

	return patterns
}

// Each limit would be used up several times if a rejection counted.
func TestEveryRouteForBrowsersRejectsAnotherUsersCredentials(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "HERALD_USER_REQUEST_LIMIT=3/1h", "HERALD_USER_CONNECT_LIMIT=1/1h", "HERALD_CONNECT_LIMIT=1/1h")
	credentials := logInBothWays(t, g, "bo")
	origin := "Origin: " + g.URL

	checked := 0
	for _, pattern := range browserPatterns(g) {
		method, path, _ := strings.Cut(pattern, " ")
		if strings.HasSuffix(path, "/push/replacement") || strings.HasSuffix(path, "/push/read") { // a secret in the body proves the user
			continue
		}

		for name, credential := range credentials {
			response := g.Do(method, path+"?wait=0&heraldUser=ana", "", credential, origin)
			if response.Status != http.StatusBadRequest || !strings.Contains(response.Body, `"error":"other_user"`) {
				t.Errorf("%s with a %s: %d %s", pattern, name, response.Status, response.Body)
			}
		}

		checked++
	}
	if checked < 25 {
		t.Fatalf("found only %d routes", checked)
	}

	cookie := apptest.Credential{Header: credentials["cookie"], Query: "heraldUser=ana"}
	expectGreeting(t, g, "ws", cookie, http.StatusBadRequest)

	cookie.Query = "heraldUser=bo"
	expectGreeting(t, g, "ws", cookie, http.StatusOK)

	for credential, want := range map[string]int{credentials["cookie"]: http.StatusOK, "Authorization: Bearer a.b.c": http.StatusUnauthorized} {
		response := g.Do("GET", "/inbox", "", credential)
		if response.Status != want {
			t.Errorf("a limit is used up: %d %s", response.Status, response.Body)
		}
	}
}

func expectGreeting(t *testing.T, g *apptest.Gateway, transport string, credential apptest.Credential, want int) {
	t.Helper()

	greeting, err := g.Greet(transport, credential)
	if err != nil || greeting.Status != want {
		t.Fatalf("%s: status %d, want %d: %v", transport, greeting.Status, want, err)
	}
}

func TestStreamsRejectAnotherUsersTicket(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "HERALD_USER_CONNECT_LIMIT=6/1h")

	probes := 0
	await.True(t, "the node issues tickets", func() bool {
		probes++
		greeting, err := g.Greet("ws", apptest.Credential{Query: "token=" + gatewaytest.UserToken(strconv.Itoa(probes))})

		return err == nil && greeting.Ticket != ""
	})

	for _, header := range logInBothWays(t, g, "bo") {
		greeting, err := g.Greet("ws", apptest.Credential{Header: header})
		if err != nil {
			t.Fatal(err)
		}

		for _, transport := range []string{"ws", "events", "poll"} {
			for range 7 { // more than the limit
				expectGreeting(t, g, transport, apptest.Credential{Query: "heraldUser=ana&ticket=" + greeting.Ticket}, http.StatusBadRequest)
			}

			expectGreeting(t, g, transport, apptest.Credential{Query: "heraldUser=bo&ticket=" + greeting.Ticket}, http.StatusOK)
		}
	}
}

func TestANamedUserIsComparedExactly(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t)

	for _, userID := range []string{"42", "a+b c@example.com", " a&b=c;d#e?/%41 ", strings.Repeat("é", 64)} {
		token := "Authorization: Bearer " + gatewaytest.UserToken(userID)
		named := url.QueryEscape(userID)

		for value, want := range map[string]int{named: 200, named + "0": 400, "": 400, named + "&heraldUser=bo": 400} {
			response := g.Do("GET", "/inbox?heraldUser="+value, "", token)
			if response.Status != want {
				t.Errorf("%q named as %q: %d, want %d", userID, value, response.Status, want)
			}
		}
	}
}
