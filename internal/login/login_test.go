package login

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
	"go.uber.org/goleak"

	"herald/auth"
	"herald/internal/testing/await"
	"herald/internal/testing/faultproxy"
	"herald/internal/testing/redistest"
	"herald/patterns/cache"
	"herald/sessions"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(redistest.Settled(m)) }

func startApp(t *testing.T, path string, h http.HandlerFunc) *App {
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	app := NewApp(server.URL, path)
	t.Cleanup(app.Close)
	return app
}

func newChecker(t *testing.T, r *redistest.Server, app *App) *Checker {
	rdb := r.Client()
	c := New(app, rdb, Options{TTL: time.Hour, Budget: time.Minute})
	t.Cleanup(func() { c.Cache.Close(); _ = rdb.Close() })
	return c
}

func TestResponses(t *testing.T) {
	long := strings.Repeat("x", maxBody)
	for _, c := range []struct {
		status int
		body   string
		want   outcome
		userID string
	}{
		{200, `{"user":{"id":"ana"}}`, admitted, "ana"},
		{200, `{"user":{"id":42}}`, admitted, "42"},
		{200, `{"user":{"id":18446744073709551615}}`, admitted, "18446744073709551615"},
		{200, "\ufeff" + `{"user": {"id": 0}}` + "\r\n", admitted, "0"},
		{200, `null`, refused, ""},
		{200, ``, refused, ""},
		{200, `{"user":{"id":null}}`, refused, ""},
		{200, `{"user":{"id":""}}`, refused, ""},
		{200, `{"user":null}`, noID, ""},
		{200, `[{"user":{"id":1}}]`, noID, ""},
		{200, `{"user":{"id":1.5}}`, unreadable, ""},
		{200, `{"user":{"id":{"a":1}}}`, unreadable, ""},
		{200, `{"user":{"id":1}} and more`, unreadable, ""},
		{200, `<html>` + long, unreadable, ""},
		{200, `{"user":{"id":1},"more":"` + long + `"}`, failed, ""},
		{401, `{"user":{"id":1}}`, refused, ""},
		{403, long + long, refused, ""},
		{302, ``, redirected, ""},
		{307, ``, redirected, ""},
		{201, `{"user":{"id":1}}`, failed, ""},
		{204, ``, failed, ""},
		{304, ``, failed, ""},
		{400, ``, failed, ""},
		{404, ``, failed, ""},
		{429, ``, failed, ""},
		{500, ``, failed, ""},
	} {
		app := startApp(t, "user.id", func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/" || r.Header.Get("Cookie") != "a=1; b=2" {
				t.Errorf("request for %s with %v", r.URL, r.Header)
			}
			w.Header().Set("Location", "/elsewhere")
			w.Header().Set("Set-Cookie", "a="+long[:20<<10])
			w.WriteHeader(c.status)
			fmt.Fprint(w, c.body)
		})
		if got, err := app.ask(t.Context(), "a=1; b=2"); got.outcome != c.want || got.userID != c.userID {
			t.Errorf("%d %.40q: %q, %s, %v; want %q, %s", c.status, c.body, got.userID, outcomeTexts[got.outcome].label, err, c.userID, outcomeTexts[c.want].label)
		}
	}
}

func TestWarningsAreRare(t *testing.T) {
	var log strings.Builder
	var s outcomes
	s.init(slog.New(slog.NewTextHandler(&log, nil)))
	cause := errors.New("cause")
	for _, o := range []outcome{noID, noID, admitted, redirected, unreadable, unreadable} {
		s.note(o, map[bool]error{true: cause}[o != admitted])
	}
	if got := log.String(); strings.Count(got, "\n") != 2 || strings.Contains(got, "redirects") || s.counts()["no_id"] != 2 {
		t.Errorf("%s%v", got, s.counts())
	}
}

