package server

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"herald/limiter"
	"herald/sessions"
)

func withLimits(refused, connects, rate limiter.Limit) func(*testOptions) {
	return func(p *testOptions) { p.refused, p.connects, p.rate = refused, connects, rate }
}

// ask sends a request for a stream without an upgrade: 426 means that it would be served.
func (h *testServer) ask(query string, header ...string) (status int, code string) {
	h.t.Helper()
	resp, body := h.request("GET", "/ws"+query, "", append([]string{"Authorization", ""}, header...)...)
	_, code, _ = strings.Cut(body, `"error":"`)
	code, _, _ = strings.Cut(code, `"`)
	return resp.StatusCode, code
}

// unknownSession is a session id of the right form.
var unknownSession = "sid=" + strings.Repeat("0", 64)

func TestPeopleBehindOneAddressAreNotLockedOutByBadCredentials(t *testing.T) {
	t.Parallel()
	h := newTestServer(t, withLimits(limiter.Limit{N: 3, Per: time.Minute}, limiter.Limit{}, limiter.Limit{}))
	good := h.cookie("42")
	for i := range 8 {
		want := 401
		if i >= 3 {
			want = 429
		}
		if status, _ := h.ask("", "Cookie", unknownSession); status != want {
			t.Errorf("bad credentials, time %d: %d, want %d", i+1, status, want)
		}
	}
	for range 10 {
		if status, _ := h.ask("", "Cookie", good); status != 426 {
			t.Errorf("good credentials from the same address: %d", status)
		}
	}
	if status, _ := h.ask(""); status != 401 {
		t.Errorf("no credentials: %d, want 401: none were refused", status)
	}
}

func TestAnAddressThatRepeatsBadCredentialsCausesNoLookups(t *testing.T) {
	t.Parallel()
	h := newTestServer(t, withLimits(limiter.Limit{N: 1, Per: time.Hour}, limiter.Limit{}, limiter.Limit{}))
	for range 2 {
		h.ask("", "Cookie", unknownSession)
	}
	before := h.lookups.Load()
	resp, _ := h.request("GET", "/ws", "", "Authorization", "", "Cookie", unknownSession)
	if resp.StatusCode != 429 || resp.Header.Get("Retry-After") == "" || h.lookups.Load() != before {
		t.Errorf("%s, Retry-After %q, after %d lookups", resp.Status, resp.Header.Get("Retry-After"), h.lookups.Load()-before)
	}
	// New ones are looked up, because they may be good, but they do not wait for a late log-in.
	if status, _ := h.ask("", "Cookie", "sid="+strings.Repeat("1", 64)); status != 429 || h.lookups.Load() != before+1 {
		t.Errorf("%d after %d lookups, want 429 after one", status, h.lookups.Load()-before)
	}
}

func TestConnectsAreLimitedPerUser(t *testing.T) {
	t.Parallel()
	h := newTestServer(t, withLimits(limiter.Limit{}, limiter.Limit{N: 2, Per: time.Hour}, limiter.Limit{}))
	first, second, other := h.cookie("42"), h.cookie("42"), h.cookie("43")
	for i, c := range []struct {
		cookie string
		want   int
	}{{first, 426}, {second, 426}, {first, 429}, {second, 429}, {other, 426}} {
		if status, _ := h.ask("", "Cookie", c.cookie); status != c.want {
			t.Errorf("connect %d: %d, want %d", i+1, status, c.want)
		}
	}
}

func TestANodeAdmitsConnectsAtItsRate(t *testing.T) {
	t.Parallel()
	h := newTestServer(t, withLimits(limiter.Limit{}, limiter.Limit{}, limiter.Limit{N: 1, Per: time.Hour}))
	cookie := h.cookie("42")
	for range 5 { // these do not use it up
		if status, _ := h.ask("", "Cookie", unknownSession); status != 401 {
			t.Errorf("bad credentials: %d", status)
		}
		if status, _ := h.ask("", "Cookie", cookie); status != 426 {
			t.Errorf("without an upgrade: %d", status)
		}
	}
	h.connectWith(cookie, "").wantType("hello")
	resp, body := h.request("GET", "/ws", "", "Authorization", "", "Cookie", cookie)
	if resp.StatusCode != 503 || resp.Header.Get("Retry-After") == "" || !strings.Contains(body, `"error":"overloaded"`) {
		t.Errorf("the second: %s, Retry-After %q, %s", resp.Status, resp.Header.Get("Retry-After"), body)
	}
	resp, body = h.request("GET", "/events", "", "Authorization", "", "Cookie", cookie, "Accept", "text/event-stream")
	if resp.StatusCode != 200 || !strings.Contains(body, `"reason":"overloaded"`) || !strings.Contains(body, "retry: ") {
		t.Errorf("an EventSource: %s %s", resp.Status, body)
	}
}

// The page connects while its log-in is still on its way to Redis.
func TestALogInThatReachesRedisALittleLateConnects(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/ws", "/events"} {
		t.Run(path, func(t *testing.T) {
			var key string
			written := func(h *testServer) { h.rename("late", key) }
			h := newTestServer(t, func(p *testOptions) { p.missed = written })
			cookie := h.cookie("42")
			key = "session:" + sessions.Handle(strings.TrimPrefix(cookie, "sid="))
			h.rename(key, "late")
			req, err := http.NewRequestWithContext(t.Context(), "GET", h.url+path, nil)
			if err != nil {
				t.Fatal(err)
			}
			req.Header.Set("Cookie", cookie)
			resp, err := http.DefaultClient.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			_ = resp.Body.Close()
			if resp.StatusCode == 401 || h.lookups.Load() != 2 {
				t.Errorf("%s after %d lookups", resp.Status, h.lookups.Load())
			}
		})
	}
}

func (h *testServer) rename(from, to string) {
	h.t.Helper()
	if err := h.client.Rename(h.t.Context(), from, to).Err(); err != nil {
		h.t.Fatal(err)
	}
}

// A flood of made-up sessions does not pile up: only some requests wait for a second look.
func TestOnlySomeRequestsWaitForALateLogIn(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	for range maxLate {
		h.late <- struct{}{}
	}
	if status, _ := h.ask("", "Cookie", unknownSession); status != 401 || h.lookups.Load() != 1 {
		t.Errorf("%d after %d lookups, want 401 after one", status, h.lookups.Load())
	}
	<-h.late
	for i, c := range []struct {
		path, cookie string
		lookups      int64
	}{{"/ws", unknownSession, 2}, {"/ws", "sid=malformed", 1}, {"/inbox", unknownSession, 1}} {
		before := h.lookups.Load()
		resp, _ := h.request("GET", c.path, "", "Authorization", "", "Cookie", c.cookie)
		if n := h.lookups.Load() - before; resp.StatusCode != 401 || n != c.lookups {
			t.Errorf("%d: %s after %d lookups, want %d", i, resp.Status, n, c.lookups)
		}
	}
}
