package inbox

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/redis/go-redis/v9"

	"herald/internal/queue/delayed"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// mostTraced is how many of a user's newest notifications get a span of their own.
const mostTraced = 100

// Trace returns where queues can have entries about a user's notifications: about those so far, and about those that are
// published from now on. It fails with redisx.ErrUnavailable.
func (b *Boxes) Trace(ctx context.Context, userID string) (past, future delayed.Trace, _ error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	now, err := b.rdb.Time(ctx).Result()
	var log *redis.XMessageSliceCmd
	var state *redis.SliceCmd
	redisx.PipelineEach(ctx, b.rdb, []string{b.keys.Log(userID)}, func(p redisx.Pipeline, _ int) {
		log = p.XRevRangeN(ctx, b.keys.Log(userID), "+", "-", mostTraced)
		state = p.HMGet(ctx, b.keys.State(userID), "last", "undone")
	})
	if err = cmp.Or(err, log.Err(), state.Err()); redis.HasErrorPrefix(err, "WRONGTYPE") { // an erasure removes a damaged key too
		anywhere := delayed.Trace{Spans: delayed.Since(0), Stored: true}
		return anywhere, anywhere, nil
	} else if err != nil {
		return past, future, redisx.Unavailable("trace a user", err)
	}
	number := func(i int) int64 {
		text, _ := state.Val()[i].(string)
		n, _ := strconv.ParseInt(text, 10, 64) // 0 without the field
		return n
	}
	past.Spans = publishTimes(log.Val(), number(0), number(1))
	past.Stored, future.Stored, future.Spans = len(past.Spans) > 0, true, delayed.Since(now.UnixMilli())
	if redisx.Clustered(b.rdb) { // an entry is added before its publish, which may store nothing
		past.Spans, future.Spans = delayed.Since(0), delayed.Since(now.Add(-PublishTime).UnixMilli())
	}
	return past, future, nil
}

// publishTimes returns spans that have the time of each of a user's publishes. Each frame names the id before it, which
// shows where notifications are missing from the log, and no id is less than its time.
func publishTimes(newestFirst []redis.XMessage, last, undone int64) (spans []delayed.Span) {
	var before struct{ ID, Prev, TS int64 }
	missingUpTo := func(id int64) {
		if id > before.ID {
			spans = append(spans, delayed.Span{From: before.TS, To: id})
		}
	}
	missingUpTo(undone)
	for _, entry := range slices.Backward(newestFirst) {
		n := before
		frame, _ := entry.Values["f"].(string)
		if json.Unmarshal([]byte(frame), &n) == nil { // else it counts as missing
			missingUpTo(n.Prev)
			spans, before = append(spans, delayed.Span{From: n.TS, To: n.TS}), n
		}
	}
	missingUpTo(last)
	return spans
}

// Erase removes a user's log, and everything that belongs to it.
func (b *Boxes) Erase(ctx context.Context, userID string) error {
	_, err := b.EraseIfAny(ctx, userID)
	return err
}

// EraseOthers is keyschema.Erase with this package's client and timeout.
func (b *Boxes) EraseOthers(ctx context.Context, userID string) error {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	return keyschema.Erase(ctx, b.rdb, b.o.Keys, userID)
}

// EraseIfAny is Erase, and reports whether there was anything to remove.
func (b *Boxes) EraseIfAny(ctx context.Context, userID string) (found bool, _ error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	n, err := b.rdb.Unlink(ctx, b.keys.All(userID)...).Result()
	if err != nil {
		return false, redisx.Unavailable("erase", err)
	}
	return n > 0, nil
}
