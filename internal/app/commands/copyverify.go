package commands

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/plural"
	"herald/internal/membership"
	"herald/internal/redis/redisx"
)

// copySnapshot holds the values that must not change during a copy. It omits whatever cannot be read, such as INFO
// under a strict ACL.
type copySnapshot struct {
	evicted map[string]string // the number of evicted keys, by the address of each old and new Redis primary
	nodes   []string          // the gateway nodes that are registered in the old server
}

func (c copier) snapshot(ctx context.Context) copySnapshot {
	s := copySnapshot{evicted: evictedKeys(ctx, c.from)}
	maps.Copy(s.evicted, evictedKeys(ctx, c.to))
	s.nodes, _ = c.nodesOf(ctx, c.from)

	return s
}

func (c copier) nodesOf(ctx context.Context, rdb redisx.Commands) ([]string, error) {
	return membership.New(rdb, "copy", membership.Options{Keys: c.space, Budget: backupBudget}).All(ctx)
}

func isSubset(part, all []string) bool {
	return !slices.ContainsFunc(part, func(name string) bool { return !slices.Contains(all, name) })
}

func evictedKeys(ctx context.Context, rdb redisx.Commands) map[string]string {
	counts := map[string]string{}

	primaries, _ := redisx.Primaries(ctx, rdb)
	for _, primary := range primaries {
		if count := primary.InfoMap(ctx, "stats").Item("Stats", "evicted_keys"); count != "" {
			counts[redisx.Addr(primary)] = count
		}
	}

	return counts
}

// verify fails unless the Cluster has every key of the deployment, and neither side has changed during the copy.
func (c copier) verify(ctx context.Context) error {
	missing, err := c.countMissing(ctx)
	if err != nil {
		return fmt.Errorf("verify the copy: %w", err)
	}

	after := c.snapshot(ctx)
	for addr, count := range after.evicted {
		if earlier, known := c.before.evicted[addr]; known && count != earlier && count != "0" {
			return fmt.Errorf("the server %s has evicted keys, because it is too small for its data: "+
				"give it more memory, and set its maxmemory-policy to noeviction", addr)
		}
	}

	if !isSubset(after.nodes, c.before.nodes) {
		return errors.New("a gateway has started on the old server, and the copy would miss its writes: stop all gateways")
	}

	if missing > 0 {
		return fmt.Errorf("the Cluster lacks %s: a shard has evicted them, has restarted or has failed over, or the old server was still in use; "+
			"gateway doctor examines the Cluster", plural.Count(missing, "key"))
	}

	if err := checkSource(ctx, c.from, c.space); err != nil { // the old server may have restarted without its data
		return fmt.Errorf("the old server, after the copy: %w", err)
	}

	return nil
}

// countMissing scans the old server again, and counts the keys that the Cluster lacks.
func (c copier) countMissing(ctx context.Context) (missing int64, _ error) {
	err := c.scan(ctx, c.from, func(keys []string) error {
		_, absent, err := splitByExistence(ctx, c.to, c.ownKeys(keys))
		if err != nil {
			return err
		}

		// A key that is now missing from the old server too has expired since the scan, so it does not count.
		lost, _, err := splitByExistence(ctx, c.from, absent)
		missing += int64(len(lost))

		return err
	})

	return missing, err
}

func splitByExistence(ctx context.Context, rdb redisx.Commands, keys []string) (present, absent []string, _ error) {
	found := make([]*redis.IntCmd, len(keys))
	redisx.PipelineEach(ctx, rdb, keys, func(p redisx.Pipeline, i int) { found[i] = p.Exists(ctx, keys[i]) })

	for i, cmd := range found {
		if cmd.Err() != nil {
			return nil, nil, cmd.Err()
		}

		if cmd.Val() > 0 {
			present = append(present, keys[i])
		} else {
			absent = append(absent, keys[i])
		}
	}

	return present, absent, nil
}
