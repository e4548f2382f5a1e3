package outbox

import (
	"context"
	"fmt"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/queue/due"
)

// Resume ends any pause in sending, and makes every item that is waiting for a retry due at once. Each node must call
// it, because each node also remembers the pause in its own memory. It never blocks.
func (b *Outbox) Resume() { wakeup.Send(b.resumed) }

// resumeOnRequest does the work of Resume until ctx ends.
func (b *Outbox) resumeOnRequest(ctx context.Context) {
	for wakeup.Next(ctx, b.resumed) {
		_ = b.runner.Persist(ctx, func() error { return b.endPause(ctx) }) // it fails only if ctx ends
		b.o.OnPauseChange()
	}
}

func (b *Outbox) endPause(ctx context.Context) error {
	b.resuming.Lock()
	defer b.resuming.Unlock()

	for shard := range due.Shards {
		if err := b.wake(ctx, shard); err != nil {
			return fmt.Errorf("resume the outbox: %w", err)
		}
	}

	b.throttle.end()

	for _, partition := range b.lanes {
		for shard := range due.Shards {
			partition.runner.Visit(shard, time.Now())
		}
	}

	return nil
}

// wake deletes a shard's pause key, and makes the users' queues that are waiting for a retry due now.
func (b *Outbox) wake(ctx context.Context, shard int) error {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()

	if err := b.rdb.Del(ctx, b.pausedKey(shard)).Err(); err != nil {
		return err
	}

	for _, partition := range b.lanes {
		if err := wakeScript.Run(ctx, b.rdb, []string{partition.dueKey(shard)}, b.o.Lease.Milliseconds()).Err(); err != nil {
			return err
		}
	}

	return nil
}
