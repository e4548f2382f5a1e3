package outbox

import (
	"context"
	"fmt"
	"time"

	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

// Limit: A new URL does not end a Retry-After for everyone. The users whose events got that response still wait for
// its end, at most six hours, or for Resume.

const (
	// pauseSlack lengthens a pause, so that responses that arrive together write it to Redis once.
	pauseSlack = 100 * time.Millisecond
	// After a pause a node sends one queue, and twice as many after each rampStep.
	rampStep = 250 * time.Millisecond
	// longPause is the length from which on every node logs a pause, not only the one that was asked.
	longPause = time.Minute
)

// pauseAll stops all nodes from sending for d. If Redis fails, only this node pauses.
func (b *Outbox) pauseAll(ctx context.Context, d time.Duration) {
	d = min(d, b.longestWait())
	if !b.throttle.extend(d, pauseSlack) {
		return
	}
	b.o.OnPauseChange()

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), b.o.Budget)
	defer cancel()
	_, err := redisx.Pipelined(ctx, b.rdb, func(p redisx.Pipeline) error {
		for shard := range due.Shards {
			p.Eval(ctx, pauseScript.Text, []string{b.pausedKey(shard)}, (d + pauseSlack).Milliseconds())
		}
		return nil
	})
	if err != nil && b.failures.Allow() {
		b.o.Log.Warn("other nodes were not told to pause the outbox", "outbox", b.name, "error", err)
	}
}

// paused reports whether any node has paused the outbox.
func (b *Outbox) paused(ctx context.Context, shard int) bool {
	b.resuming.RLock()
	defer b.resuming.RUnlock()

	if b.throttle.pauseLeft() == 0 {
		ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
		defer cancel()
		if left := b.rdb.PTTL(ctx, b.pausedKey(shard)).Val(); left > 0 && b.throttle.extend(left, 0) && left > longPause {
			b.o.Log.Warn("the receiver has asked for a pause", "outbox", b.name, "left", left.Round(time.Second).String())
		}
	}
	return b.throttle.pauseLeft() > 0
}

// Pause returns how long the pause still lasts that this node knows of; 0 without one.
func (b *Outbox) Pause() time.Duration { return b.throttle.pauseLeft() }

// expire gives up the items of a shard that have reached their lifetime. During a pause no attempt
// does that, and they would vanish with their keys, unreported.
func (b *Outbox) expire(ctx context.Context, shard int) error {
	limited, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()
	old, err := expireScript.Run(limited, b.rdb, []string{b.allKey(shard)}, b.lifetime().Milliseconds(), due.MaxClaims).StringSlice()
	if err != nil {
		return fmt.Errorf("drop old items: %w", err)
	}

	reason := errPaused
	if b.o.Paused || b.Pause() == 0 {
		reason = errSendingPaused
	}
	for _, it := range b.remove(ctx, old) {
		b.giveUp(it, reason)
	}

	if len(old) == due.MaxClaims {
		b.runner.Visit(shard, time.Now())
	}
	return nil
}
