package e2e

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// TestAnOldSessionCookieBesideTheLiveOne: a browser sends both when the site's cookie has
// moved to another path or domain.
func TestAnOldSessionCookieBesideTheLiveOne(t *testing.T) {
	t.Parallel()
	g, _ := node(t)
	old, live, bob := g.CreateSession("alice"), g.CreateSession("alice"), g.CreateSession("bob")
	if a := g.Backend("DELETE", "/sessions/"+old.Handle, ""); a.Status != 200 {
		t.Fatalf("%d %s", a.Status, a.Body)
	}
	cookies := func(ids ...string) string { return "Cookie: sid=" + strings.Join(ids, "; sid=") }
	for name, row := range map[string]struct {
		header string
		want   int
	}{
		"the old one first":    {cookies(old.SessionID, live.SessionID), 101},
		"the old one last":     {cookies(live.SessionID, old.SessionID), 101},
		"an empty one first":   {cookies("", live.SessionID), 101},
		"another program's":    {cookies("s%3Aabc.def", live.SessionID), 101},
		"only old ones":        {cookies(old.SessionID, "x"), 401},
		"two users' live ones": {cookies(live.SessionID, bob.SessionID), 400},
		"more than 4":          {cookies("a", "b", "c", "d", live.SessionID), 401},
	} {
		t.Run(name, func(t *testing.T) {
			g := g.For(t)
			tryConnect(t, g, "/ws", append([]string{row.header, g.Origin()}, upgrading...), row.want)
		})
	}

	second := g.CreateSession("alice")
	both := cookies(old.SessionID, live.SessionID, second.SessionID)
	if a := g.Do("DELETE", "/sessions/current", "", both, g.Origin()); a.Status != 200 || !strings.Contains(a.Body, `"revoked":2`) {
		t.Errorf("log out: %d %s", a.Status, a.Body)
	}
	checkProblem(t, g.Do("GET", "/inbox", "", both), http.StatusUnauthorized)
}

// TestTheLogAndMetricsSayWhyASessionCookieIsRefused: the client gets the same answer for
// each reason.
func TestTheLogAndMetricsSayWhyASessionCookieIsRefused(t *testing.T) {
	t.Parallel()
	r := redistest.Start(t)
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), "HERALD_SESSION_FORMAT=express", "HERALD_SESSION_SECRETS="+cookieSecret)...)
	sign := func(id, secret string) string {
		mac := hmac.New(sha256.New, []byte(secret))
		mac.Write([]byte(id))
		return "Cookie: connect.sid=" + url.QueryEscape("s:"+id+"."+base64.RawStdEncoding.EncodeToString(mac.Sum(nil)))
	}
	r.Client().Set(t.Context(), "sess:anonymous", `{"cookie":{}}`, time.Hour)
	r.Client().Set(t.Context(), "sess:written-by-php", `userId|s:3:"ana";`, time.Hour)
	answers := map[string]bool{}
	for reason, cookie := range map[string]string{
		"signature": sign("anonymous", "another secret"),
		"malformed": sign("line\nbreak", cookieSecret),
		"not_json":  sign("written-by-php", cookieSecret),
		"no_user":   sign("anonymous", cookieSecret),
		"ended":     sign("0123456789", cookieSecret),
	} {
		for range 2 {
			a := g.Do("GET", "/ws", "", cookie)
			checkProblem(t, a, http.StatusUnauthorized)
			answers[a.Body] = true
		}
		if n := g.Metric(`herald_session_cookies_refused_total{reason="` + reason + `"}`); n != 2 {
			t.Errorf("%s: counted %v times, want 2", reason, n)
		}
		if n := strings.Count(g.Log(), `"reason":"`+reason+`"`); n != 1 {
			t.Errorf("%s: logged %d times, want once:\n%s", reason, n, g.Log())
		}
	}
	if len(answers) != 1 {
		t.Errorf("the client can tell the reasons apart: %v", answers)
	}
}
