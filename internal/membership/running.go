package membership

import (
	"context"
	"time"

	"herald/internal/redis/redisx"
)

// Registered returns the other nodes that are not known to be dead. It works without Run, and fails with
// redisx.ErrUnavailable.
func (m *Membership) Registered(ctx context.Context) ([]About, error) {
	counts, err := m.heartbeats(ctx)
	if err != nil {
		return nil, err
	}

	return m.describe(ctx, m.livingIn(counts))
}

// Running is like Registered, but waits up to two heartbeat intervals, and returns only the nodes that send a heartbeat
// during that time. So it leaves out nodes that were killed, and nodes that are only listed in a restored backup.
func (m *Membership) Running(ctx context.Context) ([]About, error) {
	before, err := m.heartbeats(ctx)
	if err != nil {
		return nil, err
	}

	expected := len(m.livingIn(before))
	deadline := time.Now().Add(2 * m.o.Every)

	var running []string
	for len(running) < expected && time.Now().Before(deadline) {
		redisx.Sleep(ctx, m.o.Every/10)

		counts, err := m.heartbeats(ctx)
		if err != nil {
			return nil, err
		}

		living := m.livingIn(counts)
		expected = len(living)

		running = nil
		for _, name := range living {
			if counts[name] != before[name] {
				running = append(running, name)
			}
		}
	}

	return m.describe(ctx, running)
}

func (m *Membership) heartbeats(ctx context.Context) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()

	counts, err := m.rdb.HGetAll(ctx, m.nodesKey()).Result()
	return counts, redisx.Wrap("read the nodes", err)
}

// describe returns the About record of each node. If a node has stored none, its name is used as its host.
func (m *Membership) describe(ctx context.Context, names []string) ([]About, error) {
	abouts, err := m.abouts(ctx)
	if err != nil {
		return nil, err
	}

	var list []About
	for _, name := range names {
		about, ok := abouts[name]
		if !ok {
			about.Host = name
		}
		list = append(list, about)
	}

	return list, nil
}
