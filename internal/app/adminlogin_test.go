package app_test

import (
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
)

var keyScopes = []string{"publish", "sessions", "online", "presence", "broadcast", "timeline", "support", "sending"}

func secretOfScope(scope string) string { return "0123456789abcdef-" + scope }

// startWithKeyPerScope has a key for each of keyScopes, and the key "all" without scopes.
func startWithKeyPerScope(t *testing.T, login string) *apptest.Gateway {
	keys := "all:" + secretOfScope("all")
	for _, scope := range keyScopes {
		keys += "," + scope + ":" + secretOfScope(scope) + ":" + scope
	}

	return apptest.Start(t, "HERALD_API_KEYS="+keys, "HERALD_ADMIN_LOGIN="+login)
}

func tokenWithScope(scope string) string {
	return gatewaytest.Token(gatewaytest.Claims{"sub": "ana", "scope": scope, "exp": time.Now().Add(time.Hour).Unix()})
}

func wasAdmitted(a gatewaytest.Answer) bool {
	return a.Status != http.StatusUnauthorized && a.Status != http.StatusForbidden
}

// adminAccess says which keys each route admits with the login off, and with the login required.
var adminAccess = []struct{ off, required, routes string }{
	{"anyone", "anyone", "GET /,GET /user,GET /failures,GET /kinds,GET /assets/key.js,GET /key.json,GET /metrics"},
	{"anyone", "all timeline support sending", "GET /stats.json,GET /nodes.json,GET /channels.json,GET /broadcasts.json"},
	{"anyone", "all timeline support", "POST /known.json"},
	{"all timeline support sending", "all timeline support sending", "GET /sending.json"},
	{"all sending", "all sending", "POST /sending/pause,POST /sending/resume,POST /sending/discard"},
	{"anyone", "all", "GET /log-level,PUT /log-level,GET /debug/pprof/,GET /debug/pprof/cmdline,GET /debug/pprof/symbol"},
	{"none all timeline support", "all timeline support", "GET /explain.json"},
	{"all timeline support", "all timeline support", "GET /failures.json,POST /search.json,GET /kinds.json"},
	{"all publish support", "all support", "POST /resend,POST /resubscribe.json,GET /repairs.json,POST /resend-missed.json"},
	{"all support", "all support", "GET /export.json"},
}

func TestAdminRoutesAdmitOnlyTheirKeys(t *testing.T) {
	t.Parallel()

	secrets := map[string]string{"none": "", "all": secretOfScope("all"), "unknown": secretOfScope("x"), "jwt": tokenWithScope("herald:support")}
	for _, scope := range keyScopes {
		secrets[scope] = secretOfScope(scope)
	}

	for _, login := range []string{"off", "required"} {
		admin := *startWithKeyPerScope(t, login)
		admin.URL = admin.AdminURL

		for _, row := range adminAccess {
			admitted := map[string]string{"off": row.off, "required": row.required}[login]

			for route := range strings.SplitSeq(row.routes, ",") {
				method, path, _ := strings.Cut(route, " ")

				for name, secret := range secrets {
					want := admitted == "anyone" || slices.Contains(strings.Fields(admitted), name)
					if path == "/key.json" {
						want = name != "unknown" && name != "jwt"
					}

					const ofLoginProxy = "Authorization: Basic YTpi"
					a := admin.Do(method, path+"?user=ana", "", "Herald-Key: "+secret, ofLoginProxy)
					if wasAdmitted(a) != want || a.Status == http.StatusNotFound || strings.Contains(a.Body, secretOfScope("")) {
						t.Errorf("login %s, %s with the key %s: %d %.200s", login, route, name, a.Status, a.Body)
					}
				}
			}
		}

		if got := admin.Do("GET", "/debug/pprof/cmdline", "", "Herald-Key: "+secrets["all"]).Body; got != os.Args[0] {
			t.Errorf("the command line is %q, want only the program", got)
		}
	}
}

func TestSupportReachesOnlyItsRoutes(t *testing.T) {
	t.Parallel()
	g := startWithKeyPerScope(t, "off")

	// Each has the other scopes that it admits.
	ofSupport := map[string]string{
		"GET /users/:user/timeline": "timeline", "GET /failures": "timeline", "POST /contacts/search": "timeline", "GET /stats/kinds": "timeline",
		"GET /sending":                  "timeline sending",
		"POST /users/:user/resubscribe": "publish", "POST /users/:user/notifications/:id/resend": "publish", "GET /users/:user/export": "",
	}

	patterns := []string{"POST /notify", "POST /notify/batch", "POST /sessions"}
	for _, route := range g.BackendRoutes() {
		if !route.AdminOnly {
			patterns = append(patterns, route.Pattern)
		}
	}

	parameter := regexp.MustCompile(`:\w+`)
	for _, pattern := range patterns {
		method, path, _ := strings.Cut(parameter.ReplaceAllString(pattern, "ana"), " ")
		check := func(name, bearer string, want bool) {
			if a := g.Do(method, path, "", "Authorization: Bearer "+bearer); wasAdmitted(a) != want {
				t.Errorf("%s with %s: %d %s", pattern, name, a.Status, a.Body)
			}
		}

		others, allowed := ofSupport[pattern]
		check("the key support", secretOfScope("support"), allowed)
		check("herald:support", tokenWithScope("herald:support"), allowed)
		check("a role called support", tokenWithScope("support"), false)
		if !allowed {
			continue
		}

		check("nothing", "", false)
		check("the user's token", gatewaytest.UserToken("ana"), false)
		check("a key without scopes", secretOfScope("all"), true)
		for _, scope := range keyScopes {
			check("the key "+scope, secretOfScope(scope), slices.Contains(strings.Fields(others), scope) || scope == "support")
		}
	}
}
