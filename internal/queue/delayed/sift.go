package delayed

import (
	"context"

	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

// siftedClaims is how many entries one claim takes with Options.Sift. The shards of a server are claimed
// one after another, and a sifted claim takes up to three round trips instead of one.
const siftedClaims = 4 * due.MaxClaims

// If Options.Sift handles none of futileSift entries, as after a broadcast to absent users, it only adds to their cost.
// The next skippedSifts claims then go without it.
const (
	futileSift   = 32
	skippedSifts = 16
)

// sift passes claimed entries to Options.Sift. It returns those that are left, and a job for each of the
// others, of which the first removes them all and the rest are nil.
func (q *Queue) sift(ctx context.Context, shard int, claimed []*job) (left []*job, handled []due.Job) {
	if q.o.Sift == nil || len(claimed) == 0 {
		return claimed, nil
	}
	if q.unsifted.Load() > 0 {
		q.unsifted.Add(-1)
		return claimed, nil
	}

	entries := make([]Entry, len(claimed))
	for i, j := range claimed {
		entries[i] = j.entry
	}
	limited, cancel := context.WithTimeout(ctx, q.o.Budget) // nothing renews their leases meanwhile
	defer cancel()
	r := &removal{q: q, shard: shard}
	for i, done := range q.o.Sift(limited, entries) {
		if done {
			r.stored = append(r.stored, claimed[i].stored)
		} else {
			left = append(left, claimed[i])
		}
	}
	if len(r.stored) == 0 {
		if len(left) >= futileSift {
			q.unsifted.Store(skippedSifts)
		}
		return left, nil
	}
	if q.o.Ordered { // the claim has made this node the shard's owner, which it stays until a line empties
		r.inLine.place = q.lines.join(shard, "", nil)
	}
	handled = make([]due.Job, len(r.stored))
	handled[0] = r
	return left, handled
}

// removal is a due.Job without steps, which removes entries that Options.Sift has handled.
type removal struct {
	q      *Queue
	shard  int
	stored []string
	inLine Entry // of no user
}

func (r *removal) Next(ctx context.Context) (more bool, _ error) {
	r.q.finish(ctx, r.inLine, r.remove, r.stored...)
	return false, nil
}

func (r *removal) remove(ctx context.Context) error {
	entries := redisx.AppendArgs(nil, r.stored)

	return r.q.runIndexed(ctx, removeScript, r.shard, entries...).Err()
}

func (*removal) Work(context.Context) error { return nil }

func (*removal) Release(context.Context) {}
