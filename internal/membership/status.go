package membership

import (
	"context"
	"strconv"
	"time"
)

// A node's status is a number that it shares with the other nodes, which use it to rebalance connections. It is stored
// in the higher bits of the node's heartbeat count, so it costs no extra command, and is exactly as fresh as the
// heartbeat. Releases without statuses are not affected, because they only check whether a count has changed. Their own
// status reads as 0.

const (
	// beatBits is how many low bits of a heartbeat count hold the number of heartbeats. That is enough for years. When
	// the bits run out, the node rejoins under a new name.
	beatBits = 28

	// MaxStatus is the highest status. It keeps a heartbeat count within 53 bits. When Redis is full, the count is
	// written by a Lua script, and Lua's numbers are exact only up to that size.
	MaxStatus = 1<<(53-beatBits) - 1
)

func splitCount(count int64) (status, beats int64) {
	return count >> beatBits, count & (1<<beatBits - 1)
}

// statusOf returns the status that is packed into a node's heartbeat count, or 0 if it has none.
func statusOf(count string) int {
	n, _ := strconv.ParseInt(count, 10, 64) // deadMark does not parse, and so has no status
	status, _ := splitCount(n)

	return int(max(status, 0))
}

// SendStatus registers a function that returns this node's status for each heartbeat: a number up to MaxStatus, or 0
// for none. The function must not block. Call SendStatus before Run.
func (m *Membership) SendStatus(status func() int) { m.status = status }

// increment returns what the next heartbeat adds to this node's count.
func (m *Membership) increment() int64 {
	status := int64(m.status())

	m.mu.Lock()
	defer m.mu.Unlock()

	// The status in Redis is changed by adding the difference between the new and the stored status. After a failed
	// heartbeat, the stored status is unknown, so add only 1 for the heartbeat itself. Redis's response then tells us
	// the stored status.
	if m.heard.IsZero() {
		return 1
	}

	return (status-m.stored)<<beatBits + 1
}

// Statuses returns the statuses of the other running nodes that have one. They are keyed by a name that stays the same
// when a node rejoins. It does not ask Redis. fresh is false if this node, or any of those nodes, has missed a
// heartbeat.
func (m *Membership) Statuses() (statuses map[string]int, fresh bool) {
	m.mu.Lock()
	defer m.mu.Unlock()

	statuses = map[string]int{}
	fresh = time.Since(m.heard) < 2*m.o.Every

	for name, p := range m.others {
		status := statusOf(p.count)
		if p.dead || status == 0 {
			continue
		}

		// Nodes do not send their heartbeats in step, so we may read the same count twice from a healthy node. Allow
		// one interval without a change.
		if !p.moved || p.silent > m.o.Every {
			fresh = false
		}

		statuses[identity(name)] = status
	}

	return statuses, fresh
}

// StoredStatuses reads the other nodes' statuses from Redis. It works without Run, and fails with
// redisx.ErrUnavailable.
func (m *Membership) StoredStatuses(ctx context.Context) ([]int, error) {
	counts, err := m.heartbeats(ctx)
	if err != nil {
		return nil, err
	}

	var statuses []int
	for _, name := range m.livingIn(counts) {
		statuses = append(statuses, statusOf(counts[name]))
	}

	return statuses, nil
}
