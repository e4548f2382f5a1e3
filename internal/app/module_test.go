package app_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"go.uber.org/goleak"

	"herald/auth"
	"herald/internal/app"
	"herald/internal/app/config"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

// greeter is a feature that uses every part of a module, and records which were called.
type greeter struct {
	Greeting string `secret:"" reload:"" help:"What to say."`

	mu     sync.Mutex
	events []string
}

func (f *greeter) record(event string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.events = append(f.events, event)
}

func (f *greeter) recorded() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.events)
}

func (f *greeter) await(t *testing.T, event string) {
	t.Helper()
	await.True(t, event, func() bool { return slices.Contains(f.recorded(), event) })
}

func (f *greeter) Checks(*app.Config) []config.Check {
	return []config.Check{config.IfSet("HERALD_GREETING", f.Greeting, polite)}
}

func polite(greeting string) error {
	if greeting == "go away" {
		return errors.New("must be polite")
	}
	return nil
}

var metricGreetings = module.NewMetric("greetings_total", "Greetings.", "tone")

func (f *greeter) Module(*app.Gateway) (module.Module, error) {
	var greeting atomic.Value
	var greetings atomic.Uint64
	greeting.Store(f.Greeting)
	greet := func(r module.Request, userID string) (any, error) {
		if len(r.Query("rude")) > 0 {
			return nil, &module.Problem{Status: 409, Code: "bad_request", Detail: "not like that"}
		}
		greetings.Add(1)
		return fmt.Sprint(greeting.Load(), ", ", userID), nil
	}
	return module.Module{
		Run:      func(ctx context.Context) { f.record("run"); <-ctx.Done(); f.record("ran") },
		Draining: func() { f.record("draining") },
		Close:    func() { f.record("closed") },
		Routes: []module.Route{
			{Pattern: "GET /users/:user", Guard: module.Backend(auth.ScopePresence), Handle: module.OfUser(greet)}, // the path has the server's DELETE too
			{Pattern: "POST /greeting", Guard: module.User, Status: 201, Handle: func(r module.Request) (any, error) { return greet(r, r.Principal().UserID) }},
		},
		Metrics: func(m module.Metrics) { m.Count(metricGreetings, greetings.Load(), "warm") },
		Health:  func(fields map[string]any) { fields["greeter"] = "fine" },
		Reloads: []module.Reload{{Setting: "HERALD_GREETING", Parse: func(lines []string, _ module.ReadFile) (func(), error) {
			return func() { greeting.Store(lines[0]) }, polite(lines[0])
		}}},
		Erase: func(_ context.Context, userID string) error { f.record("erase " + userID); return nil },
		Sweep: func(_ context.Context, userIDs []string) (janitor.Removed, error) {
			f.record("sweep " + userIDs[0])
			return nil, nil
		},
		Channels:   map[string]func(string){"greetings": func(payload string) { f.record("channel " + payload) }},
		Patterns:   map[string]func(string, string){"farewell:*": func(channel, _ string) { f.record("pattern " + channel) }},
		Subscribed: func() { f.record("subscribed") },
		Wake:       func() { f.record("wake") },
		Revoked:    func(userID string, _ []string) { f.record("revoked " + userID) },
	}, nil
}

func TestAModulesRoutesAreGuardedAndItsMetricsExported(t *testing.T) {
	t.Parallel()
	const narrow = "publisher-0123456789abcdef"
	g := apptest.StartWith(t, []app.Feature{new(greeter)}, "HERALD_GREETING=Hello", "HERALD_API_KEYS=all:"+gatewaytest.Key+",narrow:"+narrow+":publish")
	var session struct{ SessionID string }
	g.Backend("POST", "/sessions", `{"userId":"carol"}`).Decode(t, &session)
	cookie := "Cookie: sid=" + session.SessionID
	for _, row := range []struct {
		request string
		header  []string
		status  int
		body    string
	}{
		{"GET /users/alice", []string{gatewaytest.BearerKey}, 200, `"Hello, alice"`},
		{"GET /users/alice", nil, 401, "unauthorized"},
		{"GET /users/alice", []string{"Authorization: Bearer " + narrow}, 403, "insufficient_scope"},
		{"GET /users/a%00", []string{gatewaytest.BearerKey}, 400, "the user id in the path"},
		{"GET /users/alice?rude", []string{gatewaytest.BearerKey}, 409, `"detail":"not like that"`},
		{"POST /greeting", []string{"Authorization: Bearer " + gatewaytest.UserToken("bob")}, 201, `"Hello, bob"`},
		{"POST /greeting", []string{cookie, "Origin: " + g.URL}, 201, `"Hello, carol"`},
		{"POST /demo/as/carol/greeting", []string{cookie, "Origin: " + g.URL}, 201, `"Hello, carol"`},
		{"POST /greeting", []string{cookie, "Origin: https://other.example"}, 403, "origin_not_allowed"},
		{"POST /greeting", nil, 401, "unauthorized"},
		{"OPTIONS /greeting", nil, 204, ""},
		{"GET /health", nil, 200, `"greeter":"fine"`},
	} {
		method, path, _ := strings.Cut(row.request, " ")
		if a := g.Do(method, path, "", row.header...); a.Status != row.status || !strings.Contains(a.Body, row.body) {
			t.Errorf("%s %q: %d %s, want %d %s", row.request, row.header, a.Status, a.Body, row.status, row.body)
		}
	}
	if a := g.Do("POST", "/users/alice", ""); a.Status != 405 || a.Header.Get("Allow") != "GET, HEAD, DELETE" {
		t.Errorf("%d, Allow: %s", a.Status, a.Header.Get("Allow"))
	}
	if want := "# TYPE herald_greetings_total counter\nherald_greetings_total{tone=\"warm\"} 4\n"; !strings.Contains(g.Metrics(), want) {
		t.Errorf("the metrics lack %s", want)
	}
}

