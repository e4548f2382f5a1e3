package membership

import (
	"context"
	"strconv"
	"time"
)

// A node's status is in the higher bits of its count of heartbeats. So it costs no command, and is exactly as fresh
// as the heartbeat. A node that knows no statuses only checks whether a count has moved, and has the status 0.

const (
	beatBits = 28 // years of heartbeats; after them the node rejoins

	// MaxStatus keeps a count within 53 bits, because in a full Redis it passes through Lua.
	MaxStatus = 1<<(53-beatBits) - 1
)

func splitCount(count int64) (status, beats int64) {
	return count >> beatBits, count & (1<<beatBits - 1)
}

// statusOf returns the status in a field of the hash of heartbeats, or 0.
func statusOf(count string) int {
	n, _ := strconv.ParseInt(count, 10, 64) // deadMark has none
	status, _ := splitCount(n)

	return int(max(status, 0))
}

// SendStatus registers the function that returns this node's status for each heartbeat: a number up to MaxStatus, or
// 0 for none. It must not block. Call SendStatus before Run.
func (m *Membership) SendStatus(status func() int) { m.status = status }

// increment returns what the next heartbeat adds to this node's count.
func (m *Membership) increment() int64 {
	status := int64(m.status())

	m.mu.Lock()
	defer m.mu.Unlock()

	// A heartbeat that failed may still have changed the status. The response to this one tells.
	if m.heard.IsZero() {
		return 1
	}

	return (status-m.stored)<<beatBits + 1
}

// Statuses returns the statuses of the other living nodes that have one, by a name that a node keeps when it
// rejoins. It does not ask Redis. fresh is false if this node or one of those has missed a heartbeat.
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

		// The heartbeats of two nodes drift, so a count may be read twice.
		if !p.moved || p.silent > m.o.Every {
			fresh = false
		}

		statuses[identity(name)] = status
	}

	return statuses, fresh
}

// StoredStatuses reads the other nodes' statuses from Redis. It needs no Run, and fails with redisx.ErrUnavailable.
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
