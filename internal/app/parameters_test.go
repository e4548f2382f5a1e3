package app_test

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/openapi"
)

var (
	notForBackends = regexp.MustCompile(`^/(events|poll|inbox|devices|push|preferences|sessions/current|email/unsubscribe|email/events/)`)
	pathParameter  = regexp.MustCompile(`\{\w+\}`)
)

// writeRoute is a route with a method other than GET.
type writeRoute struct {
	method, path string
	query        []string // the parameters that it documents
	takesBody    bool
}

// writeRoutes returns the routes of docs/openapi.yaml, which other tests keep equal to the route table.
func writeRoutes(t *testing.T) (routes []writeRoute) {
	t.Helper()

	document, err := openapi.Load("../../docs/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}

	paths := document.Root.Child("paths")
	for _, path := range paths.Names() {
		for _, method := range paths.Child(path).Names() {
			if method == "parameters" || method == "get" {
				continue
			}

			operation := paths.Child(path, method)
			route := writeRoute{method: strings.ToUpper(method), path: pathParameter.ReplaceAllString(path, "7")}
			route.takesBody = operation.Child("requestBody").Value != nil

			for _, parameter := range slices.Concat(paths.Child(path, "parameters").Elements(), operation.Child("parameters").Elements()) {
				if parameter.Child("in").Text() == "query" {
					route.query = append(route.query, parameter.Child("name").Text())
				}
			}

			routes = append(routes, route)
		}
	}

	return routes
}

func TestBackendsWritesRejectWhatTheirRouteDoesNotRead(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "HERALD_IGNORED_PARAMETERS=edge-id, cb")

	for _, route := range writeRoutes(t) {
		isBackend := !notForBackends.MatchString(route.path)

		credential := gatewaytest.BearerKey
		if !isBackend {
			credential = "Authorization: Bearer " + gatewaytest.UserToken("ana")
		}

		check := func(query, body string, want bool) {
			t.Helper()

			response := g.Do(route.method, route.path+"?"+query, body, credential, "Origin: "+g.URL)
			rejected := response.Status == 400 && strings.Contains(response.Body, "is not supported here, and nothing was changed")
			if rejected != want {
				t.Errorf("%s %s?%s %s: %d %s", route.method, route.path, query, body, response.Status, response.Body)
			}
		}

		for _, query := range []string{
			"dry_run", "dry_run=false", "author=bo", "auth_user=bo", "request_type=a", "cache_key=a", "idempotency_key=a", "_=1&x",
			"=1", "1764000000", "ids[]=1", "Workspace=acme", "utm=1", "cbx=1", "%ff=1", "token=" + gatewaytest.Key,
		} {
			check(query, "", isBackend)
		}

		for _, query := range []string{
			"_=1", "trace_id=1&requestId=2", "api_key=x&apiKey=x&_token=y", "subscription-key=x", "utm_source=a", "X-Amz-Date=1",
			"edge-id=1&cb=2", "&",
		} {
			check(query, "", false)
		}

		if !isBackend {
			continue
		}

		for _, name := range append([]string{"workspace", "kind", "about", "only", "wait", "noWorkspace"}, route.query...) {
			check(name+"=x", "", !slices.Contains(route.query, name))
		}

		for _, body := range []string{
			`{"author":"bo"}`, `{"workspace":"acme"}`, `{"reason":"gdpr"}`, `{"id":"7"}`, `{"x":null}`, `{"_":1}`, `kind=a`, `[]`, `["a"]`, `""`, `0`,
			`{}{"a":1}`, `nu ll`,
		} {
			check("", body, !route.takesBody)
		}

		for _, body := range []string{`{}`, "{ }\r\n", "\ufeff{}", `null`, " \n"} {
			check("", body, false)
		}
	}
}

func TestRequestWithAMisplacedParameterChangesNothing(t *testing.T) {
	t.Parallel()
	b := itemsBackend{t, apptest.Start(t)}

	b.want(400, "HERALD_IGNORED_PARAMETERS", "POST", "/notify?dry_run=1", `{"userId":"u","message":1}`)
	b.want(400, "workspace in the query", "POST", "/notify?workspace=acme", `{"userId":"u","message":1}`)
	b.want(400, "timeout needs wait=ack", "POST", "/notify?timeout=5", `{"userId":"u","message":1}`)
	b.want(200, `"unread":0`, "GET", "/users/u/inbox/counts?dry_run=1", "")

	b.want(400, "/preferences/workspaces/", "PATCH", "/users/u/preferences?workspace=acme", `{"muted":["ads"]}`)
	preferences := b.want(200, "", "GET", "/users/u/preferences", "")
	if strings.Contains(preferences, "ads") {
		t.Errorf("the preferences have changed: %s", preferences)
	}

	b.want(400, "in the body", "POST", "/users/u/resubscribe?kind=billing", "")
	b.want(400, "in the body", "POST", "/live/access?workspace=acme", `{"about":"ticket:17","deny":["u"]}`)

	id := b.publish(`"message":1,"about":"issue:1"`)
	b.want(400, "author in the body", "DELETE", "/notifications?about=issue:1", `{"author":"bo"}`)
	b.want(200, "", "GET", "/users/u/notifications/"+id, "")
}

