package janitor

import (
	"context"
	"errors"
	"sync"
	"time"

	"herald/internal/redis/redisx"
)

// ErrTaken means that another node is doing the same cleanup, or has just done it.
var ErrTaken = errors.New("janitor: another node has this cleanup")

// leaseLife is how long a node that has died keeps the others from its cleanup.
const leaseLife = 6 * time.Second

// Exclusively calls clean unless another node is doing the cleanup of that name, and then returns ErrTaken.
func (j *Janitor) Exclusively(ctx context.Context, name string, clean func(context.Context) error) error {
	return j.withLease(ctx, name, 0, clean)
}

// withLease calls clean unless another node has the lease of that name. After a success the lease is kept
// for cooldown. Unlike a lock it can be taken in a full Redis. It only saves work, since chores may run
// concurrently, so clean is also called if the lease's shard is down.
func (j *Janitor) withLease(ctx context.Context, name string, cooldown time.Duration, clean func(context.Context) error) error {
	key := leaseFamily.Key(j.o.Keys, name)
	if j.leaseIsTaken(ctx, key) {
		return ErrTaken
	}

	held, release := context.WithCancel(ctx)
	var renewal sync.WaitGroup
	renewal.Go(func() {
		for redisx.Sleep(held, leaseLife/3) {
			j.expireLease(ctx, key, leaseLife)
		}
	})

	err := clean(ctx)
	release()
	renewal.Wait()

	if err != nil {
		cooldown = 0
	}
	j.expireLease(ctx, key, cooldown)

	return err
}

// leaseIsTaken takes the lease, or reports that another node has it.
func (j *Janitor) leaseIsTaken(ctx context.Context, key string) bool {
	ctx, cancel := context.WithTimeout(ctx, j.o.Budget)
	defer cancel()

	acquired := j.rdb.SetNX(ctx, key, 1, leaseLife)
	err := redisx.Insist(ctx, j.rdb, acquired)

	return err == nil && !acquired.Val()
}

func (j *Janitor) expireLease(ctx context.Context, key string, after time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, j.o.Budget)
	defer cancel()

	j.rdb.PExpire(ctx, key, after) // after an error it ends within leaseLife
}
