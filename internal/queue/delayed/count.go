package delayed

import (
	"cmp"
	"context"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// listsPerShard is how far Count looks for lists in a shard's due zset.
const listsPerShard = 500

// Count estimates the number of entries, whether they are due or not. It is 0 only if there are none. It fails with
// redisx.ErrUnavailable.
func (q *Queue) Count(ctx context.Context) (total int64, _ error) {
	ctx, cancel := context.WithTimeout(ctx, q.o.Budget)
	defer cancel()

	keys := q.keys.dueKeys()
	sizes := make([]*redis.IntCmd, len(keys))
	first := make([]*redis.StringSliceCmd, len(keys))

	redisx.PipelineEach(ctx, q.rdb, keys, func(p redis.Pipeliner, shard int) {
		sizes[shard] = p.ZCard(ctx, keys[shard])
		first[shard] = p.ZRange(ctx, keys[shard], 0, listsPerShard-1)
	})

	var lists []string
	for shard := range keys {
		if err := cmp.Or(sizes[shard].Err(), first[shard].Err()); err != nil {
			return 0, redisx.Unavailable("count a queue", err)
		}

		total += sizes[shard].Val()

		for _, member := range first[shard].Val() {
			if !strings.Contains(member, " ") { // it is a delay
				lists = append(lists, q.keys.listKey(shard, member))
			}
		}
	}

	lengths := make([]*redis.IntCmd, len(lists))
	redisx.PipelineEach(ctx, q.rdb, lists, func(p redis.Pipeliner, i int) { lengths[i] = p.LLen(ctx, lists[i]) })

	for _, length := range lengths {
		total += max(length.Val()-1, 0) // the list itself has counted as one
	}

	return total, nil
}
