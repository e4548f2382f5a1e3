package presence

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Presence is the number of a user's connections, and of the nodes that hold them.
type Presence struct {
	Connections int
	Nodes       int
}

// Get returns the user's presence: current for this node, as of the last write of the
// others. It takes one round trip and at most Options.Budget, and fails with
// redisx.ErrUnavailable.
func (t *Tracker) Get(ctx context.Context, userID string) (Presence, error) {
	list, errs := t.GetEach(ctx, []string{userID})
	return list[0], errs[0]
}

// GetEach is Get for many users at once, in the same order, each with its own error. On a Redis
// Cluster a shard that does not answer fails only its users.
func (t *Tracker) GetEach(ctx context.Context, userIDs []string) ([]Presence, []error) {
	ctx, cancel := context.WithTimeout(ctx, t.o.Budget)
	defer cancel()
	entries := t.read(ctx, userIDs)
	list, errs := make([]Presence, len(userIDs)), make([]error, len(userIDs))
	for i, userID := range userIDs {
		if err := entries[i].Err(); err != nil {
			errs[i] = redisx.Unavailable("presence", err)
			continue
		}
		list[i] = t.count(userID, entries[i].Val())
	}
	return list, errs
}

// read reads the users' hashes.
func (t *Tracker) read(ctx context.Context, userIDs []string) []*redis.MapStringStringCmd {
	keys, entries := make([]string, len(userIDs)), make([]*redis.MapStringStringCmd, len(userIDs))
	for i, userID := range userIDs {
		keys[i] = t.presenceKey(userID)
	}
	redisx.PipelineEach(ctx, t.rdb, keys, func(p redisx.Pipeline, i int) { entries[i] = p.HGetAll(ctx, keys[i]) })
	return entries
}

func (t *Tracker) count(userID string, entries map[string]string) (p Presence) {
	if n := t.local.Connections(userID); n > 0 { // newer than its entry
		p = Presence{Connections: n, Nodes: 1}
	}
	own, now := t.nodes.Name(), time.Now()
	for node, entry := range entries {
		if n, until, ok := parse(entry); ok && until.After(now) && node != own && !t.nodes.Dead(node) {
			p.Connections += n
			p.Nodes++
		}
	}
	return p
}

// parse reads an entry of presenceKey.
func parse(entry string) (connections int, until time.Time, ok bool) {
	n, ms, _ := strings.Cut(entry, " ")
	connections, err := strconv.Atoi(n)
	at, err2 := strconv.ParseInt(ms, 10, 64)
	return connections, time.UnixMilli(at), err == nil && err2 == nil && connections > 0
}
