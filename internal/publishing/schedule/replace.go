package schedule

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// An entry with a scheduleKey replaces the user's other entries with the same key and workspace. That happens only in
// the script in which the new entry starts to count, which is add.lua or settle.lua. Until then the new entry is
// pending, so a request that fails can take it back and leave the old one in place.

var cancelKeyScript = lua.Script("schedule", "cancelkey.lua")

// keyScore stands for a workspace and a scheduleKey in a user's index of keys. It is 0 for an entry without a key.
type keyScore uint64

func scoreOf(workspace, key string) keyScore {
	if key == "" {
		return 0
	}

	sum := sha256.Sum256([]byte(workspace + "\n" + key))

	return keyScore(binary.BigEndian.Uint64(sum[:])>>12 + 1) // a score holds 53 bits exactly
}

// appendKeyed appends to a script's keys the index of each entry that has a scheduleKey. It also returns the list that
// keyedEntries in replace.lua parses. entry returns the user and the key of each of the script's count entries.
func (s *Scheduler) appendKeyed(keys []string, count int, entry func(i int) (string, keyScore)) (_ []string, list []byte) {
	for i := range count {
		if userID, score := entry(i); score != 0 {
			keys = append(keys, keysFamily.Of(s.o.Keys, userID))
			list = fmt.Appendf(list, "%d,%d,%d;", i+1, len(keys), score)
		}
	}

	return keys, list
}

// anyKeyed reports whether one of the entries has a scheduleKey.
func anyKeyed(list []Placed) bool {
	return slices.ContainsFunc(list, func(p Placed) bool { return p.score != 0 })
}

// removeReplaced reports the entries that a script has replaced, and removes their IDs from the due zsets, where an
// erasure of the user would not find them. values come from replaceOthers in replace.lua, and confirmed are the
// entries of the request that has succeeded.
func (s *Scheduler) removeReplaced(ctx context.Context, values []string, confirmed []Placed) {
	var ids []string
	var replaced []Placed

	for triple := range slices.Chunk(values, 3) {
		ids = append(ids, triple[0])
		replaced = append(replaced, Placed{ID: triple[0]})

		// A pending entry may be left over from a failed attempt at the same request, which is no move.
		old, err := unpack(triple[0], triple[1])
		counted := !old.Pending || slices.ContainsFunc(confirmed, func(p Placed) bool { return p.ID == triple[0] })
		if err == nil && counted && s.o.Replaced != nil {
			s.o.Replaced(old, triple[2])
		}
	}

	dues := s.duesOf(ctx, replaced)
	removals := make([]*redis.IntCmd, len(ids))
	redisx.PipelineEach(ctx, s.rdb, dues, func(p redisx.Pipeline, i int) { removals[i] = p.ZRem(ctx, dues[i], ids[i]) })

	for i, removal := range removals {
		if removal.Err() == nil && removal.Val() == 0 {
			_, userID, _ := ParseID(ids[i])
			_ = s.removeIDs(ctx, userID, ids[i]) // an ID without an entry is ignored when its time comes
		}
	}
}

// CancelKey removes a user's scheduled notification with a scheduleKey in a workspace, which may be "". It returns
// what it has removed: none, one, or during a move both the old and the new notification. It fails with
// redisx.ErrUnavailable, and works while Redis is out of memory.
func (s *Scheduler) CancelKey(ctx context.Context, userID, workspace, key string) (removed []Entry, _ error) {
	ctx, cancel := s.budget(ctx)
	defer cancel()

	keys := []string{s.userKey(userID), keysFamily.Of(s.o.Keys, userID)}
	pairs, err := cancelKeyScript.Run(ctx, s.rdb, keys, uint64(scoreOf(workspace, key))).StringSlice()
	if err != nil {
		return nil, redisx.Unavailable("cancel", err)
	}

	for pair := range slices.Chunk(pairs, 2) {
		e, _ := unpack(pair[0], pair[1]) // ignore the error, so that a damaged entry can be canceled too
		e.ID = pair[0]
		removed = append(removed, e)

		_ = s.removeIDs(ctx, userID, e.ID) // an ID without an entry is ignored when its time comes
		s.counts.cancelled.Add(1)
	}

	return removed, nil
}

// AnyRemoved reports whether one of the given notifications is known to have been canceled or replaced. That cannot be
// known once its time has come, or while Redis does not respond. The notifications of erased users do not count, because
// nobody should be advised to schedule them again.
func (s *Scheduler) AnyRemoved(ctx context.Context, ids []string) bool {
	ctx, cancel := s.budget(ctx)
	defer cancel()

	hashes := make([]string, len(ids))
	for i, id := range ids {
		_, userID, _ := ParseID(id)
		hashes[i] = s.userKey(userID)
	}

	lookups := make([]*redis.BoolCmd, len(ids))
	redisx.PipelineEach(ctx, s.rdb, hashes, func(p redisx.Pipeline, i int) { lookups[i] = p.HExists(ctx, hashes[i], ids[i]) })

	now, err := s.rdb.Time(ctx).Result()
	if err != nil {
		now = time.Now()
	}

	for i, lookup := range lookups {
		due, userID, _ := ParseID(ids[i])
		if lookup.Err() == nil && !lookup.Val() && due.After(now) && userID != ErasedID {
			return true
		}
	}

	return false
}