func TestAdminListenerRejectsWhatItsRoutesDoNotRead(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t)

	admin := *g
	admin.URL = g.AdminURL
	post := func(path, body string) gatewaytest.Answer {
		return admin.Do("POST", path, body, "Herald-Key: "+gatewaytest.Key)
	}

	expectAnswer(t, post("/sending/pause?author=bo", ""), 400, "author in the query")
	expectAnswer(t, post("/sending/pause?a=1;b=2", ""), 400, "a in the query")
	expectAnswer(t, post("/sending/pause", `["acme"]`), 400, "nothing was changed")
	expectAnswer(t, post("/resubscribe.json?user=ana&kind=billing", ""), 400, "kind in the query")
	expectAnswer(t, g.Backend("GET", "/sending", ""), 200, `"paused":false`)

	expectAnswer(t, post("/resubscribe.json?user=ana", ""), 200, `"ended"`)
	expectAnswer(t, post("/sending/pause?_=1", "{}"), 200, `"paused":true`)
}

func TestOwnRoutesIgnoreTheQueryOfTheClientsURL(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t)
	b := itemsBackend{t, g}
	id := b.publish(`"message":1`)

	var session struct{ SessionID string }
	if err := json.Unmarshal([]byte(b.want(201, "", "POST", "/sessions", `{"userId":"u"}`)), &session); err != nil {
		t.Fatal(err)
	}

	want := func(status int, method, path, body string) {
		t.Helper()

		a := g.Do(method, path, body, "Cookie: sid="+session.SessionID, "Origin: "+g.URL)
		if a.Status != status || strings.Contains(a.Body, "warnings") {
			t.Errorf("%s %s: %d %s, want %d", method, path, a.Status, a.Body, status)
		}
	}

	upTo := `{"upTo":` + id + `}`
	want(400, "POST", "/inbox/read?workspace=acme", upTo)
	want(200, "POST", "/inbox/read?workspace=acme", `{"workspace":"acme"}`)
	want(200, "POST", "/inbox/ack?workspace_id=7", upTo)
	want(200, "POST", "/inbox/seen?workspace_id=7", upTo)
	want(200, "POST", "/inbox/read?workspace_id=7", upTo)
	want(200, "POST", "/inbox/state?workspace_id=7", `{"id":`+id+`,"archived":true}`)
	want(200, "DELETE", "/sessions/current?from=menu", `{"all":[1]}`)
	want(401, "GET", "/inbox", "")
}

func TestFalseFilterRemovesNoDeviceAndNamesTheRoute(t *testing.T) {
	t.Parallel()
	ios := mobiletest.NewAPNs(t)
	b := itemsBackend{t, apptest.Start(t, withApps(t, ios.App()))}

	var device struct{ ID string }
	for _, name := range []string{"watch", "tablet", "phone"} {
		body := b.want(200, "", "POST", "/users/ana/devices", `{"app":"ios","token":"`+ios.Token(name)+`"}`)
		if err := json.Unmarshal([]byte(body), &device); err != nil {
			t.Fatal(err)
		}
	}

	const advice = "DELETE /users/:user/devices/:id"
	b.want(400, advice, "DELETE", "/users/ana/devices?token="+ios.Token("phone"), "")
	b.want(400, advice, "DELETE", "/users/ana/devices", `{"token":"x"}`)
	b.want(400, advice, "DELETE", "/users/ana/devices?id=ana", "")
	for _, path := range []string{"/users/ana/devices/", "/users/ana/devices//", "/users/ana/", "/users//ana", "/api/users/ana/devices/"} {
		b.want(404, "an id may be missing", "DELETE", path, "")
	}

	b.want(400, advice, "DELETE", "/users/42/devices", `{"userId":43}`)

	b.want(200, `{"removed":1}`, "DELETE", "/users/ana/devices/"+device.ID, "")
	b.want(200, `{"removed":2}`, "DELETE", "/users/ana/devices?_=1", `{}`)
}

func TestMisspelledFilterRecallsNothing(t *testing.T) {
	t.Parallel()
	b := itemsBackend{t, apptest.Start(t)}
	id := b.publish(`"message":1,"about":"issue:1","ref":"comment:8"`)

	for _, filter := range []string{"author=bo", "reff=comment:9"} {
		b.want(400, "takes only about, ref", "DELETE", "/notifications?about=issue:1&"+filter, "")
	}
	b.want(400, "takes no query parameters", "DELETE", "/users/u?soft=1", "")

	b.want(200, "", "GET", "/users/u/notifications/"+id, "")
}

