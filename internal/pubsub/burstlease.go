package pubsub

import (
	"context"
	"math/rand/v2"
	"time"

	"golang.org/x/sync/semaphore"

	"herald/internal/redis/redisx"
)

const (
	burstLeaseLife = 2 * time.Second      // how long the other nodes wait if the lease's holder dies
	burstLeasePoll = 4 * time.Millisecond // the longest pause between two attempts to get the lease
)

// burstLease is a short lock in Redis, with which all nodes take turns in announcing many bytes. If Redis rejects it or
// does not respond, it counts as granted, so that the publish itself finds out whether Redis works.
type burstLease struct {
	bus *Bus

	// turn is held by the one goroutine of this node that has the lease, or waits for it. It guards the times.
	turn *semaphore.Weighted

	asked  time.Time // when the last successful request was sent; zero if Redis has not granted the lease
	ended  time.Time // when this node last gave the lease back
	failed time.Time // when a request last failed
}

func newBurstLease(b *Bus) *burstLease {
	return &burstLease{bus: b, turn: semaphore.NewWeighted(1)}
}

// acquire waits for the lease. It fails only if ctx ends.
func (l *burstLease) acquire(ctx context.Context) error {
	err := l.turn.Acquire(ctx, 1)
	if err != nil {
		return err
	}

	return l.askRedis(ctx)
}

// acquireIfUnused is like acquire, but returns false at once if this node already has the lease or waits for it.
func (l *burstLease) acquireIfUnused(ctx context.Context) bool {
	return l.turn.TryAcquire(1) && l.askRedis(ctx) == nil
}

// askRedis must be called with the turn, which it gives up if it fails.
func (l *burstLease) askRedis(ctx context.Context) error {
	l.asked = time.Time{}

	// The lease's shard may hang while the others work, so a failure is not repeated at once.
	if time.Since(l.failed) < burstLeaseLife {
		return nil
	}

	// A node that has just had the lease pauses first, or it could keep the others from ever getting it.
	pause := time.Since(l.ended) < burstLeasePoll

	for ; ctx.Err() == nil; pause = true {
		if pause {
			redisx.Sleep(ctx, rand.N(burstLeasePoll))
		}

		asked := time.Now()
		callCtx, cancel := l.bus.budget(context.WithoutCancel(ctx))
		granted, err := l.bus.rdb.SetNX(callCtx, l.key(), l.bus.o.Node, burstLeaseLife).Result()
		cancel()

		if err != nil {
			l.failed = time.Now()
			return nil
		}
		if granted {
			l.asked = asked
			return nil
		}
	}

	l.turn.Release(1)

	return ctx.Err()
}

func (l *burstLease) release() {
	if time.Since(l.asked) < burstLeaseLife { // afterwards, the lease may be another node's
		ctx, cancel := l.bus.budget(context.Background())
		l.bus.rdb.Del(ctx, l.key()) // if this fails, the lease expires
		cancel()

		l.ended = time.Now()
	}

	l.turn.Release(1)
}

func (l *burstLease) key() string { return burstFamily.Key(l.bus.o.Keys) }
