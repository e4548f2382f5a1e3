package redisx

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/wakeup"
)

// hold makes commands wait while the Sentinels promote a replica. The old primary may live on,
// and take writes for seconds, which are lost when it becomes a replica. A command in flight
// ends as usual: Sentinels promote 50 ms after they have announced it, or later.
type hold struct {
	over  chan struct{} // closed when commands may go on
	timer *time.Timer   // ends it after longestHold
}

// longestHold is how long commands wait at most. Sentinels usually need a second.
const longestHold = 5 * time.Second

func (p *primary) hold() {
	h := &hold{over: make(chan struct{})}
	h.timer = time.AfterFunc(longestHold, func() {
		if p.held.CompareAndSwap(h, nil) {
			close(h.over)
		}
	})
	if !p.held.CompareAndSwap(nil, h) {
		h.timer.Stop()
	}
}

// release lets commands go on.
func (p *primary) release() {
	if h := p.held.Swap(nil); h != nil {
		h.timer.Stop()
		close(h.over)
	}
}

// pass returns when a command may be sent, or with the error of ctx.
func (p *primary) pass(ctx context.Context) error {
	h := p.held.Load()
	if h == nil {
		return nil
	}
	select {
	case <-h.over:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// The events of Sentinels that matter here. The one that leads a failover reports each step.
const (
	promotes  = "+failover-state-send-slaveof-noone"
	promoted  = "+promoted-slave"
	switched  = "+switch-master"
	givesUp   = "-failover-abort-"
	reconnect = time.Second // between two attempts to subscribe
)

// listen subscribes to one Sentinel's events until ctx ends.
func (p *primary) listen(ctx context.Context, sentinel *redis.SentinelClient, news chan<- struct{}) {
	events := sentinel.Subscribe(ctx, promotes, promoted, switched)
	_ = events.PSubscribe(ctx, givesUp+"*") // Receive subscribes again after an error
	stop := context.AfterFunc(ctx, func() { _ = events.Close() })
	defer stop()
	for ctx.Err() == nil {
		m, err := events.ReceiveMessage(ctx)
		if err != nil {
			Sleep(ctx, reconnect)
			continue
		}
		if !slices.Contains(strings.Fields(m.Payload), p.c.t.Primary) {
			continue // of another primary
		}
		switch {
		case m.Channel == promotes:
			p.hold()
		case strings.HasPrefix(m.Channel, givesUp):
			p.release()
		}
		wakeup.Send(news)
	}
}
