package bounces

import (
	"context"
	"time"

	"herald/internal/redis/redisx"
)

const lockPollInterval = 20 * time.Millisecond

// lockedTimeout limits the work that is done under the lock, which takes several calls to Redis.
func (s *Store) lockedTimeout() time.Duration { return max(5*time.Second, 2*s.budget) }

func (s *Store) lockTTL() time.Duration { return s.lockedTimeout() + time.Second }

// locked runs f while holding the user's lock, which is needed because a mail provider may post the same event to two
// nodes at once. Once f has begun, canceling ctx does not interrupt it; only lockedTimeout does.
func (s *Store) locked(ctx context.Context, userID string, f func(ctx context.Context) error) error {
	if err := s.lock(ctx, userID); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.lockedTimeout())
	defer cancel()

	err := f(ctx)
	if ctx.Err() != nil { // do not unlock, because another node may hold the lock by now
		return redisx.Unavailable("store an email event", ctx.Err())
	}

	_ = s.pipeline(ctx, "unlock", func(p redisx.Pipeline) { p.Del(ctx, s.lockKey(userID)) }) // if this fails, the lock expires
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
