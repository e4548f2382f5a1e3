package pubsub

import (
	"context"
	"errors"
	"testing"
	"time"

	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/faultproxy"
	"herald/internal/testing/redistest"
)

func reserve(t *testing.T, b *Bus, bytes int) (release func()) {
	t.Helper()

	release, err := b.Reserve(t.Context(), bytes)
	if err != nil {
		t.Fatal(err)
	}

	return release
}

func expectNoRoom(t *testing.T, b *Bus, bytes int) {
	t.Helper()

	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()

	_, err := b.Reserve(ctx, bytes)
	if !errors.Is(err, redisx.ErrOverloaded) {
		t.Fatalf("reserving %d bytes gives %v", bytes, err)
	}
}

func subscribeThroughProxy(t *testing.T, o Options) (*node, *faultproxy.Proxy) {
	server := redistest.StartAlone(t)
	link := faultproxy.Start(t, server.Addr)

	n := startNode(t, newBus(client(t, server.Addr), o), link.Addr)
	n.awaitHears(t, true)

	return n, link
}

func TestShareIsFreedOnlyWhenTheSubscriptionHasCaughtUp(t *testing.T) {
	t.Parallel()
	n, link := subscribeThroughProxy(t, calm(RoutePattern))

	link.Blackhole(faultproxy.ToClient)
	reserve(t, n.Bus, windowBytes-1)()
	expectNoRoom(t, n.Bus, 1<<10)
	reserve(t, n.Bus, 1<<10-1)()

	link.Pass()
	reserve(t, n.Bus, windowBytes)()
}

func TestNodeWithoutThePatternWaitsOneTurnForEach64KiB(t *testing.T) {
	t.Parallel()
	n := joinServer(t, redistest.StartAlone(t), calm(RouteUser))
	n.awaitHears(t, true)
	n.window.roundTrip = 0
	before := n.routes.awaited()

	reserve(t, n.Bus, windowBytes)()
	reserve(t, n.Bus, windowBytes)

	if pings := n.routes.awaited() - before; pings < 17 {
		t.Errorf("the window was freed after %d PINGs", pings)
	}
}

func TestSlowLinkNeedsFewerPings(t *testing.T) {
	t.Parallel()
	n, link := subscribeThroughProxy(t, calm(RouteUser))
	link.Delay(5*time.Millisecond, 5*time.Millisecond)
	before := n.routes.awaited()

	reserve(t, n.Bus, windowBytes)()
	reserve(t, n.Bus, windowBytes)

	if pings := n.routes.awaited() - before; pings > 8 {
		t.Errorf("the window was freed after %d PINGs", pings)
	}
}

func TestOneSlowPingIsNotTakenForASlowLink(t *testing.T) {
	w := newWindow(nil)

	if bytes := w.writtenDuringPing(50 * time.Millisecond); bytes != 64<<10 {
		t.Errorf("the first PING counts for %d bytes", bytes)
	}
}

func TestLargestPublishesOfAllNodesTakeTurns(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t)
	rdb := server.Client()
	b := newBus(client(t, server.Addr), calm(RoutePattern))

	rdb.Set(t.Context(), "herald:burst1", "another node", 0)
	expectNoRoom(t, b, windowBytes+1)
	reserve(t, b, windowBytes)()

	rdb.Del(t.Context(), "herald:burst1")
	release := reserve(t, b, windowBytes+1)
	if rdb.TTL(t.Context(), "herald:burst1").Val() == -1 {
		t.Error("the lease of a node that dies would never end")
	}

	release()
	await.True(t, "the end of the lease", func() bool { return rdb.Exists(t.Context(), "herald:burst1").Val() == 0 })

	redistest.SetMaxMemory(t, rdb, 1)
	reserve(t, b, windowBytes+1)()
}

func TestSmallAnnouncementsHaveAnAllowanceOfTheirOwn(t *testing.T) {
	t.Parallel()
	n, link := subscribeThroughProxy(t, calm(RoutePattern))

	link.Blackhole(faultproxy.ToClient)
	reserve(t, n.Bus, windowBytes)

	for i := range 64 {
		if !n.Admit(8 << 10) {
			t.Fatalf("announcement %d has to wait", i)
		}
	}
	if n.Admit(1 << 10) {
		t.Error("more than 512 KiB are unwritten")
	}
	if !n.Admit(500) {
		t.Error("a tiny announcement has to wait")
	}

	link.Pass()
	await.True(t, "room for another announcement", func() bool { return n.Admit(8 << 10) })
}
