package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
	"herald/sessions"
)

// whoAmI is an app's route for HERALD_AUTH_URL.
type whoAmI struct {
	setting string

	mu     sync.Mutex
	users  map[string]string // by Cookie header
	calls  map[string]int
	broken bool
}

func startWhoAmI(t *testing.T) *whoAmI {
	a := &whoAmI{users: map[string]string{}, calls: map[string]int{}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a.mu.Lock()
		defer a.mu.Unlock()
		line := "Cookie: " + r.Header.Get("Cookie")
		a.calls[line]++
		w.Header().Set("Set-Cookie", "renewed=1")
		switch {
		case a.broken:
			w.WriteHeader(http.StatusBadGateway)
		case a.users[line] == "":
			w.WriteHeader(http.StatusUnauthorized)
		default:
			fmt.Fprintf(w, `{"userId":%q}`, a.users[line])
		}
	}))
	t.Cleanup(server.Close)
	a.setting = "HERALD_AUTH_URL=" + server.URL
	return a
}

// set makes cookies those of a user, or of nobody, and returns their header line.
func (a *whoAmI) set(cookies, userID string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.users["Cookie: "+cookies] = userID
	return "Cookie: " + cookies
}

func (a *whoAmI) setBroken(broken bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.broken = broken
}

func (a *whoAmI) count(line string) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.calls[line]
}

func (a *whoAmI) expectCalls(t *testing.T, line string, want int) {
	t.Helper()
	if got := a.count(line); got != want {
		t.Errorf("%s: %d requests to the app, want %d", line, got, want)
	}
}

func (a *whoAmI) awaitCalls(t *testing.T, line string, more int) {
	t.Helper()
	want := a.count(line) + more
	eventually(t, "further requests to the app", func() bool { return a.count(line) >= want })
}

func expectGet(t *testing.T, g *gatewaytest.Gateway, path string, want int, header ...string) gatewaytest.Answer {
	t.Helper()
	a := g.Do("GET", path, "", header...)
	if a.Status != want {
		t.Fatalf("GET %s with %q: %d %s, want %d", path, header, a.Status, a.Body, want)
	}
	return a
}

func expectUser(t *testing.T, g *gatewaytest.Gateway, userID string, header ...string) {
	t.Helper()
	if a := expectGet(t, g, "/sessions/current", 200, header...); !strings.Contains(a.Body, `"userId":"`+userID+`"`) {
		t.Errorf("%q is %s, want %s", header, a.Body, userID)
	}
}

func connectByCookie(t *testing.T, g *gatewaytest.Gateway, cookie string) *socket {
	t.Helper()
	s, _ := connect(t, g, dialOptions{header: []string{cookie, g.Origin()}})
	return s
}

func pushSubscriptions(g *gatewaytest.Gateway, userID string) int {
	return strings.Count(g.Backend("GET", "/users/"+userID+"/push/subscriptions", "").Body, `"id"`)
}

