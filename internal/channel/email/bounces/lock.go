package bounces

import (
	"context"

	"herald/internal/redis/redisx"
)

// locked runs f while holding the user's lock, which is needed because a mail provider may post the same event to two
// nodes at once. Once f has begun, canceling ctx does not interrupt it; only the lock's timeout does.
func (s *Store) locked(ctx context.Context, userID string, f func(ctx context.Context) error) error {
	ctx, unlock, err := redisx.Lock(ctx, s.rdb, s.lockKey(userID), s.budget)
	if err != nil {
		return err
	}
	defer unlock()

	err = f(ctx)
	if ctx.Err() != nil {
		return redisx.Unavailable("store an email event", ctx.Err())
	}

	return err
}
