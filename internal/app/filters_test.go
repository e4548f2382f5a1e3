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

// falseFilters has examples of each way to ask for less.
var falseFilters = map[string][]string{
	"dry":       {"dry_run", "dryRun=true"},
	"part":      {"_=1&except=2", "channel=email", "except_admins=true", "adminsOnly=1"},
	"event":     {"eventId=8"},
	"recipient": {"userId=ben", "topic=a", "ids[]=1", "id=8"},
	"item": {
		"kind=a", "kind=", "olderThan=1d", "filter[x]=1", "filterBy=a", "from=2026-01-01", "collapseKey=a", "groupkey=a",
		"categories=a", "statuses=a", "severity=info", "message=8", "messages=8,9", "messageId=8",
	},
	"workspace":    {"workspace_id=8", "tenant=acme", "workspace_name=a"},
	"address":      {"email=a@example.com", "phone=1"},
	"subscription": {"subscription_id=8", "deviceid=1", "pushtoken=x"},
	"token":        {"token=x"},
	"device":       {"platform=ios", "fcm=x"},
	"trait":        {"ip=127.0.0.1", "user_agent=x"},
	"context":      {"locale=en", "client_id=1", "actor=admin", "actorUserId=1", "from=menu", "ticket_id=1", "dry_run=false"},
}

// rejectedFilters has every write of a backend, with the falseFilters that would make it delete or mark too much.
var rejectedFilters = map[string]string{
	"DELETE /users/{user}":                                   "dry part recipient item workspace device subscription",
	"DELETE /users/{user}/devices":                           "dry part recipient item workspace device trait subscription token",
	"DELETE /users/{user}/sessions":                          "dry part recipient item workspace device trait subscription token",
	"POST /users/{user}/logout":                              "dry part recipient item workspace device trait subscription token",
	"DELETE /users/{user}/push/subscriptions":                "dry part recipient item workspace device trait subscription token",
	"DELETE /users/{user}/contact":                           "dry part recipient item workspace address",
	"DELETE /topics/{topic}":                                 "dry part recipient item workspace address subscription token",
	"POST /users/{user}/inbox/read":                          "dry part recipient item workspace",
	"DELETE /users/{user}/inbox":                             "dry part recipient item event",
	"DELETE /users/{user}/notifications":                     "dry part recipient item workspace event",
	"DELETE /notifications":                                  "dry part recipient item workspace event",
	"PATCH /notifications":                                   "dry part recipient item workspace event",
	"DELETE /users/{user}/workspaces/{workspace}":            "dry part recipient item event",
	"DELETE /workspaces/{workspace}":                         "dry part recipient item",
	"DELETE /live":                                           "dry part recipient item workspace",
	"DELETE /users/{user}/live":                              "dry part recipient item workspace",
	"POST /live":                                             "",
	"POST /live/access":                                      "",
	"PUT /workspaces/{workspace}":                            "",
	"PUT /users/{user}/preferences/workspaces/{workspace}":   "",
	"PATCH /users/{user}/preferences/workspaces/{workspace}": "",
	"DELETE /users/{user}/inbox/mutes/{about}":               "dry",
	"DELETE /users/{user}/inbox/mutes":                       "dry",
	"PUT /users/{user}/inbox/mutes":                          "",
	"PUT /users/{user}/inbox/mutes/{about}":                  "",
	"DELETE /users/{user}/notifications/{id}":                "dry part event",
	"DELETE /broadcasts/{id}":                                "dry part recipient event",
	"PATCH /broadcasts/{id}":                                 "dry part recipient",
	"DELETE /users/{user}/scheduled":                         "dry part recipient item workspace",
	"DELETE /scheduled/{id}":                                 "dry",
	"DELETE /sessions/{handle}":                              "dry",
	"DELETE /users/{user}/devices/{id}":                      "dry",
	"DELETE /users/{user}/push/subscriptions/{id}":           "dry",
	"DELETE /users/{user}/preferences/cache":                 "dry",
	"POST /users/{user}/inbox/state":                         "dry",
	"POST /topics/{topic}/members":                           "dry",
	"POST /users/{user}/resubscribe":                         "dry part workspace",
	"POST /sending/discard":                                  "dry part recipient item workspace",
	"POST /sending/pause":                                    "dry part recipient item workspace",
	"POST /sending/resume":                                   "dry part recipient item workspace",
	"POST /contacts/search":                                  "",
	"POST /notify":                                           "",
	"POST /notify/batch":                                     "",
	"POST /presence":                                         "",
	"POST /sessions":                                         "",
	"PATCH /sessions/{handle}":                               "",
	"POST /email/events":                                     "",
	"POST /users/{user}/devices":                             "",
	"PUT /users/{user}/contact":                              "",
	"PUT /users/{user}/preferences":                          "",
	"PATCH /users/{user}/preferences":                        "",
	"PATCH /users/{user}/notifications/{id}":                 "",
	"POST /users/{user}/notifications/{id}/resend":           "",
}

