package app_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
)

func TestAnUnsubscribeLastsUntilTheUserTurnsEmailOnByName(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t)
	const off = `{"channels":{"*":{"email":false}}}`
	for _, step := range []struct{ by, method, body, want string }{
		{"backend", "PUT", off, off},
		{"user", "PATCH", `{"muted":[]}`, off},
		{"backend", "PUT", `{}`, `{}`}, // its own setting
		{"backend", "PUT", off, off},
		{"user", "PATCH", off, off},
		{"backend", "PUT", `{"muted":["tips"]}`, `{"muted":["tips"],"channels":{"*":{"email":false}}}`},
		{"backend", "PUT", off, off},
		{"backend", "PUT", `{}`, off},
		{"backend", "PATCH", `{"channels":null}`, off},
		{"backend", "PATCH", `{"channels":{"*":null}}`, off},
		{"user", "PATCH", `{"channels":{"*":{"email":null}}}`, off},
		{"backend", "PATCH", `{"channels":{"a":{"email":true}}}`, off},
		{"user", "PATCH", `{"channels":{"a":{"email":true}}}`, `{"channels":{"*":{"email":false},"a":{"email":true}}}`},
		{"user", "PUT", `{}`, off},
		{"backend", "PATCH", `{"muted":["tips"],"channels":{"*":{"email":true}}}`, `{"muted":["tips"],"channels":{"*":{"email":false}}}`},
		{"user", "PATCH", `{"muted":null,"channels":{"*":{"email":true}}}`, `{"channels":{"*":{"email":true}}}`},
		{"user", "PUT", `{}`, `{}`},
	} {
		path, header := "/preferences", []string{"Authorization: Bearer " + gatewaytest.UserToken("ana"), "Origin: " + g.URL}
		if step.by == "backend" {
			path, header = "/users/ana/preferences", []string{gatewaytest.BearerKey}
		}
		a, stored := g.Do(step.method, path, step.body, header...), g.Do("GET", path, "", header...)
		document := regexp.MustCompile(`,"warnings":\[".*/resubscribe.*"\]`).ReplaceAllString(a.Body, "")
		if strings.TrimSpace(document) != step.want || document != stored.Body {
			t.Fatalf("%+v: %s, then %s", step, a.Body, stored.Body)
		}
	}
}

func TestADoubtfulPatternIsStoredWithAWarning(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t)
	a := g.Backend("PUT", "/users/ana/preferences", `{"muted":["a,b"]}`)
	expectAnswer(t, a, 200, `{"muted":["a,b"],"warnings":["the pattern \"a,b\" looks like a list`)
	expectAnswer(t, g.Backend("PUT", "/users/ana/preferences", a.Body), 200, `"a,b"`)
}

func TestALargeBodyIsRejectedByItsSize(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t)
	user := []string{"Authorization: Bearer " + gatewaytest.UserToken("ana"), "Origin: " + g.URL}
	body := fmt.Sprintf(`{"muted":[%s1]}`, strings.Repeat("1,", 100_000))
	for _, route := range []string{
		"PUT /preferences", "PATCH /preferences", "POST /preferences/resubscribe", "POST /inbox/read", "POST /inbox/seen", "POST /inbox/ack", "POST /inbox/state", "POST /inbox/action",
		"POST /push/subscriptions", "DELETE /push/subscriptions", "POST /push/replacement", "POST /push/read",
	} {
		method, path, _ := strings.Cut(route, " ")
		if a := g.Do(method, path, body, user...); a.Status != 413 || !strings.Contains(a.Body, "this route accepts at most") {
			t.Errorf("%s: %d %s", route, a.Status, a.Body)
		}
	}
	expectAnswer(t, g.Backend("PUT", "/users/ana/preferences", body), 413, "too_large")

	var escaped []string // the longest patterns, as Python writes them
	for i := range 200 {
		escaped = append(escaped, fmt.Sprintf(`"%03d%s"`, i, strings.Repeat(`\u00e9`, 62)))
	}
	expectAnswer(t, g.Do("PUT", "/preferences", `{"muted":[`+strings.Join(escaped, ",")+`]}`, user...), 200, "199é")
}
