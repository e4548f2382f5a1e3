package pubsub

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"herald/internal/redis/redisx"
)

// Redis cuts off a subscriber whose output buffer reaches 32 MB, or stays above 8 MB for a minute. One script can add
// 8 MiB to that buffer, but Redis writes only about 100 KB of it in each turn of its event loop. The script's reply
// therefore arrives long before its announcements, and publishers who only wait for replies fill the buffer of even the
// fastest subscriber. So whoever announces many bytes first reserves them in the node's window, and keeps that share
// until Redis has written them.
const (
	// windowBytes is how many announced bytes of one node may be unwritten. An announcement that is larger takes the
	// whole window, and also a lease that all nodes share.
	windowBytes = 1 << 20

	// Admit gives publishes below largeBytes an allowance of their own, so that they do not queue behind large ones.
	// Announcements below tinyBytes are not counted at all, because Redis takes longer to store them than to write them.
	largeBytes     = 16 << 10
	tinyBytes      = 1 << 10
	allowanceBytes = 512 << 10

	// bytesPerTurn is how much Redis writes to a subscriber in one turn of its event loop, at least.
	bytesPerTurn = 64 << 10

	// bytesPerMillisecond is how much Redis writes while a PING is only on its way, at about 1 Gbit/s.
	bytesPerMillisecond = 128 << 10

	// pingsToTrust is how many PINGs must have returned before the fastest one is taken as the link's delay.
	pingsToTrust = 4

	// reservePatience is how long Reserve waits, in multiples of Options.Budget.
	reservePatience = 15
)

// window has a node's shares of the subscribers' output buffers.
type window struct {
	free *semaphore.Weighted
	work signal // raised when a share is added to announced, or half of the allowance is used

	lease     *burstLease
	admitted  atomic.Int64  // the part of the allowance that is used
	pings     int           // how many have returned; owned by freeShares
	roundTrip time.Duration // of the fastest PING so far; owned by freeShares

	mu        sync.Mutex
	announced []share // guarded by mu: the shares whose bytes Redis may not have written yet
}

func newWindow(b *Bus) *window {
	return &window{free: semaphore.NewWeighted(windowBytes), work: make(signal, 1), lease: newBurstLease(b), roundTrip: time.Hour}
}

// share is the number of bytes of one reservation.
type share int

func (s share) weight() int64 { return int64(min(s, windowBytes)) }

func (s share) needsLease() bool { return s > windowBytes }

// Admit reports whether so many bytes may be announced at once. If not, the caller must use Reserve.
func (b *Bus) Admit(bytes int) bool {
	if bytes < tinyBytes || bytes >= largeBytes {
		return bytes < tinyBytes
	}

	admitted := b.window.admitted.Add(int64(bytes))
	if admitted >= allowanceBytes/2 {
		b.window.work.raise()
	}

	if admitted > allowanceBytes {
		b.window.admitted.Add(-int64(bytes))
		return false
	}

	return true
}

// Reserve waits until this node may announce so many bytes, unless they are very few. The caller must call release once
// Redis has replied, or the attempt has failed. release does not wait for Redis to write the announcements. If the wait
// takes too long, Reserve fails with redisx.ErrOverloaded.
func (b *Bus) Reserve(ctx context.Context, bytes int) (release func(), _ error) {
	if bytes < tinyBytes {
		return func() {}, nil
	}

	ctx, cancel := context.WithTimeout(ctx, reservePatience*b.o.Budget)
	defer cancel()

	s := share(bytes)

	err := b.window.free.Acquire(ctx, s.weight())
	if err == nil && s.needsLease() {
		err = b.window.lease.acquire(ctx)
		if err != nil {
			b.window.free.Release(s.weight())
		}
	}

	if errors.Is(err, context.DeadlineExceeded) {
		return nil, redisx.ErrOverloaded
	}
	if err != nil {
		return nil, redisx.Unavailable("announce", err)
	}

	return func() { b.release(s) }, nil
}

func (b *Bus) release(s share) {
	if !b.Hears() { // no PING would return
		b.free(s)
		return
	}

	b.window.mu.Lock()
	b.window.announced = append(b.window.announced, s)
	b.window.mu.Unlock()

	b.window.work.raise()
}

// freeShares frees the released shares and the allowance once Redis has written their bytes, until ctx ends.
func (b *Bus) freeShares(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-b.window.work:
		case <-ctx.Done():
		}

		b.window.mu.Lock()
		shares := b.window.announced
		b.window.announced = nil
		b.window.mu.Unlock()

		admitted := b.window.admitted.Load()
		if len(shares) == 0 && admitted < allowanceBytes/2 {
			continue
		}

		bytes := int(admitted)
		for _, s := range shares {
			bytes += int(s)
		}

		b.awaitWritten(ctx, bytes)

		b.window.admitted.Add(-admitted)
		for _, s := range shares {
			b.free(s)
		}
	}
}

// awaitWritten waits until Redis has written so many announced bytes to its subscribers, or the subscription counts as
// silent. With the pattern on one server, this node gets the same bytes as every other, and the reply to a PING comes
// behind them. Otherwise it counts turns of Redis's event loop, with one PING for each. It takes the lease for that,
// because nodes that counted the same turns would together announce more than Redis writes.
func (b *Bus) awaitWritten(ctx context.Context, bytes int) {
	if !b.Hears() { // no PING would return, and the other nodes would wait for the lease
		return
	}

	ctx, cancel := context.WithTimeout(ctx, b.silentAfter())
	defer cancel()

	if has, _ := b.routes.state(); has.pattern && b.only != nil {
		bytes = 0
	}

	if bytes >= bytesPerTurn && b.window.lease.acquireIfUnused(ctx) {
		defer b.window.lease.release()
	}

	for bytes >= 0 {
		asked := time.Now()

		err := b.routes.await(ctx, b.routes.ask())
		if err != nil {
			return
		}

		bytes -= b.window.writtenDuringPing(time.Since(asked))
	}
}

// writtenDuringPing returns how many bytes Redis has written, at least, during a PING that took so long. Over a slow
// link, Redis has many turns for each PING. Only the fastest PING shows the link's delay, because the others may have
// waited for a long turn.
func (w *window) writtenDuringPing(took time.Duration) int {
	w.pings++
	w.roundTrip = min(w.roundTrip, took)

	if w.pings < pingsToTrust {
		return bytesPerTurn
	}

	return max(bytesPerTurn, int(w.roundTrip.Microseconds())*bytesPerMillisecond/1000)
}

func (b *Bus) free(s share) {
	if s.needsLease() {
		b.window.lease.release()
	}

	b.window.free.Release(s.weight())
}
