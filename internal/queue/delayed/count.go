package delayed

import (
	"cmp"
	"context"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// membersPerShard is how many members Count reads from each shard's due set (its sorted set of due times).
const membersPerShard = 500

// Count estimates the number of entries in the queue, whether they are due or not. The total is 0 only if the queue is
// empty. Count fails with redisx.ErrUnavailable.
//
// The result soonest holds the earliest entries of each shard's due set, without their Age. An entry is stored directly
// in that set if a node has claimed it, or if it was postponed or added for a specific time. All other entries wait in
// lists, and are not included in soonest.
func (q *Queue) Count(ctx context.Context) (total int64, soonest []Entry, _ error) {
	ctx, cancel := context.WithTimeout(ctx, q.o.Budget)
	defer cancel()

	keys := q.keys.dueKeys()
	sizes := make([]*redis.IntCmd, len(keys))
	first := make([]*redis.StringSliceCmd, len(keys))

	redisx.PipelineEach(ctx, q.rdb, keys, func(p redisx.Pipeline, shard int) {
		sizes[shard] = p.ZCard(ctx, keys[shard])
		first[shard] = p.ZRange(ctx, keys[shard], 0, membersPerShard-1)
	})

	var lists, dueKeys, delays []string
	for shard := range keys {
		if err := cmp.Or(sizes[shard].Err(), first[shard].Err()); err != nil {
			return 0, nil, redisx.Unavailable("count a queue", err)
		}

		total += max(sizes[shard].Val(), int64(len(first[shard].Val()))) // an entry may have been added between the two commands

		for _, member := range first[shard].Val() {
			if strings.Contains(member, " ") {
				added, user, text := cut(member)
				userID, _ := redisx.Unescape(user)
				soonest = append(soonest, Entry{UserID: userID, Text: text, Added: added})

				continue
			}

			lists = append(lists, q.keys.listKey(shard, member))
			dueKeys = append(dueKeys, keys[shard])
			delays = append(delays, member)
		}
	}

	lengths := make([]*redis.IntCmd, len(lists))
	scores := make([]*redis.FloatCmd, len(lists))

	redisx.PipelineEach(ctx, q.rdb, lists, func(p redisx.Pipeline, i int) {
		lengths[i] = p.LLen(ctx, lists[i])
		scores[i] = p.ZScore(ctx, dueKeys[i], delays[i])
	})

	// Entries with the same delay wait in one list. The due set has a single member for the whole list, named after the
	// delay, so total has counted each list as 1. Replace that 1 with the list's length. An empty list needs care. If
	// its member is still in the due set, the erasure of a user has emptied the list, so it counts as 0. If the member
	// is gone, a node has just claimed the list's entries. They still exist, so the 1 stays.
	for i, length := range lengths {
		if length.Val() > 0 || (length.Err() == nil && scores[i].Err() == nil) {
			total += length.Val() - 1
		}
	}

	return total, soonest, nil
}
