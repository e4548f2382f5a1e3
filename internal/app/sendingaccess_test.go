package app_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
)

// TestSendingRoutesAdmitOnlyTheirCredentials sends valid requests, so that one that is wrongly admitted has an effect.
// TestAdminRoutesAdmitOnlyTheirKeys has the admin listener's keys.
func TestSendingRoutesAdmitOnlyTheirCredentials(t *testing.T) {
	t.Parallel()
	g := startWithKeyPerScope(t, "off")
	admin := *g
	admin.URL = g.AdminURL

	credentials := everyCredential(t, g)
	const writers = "key:all key:sending jwt:herald:sending"
	const readers = writers + " key:timeline key:support jwt:timeline jwt:herald:support"

	for _, route := range []struct{ method, path, body, admitted string }{
		{"GET", "/sending", "", readers},
		{"POST", "/sending/pause", "", writers},
		{"POST", "/sending/resume", "", writers},
		{"POST", "/sending/discard", `{"workspace":"acme","kind":"assigned"}`, writers},
	} {
		for name, header := range credentials {
			want := http.StatusForbidden
			if slices.Contains(strings.Fields(route.admitted), name) {
				want = http.StatusOK
			} else if strings.HasPrefix(name, "invalid:") {
				want = http.StatusUnauthorized
			}

			a := g.Do(route.method, route.path, route.body, header, "Origin: "+g.URL)
			if a.Status != want {
				t.Errorf("%s with %s: %d %s, want %d", route.path, name, a.Status, a.Body, want)
			}

			// A proxy may add Authorization to another site's form, and a browser adds cookies.
			if route.method == "POST" && !strings.HasPrefix(header, "Herald-Key:") {
				a := admin.Do(route.method, route.path, route.body, header)
				if a.Status != http.StatusForbidden {
					t.Errorf("%s on the admin listener with %s: %d %s", route.path, name, a.Status, a.Body)
				}
			}
		}
	}
}

// everyCredential returns header lines by name. Those that do not identify a backend's caller begin with "invalid:".
func everyCredential(t *testing.T, g *apptest.Gateway) map[string]string {
	const bearer = "Authorization: Bearer "

	var session gatewaytest.Session
	g.Do("POST", "/sessions", `{"userId":"ana"}`, bearer+secretOfScope("all")).Decode(t, &session)
	if a := g.Do("GET", "/inbox", "", session.Cookie()); a.Status != http.StatusOK {
		t.Fatalf("the session is rejected: %d %s", a.Status, a.Body)
	}

	credentials := map[string]string{
		"invalid:none":         "Accept: */*",
		"invalid:unknown":      bearer + secretOfScope("x"),
		"invalid:cookie":       session.Cookie(),
		"invalid:admin-header": "Herald-Key: " + secretOfScope("all"),
		"key:all":              bearer + secretOfScope("all"),
		"jwt:user":             bearer + gatewaytest.UserToken("ana"),
		"jwt:herald:sending":   bearer + tokenWithScope("herald:sending"),
		"jwt:herald:support":   bearer + tokenWithScope("herald:support"),
	}
	for _, scope := range keyScopes {
		credentials["key:"+scope] = bearer + secretOfScope(scope)
		credentials["jwt:"+scope] = bearer + tokenWithScope(scope)
	}

	return credentials
}
