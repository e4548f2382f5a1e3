package api

import (
	"context"
	"time"

	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
	"herald/limiter"
)

// ConnectLimit erases a user's count of connects, because its key contains the user's id.
func ConnectLimit(connects *limiter.Limiter, rdb redisx.Commands, timeout time.Duration) module.Module {
	return module.Module{Erase: func(ctx context.Context, userID string) error {
		connects.Forget(userID)

		key := connects.Key(userID)
		if key == "" {
			return nil
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		err := rdb.Del(ctx, key).Err()

		return redisx.Wrap("erase", err)
	}}
}
