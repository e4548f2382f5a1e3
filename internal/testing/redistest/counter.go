package redistest

import (
	"context"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/redis/go-redis/v9"
)

// TripCounter is a hook that counts a client's round trips. A pipeline is one.
type TripCounter struct{ trips atomic.Int64 }

// During returns the number of round trips that began while f ran.
func (c *TripCounter) During(f func()) int {
	before := c.trips.Load()
	f()

	return int(c.trips.Load() - before)
}

// DialHook implements redis.Hook.
func (*TripCounter) DialHook(next redis.DialHook) redis.DialHook { return next }

// ProcessHook implements redis.Hook.
func (c *TripCounter) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		c.trips.Add(1)

		return next(ctx, cmd)
	}
}

// ProcessPipelineHook implements redis.Hook.
func (c *TripCounter) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		c.trips.Add(1)

		return next(ctx, cmds)
	}
}

// CommandsDuring returns the number of commands that a single server ran during f, including those within scripts.
func CommandsDuring(t testing.TB, rdb redis.Cmdable, f func()) int {
	t.Helper()

	processed := func() int {
		info := rdb.InfoMap(t.Context(), "stats")
		n, err := strconv.Atoi(info.Item("Stats", "total_commands_processed"))
		if err != nil {
			t.Fatalf("count commands: %v, %v", info.Err(), err)
		}

		return n
	}

	before := processed()
	f()

	return processed() - before - 1 // without the first INFO
}
