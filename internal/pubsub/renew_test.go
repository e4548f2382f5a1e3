package pubsub

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func TestListenRenews(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	n := joinServer(t, srv, calm(RoutePattern))
	n.awaitHears(t, true)
	for range 3 {
		cut(t, srv)
		next(t, n.subscribed)
	}
	n.awaitHears(t, true)

	srv.Kill()
	n.awaitHears(t, false)
	srv.Restart()
	next(t, n.subscribed)
	n.awaitHears(t, true)
	await.True(t, "the client is connected again", func() bool { return n.rdb.Ping(t.Context()).Err() == nil })
	n.reaches(t, "42")
}

// logLines passes each line of a log on.
type logLines chan string

func (l logLines) Write(p []byte) (int, error) { l <- string(p); return len(p), nil }

// A fault of a minute is two lines, not one for each try. The test publishes the canaries itself, so
// that a busy machine causes no further fault.
func TestALostSubscriptionIsLoggedOnceAFault(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	lines := make(logLines, 1000)
	o := calm(RoutePattern)
	o.Log = slog.New(slog.NewTextHandler(lines, nil))
	b := newBus(client(t, srv.Addr), o)
	paused := make(chan struct{}, 1)
	b.afterCanary = func() { offer(paused, struct{}{}) }
	n := startNode(t, b, srv.Addr)
	next(t, paused)
	n.awaitHears(t, true)
	if line := next(t, lines); !strings.Contains(line, "msg=subscribed") {
		t.Errorf("the first line is %s", line)
	}
	for fault := range 2 {
		next(t, n.subscribed)
		failures := b.sub.failures.Load()
		srv.Kill()
		await.True(t, "five attempts", func() bool { return b.sub.failures.Load() >= failures+5 })
		if lost := b.SubscriptionStats().Lost; lost != uint64(fault+1) {
			t.Errorf("%d outages count as %d", fault+1, lost)
		}
		b.publishCanaryOnce(t.Context())
		srv.Restart()
		await.True(t, "two lines", func() bool { b.publishCanaryOnce(t.Context()); return len(lines) >= 2 })
		for _, want := range []string{`level=WARN msg="subscription lost, renewing" error=`, `level=INFO msg="subscription is back" after=`} {
			if line := <-lines; !strings.Contains(line, want) {
				t.Errorf("fault %d: %s\twant %s", fault, line, want)
			}
		}
	}
	if len(lines) > 0 {
		t.Errorf("a further line: %s", <-lines)
	}
}

// TestListenNoticesSilence: the connection stays open and nothing arrives.
func TestListenNoticesSilence(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	n := joinServer(t, srv, Options{CanaryEvery: 200 * time.Millisecond})
	n.awaitHears(t, true)
	before := n.SubscriptionStats()
	srv.Stop()
	n.awaitHears(t, false)
	await.True(t, "the subscription is given up", func() bool { return n.SubscriptionStats().Lost > before.Lost })
	srv.Continue()
	await.True(t, "a new subscription", func() bool { return n.SubscriptionStats().Subscriptions > before.Subscriptions })
	n.awaitHears(t, true)
}
