package pubsub

import (
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// TestAStoppedServerOfAClusterIsLeftBeforeTheCanaryIsMissed: no canary comes in this test's time.
func TestAStoppedServerOfAClusterIsLeftBeforeTheCanaryIsMissed(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, 2, false)
	n := startNode(t, clusterBus(t, c, Options{CanaryEvery: 10 * patience}), c.Primaries[0].Addr)
	other := client(t, c.Primaries[1].Addr)
	var lost, first uint64 // a busy machine may make the node give a subscription up earlier
	await.True(t, "it asks the server", func() bool {
		other.Publish(t.Context(), channel("1"), "1")
		if now := n.SubscriptionStats().Lost; now != lost || first == 0 {
			lost, first = now, n.routes.awaited()
		}
		return first != 0 && n.routes.awaited() >= first+2+3 // a new connection sends two PINGs
	})
	c.Primaries[0].Stop()
	defer c.Primaries[0].Continue() // Listen's next attempt to connect waits for it
	await.True(t, "the subscription is given up", func() bool {
		other.Publish(t.Context(), channel("1"), "1")
		return n.SubscriptionStats().Lost > lost
	})
}

func TestPulse(t *testing.T) {
	always := func(int) bool { return true }
	until20 := func(tick int) bool { return tick < 20 }
	busy := func(tick int) uint64 { return uint64(10 * tick) }
	busyUntil20 := func(tick int) uint64 { return uint64(10 * min(tick, 20)) }
	for _, test := range []struct {
		name     string
		messages func(tick int) uint64 // so far
		answers  func(tick int) bool
		least    int // PINGs in 100 ticks
		most     int
		stopped  bool
	}{
		{"canaries alone", func(tick int) uint64 { return uint64(tick / 4) }, always, 0, 0, false},
		{"a busy server that answers", busy, always, 80, 100, false},
		{"messages come, and the answer is behind them", busy, until20, 1, 20, false},
		{"nothing comes any more", busyUntil20, until20, 1, 20, true},
		{"a busy time that ends", busyUntil20, always, 20, 50, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			var p pulse
			var sent, answered uint64
			stopped := false
			for tick := range 100 {
				if test.answers(tick) {
					answered = sent
				}
				stopped = p.tick(test.messages(tick), answered+1, func() uint64 { sent++; return sent }) || stopped
			}
			if n := int(sent); stopped != test.stopped || n < test.least || n > test.most {
				t.Errorf("stopped %t after %d PINGs; want %t after %d to %d", stopped, n, test.stopped, test.least, test.most)
			}
		})
	}
}