var (
	notForBackends = regexp.MustCompile(`^/(events|poll|inbox|devices|push|preferences|sessions/current|email/unsubscribe|email/events/)`)
	pathParameter  = regexp.MustCompile(`\{\w+\}`)
)

// Other tests keep docs/openapi.yaml equal to the route table.
func TestFalseFiltersAreRejectedOnlyWhereTheyWouldChangeTooMuch(t *testing.T) {
	t.Parallel()

	document, err := openapi.Load("../../docs/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}

	g := apptest.Start(t)
	paths := document.Root.Child("paths")
	for _, path := range paths.Names() {
		for _, name := range paths.Child(path).Names() {
			if name == "parameters" || name == "get" {
				continue
			}

			method := strings.ToUpper(name)
			rejected, listed := rejectedFilters[method+" "+path]
			credential := gatewaytest.BearerKey

			switch {
			case notForBackends.MatchString(path):
				credential = "Authorization: Bearer " + gatewaytest.UserToken("ana")
			case !listed:
				t.Errorf("add %s %s to rejectedFilters", method, path)
			default:
				checkWarningsAreDocumented(t, paths.Child(path, name))
			}

			checkFalseFilters(t, g, method, pathParameter.ReplaceAllString(path, "7"), credential, strings.Fields(rejected))
		}
	}
}

func checkWarningsAreDocumented(t *testing.T, operation openapi.Node) {
	t.Helper()

	for _, status := range operation.Child("responses").Names() {
		schema := operation.Child("responses", status, "content", "application/json", "schema")
		if status[0] == '2' && schema.Child("oneOf").Value == nil && schema.Child("properties", "warnings").Value == nil {
			t.Errorf("the %s of %s has no warnings", status, operation.Child("operationId").Text())
		}
	}
}

func checkFalseFilters(t *testing.T, g *apptest.Gateway, method, path, credential string, rejected []string) {
	t.Helper()

	check := func(query, body string, wantRejected bool) {
		t.Helper()

		a := g.Do(method, path+"?"+query, body, credential, "Origin: "+g.URL)
		got := a.Status == 400 && strings.Contains(a.Body, "nothing was changed")
		if got != wantRejected {
			t.Errorf("%s %s?%s %s: %d %s", method, path, query, body, a.Status, a.Body)
		}
	}

	isBackendDelete := method == "DELETE" && credential == gatewaytest.BearerKey
	for class, queries := range falseFilters {
		for _, query := range queries {
			hasKind := strings.HasSuffix(path, "/notifications") && strings.HasPrefix(query, "kind=")
			if !hasKind {
				check(query, "", isBackendDelete || slices.Contains(rejected, class))
			}

			// A form needs a value, and "message" in a body is the content of an edit.
			if method == "DELETE" && strings.Contains(query, "=") && !strings.HasPrefix(query, "message=") {
				check("", query, slices.Contains(rejected, class))
			}
		}
	}

	for _, query := range []string{
		"_=1", "trace_id=1&requestId=2", "utm_id=1", "reason=left", "api_key=x&_token=y", "subscription-key=x",
		"returnTo=/&redirect_url=/", "client-request-id=1", "&",
	} {
		check(query, "", false)
	}

	for _, query := range []string{"author=bo", "reff=comment:9", "_=1&x", "=1", "1764000000", "cb=1&t=2", "token=" + gatewaytest.Key} {
		check(query, "", isBackendDelete)
	}

	if method != "DELETE" {
		return
	}

	check("", `{"only":"event"}`, slices.Contains(rejected, "part"))
	check("", `{"input":{"token":"x"}}`, slices.Contains(rejected, "token"))
	for _, body := range []string{`{"input":{"id":8}}`, `{"emails":["a"]}`, `{"ids":[1]}`, `{"these":[1]}`, `["a"]`, `abc`, `{"id":"a=`, "\ufeff" + `{"id":8}`} {
		check("", body, slices.Contains(rejected, "recipient"))
	}
	for _, body := range []string{`{"data":{"kind":null}}`, `kind=a`} {
		check("", body, slices.Contains(rejected, "item"))
	}
	for _, body := range []string{
		`{}`, "{ }\r\n", `null`, `[]`, `""`, `{"message":"hi"}`, `_method=DELETE&authenticity_token=x`, `{"dryRun":false}`,
		`{"reason":"gdpr","actor":"admin"}`, `{"reasons":["gdpr"],"actor":{"id":1,"type":"staff"},"meta":{"id":2}}`,
		`{"note":{"about":"gdpr","useragent":"x","devicename":"y"}}`,
	} {
		check("", body, false)
	}
}

func TestIgnoredFiltersGetAWarning(t *testing.T) {
	t.Parallel()
	b := itemsBackend{t, apptest.Start(t)}

	const warning = "workspace in the query is ignored"
	id := b.publish(`"message":1`)
	b.want(200, warning, "POST", "/notify?workspace=acme", `{"userId":"ben","message":1}`)
	b.want(200, warning, "POST", "/users/u/inbox/state?workspace=acme", `{"ids":[`+id+`],"read":true}`)
	b.want(200, "workspace in the body is ignored", "DELETE", "/users/u/notifications/"+id, `{"workspace":"acme"}`)
	b.want(404, "", "GET", "/users/u/notifications/"+id, "")
	b.want(200, "tenant in the query is ignored", "PATCH", "/users/u/preferences?tenant=acme", `{"muted":["ads"]}`)
	b.want(200, `"ads"`, "GET", "/users/u/preferences", "")
	b.want(200, warning, "PUT", "/users/u/contact?workspace=acme", `{"email":"u@example.com"}`)

	b.want(400, "nothing was changed", "DELETE", "/users/u?locale=en&workspace=acme", "")
	b.want(200, "u@example.com", "GET", "/users/u/contact", "")
	b.want(200, "actor in the body is ignored", "DELETE", "/users/u", `{"reason":"gdpr","actor":"admin"}`)
	b.want(404, "", "GET", "/users/u/contact", "")

	for request, want := range map[[3]string]int{
		{"DELETE", "/users/a,b", "locale=en"}:                                  2, // the route's own is about the comma
		{"DELETE", "/users/u", strings.Repeat("locale=en&", 3)}:                1,
		{"DELETE", "/users/u", "a_id=1&b_id&c_id&d_id&e_id&f_id&g_id"}:         5,
		{"DELETE", "/users/u?_=1&trace_id=2", `{"user":{"id":"u"}}`}:           0,
		{"DELETE", "/users/u/inbox?workspace=acme"}:                            0,
		{"POST", "/users/u/inbox/read?tenant=acme", `{"workspace":"acme"}`}:    0,
		{"POST", "/users/u/inbox/read?workspace=acme", `{"workspace":"acme"}`}: 0,
	} {
		var response struct{ Warnings []string }
		body := b.want(200, "", request[0], request[1], request[2])
		if err := json.Unmarshal([]byte(body), &response); err != nil || len(response.Warnings) != want {
			t.Errorf("%s: %s, want %d warnings", request, body, want)
		}
	}
}

func TestAnyNameMayRepeatTheEndOfThePath(t *testing.T) {
	t.Parallel()
	b := itemsBackend{t, apptest.Start(t)}

	for request, status := range map[[2]string]int{
		{"/users/ana", `{"id":"ana"}`}:                  200,
		{"/users/ana", `{"username":"ana"}`}:            200,
		{"/users/ana", "uid=ana"}:                       200,
		{"/users/7", "uid=7"}:                           200,
		{"/topics/news", `{"id":"news"}`}:               200,
		{"/users/ana/devices", `{"user":{"id":"ana"}}`}: 200,
		{"/users/ana?uid=ana"}:                          400,
		{"/users/ana", "uid=ben"}:                       400,
		{"/users/ana/devices", "id=ana"}:                400,
		{"/users/ana", "workspace=ana"}:                 400,
		{"/users/7", "device_id=7"}:                     400,
		{"/topics/7", "user_id=7"}:                      400,
		{"/users/1", "dry_run=1"}:                       400,
	} {
		b.want(status, "", "DELETE", request[0], request[1])
	}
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
	b.want(200, `{"removed":0}`, "DELETE", "/users/9007199254740993/devices", `{"userId":9007199254740993}`)

	b.want(200, `{"removed":1}`, "DELETE", "/users/ana/devices/"+device.ID, "")
	b.want(200, `{"removed":2}`, "DELETE", "/users/ana/devices?_=1", `{"userId":"ana"}`)
}

func TestRecallsAndEditsWarnOfEveryUnknownParameter(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t)
	b := itemsBackend{t, g}
	v := visitor{t, g, "u"}
	v.do("POST", "/topics/t/members", `{"add":["$"]}`)

	unknown := []string{"rev", "abuot", "_", "trace_id", "reason", "locale", "x"}
	const edit = `{"message":2}`

	for _, c := range []struct{ method, path, body, audience string }{
		{"DELETE", "/notifications?about=a&ref=r&kind=news&workspace=w", "", `"userId":"$"`},
		{"PATCH", "/notifications?about=a&ref=r&kind=news&workspace=w", edit, `"userId":"$"`},
		{"DELETE", "/users/u/notifications?about=a&ref=r&kind=news&workspace=w", "", `"userId":"$"`},
		{"DELETE", "/users/u/notifications/ID?only=event", "", `"userId":"$"`},
		{"PATCH", "/users/u/notifications/ID?", edit, `"userId":"$"`},
		{"DELETE", "/users/u/inbox?workspace=w", "", `"userId":"$"`},
		{"DELETE", "/users/u/workspaces/w?topics=w:*", "", `"userId":"$"`},
		{"DELETE", "/broadcasts/ID?only=event", "", `"topics":["t"]`},
		{"PATCH", "/broadcasts/ID?", edit, `"topics":["t"]`},
		{"DELETE", "/scheduled/ID?", "", `"userId":"$","delay":3600`},
		{"DELETE", "/topics/other?pending=send", "", `"userId":"$"`},
	} {
		ignored := unknown
		if c.method == "DELETE" {
			ignored = []string{"_", "trace_id", "reason"}
		}

		for _, names := range [][]string{nil, ignored} {
			id := v.send(c.audience + `,"about":"a","ref":"r","workspace":"w"`)
			path := strings.Replace(c.path, "ID", id, 1)
			for _, name := range names {
				path += "&" + name + "=3"
			}

			var response struct{ Warnings []string }
			succeed(t, g, c.method, path, c.body).Decode(t, &response)

			namesIt := func(warning, name string) bool { return strings.HasPrefix(warning, name+" in the query is ignored") }
			if !slices.EqualFunc(response.Warnings, names, namesIt) {
				t.Errorf("%s %s warns %q", c.method, path, response.Warnings)
			}
		}
	}

	id := v.send(`"userId":"$","about":"b"`)
	b.want(200, "rev in the body is ignored", "DELETE", "/notifications?about=b", `{"rev":3}`)
	b.want(404, "", "GET", "/users/u/notifications/"+id, "")

	b.want(200, "pending in the body is ignored", "DELETE", "/topics/t", `{"pending":"send"}`)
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
	expectAnswer(t, g.Backend("PUT", "/users/ana/inbox/mutes/issue:1", `{"until":null}`), 200, `"muted":true`)
}
