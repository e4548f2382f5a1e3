package commands

import (
	"context"
	"fmt"

	"herald/internal/app"
	"herald/internal/base/duration"
	"herald/internal/feature/broadcast"
	"herald/internal/redis/redisx"
)

// Gather moves the finished broadcasts of a Redis Cluster back to where release 0.8.0 looks for them. It returns a line
// for people.
func Gather(ctx context.Context, cfg *app.Config) (string, error) {
	if cfg.Redis().Shape != redisx.Cluster {
		return "Nothing to gather: only a Redis Cluster spreads its broadcasts, and REDIS_URL names none.", nil
	}

	cfg.RedisTimeout = max(cfg.RedisTimeout, backupBudget)
	v, err := app.NewVisitor(cfg)
	if err != nil {
		return "", err
	}
	defer v.Close()

	moved, err := v.GatherBroadcasts(ctx)
	if redisx.Full(err) {
		return "", fmt.Errorf("the shard with slot %d is full: raise its maxmemory, and run this command again", broadcast.Slot().First)
	}
	if err != nil {
		return "", fmt.Errorf("%w; it is safe to run this command again", err)
	}

	return fmt.Sprintf("Gathered %s. Roll back within %s, or they spread again.",
		plural(int64(moved), "broadcast"), duration.Spell(broadcast.GatherHold)), nil
}
