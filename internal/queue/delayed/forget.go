package delayed

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"herald/internal/redis/redisx"
)

// While returns a key that a user has until an erasure. Whoever adds to a queue checks it afterwards, and takes
// the addition back if the key is gone:
//
//	writer:   adds, checks the key
//	erasure:  deletes the key, searches the queues
//
// If the check finds the key, the addition has come before the search. A nil While keeps everything.
type While func(userID string) string

// Erased reports whether the user's key is gone. It is false if Redis fails: the addition then ends when it is due.
func (w While) Erased(ctx context.Context, rdb redisx.Commands, userID string, budget time.Duration) bool {
	if w == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, budget)
	defer cancel()
	n, err := rdb.Exists(ctx, w(userID)).Result()
	return err == nil && n == 0
}

// Trace tells an erasure where to search for a user's entries.
type Trace struct {
	Spans  []Span // in which the user's publishes may have added entries
	Stored bool   // a notification was stored; without one no handler has added anything
}

// Since returns the spans of all that was added from a time on.
func Since(from int64) []Span { return []Span{{from, math.MaxInt64}} }

// Forget removes all entries of a user. It fails with redisx.ErrUnavailable.
func (q *Queue) Forget(ctx context.Context, userID string) error {
	return q.ForgetWithin(ctx, userID, Since(0))
}

// ForgetWithin is Forget for a user whose entries in the lists were all added within the spans. It reads nothing
// without a span.
func (q *Queue) ForgetWithin(ctx context.Context, userID string, spans []Span) error {
	if len(spans) == 0 {
		return nil
	}

	err := q.keys.forShardsOf(ctx, q.rdb, userID, func(shard int) error {
		return q.forget(ctx, shard, redisx.Escape(userID), spans)
	})

	return redisx.Wrap("forget what is due", err)
}

// forget reads the due zset again whenever an entry may have moved meanwhile: out of a list, or because
// its handler has replaced it.
func (q *Queue) forget(ctx context.Context, shard int, user string, spans []Span) error {
	for first := true; ; first = false {
		entries, delays, err := q.findDue(ctx, shard, user)
		again := false

		for some := range slices.Chunk(entries, findChunk) {
			removed, e := q.keys.remove(ctx, q.rdb, shard, some)
			err = errors.Join(err, e)
			again = again || removed < len(some)
		}

		if first {
			for _, delay := range delays {
				err = errors.Join(err, q.forgetIn(ctx, q.keys.listKey(shard, delay), user, spans))
				again = true
			}
		}

		if err != nil || !again {
			return err
		}
	}
}

// forgetIn runs the script only on a chunk with an entry of the user, because it costs Redis ten times as much
// as reading.
func (q *Queue) forgetIn(ctx context.Context, list, user string, spans []Span) error {
	return readSpans(ctx, q.rdb, list, spans, func(first int64, entries []string) (readOn bool, _ error) {
		if !slices.ContainsFunc(entries, func(entry string) bool { _, whose, _ := cut(entry); return whose == user }) {
			return false, nil
		}
		// The entry may have moved into the next chunk by now.
		return true, forgetScript.Run(ctx, q.rdb, []string{list}, first, first+int64(len(entries))-1, user).Err()
	})
}