func TestAModuleIsToldWhatHappens_Race(t *testing.T) {
	t.Parallel()
	url := "REDIS_URL=redis://" + miniredis.RunT(t).Addr()
	other := apptest.Start(t, url)
	publish(t, other, "alice", "for the janitor to find")
	f := new(greeter)
	g := apptest.StartWith(t, []app.Feature{f}, url, "HERALD_JANITOR=00:00")
	if err := errors.Join(other.Announce(t.Context(), "greetings", "hi"), other.Announce(t.Context(), "farewell:bob", "")); err != nil {
		t.Fatal(err)
	}
	other.Signal()
	other.Backend("POST", "/sessions", `{"userId":"alice"}`)
	other.Backend("DELETE", "/users/alice/sessions", "")
	for _, event := range []string{"run", "subscribed", "channel hi", "pattern farewell:bob", "wake", "revoked alice", "sweep alice"} {
		f.await(t, event)
	}
	g.Backend("DELETE", "/users/bob", "")
	f.await(t, "erase bob")
	g.Stop()
	g.Close()
	ends := []string{"draining", "ran", "closed"}
	if got := slices.DeleteFunc(f.recorded(), func(e string) bool { return !slices.Contains(ends, e) }); !slices.Equal(got, ends) {
		t.Errorf("it ended with %q", got)
	}
}

func TestAModulesSettingIsCheckedAndReloaded_Race(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "greeting")
	write := func(text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("go away")
	if _, err := app.Parse([]string{"--greeting-file", path}, nil, new(greeter)); err == nil || err.Error() != "HERALD_GREETING_FILE: must be polite" {
		t.Errorf("a bad setting: %v", err)
	}
	write("Hello")
	g := apptest.StartWith(t, []app.Feature{new(greeter)}, "HERALD_GREETING_FILE="+path)
	for _, step := range []struct{ text, refused string }{{"Welcome", "0"}, {"go away", "1"}} {
		write(step.text)
		g.Reload()
		if a := g.Backend("GET", "/users/alice", ""); a.Body != `"Welcome, alice"` || !strings.Contains(g.Metrics(), "\nherald_settings_refused "+step.refused) {
			t.Errorf("after %q: %s; want %s refused", step.text, a.Body, step.refused)
		}
	}
}

func only(m module.Module) app.Feature {
	return app.FeatureFunc(func(*app.Gateway) module.Module { return m })
}

func TestErasureGoesByStageAndStopsAtAnError(t *testing.T) {
	t.Parallel()
	var f greeter
	var broken atomic.Bool
	var g *apptest.Gateway
	eraser := func(name string, stage module.Stage) app.Feature {
		return only(module.Module{EraseStage: stage, Erase: func(context.Context, string) error {
			f.record(fmt.Sprint(name, " ", strings.Contains(g.Backend("GET", "/users/alice/inbox", "").Body, "kept")))
			if broken.Load() {
				return redisx.Unavailable("erase", errors.New("broken"))
			}
			return nil
		}})
	}
	g = apptest.StartWith(t, []app.Feature{eraser("remains", module.Remains), eraser("sources", module.Sources)})
	publish(t, g, "alice", "kept")
	broken.Store(true)
	failed := g.Backend("DELETE", "/users/alice", "")
	broken.Store(false)
	done := g.Backend("DELETE", "/users/alice", "")

	// If a node is slow to confirm the logout, the erasure takes its steps once more afterwards.
	want := []string{"sources true", "sources true", "remains false"}
	repeated := slices.Concat(want, []string{"sources false", "remains false"})

	got := f.recorded()
	if failed.Status != 503 || done.Status != 200 || (!slices.Equal(got, want) && !slices.Equal(got, repeated)) {
		t.Errorf("%d, then %d; the stages, and whether they saw the log: %q", failed.Status, done.Status, got)
	}
}

func TestABadRouteStopsTheStartAndClosesTheModules(t *testing.T) {
	for want, route := range map[string]module.Route{
		"has no guard":                {Pattern: "GET /open"},
		"appears twice":               {Pattern: "POST /notify", Guard: module.Anyone},
		"must be a method and a path": {Pattern: "/path", Guard: module.Anyone},
	} {
		closed := false
		_, err := apptest.Build(t, []app.Feature{only(module.Module{Routes: []module.Route{route}, Close: func() { closed = true }})})
		if err == nil || !strings.Contains(err.Error(), want) || !closed {
			t.Errorf("%s: %v, closed %t; want %s", route.Pattern, err, closed, want)
		}
	}
	goleak.VerifyNone(t, apptest.FasthttpGoroutines()...)
}
