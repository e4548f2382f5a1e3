package e2e

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/pushtest"
)

// clerkCookies has the names of packages/backend/src/constants.ts in https://github.com/clerk/javascript.
func clerkCookies(user string, expires time.Time) string {
	claims := fmt.Appendf(nil, `{"exp":%d,"sub":%q}`, expires.Unix(), user)
	return "__client_uat=1; __session=eyJhbGciOiJSUzI1NiJ9." + base64.RawURLEncoding.EncodeToString(claims) + ".hunter2"
}

func TestAnExpiredCookieIsNoLogout(t *testing.T) {
	t.Parallel()
	app := startWhoAmI(t)
	g, _ := node(t, app.setting, "HERALD_AUTH_TTL=1s", "HERALD_PUSH_HOSTS=127.0.0.1")
	service := pushtest.Start(t)
	expect := func(user string, want int) {
		t.Helper()
		if list := g.Backend("GET", "/users/"+user+"/push/subscriptions", "").Body; strings.Count(list, `"id"`) != want || strings.Contains(list, "suspended") {
			t.Fatalf("%s has %s, want %d", user, list, want)
		}
	}

	// The gateway must see the token while it is valid, and so tries again after a stall.
	var cookies, cookie, sub string
	var sockets []*socket
	for life := time.Second; ; life *= 4 {
		expires := time.Now().Add(life)
		cookies = clerkCookies("ana", expires)
		cookie, sockets = app.set(cookies, "ana"), nil
		g.Backend("DELETE", "/users/ana/push/subscriptions", "")
		sub = subscribePushByCookie(t, g, service, cookie).Subscription
		for range 3 {
			sockets = append(sockets, connectByCookie(t, g, cookie))
		}
		if time.Since(expires) < 5*time.Second {
			break
		}
	}
	for _, s := range sockets {
		s.expectClose(t, 4001)
	}
	eventually(t, "the warning", func() bool { return strings.Contains(g.Log(), "logins keep ending") })
	app.set(cookies, "")
	eventually(t, "the waking browser is rejected", func() bool { return g.Do("GET", "/poll?wait=0", "", cookie).Status == http.StatusUnauthorized })
	checkLogin := func(cookie string) {
		g.Do("POST", "/push/replacement", fmt.Sprintf(`{"userId":"ana","old":%s,"new":%[1]s,"checkLogin":true}`, sub), cookie, g.Origin())
	}
	checkLogin("Cookie: " + clerkCookies("ana", time.Now().Add(-time.Minute)))
	expect("ana", 1)
	checkLogin("Cookie: __client_uat=0")
	expect("ana", 0)

	for user, left := range map[string]time.Duration{"valid": time.Hour, "stale": -time.Hour} {
		cookies := clerkCookies(user, time.Now().Add(left))
		s := connectByCookie(t, g, app.set(cookies, user))
		subscribePushByCookie(t, g, service, "Cookie: "+cookies)
		app.set(cookies, "")
		s.expectClose(t, 4001)
		expectGet(t, g, "/inbox", 401, "Cookie: "+cookies)
		expect(user, 0)
	}
	if log := g.Log(); !strings.Contains(log, "__session") || strings.Contains(log, "hunter2") {
		t.Errorf("the log: %s", log)
	}
}

func TestTheLogNamesACookieThatKeepsClosingConnections(t *testing.T) {
	t.Parallel()
	g, _ := loginNode(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Set-Cookie", "balancer=hunter2b")
		fmt.Fprint(w, `{"userId":"ana"}`)
	})
	const cookie = "Cookie: app=1; balancer=hunter2a"
	s := connectByCookie(t, g, cookie)
	subscribe(t, g, "/events", cookie).expect(t, "hello")
	eventually(t, "a poll ends", func() bool { return strings.Contains(g.Do("GET", "/poll?since=0&wait=5", "", cookie).Body, "4001") })
	s.expectClose(t, 4001)
	eventually(t, "the warning", func() bool { return strings.Contains(g.Log(), "keeps closing connections") })
	if log := g.Log(); !strings.Contains(log, "balancer") || strings.Contains(log, "hunter2") {
		t.Errorf("the log: %s", log)
	}
}

func TestTheLogSaysThatCookiesAreNotRead(t *testing.T) {
	t.Parallel()
	g, _ := node(t)
	expectGet(t, g, "/inbox", 401, "Cookie: connect.sid=hunter2")
	eventually(t, "the advice", func() bool { return strings.Contains(g.Log(), "no session cookie") })
	if log := g.Log(); strings.Contains(log, "hunter2") {
		t.Errorf("the log: %s", log)
	}
}
