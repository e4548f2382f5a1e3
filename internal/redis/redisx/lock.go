package redisx

import (
	"context"
	"time"
)

const lockPollInterval = 20 * time.Millisecond

// Lock waits until it has created key, so that only one request on all nodes works on the data that key stands for.
// budget is the timeout of one call to Redis. Lock fails with ErrUnavailable, also if Redis is full.
//
// The returned context is for that work. It ends before the lock expires, and not when ctx is canceled. The caller must
// call unlock, which does nothing after a failure.
func Lock(ctx context.Context, rdb Commands, key string, budget time.Duration) (locked context.Context, unlock func(), _ error) {
	workTimeout := max(5*time.Second, 2*budget)

	err := acquire(ctx, rdb, key, workTimeout+time.Second, budget)
	if err != nil {
		return ctx, func() {}, Unavailable("take a lock", err)
	}

	locked, cancel := context.WithTimeout(context.WithoutCancel(ctx), workTimeout)
	unlock = func() {
		defer cancel()

		if locked.Err() == nil { // otherwise another request may hold the lock by now
			rdb.Del(locked, key) // if this fails, the lock expires
		}
	}

	return locked, unlock, nil
}

func acquire(ctx context.Context, rdb Commands, key string, life, budget time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, life+time.Second)
	defer cancel()

	for {
		attempt, cancel := context.WithTimeout(ctx, budget)
		acquired, err := rdb.SetNX(attempt, key, 1, life).Result()
		cancel()

		if err != nil || acquired {
			return err
		}

		Sleep(ctx, lockPollInterval)
	}
}
