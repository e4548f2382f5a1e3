package delayed

import (
	"context"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Held returns the texts of the entries that are claimed, postponed or dated, and reads at most perShard from each
// shard. more reports that it may have left some out. It fails with redisx.ErrUnavailable.
func (q *Queue) Held(ctx context.Context, perShard int) (texts []string, more bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, q.o.Budget)
	defer cancel()
	keys := q.keys.dueKeys()
	cmds := make([]*redis.StringSliceCmd, len(keys))
	redisx.PipelineEach(ctx, q.rdb, keys, func(p redisx.Pipeline, i int) { cmds[i] = p.ZRange(ctx, keys[i], 0, int64(perShard-1)) })
	for _, cmd := range cmds {
		members, err := cmd.Result()
		if err != nil {
			return nil, false, redisx.Unavailable("read what is due", err)
		}
		more = more || len(members) == perShard
		for _, member := range members {
			if _, _, text := cut(member); text != "" { // the name of a list has none
				texts = append(texts, text)
			}
		}
	}
	return texts, more, nil
}