func TestLoginByURL(t *testing.T) {
	t.Parallel()
	app := startWhoAmI(t)
	settings := []string{app.setting, "HERALD_AUTH_TTL=1h", "HERALD_PUSH_HOSTS=127.0.0.1", "HERALD_LOG_LEVEL=debug"}
	a, r := node(t, settings...)
	b := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), append(settings, "HERALD_LOG_REQUESTS=on", "HERALD_EVENT_LOOP=off")...)...)
	service := pushtest.Start(t)

	t.Run("all routes of both nodes share one request", func(t *testing.T) {
		a, b, cookie := a.For(t), b.For(t), app.set("theme=dark; app=secret-of-ana", "ana")
		const agent = "User-Agent: Go-http-client/1.1" // all requests are one browser's
		var storm sync.WaitGroup
		for i := range 20 {
			storm.Go(func() {
				if got, err := []*gatewaytest.Gateway{a, b}[i%2].Try("GET", "/inbox", "", cookie); err != nil || got.Status != 200 {
					t.Errorf("%d %s, %v", got.Status, got.Body, err)
				}
			})
		}
		storm.Wait()
		for _, path := range []string{"/inbox/counts", "/preferences", "/push/key", "/poll?wait=0", "/sessions/current"} {
			if got := expectGet(t, b, path, 200, cookie); got.Header.Get("Set-Cookie") != "" || strings.Contains(got.Body, "expiresAt") {
				t.Errorf("%s: %v %s", path, got.Header, got.Body)
			}
		}
		subscribe(t, a, "/events", cookie).expect(t, "hello")
		subscribePushByCookie(t, a, service, cookie)
		for _, g := range []*gatewaytest.Gateway{a, b} {
			s, hello := connect(t, g, dialOptions{header: []string{cookie, agent, g.Origin()}})
			a.Publish("ana", "1")
			if s.expect(t, "notification"); hello.Ticket != "" {
				t.Error("hello has a ticket")
			}
		}
		if got := a.Do("POST", "/inbox/read", `{"upTo":1}`, cookie, a.Origin()); got.Status != 200 {
			t.Errorf("%d %s", got.Status, got.Body)
		}
		checkProblem(t, a.Do("DELETE", "/sessions/current", "", cookie, a.Origin()), 409)
		app.expectCalls(t, cookie, 1)
		rdb := r.Client()
		defer rdb.Close()
		if entry := rdb.Get(t.Context(), "cache:login:"+sessions.Handle("theme=dark; app=secret-of-ana\n"+agent+"\nX-Forwarded-For: 127.0.0.1")).Val(); !strings.Contains(entry, `"ana"`) {
			t.Errorf("the cache has %q", entry)
		}
		all := a.Log() + b.Log() + a.Admin("/explain.json?user=ana").Body
		for _, key := range rdb.Keys(t.Context(), "*").Val() {
			all += key + rdb.Get(t.Context(), key).Val() + fmt.Sprint(rdb.HGetAll(t.Context(), key).Val(), rdb.ZRange(t.Context(), key, 0, -1).Val())
		}
		if strings.Contains(all, "secret-of") {
			t.Errorf("the cookie is stored or logged: %s", all)
		}
	})

	t.Run("other credentials come first", func(t *testing.T) {
		a, session := a.For(t), a.For(t).CreateSession("ben")
		both, unused := app.set("app=1; sid="+session.SessionID, "cleo"), app.set("app=2", "cleo")
		expectUser(t, a, "ben", both)
		expectGet(t, a, "/inbox", 200, unused, bearer("ben"))
		expectGet(t, a, "/inbox", 401, unused, "Authorization: Bearer a.b.c")
		expectGet(t, a, "/poll?wait=0&token=a.b.c", 401, unused)
		expectGet(t, a, "/inbox", 401)
		for _, line := range []string{both, unused, "Cookie: "} {
			app.expectCalls(t, line, 0)
		}
		for _, cookies := range []string{"sid=short", `sid=a\b`, "sid=" + strings.Repeat("a", 64), "sid=1; sid=2; sid=3; sid=4; sid=5"} {
			if _, hello := connect(t, a, dialOptions{header: []string{app.set(cookies, "cleo"), a.Origin()}}); hello.UserID != "cleo" {
				t.Errorf("%s is %s", cookies, hello.UserID)
			}
		}
	})

	t.Run("other sites cause no request", func(t *testing.T) {
		a, cookie := a.For(t), app.set("app=3", "cleo")
		tryConnect(t, a, "/ws", append([]string{cookie, "Origin: https://other.example"}, upgrading...), 403)
		expectGet(t, a, "/events", 403, cookie, "Sec-Fetch-Site: cross-site")
		checkProblem(t, a.Do("POST", "/inbox/read", `{"upTo":1}`, cookie), 403)
		app.expectCalls(t, cookie, 0)
	})

	for path, userID := range map[string]string{"/users/dan/sessions": "dan", "/users/eva": "eva"} {
		t.Run("DELETE "+path, func(t *testing.T) {
			a, b := a.For(t), b.For(t)
			laptop, phone, other := app.set("laptop="+userID, userID), app.set("phone="+userID, userID), app.set("other="+userID, "finn")
			closing, stays := []*socket{connectByCookie(t, a, laptop), connectByCookie(t, b, phone)}, connectByCookie(t, b, other)
			subscribePushByCookie(t, a, service, laptop)
			app.set("laptop="+userID, "")
			expectUser(t, b, userID, laptop)
			if got := a.Backend("DELETE", path, ""); got.Status/100 != 2 {
				t.Fatalf("%d %s", got.Status, got.Body)
			}
			for _, s := range closing {
				s.expectClose(t, 4002)
			}
			expectGet(t, b, "/inbox", 401, laptop)
			connectByCookie(t, b, phone).alive(t) // only the app ends a login
			stays.alive(t)
			app.expectCalls(t, phone, 2)
			app.expectCalls(t, other, 1)
			if n := pushSubscriptions(a, userID); n != 0 {
				t.Errorf("%d push subscriptions remain", n)
			}
		})
	}
}

