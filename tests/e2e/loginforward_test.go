package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
	"herald/sessions"
)

// loginNode starts a gateway that checks its connections at the route each second.
func loginNode(t *testing.T, route http.HandlerFunc, settings ...string) (_ *gatewaytest.Gateway, url string) {
	app := httptest.NewServer(route)
	t.Cleanup(app.Close)
	g, _ := node(t, append(settings, "HERALD_AUTH_URL="+app.URL+"/me?key=hunter2", "HERALD_AUTH_TTL=1s", "HERALD_PUSH_HOSTS=127.0.0.1")...)
	return g, app.URL + "/me"
}

func TestTheLoginRouteGetsTheForwardedHeaders(t *testing.T) {
	t.Parallel()
	const page, other = "Origin: https://app.example.com", "Origin: https://blog.example.com"
	var admitted atomic.Int32
	route := func(w http.ResponseWriter, r *http.Request) {
		h := r.Header.Get
		if h("Origin") != "https://app.example.com" || h("X-Forwarded-Proto") != "https" || h("X-Forwarded-Host") != "app.example.com" || h("User-Agent") != "Fox" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		admitted.Add(1)
		fmt.Fprint(w, `{"userId":18446744073709551615}`)
	}
	const user, allowed, forward = "18446744073709551615", "HERALD_ALLOWED_ORIGINS=https://*.example.com", "HERALD_AUTH_FORWARD=origin, proto,host,agent"
	browser := func(more ...string) []string {
		return append(more, "Cookie: app=1", "X-Forwarded-Proto: https", "User-Agent: Fox")
	}
	const host = "X-Forwarded-Host: app.example.com"

	g, _ := loginNode(t, route, allowed, forward, "HERALD_TRUSTED_PROXIES=127.0.0.1")
	expectUser(t, g, user, browser(host)...) // the request's own origin
	if a := g.Do("POST", "/push/subscriptions", pushtest.Start(t).Subscribe().Subscription, browser(host, page)...); a.Status != 204 {
		t.Errorf("%d %s", a.Status, a.Body)
	}
	expectGet(t, g, "/inbox", 401, browser(host, other)...)
	expectGet(t, g, "/inbox", 401, browser("X-Forwarded-Host: blog.example.com", page)...)
	s, _ := connect(t, g, dialOptions{header: browser(host, page)})
	before := admitted.Load()
	eventually(t, "the connection is checked again", func() bool { return admitted.Load() >= before+2 })
	s.alive(t)
	if a := g.Backend("GET", "/users/"+user+"/push/subscriptions", ""); !strings.Contains(a.Body, sessions.Handle("app=1")) || strings.Contains(a.Body, "suspended") {
		t.Errorf("the subscription of the cookies is not active: %s", a.Body)
	}

	for name, setting := range map[string]string{"origin and host are not forwarded": "HERALD_TRUSTED_PROXIES=127.0.0.1", "the proxy is not trusted": forward} {
		g, url := loginNode(t, route, allowed, setting)
		for i := range 3 {
			expectGet(t, g, "/inbox", 401, browser(host, page, fmt.Sprint("Cookie: visitor=", i))...)
		}
		eventually(t, name+": a warning", func() bool { return strings.Contains(g.Log(), "admits nobody") })
		if log := g.Log(); !strings.Contains(log, url) || strings.Contains(log, "hunter2") {
			t.Errorf("%s: %s", name, log)
		}
	}
}

// Supabase ends a session when it gets a refresh token that is two behind:
// https://supabase.com/docs/guides/auth/sessions
func TestAReplacedCookieIsNotRepeated(t *testing.T) {
	t.Parallel()
	var early, late, rolling atomic.Int32
	g, _ := loginNode(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.Header.Get("Cookie") {
		case "refresh=early":
			early.Add(1)
			w.Header().Set("Set-Cookie", "refresh=next; Path=/")
		case "refresh=late":
			if late.Add(1) > 1 {
				w.Header().Set("Set-Cookie", "refresh=next; Path=/")
			}
		case "same=1; roll=1":
			rolling.Add(1)
			w.Header()["Set-Cookie"] = []string{"same=1; Max-Age=60", "roll=2", "new=1"}
		}
		fmt.Fprint(w, `{"userId":"ana"}`)
	}, "HERALD_AUTH_ROLLING_COOKIES=roll")
	atConnect, atCheck, stays := connectByCookie(t, g, "Cookie: refresh=early"), connectByCookie(t, g, "Cookie: refresh=late"), connectByCookie(t, g, "Cookie: same=1; roll=1")
	atConnect.expectClose(t, 4001)
	atCheck.expectClose(t, 4001)
	eventually(t, "further checks", func() bool { return rolling.Load() >= 3 })
	if stays.alive(t); early.Load() != 1 || late.Load() != 2 {
		t.Errorf("the cookies were sent %d and %d times, want 1 and 2", early.Load(), late.Load())
	}
}

