package schedule

import (
	"cmp"
	"context"
	"slices"

	"github.com/redis/go-redis/v9"

	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

// Has reports whether an entry is still to be delivered.
func (s *Scheduler) Has(ctx context.Context, id string) (bool, error) {
	_, userID, ok := ParseID(id)
	if !ok {
		return false, nil
	}
	ctx, cancel := s.budget(ctx)
	defer cancel()
	there, err := s.rdb.HExists(ctx, s.userKey(userID), id).Result()
	if err != nil {
		return false, redisx.Unavailable("look for a scheduled notification", err)
	}
	return there, nil
}

// Cancel removes an entry, so that it is not delivered. It returns ErrNotFound if the
// entry was delivered, cancelled or never scheduled. After redisx.ErrUnavailable the entry
// may have been cancelled. It works while Redis is out of memory.
func (s *Scheduler) Cancel(ctx context.Context, id string) error {
	_, userID, ok := ParseID(id)
	if !ok {
		return ErrNotFound
	}

	canceled, err := s.CancelEach(ctx, userID, []string{id})
	if err == nil && len(canceled) == 0 {
		return ErrNotFound
	}

	return err
}

// cancelsPerTrip is how many entries are canceled within one timeout.
const cancelsPerTrip = 250

// CancelEach is Cancel for several entries of one user. It returns the IDs of the entries that it has removed, also
// with an error.
func (s *Scheduler) CancelEach(ctx context.Context, userID string, ids []string) (canceled []string, _ error) {
	for some := range slices.Chunk(ids, cancelsPerTrip) {
		removed, err := s.cancelSome(ctx, userID, some)
		canceled = append(canceled, removed...)
		if err != nil {
			return canceled, redisx.Unavailable("cancel", err)
		}
	}

	return canceled, nil
}

func (s *Scheduler) cancelSome(ctx context.Context, userID string, ids []string) (canceled []string, err error) {
	ctx, cancel := s.budget(ctx)
	defer cancel()

	deletions := make([]*redis.Cmd, len(ids))
	for i, id := range ids {
		deletions[i] = redis.NewCmd(ctx, "hdel", s.userKey(userID), id)
	}
	redisx.RoundTrip(ctx, s.rdb, deletions)

	for i, deletion := range deletions {
		found, failure := deletion.Bool()
		err = cmp.Or(err, failure)
		if found {
			canceled = append(canceled, ids[i])
		}
	}

	_ = s.removeIDs(ctx, userID, canceled...) // an ID without an entry is ignored when its time comes
	s.counts.cancelled.Add(uint64(len(canceled)))

	return canceled, err
}

// CancelAll removes all of a user's entries, for an erasure. After redisx.ErrUnavailable the caller must repeat it,
// because the remaining entries may never become due.
func (s *Scheduler) CancelAll(ctx context.Context, userID string) error {
	within, cancel := s.budget(ctx)
	defer cancel()

	ids, err := s.rdb.HKeys(within, s.userKey(userID)).Result()
	if err != nil {
		return redisx.Unavailable("list scheduled", err)
	}

	for some := range slices.Chunk(ids, cancelsPerTrip) {
		if err := s.eraseEntries(ctx, userID, some); err != nil {
			return redisx.Unavailable("cancel", err)
		}
	}

	return nil
}

// eraseEntries removes the IDs before their entries. The IDs name the user, and a repeated erasure could not find them
// without the entries.
func (s *Scheduler) eraseEntries(ctx context.Context, userID string, ids []string) error {
	ctx, cancel := s.budget(ctx)
	defer cancel()

	if err := s.removeIDs(ctx, userID, ids...); err != nil {
		return err
	}

	removed, err := s.rdb.HDel(ctx, s.userKey(userID), ids...).Result()
	s.counts.cancelled.Add(uint64(removed))

	return err
}

// removeIDs removes the IDs of a user's entries from the due zsets.
func (s *Scheduler) removeIDs(ctx context.Context, userID string, ids ...string) (err error) {
	if len(ids) == 0 {
		return nil
	}

	usual := s.shardOf(ctx, userID)
	missing := int64(len(ids))

	for _, key := range s.dueKeys(usual) {
		removed, err := s.rdb.ZRem(ctx, key, ids).Result()
		missing -= removed
		if missing <= 0 || err != nil {
			return err
		}
	}

	// An entry may be from before a move to a Cluster, or of the user's slot.
	var others []string
	for _, shard := range due.PossibleShards(s.rdb, userID) {
		if shard != usual {
			keys := s.dueKeys(shard)
			others = append(others, keys[:]...)
		}
	}

	removals := make([]*redis.IntCmd, len(others))
	redisx.PipelineEach(ctx, s.rdb, others, func(p redisx.Pipeline, i int) { removals[i] = p.ZRem(ctx, others[i], ids) })

	for _, removal := range removals {
		err = cmp.Or(err, removal.Err())
	}

	return err
}
