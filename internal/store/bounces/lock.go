package bounces

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

const lockPollInterval = 20 * time.Millisecond

// lockedTimeout limits the work under the lock, which takes several calls to Redis.
func (s *Store) lockedTimeout() time.Duration { return max(5*time.Second, 2*s.budget) }

func (s *Store) lockTTL() time.Duration { return s.lockedTimeout() + time.Second }

// locked runs f while no other node acts on the user's events, because a duplicate may reach two nodes at once.
// Once f has begun, only lockedTimeout ends its context.
func (s *Store) locked(ctx context.Context, userID string, f func(ctx context.Context) error) error {
	if err := s.lock(ctx, userID); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.lockedTimeout())
	defer cancel()

	err := f(ctx)
	if ctx.Err() != nil { // the lock may be another node's by now
		return redisx.Unavailable("store an email event", ctx.Err())
	}

	_ = s.pipeline(ctx, "unlock", func(p redis.Pipeliner) { p.Del(ctx, s.lockKey(userID)) }) // or else it expires
	return err
}

func (s *Store) lock(ctx context.Context, userID string) error {
	ctx, cancel := context.WithTimeout(ctx, s.lockTTL()+time.Second)
	defer cancel()

	for {
		attempt, cancel := context.WithTimeout(ctx, s.budget)
		acquired, err := s.rdb.SetNX(attempt, s.lockKey(userID), 1, s.lockTTL()).Result()
		cancel()

		if err != nil {
			return redisx.Unavailable("lock a user's email events", err)
		}
		if acquired {
			return nil
		}

		redisx.Sleep(ctx, lockPollInterval)
	}
}
