package commands

import (
	"context"
	"errors"
	"fmt"

	"herald/internal/app"
	"herald/internal/base/duration"
	"herald/internal/base/plural"
	"herald/internal/feature/broadcast"
	"herald/internal/redis/redisx"
)

const notSpread = "Nothing to gather: only a Redis Cluster spreads its broadcasts."

// Gather prepares a rollback to release 0.8.0. Later releases spread finished broadcasts over the shards of a Redis
// Cluster, and Gather moves them back to the one slot where 0.8.0 looks for them. It returns a summary for the
// operator.
func Gather(ctx context.Context, cfg *app.Config) (string, error) {
	switch {
	case cfg.Embedded():
		return "", errors.New("set REDIS_URL to the Redis Cluster of your gateways")
	case cfg.Data != "":
		return notSpread, nil
	case cfg.Redis().Shape != redisx.Cluster:
		return notSpread, checkSingle(ctx, cfg)
	}

	cfg.RedisTimeout = max(cfg.RedisTimeout, backupBudget)
	v, err := app.NewCommandGateway(cfg)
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

	if moved == 0 {
		if err := checkHasUsers(ctx, cfg); err != nil {
			return "", err
		}
	}

	return fmt.Sprintf("Gathered %s in %s. Roll back within %s, or they spread again.",
		plural.Count(int64(moved), "broadcast"), cfg.RedisName(), duration.Spell(broadcast.GatherHold)), nil
}

// checkHasUsers fails if the configured Redis has no users under the key prefix. The settings are then probably wrong,
// and the error keeps an operator's script from continuing with the rollback.
func checkHasUsers(ctx context.Context, cfg *app.Config) error {
	rdb, disconnect := connect(cfg, backupBudget)
	defer disconnect()

	found, err := hasKeys(ctx, rdb, cfg.Keyspace().UserKeys())

	switch {
	case found:
		return nil
	case err != nil:
		return fmt.Errorf("%w; it is safe to run this command again", err)
	}

	return fmt.Errorf("%s has no broadcasts and no users under the key prefix %q: set REDIS_URL and HERALD_KEY_PREFIX to those of your gateways",
		cfg.RedisName(), cfg.KeyPrefix)
}

// checkSingle fails unless REDIS_URL leads to a single server.
func checkSingle(ctx context.Context, cfg *app.Config) error {
	rdb, disconnect := connect(cfg, backupBudget)
	defer disconnect()

	if err := rdb.Ping(ctx).Err(); err != nil {
		return fmt.Errorf("%s: %w", cfg.RedisName(), err)
	}

	return checkWhole(ctx, rdb)
}
