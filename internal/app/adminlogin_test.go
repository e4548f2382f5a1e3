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
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

var keyScopes = []string{"publish", "sessions", "online", "presence", "broadcast", "timeline", "support", "sending", "live"}

func secretOfScope(scope string) string { return "0123456789abcdef-" + scope }

// startWithKeyPerScope has a key for each of keyScopes, and the key "all" without scopes.
func startWithKeyPerScope(t *testing.T, login string) *apptest.Gateway {
	keys := "all:" + secretOfScope("all")
	for _, scope := range keyScopes {
		keys += "," + scope + ":" + secretOfScope(scope) + ":" + scope
	}

	return apptest.Start(t, "HERALD_API_KEYS="+keys, "HERALD_ADMIN_LOGIN="+login, "HERALD_DEMO=off", "HERALD_JWT_BACKENDS=*")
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
	{"all timeline support sending", "all timeline support sending", "GET /sending.json"},
	{"all sending", "all sending", "POST /sending/pause,POST /sending/resume,POST /sending/discard"},
	{"anyone", "all", "GET /log-level"},
	{"all", "all", "PUT /log-level,GET /debug/pprof/,GET /debug/pprof/heap,GET /debug/pprof/cmdline,GET /debug/pprof/symbol"},
	{"all", "all", "GET /debug/pprof/profile,GET /debug/pprof/trace"},
	{"all timeline support", "all timeline support", "GET /explain.json,POST /known.json,GET /failures.json,GET /missed.json,POST /search.json,GET /kinds.json"},
	{"all support", "all support", "POST /resend,POST /resubscribe.json,GET /repairs.json,POST /resend-missed.json,GET /export.json"},
}

func TestEveryAdminRouteIsInTheAccessTable(t *testing.T) {
	t.Parallel()

	var listed []string
	for _, row := range adminAccess {
		listed = append(listed, strings.Split(row.routes, ",")...)
	}

	example := strings.NewReplacer("{$}", "", "{name}", "key.js")
	for _, pattern := range apptest.Start(t, everything...).AdminPatterns() {
		if !slices.Contains(listed, example.Replace(pattern)) {
			t.Errorf("add %s to adminAccess", pattern)
		}
	}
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

					query := "?user=ana"
					if path == "/debug/pprof/profile" {
						query = "?seconds=1"
					}

					const ofLoginProxy = "Authorization: Basic YTpi"
					a := admin.Do(method, path+query, "", "Herald-Key: "+secret, ofLoginProxy)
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

func TestTheDemoNeedsNoKey(t *testing.T) {
	t.Parallel()

	const (
		reads   = "GET /explain.json?user=ana,GET /failures.json,GET /sending.json,GET /debug/pprof/heap,PUT /log-level"
		actions = "POST /sending/pause,POST /resubscribe.json?user=ana,GET /export.json?user=ana"
	)

	for name, c := range map[string]struct {
		settings       []string
		reads, actions bool
	}{
		"embedded":       {nil, true, true},
		"stored data":    {[]string{"HERALD_DEMO=on", "REDIS_URL=" + redistest.Start(t).URL()}, true, false},
		"login required": {[]string{"HERALD_ADMIN_LOGIN=required"}, false, false},
		"public":         {[]string{"HERALD_TRUSTED_PROXIES=127.0.0.1", "REDIS_URL=" + redistest.Start(t).URL()}, false, false},
	} {
		admin := *apptest.Start(t, c.settings...)
		admin.URL = admin.AdminURL

		for routes, want := range map[string]bool{reads: c.reads, actions: c.actions} {
			for route := range strings.SplitSeq(routes, ",") {
				method, path, _ := strings.Cut(route, " ")
				if a := admin.Do(method, path, ""); wasAdmitted(a) != want {
					t.Errorf("%s, %s: %d %.200s", name, route, a.Status, a.Body)
				}
			}
		}

		if a := admin.Do("POST", "/sending/pause", "", "Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: document"); wasAdmitted(a) {
			t.Errorf("%s: another site's form got %d", name, a.Status)
		}
	}
}

func TestBroadcastsAreNamedOnlyToKeysThatMayLookUsersUp(t *testing.T) {
	t.Parallel()
	g := startWithKeyPerScope(t, "off")
	admin := *g
	admin.URL = g.AdminURL

	const toTopic = `"topics":["user:ana"],"workspace":"ana-home","about":"patient:ana","ref":"result:ana"`
	for _, audience := range []string{toTopic + `,"delay":"1h"`, toTopic, `"everyone":true`} {
		body := "{" + audience + `,"kind":"ana.lab","message":"Hi"}`
		expectAnswer(t, g.Do("POST", "/notify", body, "Authorization: Bearer "+secretOfScope("all")), 200, `"broadcast"`)
	}

	list := func(secret string) string { return admin.Do("GET", "/broadcasts.json", "", "Herald-Key: "+secret).Body }
	await.True(t, "the finished broadcast", func() bool { return strings.Contains(list(""), `"finished":[{`) })

	for _, secret := range []string{"", secretOfScope("sending"), secretOfScope("publish"), secretOfScope("x")} {
		if body := list(secret); strings.Contains(body, "ana") || strings.Count(body, `"state"`) < 3 {
			t.Errorf("the key %q got %s, want three broadcasts without names", secret, body)
		}
	}

	if body := list(secretOfScope("timeline")); strings.Count(body, `"topics":["user:ana"]`) != 2 {
		t.Errorf("a key with the scope timeline got %s", body)
	}
}

func TestTheDashboardShowsOnlyTheMessageOfAWarning(t *testing.T) {
	t.Parallel()
	g := startWithKeyPerScope(t, "off")
	admin := *g
	admin.URL = g.AdminURL

	g.Log().With("user", "u-4711").Warn("a message was not sent", "error", "no mailbox for u-4711")

	for _, secret := range []string{"", secretOfScope("sending")} {
		expectAnswer(t, admin.Do("GET", "/stats.json", "", "Herald-Key: "+secret), 200, `"text":"a message was not sent"`)
		if body := admin.Do("GET", "/nodes.json", "", "Herald-Key: "+secret).Body; strings.Contains(body, "u-4711") {
			t.Errorf("the key %q got %s", secret, body)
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