func TestOnlyTheAppItselfEndsAPushSubscription(t *testing.T) {
	t.Parallel()
	responses := map[string]struct {
		status    int
		body      string
		suspended bool
	}{
		"maintenance": {200, "<html>", true}, "redirect": {302, "", true}, "cdn": {403, "<html>", true},
		"unauthorized": {401, "<html>", false}, "forbidden": {403, `{"error":"no"}`, false}, "nobody": {200, `{"user":null}`, false},
	}
	var refusing atomic.Bool
	g, _ := loginNode(t, func(w http.ResponseWriter, r *http.Request) {
		user := strings.TrimPrefix(r.Header.Get("Cookie"), "app=")
		if !refusing.Load() {
			fmt.Fprintf(w, `{"userId":%q}`, user)
			return
		}
		w.WriteHeader(responses[user].status)
		fmt.Fprint(w, responses[user].body)
	})
	service, sockets, browsers := pushtest.Start(t), map[string]*socket{}, map[string]*pushtest.Browser{}
	renew := func(user string) bool {
		return g.Do("POST", "/push/subscriptions", browsers[user].Subscription, "Cookie: app="+user, g.Origin()).Status == 204
	}
	for user := range responses {
		browsers[user], sockets[user] = service.Subscribe(), connectByCookie(t, g, "Cookie: app="+user)
		renew(user)
	}
	refusing.Store(true)
	for user, want := range responses {
		sockets[user].expectClose(t, 4001)
		expectSuspended(t, g, user, true)
		expectGet(t, g, "/inbox", 401, "Cookie: app="+user)
		if list := g.Backend("GET", "/users/"+user+"/push/subscriptions", "").Body; strings.Contains(list, `"id"`) != want.suspended || strings.Contains(list, `"suspended":true`) != want.suspended {
			t.Errorf("%s: %s", user, list)
		}
	}
	same := browsers["cdn"].Subscription
	if a := g.Do("POST", "/push/replacement", `{"userId":"cdn","old":`+same+`,"new":`+same+`}`); a.Status != 200 || !strings.Contains(a.Body, `"suspended":true`) {
		t.Errorf("a page cannot tell that it is suspended: %d %s", a.Status, a.Body)
	}
	refusing.Store(false)
	eventually(t, "a page renews the subscription", func() bool { return renew("cdn") })
	g.Backend("POST", "/notify", `{"userId":"cdn","message":"back","fallback":{"after":1}}`)
	browsers["cdn"].Await(t, 1)
}

func TestALogoutEndsPushAlthoughTheCookiesHaveChanged(t *testing.T) {
	t.Parallel()
	const ended, suspended, on = `{"ended":true}`, `{"suspended":true}`, ""
	cases := map[string]struct {
		status     int
		body, want string
	}{
		"maintenance": {200, "<html>", suspended}, "redirect": {302, "", suspended}, "cdn": {403, "<html>", suspended},
		"unauthorized": {401, "", ended}, "forbidden": {403, "{}", ended}, "nobody": {200, "null", ended},
		"other": {200, `{"userId":"bob"}`, ended}, "same": {200, `{"userId":"same"}`, on},
		"cookieless": {want: ended}, "foreign": {401, "", on},
	}
	g, _ := loginNode(t, func(w http.ResponseWriter, r *http.Request) {
		user, isNew := strings.CutSuffix(strings.TrimPrefix(r.Header.Get("Cookie"), "app="), ".new")
		if !isNew {
			w.Header().Set("Set-Cookie", "app="+user+".new")
			fmt.Fprintf(w, `{"userId":%q}`, user)
			return
		}
		w.WriteHeader(cases[user].status)
		fmt.Fprint(w, cases[user].body)
	})
	service := pushtest.Start(t)
	for user, c := range cases {
		sub := service.Subscribe().Subscription
		g.Do("POST", "/push/subscriptions", sub, "Cookie: app="+user, g.Origin())
		headers := []string{g.Origin(), "Cookie: app=" + user + ".new"}
		switch user {
		case "cookieless":
			headers = headers[:1]
		case "foreign":
			headers[0] = "Origin: https://other.example"
		}
		a := g.Do("POST", "/push/replacement", fmt.Sprintf(`{"userId":%q,"old":%s,"new":%[2]s,"checkLogin":true}`, user, sub), headers...)
		list := g.Backend("GET", "/users/"+user+"/push/subscriptions", "").Body
		if a.Body != c.want || strings.Contains(list, `"id"`) == (c.want == ended) || strings.Contains(list, `"suspended":true`) != (c.want == suspended) {
			t.Errorf("%s: %d %s, and the list is %s", user, a.Status, a.Body, list)
		}
	}
}
