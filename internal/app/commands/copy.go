package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
	"herald/internal/base/plural"
	"herald/internal/membership"
	"herald/internal/redis/copymark"
	"herald/internal/redis/janitor"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
)

// copyBudget is the timeout for reading or writing one page of keys.
const copyBudget = time.Minute

// Copy copies a deployment's keys from the Redis server that old configures to the Redis Cluster that cfg configures,
// and returns a summary for the operator. It never writes to the old server. Until the copy is verified, the Cluster is
// marked as unfinished, which keeps gateways from starting on it.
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

	c := copier{from: from, to: to, space: cfg.Keyspace()}

	if err := checkSource(ctx, from, c.space); err != nil {
		return "", fmt.Errorf("the old server (OLD_REDIS_URL, OLD_REDIS_PASSWORD), %s: %w", old.RedisName(), err)
	}

	c.before = c.snapshot(ctx)

	if err := c.prepareTarget(ctx); err != nil {
		return "", err
	}

	copied, err := c.copyAndVerify(ctx)
	if err != nil {
		// Mark the Cluster as unfinished again, because an eviction or a failover may have removed the mark.
		_ = c.mark(ctx)

		return "", fmt.Errorf("%w. The copy is unfinished, and no gateway starts with it: correct this, and run the command again", err)
	}

	return fmt.Sprintf("Copied %s from %s, which is unchanged.", plural.Count(copied, "key"), old.RedisName()), nil
}

// copier holds the state of one run of Copy.
type copier struct {
	from, to redisx.Commands
	space    redisx.Keyspace
	before   copySnapshot
}

func (c copier) mark(ctx context.Context) error {
	return copymark.Set(ctx, c.to, c.space, c.before.nodes)
}

// scan calls f with pages of the keys that have the deployment's prefix.
func (c copier) scan(ctx context.Context, rdb redisx.Commands, f func(keys []string) error) error {
	return janitor.Scan(ctx, rdb, c.space.Key("*"), janitor.Options{Budget: copyBudget, Pause: time.Microsecond}, f)
}

// ownKeys returns only the keys that hold this deployment's data. A scan can also find other programs' keys, for
// example if the key prefix is empty. ownKeys modifies the slice in place.
func (c copier) ownKeys(keys []string) []string {
	return slices.DeleteFunc(keys, func(key string) bool {
		f, prefix := keyschema.Find(key)

		return f == nil || prefix != c.space.Prefix || copymark.Is(key) || f == redisinfo.PassedFamily
	})
}

// prepareTarget marks the Cluster as holding an unfinished copy. If an earlier attempt has left such a copy,
// prepareTarget deletes it first. Otherwise the Cluster must be empty.
func (c copier) prepareTarget(ctx context.Context) error {
	err := copymark.Check(ctx, c.to, c.space)
	isRetry := errors.Is(err, copymark.ErrUnfinished)

	if isRetry {
		err = c.removeEarlierAttempt(ctx)
	} else if err == nil {
		err = c.requireEmptyTarget(ctx)
	}

	if err == nil {
		err = c.mark(ctx)
	}
	if err != nil {
		return fmt.Errorf("the Cluster: %w", err)
	}

	return nil
}

func (c copier) requireEmptyTarget(ctx context.Context) error {
	inUse, err := hasKeys(ctx, c.to, c.space.Key("*"))
	if err != nil {
		return fmt.Errorf("%w; gateway doctor examines it", err)
	}
	if inUse {
		return errors.New("it has data, so nothing was copied; " + c.howToEmpty())
	}

	return nil
}

func (c copier) howToEmpty() string {
	return fmt.Sprintf("only if none of it is needed, run this for each primary, with its address and password in both places: "+
		`redis-cli --scan --pattern '%s' | xargs -r -d '\n' -n 1 redis-cli UNLINK`, c.space.Key("*"))
}

// removeEarlierAttempt deletes the keys that an earlier, unfinished copy has left in the Cluster. Overwriting them
// would not be enough: gateways may have used the old server since then, and keys deleted there must not survive here.
func (c copier) removeEarlierAttempt(ctx context.Context) error {
	nodes, err := c.nodesOf(ctx, c.to)
	if err != nil {
		return err
	}

	// The "unfinished" mark lists the gateway nodes that were copied from the old server. If the Cluster knows any
	// other node, that gateway has run on the unfinished copy. This can happen because release 0.10.0 ignores the mark.
	if !isSubset(nodes, copymark.Nodes(ctx, c.to, c.space)) {
		return fmt.Errorf("a gateway has used its unfinished copy, so nothing was changed; to go on with that data as it is, delete the keys %s; %s",
			strings.Join(copymark.Keys(c.space), " and "), c.howToEmpty())
	}

	return c.scan(ctx, c.to, func(keys []string) error {
		deletions := redisx.NewPipeline(c.to)
		for _, key := range c.ownKeys(keys) {
			deletions.Unlink(ctx, key)
		}

		_, err := deletions.Exec(ctx)

		return err
	})
}

// copyAndVerify copies all keys and verifies the result. If both succeed, it removes the Cluster's "unfinished" mark.
func (c copier) copyAndVerify(ctx context.Context) (copied int64, err error) {
	err = c.scan(ctx, c.from, func(keys []string) error {
		// The Cluster must pass the check at startup itself.
		keys = slices.DeleteFunc(keys, func(key string) bool { return key == redisinfo.PassedFamily.Key(c.space) })

		copied += int64(len(keys))
		if err := copyKeys(ctx, c.from, c.to, keys); err != nil {
			return err
		}

		return c.mark(ctx) // rewrite the "unfinished" mark, because allkeys-lru could evict an idle key
	})
	if err != nil {
		return 0, err
	}

	if err := c.verify(ctx); err != nil {
		return 0, err
	}

	return copied, copymark.Remove(ctx, c.to, c.space)
}

// checkSource fails unless rdb holds a whole deployment whose gateways have all stopped.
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

	if err := copymark.Check(ctx, rdb, keys); err != nil {
		return err
	}

	running, err := membership.New(rdb, "copy", membership.Options{Keys: keys, Budget: backupBudget}).Running(ctx)
	if len(running) > 0 {
		return fmt.Errorf("the gateway on %s %s still uses it: stop all, because the copy would miss later writes", running[0].Host, running[0].Listen)
	}

	return err
}

// copyKeys copies the given keys, except those that have expired. Copying a key twice is safe, which matters because a
// scan may return the same key twice.
func copyKeys(ctx context.Context, from, to redisx.Commands, keys []string) error {
	lives := make([]*redis.DurationCmd, len(keys))
	values := make([]*redis.StringCmd, len(keys))

	reads := redisx.NewPipeline(from)
	for i, key := range keys {
		lives[i] = reads.PTTL(ctx, key)
		values[i] = reads.Dump(ctx, key)
	}
	_, _ = reads.Exec(ctx) // each command has its own error

	writes := redisx.NewPipeline(to)
	for i, key := range keys {
		err := cmp.Or(lives[i].Err(), values[i].Err())
		if err != nil && !errors.Is(err, redis.Nil) {
			return fmt.Errorf("the old server: %w", err)
		}

		// For a key that never expires, PTTL returns -1, but RESTORE expects 0.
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
