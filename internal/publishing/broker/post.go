package broker

import (
	"context"
	"slices"
	"sync"

	"herald/internal/redis/redisx"
)

// Post is Do for an event loop, which cannot wait. Use it for a job of one draft before which nothing must
// be stored: PlansExpiry is false, and on a Redis Cluster it has no fallback or thing, and no idempotency
// key that it Binds. The client must have reached the Cluster before.
//
// The job is sent with the next Flush at the latest. done is called once, and must be quick; it may be
// called before Post returns. last is as in redisx.Group.Post, but may be true more than once in a batch.
func (b *Broker) Post(j *Job, done func(err error, last bool)) {
	j.Receipts, j.Replayed, j.Admission = nil, false, Admission{}
	if b.needsRoom(j) {
		go func() { done(b.Do(context.Background(), j), true) }() // within the timeouts; the caller waits for done
		return
	}
	s, err := b.shardOf(context.Background(), j.Drafts[0].UserID, nil)
	if err != nil {
		done(redisx.Unavailable("publish", err), false)
		return
	}
	if err := s.refuseIfSilent(); err != nil {
		done(err, false)
		return
	}
	s.batches.Post(b.whole(j), func(err error, last bool) {
		r := &j.whole
		if err != nil {
			r.err = s.refused(err)
		}
		if b.shards.Only() == nil && redisx.Moving(r.err) {
			go func() { // until the slot has moved, at most redisx.MoveTime or the budget; the caller waits for done
				b.follow(context.Background(), j, []*request{r})
				done(j.finish(), true)
			}()
			return
		}
		if r.trims != nil {
			go func() {
				b.awaitTrims(context.Background(), r)
				done(j.finish(), true)
			}()
			return
		}
		done(j.finish(), last || r.split) // no response may wait for a redirected request
	})
	b.unflushed.add(s)
}

// Flush sends what Post has queued. Where a batch is on its way to the same server, that follows it.
func (b *Broker) Flush() { b.unflushed.flush() }

// unflushed has the shards that were posted to since the last Flush. One may have left the Cluster
// meanwhile, and its jobs still need their results.
type unflushed struct {
	mu     sync.Mutex
	shards []*shard // guarded by mu
}

func (u *unflushed) add(s *shard) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if !slices.Contains(u.shards, s) {
		u.shards = append(u.shards, s)
	}
}

func (u *unflushed) flush() {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, s := range u.shards {
		s.batches.Flush()
	}
	clear(u.shards)
	u.shards = u.shards[:0]
}