func TestLoginsOfOpenConnectionsAreCheckedAgain(t *testing.T) {
	t.Parallel()
	app, r := startWhoAmI(t), redistest.StartAlone(t)
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), app.setting, "HERALD_AUTH_TTL=1s", "HERALD_PUSH_HOSTS=127.0.0.1")...)
	ana, ben, cleo := app.set("app=a", "ana"), app.set("app=b", "ben"), app.set("app=c", "cleo")
	leaves, changes, stays := connectByCookie(t, g, ana), connectByCookie(t, g, ben), connectByCookie(t, g, cleo)
	subscribePushByCookie(t, g, pushtest.Start(t), ana)

	app.setBroken(true)
	app.awaitCalls(t, ana, 2)
	if a := expectGet(t, g, "/inbox", 503, ana); !strings.Contains(a.Body, "HERALD_AUTH_URL") || a.Header.Get("Retry-After") == "" {
		t.Errorf("%v %s", a.Header, a.Body)
	}
	if a := expectGet(t, g, "/events", 200, ana, "Accept: text/event-stream"); !strings.Contains(a.Body, "retry:") {
		t.Errorf("an EventSource is not told to retry: %s", a.Body)
	}
	leaves.alive(t)
	if n := pushSubscriptions(g, "ana"); n != 1 || g.Metric(`herald_login_lookups_total{outcome="failed"}`) < 2 || !strings.Contains(g.Log(), "status 502") {
		t.Errorf("%d push subscriptions; log: %s", n, g.Log())
	}

	app.set("app=a", "")
	app.set("app=b", "dan")
	app.setBroken(false)
	leaves.expectClose(t, 4001)
	changes.expectClose(t, 4002)
	expectSuspended(t, g, "ana", true)
	expectGet(t, g, "/inbox", 401, ana)
	if n := pushSubscriptions(g, "ana"); n != 0 {
		t.Errorf("%d push subscriptions remain after the browser's own cookie was rejected", n)
	}

	r.Kill()
	app.awaitCalls(t, cleo, 2)
	stays.alive(t)
	app.set("app=c", "")
	stays.expectClose(t, 4001)
}

func TestLoginByURLBesideAnotherProgramsSessions(t *testing.T) {
	t.Parallel()
	app, r := startWhoAmI(t), redistest.StartAlone(t)
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), app.setting, "HERALD_SESSION_FORMAT=json", "HERALD_SESSION_CHECK=1s", "HERALD_CONNECT_LIMIT=2/1h")...)
	rdb := r.Client()
	defer rdb.Close()
	const id = "an-id-that-nobody-can-guess"
	rdb.Set(t.Context(), "session:"+id, `{"userId":"ana"}`, 0)
	expectUser(t, g, "ana", app.set("sid="+id, "ben"))

	byApp, bySession := connectByCookie(t, g, app.set("app=1", "ben")), connectByCookie(t, g, "Cookie: sid="+id)
	rdb.Del(t.Context(), "session:"+id)
	bySession.expectClose(t, 4002) // so the store's sessions were checked
	byApp.alive(t)
	checkRevoked(t, g.Backend("DELETE", "/users/ben/sessions", ""), 0)
	byApp.expectClose(t, 4002)
	checkProblem(t, g.Backend("GET", "/users/ben/sessions", ""), 409)

	// A login does not hide guesses at short ids from the limit, and still works over it.
	for i := range 3 {
		expectUser(t, g, "ben", app.set(fmt.Sprint("sid=guess-no-", i), "ben"))
	}
	rdb.Set(t.Context(), "session:short-id", `{"userId":"ana"}`, 0)
	expectUser(t, g, "ben", app.set("sid=short-id", "ben"))
	for range 2 {
		expectGet(t, g, "/inbox", 429, "Cookie: app=unknown")
	}
	app.expectCalls(t, "Cookie: app=unknown", 1)
}
