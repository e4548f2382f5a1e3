package app_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
)

const (
	sendingWriters = "key:all key:sending jwt:herald:sending"
	sendingReaders = sendingWriters + " key:timeline key:support jwt:timeline jwt:herald:support"
)

// sendingRequests are valid, so that an admitted one gets 200.
var sendingRequests = []struct{ method, path, adminPath, body, admitted string }{
	{"GET", "/sending", "/sending.json", "", sendingReaders},
	{"POST", "/sending/pause", "/sending/pause", "", sendingWriters},
	{"POST", "/sending/resume", "/sending/resume", "", sendingWriters},
	{"POST", "/sending/discard", "/sending/discard", `{"workspace":"acme","kind":"assigned"}`, sendingWriters},
}

func TestSendingRoutesAdmitOnlyTheirCredentials(t *testing.T) {
	t.Parallel()
	g := startWithKeyPerScope(t, "off")

	for name, header := range everyCredential(t, g) {
		for _, r := range sendingRequests {
			want := http.StatusForbidden
			if slices.Contains(strings.Fields(r.admitted), name) {
				want = http.StatusOK
			} else if strings.HasPrefix(name, "invalid:") {
				want = http.StatusUnauthorized
			}

			a := g.Do(r.method, r.path, r.body, header, "Origin: "+g.URL)
			if a.Status != want {
				t.Errorf("%s with %s: %d %s, want %d", r.path, name, a.Status, a.Body, want)
			}
		}
	}
}

// TestAdminRoutesAdmitOnlyTheirKeys adds HERALD_ADMIN_LOGIN=required.
func TestAdminSendingRoutesAdmitOnlyTheirKeys(t *testing.T) {
	t.Parallel()
	g := startWithKeyPerScope(t, "off")
	admin := *g
	admin.URL = g.AdminURL

	for name, asBearer := range everyCredential(t, g) {
		asKey := strings.Replace(asBearer, "Authorization: Bearer ", "Herald-Key: ", 1)

		for _, r := range sendingRequests {
			isSuitableKey := strings.HasPrefix(name, "key:") && slices.Contains(strings.Fields(r.admitted), name)

			for _, header := range []string{asBearer, asKey} {
				// A proxy may add Authorization to another site's form, so it does not count in a POST.
				want := http.StatusForbidden
				if isSuitableKey && (header == asKey || r.method == "GET") {
					want = http.StatusOK
				}

				a := admin.Do(r.method, r.adminPath, r.body, header)
				if a.Status != want {
					t.Errorf("%s with %s in %.10s: %d %s, want %d", r.adminPath, name, header, a.Status, a.Body, want)
				}
			}
		}
	}
}

// everyCredential returns header lines by name. Those that a backend's route does not recognize begin with "invalid:".
func everyCredential(t *testing.T, g *apptest.Gateway) map[string]string {
	const bearer = "Authorization: Bearer "

	var session gatewaytest.Session
	g.Do("POST", "/sessions", `{"userId":"ana"}`, bearer+secretOfScope("all")).Decode(t, &session)
	if a := g.Do("GET", "/inbox", "", session.Cookie()); a.Status != http.StatusOK {
		t.Fatalf("the session is rejected: %d %s", a.Status, a.Body)
	}

	credentials := map[string]string{
		"invalid:none":       "Accept: */*",
		"invalid:unknown":    bearer + secretOfScope("x"),
		"invalid:cookie":     session.Cookie(),
		"key:all":            bearer + secretOfScope("all"),
		"jwt:user":           bearer + gatewaytest.UserToken("ana"),
		"jwt:herald:sending": bearer + tokenWithScope("herald:sending"),
		"jwt:herald:support": bearer + tokenWithScope("herald:support"),
	}
	for _, scope := range keyScopes {
		credentials["key:"+scope] = bearer + secretOfScope(scope)
		credentials["jwt:"+scope] = bearer + tokenWithScope(scope)
	}

	return credentials
}
