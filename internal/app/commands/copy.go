package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
	"herald/internal/redis/janitor"
	"herald/internal/redis/membership"
	"herald/internal/redis/redisx"
)

// copyBudget is the timeout for reading or writing one page of keys.
const copyBudget = time.Minute

// Copy copies a deployment's keys from the Redis of old, which it only reads, to the Cluster of cfg. It returns a line
// for people.
func Copy(ctx context.Context, old, cfg *app.Config) (string, error) {
	switch {
	case old.Embedded():
		return "", errors.New("set OLD_REDIS_URL to the server that has the data")
	case cfg.Redis().Shape != redisx.Cluster:
		return "", errors.New("set REDIS_URL to the new Cluster, as redis+cluster://…")
	}

	from, closeFrom := connect(old, copyBudget)
	defer closeFrom()

	to, closeTo := connect(cfg, copyBudget)
	defer closeTo()

	if err := checkSource(ctx, from, cfg.Keyspace()); err != nil {
		return "", fmt.Errorf("the old server (OLD_REDIS_URL, OLD_REDIS_PASSWORD), %s: %w", old.RedisName(), err)
	}

	pattern := cfg.Keyspace().Key("*")
	emptyIt := fmt.Sprintf("run this for each primary, with its address and password in both places: "+
		`redis-cli --scan --pattern '%s' | xargs -r -d '\n' -n 1 redis-cli UNLINK`, pattern)

	inUse, err := hasKeys(ctx, to, pattern)
	if err != nil {
		return "", fmt.Errorf("the Cluster: %w; gateway doctor examines it", err)
	}
	if inUse {
		return "", fmt.Errorf("the Cluster has data, so nothing was copied; only if none of it is needed, as after a failed attempt, %s", emptyIt)
	}

	var copied int64
	err = janitor.Scan(ctx, from, pattern, janitor.Options{Budget: copyBudget, Pause: time.Microsecond}, func(keys []string) error {
		copied += int64(len(keys))
		return copyKeys(ctx, from, to, keys)
	})
	if err != nil {
		return "", fmt.Errorf("%w; the copy is incomplete, so before the next attempt %s", err, emptyIt)
	}

	return fmt.Sprintf("Copied %s from %s, which is unchanged.", plural(copied, "key"), old.RedisName()), nil
}

// checkSource fails unless rdb has all of a deployment whose gateways have stopped.
func checkSource(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace) error {
	found, err := hasKeys(ctx, rdb, keys.UserKeys())
	if err != nil {
		return err
	}
	if err := checkWhole(ctx, rdb); err != nil {
		return err
	}
	if !found {
		return fmt.Errorf("it has no users under the key prefix %q: check HERALD_KEY_PREFIX, and the database in OLD_REDIS_URL", keys.Prefix)
	}

	running, err := membership.New(rdb, "copy", membership.Options{Keys: keys, Budget: backupBudget}).Running(ctx)
	if len(running) > 0 {
		return fmt.Errorf("the gateway on %s %s still uses it: stop all, because the copy would miss later writes", running[0].Host, running[0].Listen)
	}

	return err
}

// copyKeys copies those of some keys that have not expired. It is safe to repeat, as a scan requires.
func copyKeys(ctx context.Context, from, to redisx.Commands, keys []string) error {
	lives := make([]*redis.DurationCmd, len(keys))
	values := make([]*redis.StringCmd, len(keys))

	reads := from.Pipeline()
	for i, key := range keys {
		lives[i] = reads.PTTL(ctx, key)
		values[i] = reads.Dump(ctx, key)
	}
	_, _ = reads.Exec(ctx) // each command has its error

	writes := to.Pipeline()
	for i, key := range keys {
		err := cmp.Or(lives[i].Err(), values[i].Err())
		if err != nil && !errors.Is(err, redis.Nil) {
			return fmt.Errorf("the old server: %w", err)
		}

		// For a key that never expires, PTTL returns -1 and RESTORE takes 0.
		if life := lives[i].Val(); err == nil && life != 0 {
			writes.RestoreReplace(ctx, key, max(life, 0), values[i].Val())
		}
	}

	_, err := writes.Exec(ctx)
	switch {
	case err == nil:
		return nil
	case strings.Contains(err.Error(), "payload version"):
		return fmt.Errorf("the Cluster must run the old server's product, in the same or a later version: %w", err)
	}

	return fmt.Errorf("the Cluster: %w", err)
}
