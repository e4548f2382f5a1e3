package outbox

import (
	"context"

	"github.com/redis/go-redis/v9"

	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

// Has reports whether a user has items. It asks Redis only if the outbox had any at the last look, and fails with
// redisx.ErrUnavailable.
func (b *Outbox) Has(ctx context.Context, userID string) (bool, error) {
	if b.runner.Pending() == 0 {
		return false, nil
	}

	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()

	n, err := b.rdb.Exists(ctx, b.itemsKey(userID)).Result()

	return n == 1, redisx.Wrap("read the outbox", err)
}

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
