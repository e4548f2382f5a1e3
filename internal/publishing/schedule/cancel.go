package schedule

import (
	"context"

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
	ctx, cancel := s.budget(ctx)
	defer cancel()
	n, err := s.rdb.HDel(ctx, s.userKey(userID), id).Result()
	if err != nil {
		return redisx.Unavailable("cancel", err)
	}
	if n == 0 {
		return ErrNotFound
	}
	s.removeID(ctx, userID, id)
	s.counts.cancelled.Add(1)
	return nil
}

// removeID removes a cancelled entry's id, which names its user, from the due zset. If that fails, the id is ignored
// when its time comes.
func (s *Scheduler) removeID(ctx context.Context, userID, id string) {
	usual := s.shardOf(ctx, userID)
	for _, key := range s.dueKeys(usual) {
		if removed, err := s.rdb.ZRem(ctx, key, id).Result(); removed > 0 || err != nil {
			return
		}
	}

	// The entry may be from before a move to a Cluster, or of the user's slot.
	var others []string
	for _, shard := range due.PossibleShards(s.rdb, userID) {
		if shard != usual {
			keys := s.dueKeys(shard)
			others = append(others, keys[:]...)
		}
	}

	redisx.PipelineEach(ctx, s.rdb, others, func(p redisx.Pipeline, i int) { p.ZRem(ctx, others[i], id) })
}
