package outbox

import (
	"context"

	"github.com/redis/go-redis/v9"

	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

// Count returns how many items all users have. It fails with redisx.ErrUnavailable.
func (b *Outbox) Count(ctx context.Context) (n int64, _ error) {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()
	keys, cmds := make([]string, due.Shards), make([]*redis.IntCmd, due.Shards)
	for shard := range keys {
		keys[shard] = b.allKey(shard)
	}
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) { cmds[i] = p.ZCard(ctx, keys[i]) })
	for _, cmd := range cmds {
		if err := cmd.Err(); err != nil {
			return 0, redisx.Unavailable("count the outbox", err)
		}
		n += cmd.Val()
	}
	return n, nil
}
