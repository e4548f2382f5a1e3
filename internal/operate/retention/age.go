package retention

import (
	"context"
	"time"

	"herald/internal/redis/redisx"
)

// LimitsAge returns how long ago a node last recorded its limits, which the nodes of every release do at their start
// and then hourly. It returns 0 if there is no such record on a shard, which is a result of redisx.Shard.
func (s Store) LimitsAge(ctx context.Context, shard string) (time.Duration, error) {
	key := limitsFamily.Key(s.Keys)
	if redisx.Shard(ctx, s.Redis, key) != shard {
		return 0, nil
	}

	left, err := s.Redis.PTTL(ctx, key).Result()
	if err != nil || left < 0 {
		return 0, err
	}

	return doneLife - left, nil
}
