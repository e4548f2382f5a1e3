package broadcast

import (
	"context"
	"errors"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"herald/internal/redis/redisx"
)

var errMemory = errors.New("the copies would take Redis beyond 90% of its maxmemory")

// memory caches what this node knows about Redis's free memory.
type memory struct {
	last   atomic.Pointer[memoryReading]
	asking singleflight.Group
}

// memoryReading is one reading of Redis's free memory.
type memoryReading struct {
	at        time.Time
	bytes     int64 // the room that the fullest primary has below 90% of its maxmemory
	primaries []redisx.Commands
	allowance atomic.Int64 // the bytes that jobs may still use before Redis is asked again
}

// Other clients use Redis's memory too, so a reading is valid only for memoryAge. The last step of a job accepts an
// older reading, up to lastStepAge. A broadcast to a small topic can therefore reuse the reading that was taken when it
// was accepted.
const (
	memoryAge   = 50 * time.Millisecond
	lastStepAge = time.Second
)

// frameSize is the minimum number of bytes that a user's copy of a broadcast takes in Redis, apart from its message.
const frameSize = 200

// memoryFor returns the minimum memory that the copies of a message take.
func memoryFor(copies int64, size int) int64 { return copies * int64(frameSize+size) }

// hasRoom reports whether every Redis primary would stay below 90% of its maxmemory if a job delivered its broadcast to
// all remaining recipients. The argument all is the number of bytes that this takes, and they are assumed to be spread
// evenly over the primaries. The argument next is the number of bytes that the job's next step takes. If there is room,
// hasRoom counts those bytes as used.
func (b *Broadcasts) hasRoom(ctx context.Context, next, all int64, isLastStep bool) bool {
	maxAge := memoryAge
	if isLastStep {
		maxAge = lastStepAge
	}

	r := b.askForRoom(ctx, maxAge)()
	if !r.fits(all) {
		return false
	}
	r.allowance.Add(-next)

	return true
}

func (r *memoryReading) fits(bytes int64) bool {
	return r.bytes > 0 && bytes/int64(max(1, len(r.primaries))) <= r.bytes
}

// askForRoom starts a new reading of Redis's free memory, unless one is under way or the last one is still valid. It
// returns a function that waits for the reading, for at most the Redis timeout. Call that function at most once.
func (b *Broadcasts) askForRoom(ctx context.Context, maxAge time.Duration) (await func() *memoryReading) {
	last := b.memory.last.Load()
	if last != nil && last.allowance.Load() > 0 && time.Since(last.at) <= maxAge {
		return func() *memoryReading { return last }
	}

	result := b.memory.asking.DoChan("", func() (any, error) {
		r := b.readRoom(context.WithoutCancel(ctx), last)
		b.memory.last.Store(r)

		return r, nil
	})

	return func() *memoryReading { return (<-result).Val.(*memoryReading) }
}

// readRoom reads Redis's free memory. To need only one round trip, it queries the primaries that the last reading has
// listed, and refreshes that list in parallel. A primary that does not report its memory counts as empty. If that
// primary is really full, it rejects the job's writes, which pauses the job just as well.
func (b *Broadcasts) readRoom(ctx context.Context, last *memoryReading) *memoryReading {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	r := &memoryReading{bytes: math.MaxInt64}

	var all sync.WaitGroup
	all.Go(func() { r.primaries, _ = redisx.Primaries(ctx, b.rdb) })

	var asked []redisx.Commands
	if last != nil {
		asked = last.primaries
	}
	if len(asked) == 0 {
		all.Wait()
		asked = r.primaries
	}

	infos := make([]string, len(asked))
	for i, server := range asked {
		all.Go(func() { infos[i] = server.Info(ctx, "memory").Val() })
	}
	all.Wait()

	for _, info := range infos {
		if limit := redisx.InfoNumber(info, "maxmemory"); limit > 0 {
			r.bytes = min(r.bytes, limit/10*9-redisx.InfoNumber(info, "used_memory")+redisx.InfoNumber(info, "mem_not_counted_for_evict"))
		}
	}

	r.at = time.Now()
	r.allowance.Store(r.bytes / 2)

	return r
}
