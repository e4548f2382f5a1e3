// Package apptest runs whole gateways inside a test's process. Use gatewaytest for what needs a process of
// its own: signals, exit codes, the environment.
package apptest

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"herald/internal/app"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

// Gateway is a running gateway. Its methods fail the test that started it.
type Gateway struct {
	*app.Gateway
	URL      string // http://host:port of the first listener
	AdminURL string // "" if the admin listener is off

	t    testing.TB
	http http.Client
	stop func()
}

// Start runs a gateway on free ports until the test ends, and waits until it is ready. It has the keys of
// gatewaytest.Settings, no limits, gatewaytest.AnyRedis and the embedded Redis. settings are NAME=value
// variables that override this, such as REDIS_URL.
func Start(t testing.TB, settings ...string) *Gateway {
	t.Helper()
	return StartWith(t, nil, settings...)
}

// StartWith is Start with further features.
func StartWith(t testing.TB, more []app.Feature, settings ...string) *Gateway {
	t.Helper()
	g := Launch(t, more, settings...)
	await.True(t, "the gateway is ready", func() bool { return g.Do("GET", "/health/ready", "").Status == http.StatusOK })
	return g
}

// Launch is StartWith without waiting until the gateway is ready.
func Launch(t testing.TB, more []app.Feature, settings ...string) *Gateway {
	t.Helper()
	built, err := Build(t, more, settings...)
	if err != nil {
		t.Fatal(err)
	}
	g := &Gateway{Gateway: built, t: t, URL: "http://" + built.Addrs()[0].String(), http: http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}
	if addr := built.AdminAddr(); addr != "" {
		g.AdminURL = "http://" + addr
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- built.Run(ctx) }()
	g.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("the gateway did not stop cleanly: %v", err)
		}
		built.Close()
	})
	t.Cleanup(g.stop)
	return g
}

// Build returns a gateway as StartWith would run it. It logs to the test, and is closed when the test ends.
func Build(t testing.TB, more []app.Feature, settings ...string) (*app.Gateway, error) {
	cfg, err := app.Parse(nil, append(gatewaytest.Settings("",
		"HERALD_LISTEN=127.0.0.1:0", "HERALD_ADMIN_LISTEN=127.0.0.1:0", "HERALD_DRAIN_DELAY=0s", "HERALD_DRAIN=100ms",
		"HERALD_REDIS_TIMEOUT=10s", "HERALD_JANITOR=off", gatewaytest.AnyRedis), gatewaytest.PatientWithReplicas(settings)...), more...)
	if err != nil {
		return nil, err
	}
	g, err := app.New(cfg, app.Options{Log: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: cfg.Level})), Version: "test"})
	if err == nil {
		t.Cleanup(g.Close)
	}
	return g, err
}

// Stop drains and closes the gateway, as SIGTERM does. Further calls do nothing.
func (g *Gateway) Stop() { g.stop() }

// Do sends a request to the public listener. body is JSON or ""; header holds "Name: value" lines.
func (g *Gateway) Do(method, path, body string, header ...string) gatewaytest.Answer {
	g.t.Helper()
	return g.send(method, g.URL+path, body, header)
}

// Backend is Do with an API key that has every scope.
func (g *Gateway) Backend(method, path, body string, header ...string) gatewaytest.Answer {
	g.t.Helper()
	return g.Do(method, path, body, append([]string{gatewaytest.BearerKey}, header...)...)
}

// Metrics returns the text of /metrics.
func (g *Gateway) Metrics() string {
	g.t.Helper()
	return g.send("GET", g.AdminURL+"/metrics", "", nil).Body
}

func (g *Gateway) send(method, url, body string, header []string) gatewaytest.Answer {
	g.t.Helper()

	response, err := g.try(method, url, body, header)
	if err != nil {
		g.t.Fatal(err)
	}

	return response
}

func (g *Gateway) try(method, url, body string, header []string) (gatewaytest.Answer, error) {
	req, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return gatewaytest.Answer{}, err
	}

	if body != "" {
		header = append([]string{"Content-Type: application/json"}, header...)
	}
	req.Header = headerOf(header)

	resp, err := g.http.Do(req)
	if err != nil {
		return gatewaytest.Answer{}, err
	}
	defer resp.Body.Close()

	text, err := io.ReadAll(resp.Body)

	return gatewaytest.Answer{Status: resp.StatusCode, Header: resp.Header, Body: string(text)}, err
}

// FasthttpGoroutines returns the options for goleak in a test that runs a gateway. fasthttp's worker pool
// notices a stop only every ten seconds, and a goroutine updates its Date header until the process exits.
func FasthttpGoroutines() []goleak.Option {
	return []goleak.Option{
		goleak.IgnoreAnyFunction("github.com/valyala/fasthttp.(*workerPool).Start.func2"),
		goleak.IgnoreAnyFunction("github.com/valyala/fasthttp.updateServerDate.func1"),
	}
}
