package inbox

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// readTime is when a user's notification log was read, by this process's clock and by Redis's clock.
type readTime struct {
	sent  time.Time
	redis int64 // Unix ms
}

// candidates returns a user's stored notifications about a resource, oldest first. If about is "", it returns all of
// the user's notifications. The caller must check each result, which may be about another resource, or may already have
// been removed.
//
// A recall or an edit may call this for thousands of users, so it must be cheap. It reads only the user's stored index,
// and the log entries that are newer than the index. It does not check which notifications were removed, because the
// script that applies the change does that anyway.
//
// Only the inbox items of notification groups are looked up in the log, to check that they still exist. A newer event
// may have replaced such an item. Given the replaced item's ID, the script would not skip it as removed, but would
// change the group's new item.
func (b *Boxes) candidates(ctx context.Context, userID, about string) (_ []indexEntry, at readTime, _ error) {
	if about == "" {
		return b.allStored(ctx, userID)
	}

	x, err := b.storedIndex(ctx, userID)
	if err != nil {
		return nil, at, err
	}

	var found []indexEntry
	log := b.keys.Log(userID)
	t := &trip{timed: true}
	for _, e := range x.entries {
		switch {
		case e.About != about:
		case e.grouped:
			t.addRange(ctx, "xrange", log, int64(e.id), int64(e.id), "count", 1)
		default:
			found = append(found, e)
		}
	}
	if len(t.cmds) >= indexStep {
		return b.allStoredInTurn(ctx, userID)
	}

	t.bytes = (len(t.cmds) + indexStep) * b.reads.frameSize(userID)
	t.addRange(ctx, "xrange", log, int64(x.upTo+1), "+", "count", indexStep)
	at.sent = time.Now()
	entries, err := b.read(ctx, userID, t)
	if err != nil {
		return nil, at, err
	}
	if len(entries) >= indexStep { // more entries may follow, so bring the index up to date instead
		return b.allStoredInTurn(ctx, userID)
	}

	for _, stored := range entries {
		found = append(found, stored.indexed())
	}
	slices.SortFunc(found, func(x, y indexEntry) int { return cmp.Compare(x.id, y.id) })

	at.redis = t.now.Val().UnixMilli()
	ended := func(e indexEntry) bool {
		return int64(e.id) <= at.redis-b.Stored().Milliseconds() || (e.ends > emailOnlyEnds && e.ends <= at.redis)
	}

	return slices.DeleteFunc(found, ended), at, nil
}

// concurrentIndexing limits how many lookups by resource may fall back to allStored at once, because each needs a Redis
// connection. Lookups without a resource call allStored directly, and are not limited.
const concurrentIndexing = 16

func (b *Boxes) allStoredInTurn(ctx context.Context, userID string) (_ []indexEntry, at readTime, _ error) {
	if err := b.indexing.Acquire(ctx, 1); err != nil {
		return nil, at, redisx.Unavailable("read index", err)
	}
	defer b.indexing.Release(1)

	return b.allStored(ctx, userID)
}

// allStored is the slow path of candidates. It reads a snapshot of the whole inbox, which also brings the stored index
// up to date.
func (b *Boxes) allStored(ctx context.Context, userID string) (entries []indexEntry, at readTime, _ error) {
	at.sent = time.Now()
	s, stored, err := b.indexed(ctx, userID, indexQuery{withEmailOnly: true})
	if err != nil {
		return nil, at, err
	}

	at.redis = s.now
	for _, e := range stored {
		entries = append(entries, e.indexEntry)
	}

	return entries, at, nil
}

func (b *Boxes) storedIndex(ctx context.Context, userID string) (index, error) {
	get := redis.NewSliceCmd(ctx, "mget", b.keys.Index(userID)) // not GET, whose error for a missing key would fail the whole round trip
	if _, err := b.read(ctx, userID, &trip{cmds: []redis.Cmder{get}}); err != nil {
		return index{}, err
	}
	if len(get.Val()) != 1 {
		return index{}, redisx.Unavailable("read index", errReply)
	}

	encoded, _ := get.Val()[0].(string)

	return parseIndex([]byte(encoded)), nil
}

// read sends the commands in t to Redis in one round trip, and returns the log entries that they have read. It is for
// callers that do not need a consistent snapshot of the inbox.
func (b *Boxes) read(ctx context.Context, userID string, t *trip) ([]entry, error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	entries, err := b.reads.send(ctx, b.keys.Log(userID), t)
	if err != nil {
		return nil, redisx.Unavailable("read history", err)
	}

	return entries, nil
}
