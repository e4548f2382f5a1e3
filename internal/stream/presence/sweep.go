package presence

import (
	"context"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Sweep removes entries that no node removes any more: invalid ones, and those of nodes that are
// forgotten, because Redis has lost the list of their users. It returns how many. It is for a
// nightly job, with a few hundred users per call, and fails with redisx.ErrUnavailable.
func (t *Tracker) Sweep(ctx context.Context, userIDs []string) (removed int, _ error) {
	users := slices.DeleteFunc(slices.Clone(userIDs), func(id string) bool { return !notify.ValidUserID(id) })
	if len(users) == 0 {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, t.o.Budget)
	defer cancel()
	entries := t.read(ctx, users)
	nodes, err := t.nodes.All(ctx) // after the entries: a node joins before it writes any
	if err != nil {
		return 0, err
	}
	keys, old := make([]string, len(users)), make([][]string, len(users))
	for i, cmd := range entries {
		if err := cmd.Err(); err != nil {
			return 0, redisx.Unavailable("sweep presence", err)
		}
		keys[i], old[i] = t.presenceKey(users[i]), outdated(cmd.Val(), nodes)
	}
	gone := make([]*redis.IntCmd, len(users))
	redisx.PipelineEach(ctx, t.rdb, keys, func(p redisx.Pipeline, i int) {
		if len(old[i]) > 0 {
			gone[i] = p.HDel(ctx, keys[i], old[i]...)
		}
	})
	for _, cmd := range gone {
		switch {
		case cmd == nil:
		case cmd.Err() != nil:
			return removed, redisx.Unavailable("sweep presence", cmd.Err())
		default:
			removed += int(cmd.Val())
		}
	}
	return removed, nil
}

// outdated returns the nodes whose entries are to be removed.
func outdated(entries map[string]string, nodes []string) (old []string) {
	for node, entry := range entries {
		_, until, ok := parse(entry)
		if !ok || time.Until(until) <= 0 || !slices.Contains(nodes, node) {
			old = append(old, node)
		}
	}
	return old
}