func TestForgetOvertakesALookup(t *testing.T) {
	r := redistest.Start(t)
	other := newChecker(t, r, &App{})
	var calls atomic.Int32
	c := newChecker(t, r, startApp(t, "userId", func(w http.ResponseWriter, _ *http.Request) {
		if calls.Add(1) > 1 {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		if err := other.Forget(t.Context(), "ana"); err != nil { // the user logs out while the response is on its way
			t.Error(err)
		}
		fmt.Fprint(w, `{"userId":"ana"}`)
	}))
	for range 2 {
		if p, err := c.Lookup(t.Context(), "a=1", Caller{}); !errors.Is(err, auth.ErrNoLogin) {
			t.Errorf("%+v, %v", p, err)
		}
	}
}

func TestWhatIsCached(t *testing.T) {
	r, ctx := redistest.StartAlone(t), t.Context()
	var calls atomic.Int32
	c := newChecker(t, r, startApp(t, "userId", func(w http.ResponseWriter, r *http.Request) {
		if calls.Add(1); r.Header.Get("Cookie") != "nobody" {
			fmt.Fprint(w, `{"userId":"ana"}`)
		}
	}))
	look := func(header string, wantCalls int32) auth.Principal {
		t.Helper()
		p, err := c.Lookup(ctx, header, Caller{})
		if n := calls.Swap(0); n != wantCalls || (err == nil) == (header == "nobody") {
			t.Fatalf("%s: %d requests, want %d; %v", header, n, wantCalls, err)
		}
		return p
	}
	life := func(header string) time.Duration {
		return c.rdb.PTTL(ctx, "cache:login:"+sessions.Handle(header)).Val()
	}

	look("nobody", 1)
	if d := life("nobody"); d > refusalTTL {
		t.Errorf("a refusal is kept for %v", d)
	}
	// A later hit expires with the entry, so the entry's age and a connection's next check do not add up.
	first := look("0", 1)
	loaded := time.Now()
	await.True(t, "the entry ages", func() bool { return life("0") < time.Hour-50*time.Millisecond })
	if hit := look("0", 0); hit.Expires.After(loaded.Add(time.Hour+25*time.Millisecond)) || hit.SessionHandle != first.SessionHandle {
		t.Errorf("%+v after %+v", hit, first)
	}
	for i := 1; i < maxListed; i++ {
		look(fmt.Sprint(i), 1)
	}
	look("one too many", 1)
	look("one too many", 1)

	if redistest.Kvrocks() {
		return
	}
	c.rdb.ConfigSet(ctx, "maxmemory", "1")
	if err := c.Forget(ctx, "ana"); err != nil {
		t.Fatal(err)
	}
	look("0", 1)
}

func TestTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all turns
		all.init()
		ctx, cancel := context.WithCancel(t.Context())
		// flood starts lookups that never end, and returns how many run and how many are turned away at once.
		flood := func(n int, from func(i int) Caller) (running, rejected int32) {
			var r, e atomic.Int32
			for i := range n {
				go func() {
					leave, err := all.take(ctx, from(i))
					if err != nil {
						e.Add(1)
						return
					}
					r.Add(1)
					<-ctx.Done()
					leave()
				}()
			}
			synctest.Wait()
			return r.Load(), e.Load()
		}
		for _, c := range []struct {
			n                 int
			from              func(int) Caller
			running, rejected int32
		}{
			{callerQueued + 5, func(int) Caller { return Caller{Address: "one"} }, callerTurns, 5},
			{100, func(i int) Caller { return Caller{fmt.Sprint(i), true} }, suspectTurns, 0},
			{1, func(int) Caller { return Caller{Address: "a user"} }, 1, 0},
			{allQueued, func(i int) Caller { return Caller{Address: fmt.Sprint(i)} }, allTurns - callerTurns - suspectTurns - 1, callerQueued + 101},
		} {
			if running, rejected := flood(c.n, c.from); running != c.running || rejected != c.rejected {
				t.Errorf("%d from %v: %d run and %d are rejected, want %d and %d", c.n, c.from(0), running, rejected, c.running, c.rejected)
			}
		}
		time.Sleep(timeout)
		synctest.Wait()
		if all.mu.Lock(); all.queued != allTurns {
			t.Errorf("%d are queued after the timeout", all.queued)
		}
		all.mu.Unlock()
		cancel()
		synctest.Wait()
		if len(all.shares) != 0 || len(all.all) != 0 {
			t.Errorf("%d shares and %d turns remain", len(all.shares), len(all.all))
		}
	})
}

func TestASlowAppIsUnavailable(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	c := newChecker(t, redistest.Start(t), startApp(t, "userId", func(_ http.ResponseWriter, r *http.Request) {
		cancel() // in place of the timeout
		<-r.Context().Done()
	}))
	if _, err := c.Lookup(ctx, "a=1", Caller{}); !errors.Is(err, ErrUnavailable) || errors.Is(err, auth.ErrCredentials) {
		t.Error(err)
	}
}

// In a storm Redis is slow, and a cache that gave up early would pass the storm on to the app.
func TestTheCacheWaitsForRedisAsLongAsASessionLookup(t *testing.T) {
	slow := faultproxy.Start(t, redistest.StartAlone(t).Addr)
	slow.Delay(2*time.Millisecond, 2*time.Millisecond)
	rdb := redis.NewClient(&redis.Options{Addr: slow.Addr, MaxRetries: -1, ContextTimeoutEnabled: true})
	defer rdb.Close()
	var calls atomic.Int32
	c := New(startApp(t, "userId", func(w http.ResponseWriter, _ *http.Request) {
		calls.Add(1)
		fmt.Fprint(w, `{"userId":"ana"}`)
	}), rdb, Options{Budget: time.Minute, Cache: cache.Options[Result]{Budget: time.Millisecond}})
	defer c.Cache.Close()
	for range 2 {
		if _, err := c.Lookup(t.Context(), "a=1", Caller{}); err != nil || calls.Load() != 1 {
			t.Fatalf("%d requests, %v", calls.Load(), err)
		}
	}
}
