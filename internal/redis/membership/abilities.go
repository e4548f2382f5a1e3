package membership

import (
	"context"
	"slices"
)

// AllHave reports whether every other living node has one of Options.Abilities. It asks Redis, so it sees a
// node that has just started. It is false if Redis does not respond, or a node has not described itself.
//
// To wait until all nodes are updated, use Requirement instead.
func (m *Membership) AllHave(ctx context.Context, ability string) bool {
	lacking, err := m.lacking(ctx, ability)

	return err == nil && lacking == nil
}

// lacking describes the other living nodes that lack an ability. It returns nil if there are none.
func (m *Membership) lacking(ctx context.Context, ability string) (*OutdatedError, error) {
	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()

	counts, err := m.rdb.HGetAll(ctx, m.nodesKey()).Result()
	if err != nil {
		return nil, failure("list the nodes", err)
	}

	records, err := m.records(ctx)
	if err != nil {
		return nil, err
	}

	lacking := slices.DeleteFunc(m.livingIn(counts), func(name string) bool {
		return slices.Contains(records[name].Abilities, ability)
	})
	if len(lacking) == 0 {
		return nil, nil
	}

	// A node may have stopped, and removed its record, between the two reads.
	counts, err = m.heartbeats(ctx)
	if err != nil {
		return nil, err
	}

	living := m.livingIn(counts)
	outdated := new(OutdatedError)

	for _, name := range slices.Sorted(slices.Values(lacking)) {
		if slices.ContainsFunc(living, func(other string) bool { return identity(other) == identity(name) }) {
			outdated.Nodes = append(outdated.Nodes, describeNode(name, records[name].About))
		}
	}

	if len(outdated.Nodes) == 0 {
		return nil, nil
	}

	return outdated, nil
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
