package app_test

import (
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"

	"herald/internal/app"
	"herald/internal/server/api/module"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
)

// onRevocationScan calls handle in place of each read of the revocations. If it returns false, Redis responds.
func onRevocationScan(redis *miniredis.Miniredis, handle func(*server.Peer) bool) {
	redis.Server().SetPreHook(func(peer *server.Peer, command string, _ ...string) bool {
		return command == "ZSCAN" && handle(peer)
	})
}

func TestAStartingNodeIsNotReadyUntilItAcceptsTickets_Race(t *testing.T) {
	t.Parallel()
	redis := miniredis.RunT(t)
	first := apptest.Start(t, "REDIS_URL=redis://"+redis.Addr())
	ticket := first.Open("ana", "events", "").Frames("hello")[0].Ticket

	held := make(chan struct{})
	release := sync.OnceFunc(func() { close(held) })
	defer release()
	onRevocationScan(redis, func(*server.Peer) bool {
		<-held
		return false
	})

	second := apptest.Launch(t, nil, "REDIS_URL=redis://"+redis.Addr())
	await.True(t, "the subscription", func() bool {
		var health struct{ Subscribed bool }
		second.Do("GET", "/health", "").Decode(t, &health)
		return health.Subscribed
	})
	expectAnswer(t, second.Do("GET", "/health/ready", ""), http.StatusServiceUnavailable, "resume tickets")

	release()
	await.True(t, "readiness", func() bool { return second.Do("GET", "/health/ready", "").Status == http.StatusOK })

	// The ticket is checked before the missing upgrade.
	expectAnswer(t, second.Do("GET", "/ws?ticket="+ticket, "", "Origin: "+second.URL), http.StatusUpgradeRequired, "")
}

// The node subscribes after a probe has asked the tickets' module, and before it has asked the bus.
func TestNodeThatSubscribesDuringAProbeIsNotReadyWithoutTickets(t *testing.T) {
	t.Parallel()
	redis := miniredis.RunT(t)

	probing := make(chan struct{})
	finished := make(chan struct{})
	defer close(finished)

	redis.Server().SetPreHook(func(_ *server.Peer, command string, _ ...string) bool {
		switch command {
		case "PSUBSCRIBE":
			<-probing
		case "ZSCAN":
			<-finished
		}

		return false
	})

	slowModule := app.FeatureFunc(func(g *app.Gateway) module.Module {
		subscribe := sync.OnceFunc(func() {
			close(probing)
			await.Within(time.Minute, g.Subscribed)
		})

		return module.Module{Outage: func() string {
			subscribe()
			return ""
		}}
	})

	g := apptest.Launch(t, []app.Feature{slowModule}, "REDIS_URL=redis://"+redis.Addr())
	expectAnswer(t, g.Do("GET", "/health/ready", ""), http.StatusServiceUnavailable, "")

	if !g.Subscribed() {
		t.Error("the node did not subscribe during the probe")
	}
}

func TestANodeThatCannotReadRevocationsIsReadyWithoutTickets(t *testing.T) {
	t.Parallel()
	redis := miniredis.RunT(t)
	onRevocationScan(redis, func(peer *server.Peer) bool {
		peer.WriteError("ERR unknown command 'zscan'")
		return true
	})

	g := apptest.Start(t, "REDIS_URL=redis://"+redis.Addr())

	hello := g.Open("ana", "events", "").Frames("hello")[0]
	if hello.Ticket != "" {
		t.Errorf("hello has the ticket %q, although the node does not know the revocations", hello.Ticket)
	}
}
