package membership

import (
	"context"
	"slices"
)

// AllHave reports whether every other living node has one of Options.Abilities. It asks Redis, so it sees a
// node that has just started. It is false if Redis does not respond, or a node has not described itself.
func (m *Membership) AllHave(ctx context.Context, ability string) bool {
	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()

	counts, err := m.rdb.HGetAll(ctx, m.nodesKey()).Result()
	if err != nil {
		return false
	}

	records, err := m.records(ctx)
	if err != nil {
		return false
	}

	lacking := slices.DeleteFunc(m.livingIn(counts), func(name string) bool {
		return slices.Contains(records[name].Abilities, ability)
	})
	if len(lacking) == 0 {
		return true
	}

	// A node may have stopped, and removed its record, between the two reads.
	counts, err = m.heartbeats(ctx)
	if err != nil {
		return false
	}

	for _, name := range m.livingIn(counts) {
		if slices.ContainsFunc(lacking, func(other string) bool { return identity(other) == identity(name) }) {
			return false
		}
	}

	return true
}

// livingIn returns the other nodes in the hash of heartbeats that are not known to be dead, by their latest names.
func (m *Membership) livingIn(counts map[string]string) (names []string) {
	for name, count := range counts {
		if name == signalField || identity(name) == m.node || superseded(name, counts) {
			continue
		}

		if count != deadMark && !m.diedAt(name, count) {
			names = append(names, name)
		}
	}

	return names
}

// diedAt is Dead, unless the node's count has moved since this node's last heartbeat.
func (m *Membership) diedAt(name, count string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	p := m.others[name]

	return p != nil && p.dead && p.count == count
}