func TestMuteWithAnEndTimeIsRejected(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t)

	for prefix, credential := range map[string]string{
		"/users/ana": gatewaytest.BearerKey,
		"":           "Authorization: Bearer " + gatewaytest.UserToken("ana"),
	} {
		for _, path := range []string{"/inbox/mutes/issue:1?", "/inbox/mutes?about=issue:1&"} {
			for _, c := range []struct{ query, body, contentType string }{
				{"until=2030-01-01T00:00:00Z", "", "application/json"},
				{"", `{"until":"2030-01-01T00:00:00Z"}`, "application/json"},
				{"", `{"until":"2030-01-01T00:00:00Z"}`, "application/x-www-form-urlencoded"},
				{"", "until=2030-01-01", "application/x-www-form-urlencoded"},
			} {
				response := g.Do("PUT", prefix+path+c.query, c.body, credential, "Origin: "+g.URL, "Content-Type: "+c.contentType)
				expectAnswer(t, response, 400, "no end time")
			}
		}
	}

	expectAnswer(t, g.Backend("GET", "/users/ana/inbox/mutes", ""), 200, `"mutes":[]`)

	own := g.Do("PUT", "/inbox/mutes/issue:1", `{"until":null}`, "Authorization: Bearer "+gatewaytest.UserToken("ana"))
	expectAnswer(t, own, 200, `"muted":true`)
}

func TestOddNamesGetTheWarningsOfAPublish(t *testing.T) {
	t.Parallel()
	b := itemsBackend{t, apptest.Start(t)}

	warningsOf := func(method, path, body string) string {
		var response struct{ Warnings []string }
		_ = json.Unmarshal([]byte(b.want(200, "", method, path, body)), &response) // want has checked it

		return strings.Join(response.Warnings, "\n")
	}

	for publish, requests := range map[string][][3]string{
		`"userId":"ana "`:   {{"POST", "/live/access", `{"about":"a","deny":["ana "]}`}},
		`"userId":"ana,bo"`: {{"POST", "/live/access", `{"about":"a","deny":["x","ana,bo"],"allow":["cy,di"]}`}},
		`"userId":"u","about":"ticket:17 "`: {
			{"POST", "/live", `{"about":"ticket:17 ","message":1}`},
			{"POST", "/live/access", `{"about":"ticket:17 ","allow":["u"]}`},
			{"DELETE", "/live?about=ticket:17%20"},
			{"DELETE", "/notifications?about=ticket:17%20"},
			{"DELETE", "/users/u/notifications?about=ticket:17%20"},
			{"PUT", "/users/u/inbox/mutes?about=ticket:17%20"},
		},
		`"userId":"u","workspace":"acme,beta"`: {
			{"POST", "/live", `{"about":"a","workspace":"acme,beta","message":1}`},
			{"DELETE", "/users/u/live?workspace=acme,beta"},
			{"DELETE", "/users/u/inbox?workspace=acme,beta"},
			{"DELETE", "/users/u/workspaces/acme,beta"},
		},
		`"userId":"u","about":"b","ref":" c"`:            {{"PATCH", "/notifications?about=b&ref=%20c", `{"message":2}`}},
		`"userId":"u","scheduleKey":"due ","delay":3600`: {{"DELETE", "/users/u/scheduled?scheduleKey=due%20"}},
	} {
		want := warningsOf("POST", "/notify", `{"message":1,`+publish+`}`)

		for _, request := range requests {
			for range 3 { // a connection's later updates take another path through the server
				got := warningsOf(request[0], request[1], request[2])
				if got != want || got == "" {
					t.Errorf("%s warns %q, but a publish %q", request, got, want)
				}
			}
		}
	}
}

func TestLiveVersionIsStoredAsANumber(t *testing.T) {
	t.Parallel()
	b := itemsBackend{t, apptest.Start(t)}
	update := func(version string) string {
		return `{"about":"a","version":` + version + `,"message":"` + version + `"}`
	}

	for _, version := range []string{"-0", "3.0", "4e0", "0.5E1", "9007199254740992"} {
		b.want(200, "", "POST", "/live", update(version))
		b.want(200, `"stale":true`, "POST", "/live", update("-0.0"))
		b.want(200, `"message":"`+version+`"`, "GET", "/live?about=a", "")
	}

	for _, version := range []string{"3.5", "-1", "-1.0", "9007199254740993", "9007199254740993.0", "1e400", "true"} {
		b.want(400, "version must be an integer", "POST", "/live", update(version))
	}
}

func TestHeraldsOwnParametersCannotBeIgnored(t *testing.T) {
	t.Parallel()

	for _, name := range []string{"workspace", "ref", "noWorkspace", "utm_*"} {
		_, err := apptest.Build(t, nil, "HERALD_IGNORED_PARAMETERS=edge-id,"+name)
		if err == nil || !strings.Contains(err.Error(), "HERALD_IGNORED_PARAMETERS") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
