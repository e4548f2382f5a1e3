package app_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"herald/internal/app"
	"herald/internal/app/commands"
	"herald/internal/redis/redisinfo"
)

func TestLoginSettings(t *testing.T) {
	const url = "HERALD_AUTH_URL=http://127.0.0.1:8000/me"
	for _, bad := range []string{"HERALD_AUTH_URL=/me", "HERALD_AUTH_URL=http://a:b@127.0.0.1/", "HERALD_AUTH_USER_PATH=user..id", "HERALD_AUTH_TTL=0s", "HERALD_AUTH_TTL=25h", "HERALD_AUTH_CONCURRENCY=0", "HERALD_AUTH_CONCURRENCY=4097", "HERALD_AUTH_FORWARD=origin,referer", "HERALD_AUTH_FORWARD=off,agent"} {
		name, _, _ := strings.Cut(bad, "=")
		if _, err := app.Parse(nil, []string{url, bad}); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", bad, err)
		}
	}
	if c, err := app.Parse(nil, []string{"HERALD_AUTH_TTL=5s"}); err != nil || !strings.Contains(fmt.Sprint(c.Warnings), "without HERALD_AUTH_URL") {
		t.Errorf("a TTL without a URL: %v", err)
	}
	if c, err := app.Parse(nil, []string{url, "REDIS_URL=redis://127.0.0.1:6379"}); err != nil || c.RequireKeys() != nil {
		t.Errorf("the URL alone is not enough: %v", err)
	}
}

func TestLoginSettingsThatWouldFailSilently(t *testing.T) {
	const route = "HERALD_AUTH_URL=http://127.0.0.1:8000/api/auth/get-session"
	const complete = route + "?disableRefresh=true&disableCookieCache=true"
	for setting, want := range map[string]string{
		route + "?disableCookieCache=true": "lacks disableRefresh", route + "?disableRefresh=true": "lacks disableCookieCache",
		"HERALD_AUTH_ROLLING_COOKIES=a,b=secret": "entry 2", "HERALD_AUTH_ROLLING_COOKIES=a.b,AWSALB*": "",
	} {
		c, err := app.Parse(nil, []string{complete, setting})
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(c.Warnings); !strings.Contains(got, want) || strings.Contains(got, "HERALD_AUTH") != (want != "") || strings.Contains(got, "b=secret") {
			t.Errorf("%s: %s", setting, got)
		}
	}
}

func TestTheDoctorCallsTheLoginRoute(t *testing.T) {
	for body, want := range map[string]string{"null": "nobody is logged in", `{"userId":0}`: "names a user", "<html>": "not with JSON"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, body) }))
		defer server.Close()
		c, err := app.Parse(nil, []string{"HERALD_AUTH_URL=" + server.URL})
		if err != nil {
			t.Fatal(err)
		}
		found := commands.Diagnose(c).Findings
		if !slices.ContainsFunc(found, func(f redisinfo.Finding) bool {
			return strings.Contains(f.Text, want) && (f.Level == redisinfo.Warn) == (body != "null")
		}) {
			t.Errorf("%s: %v", body, found)
		}
	}
}
