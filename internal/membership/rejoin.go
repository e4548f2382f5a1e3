package membership

import (
	"context"
	"strconv"
	"strings"
	"time"
)

// A node has two entries in Redis: a heartbeat count and an About record. If a node has only the count, the other nodes
// assume that it runs an old release. To avoid that, a starting node writes its record before its count, and a stopping
// node marks its count as dead before it removes its record.

// announce sends a heartbeat. If this node's About record is due to be written, it does that first. joined is false if
// the heartbeat failed, or if this node has taken a new name that Redis does not list yet.
func (m *Membership) announce(ctx context.Context, last *introduction) (joined bool, _ error) {
	if err := m.introduce(ctx, last); err != nil {
		m.failed(false)

		return false, err
	}

	return m.beat(ctx)
}

// missedHeartbeat reports whether this node has been silent for so long that the others may have declared it dead, or
// that Redis may have restarted.
func (m *Membership) missedHeartbeat() bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	return time.Since(m.heard) > (silentBeats-1)*m.o.Every
}

// leave marks this node as dead. It also removes the node's About records, so that Lost does not report a clean stop as
// a crash.
func (m *Membership) leave(ctx context.Context) error {
	names := []string{m.Name()}
	for _, name := range m.living() {
		if identity(name) == m.node {
			names = append(names, name)
		}
	}

	for _, name := range names {
		if err := m.Condemn(ctx, name); err != nil {
			return err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()

	return m.rdb.HDel(ctx, m.aboutKey(), m.names()...).Err()
}

// superseded reports whether the node that used this name has since rejoined under a newer name. counts holds the
// heartbeat counts by node name.
func superseded(name string, counts map[string]string) bool {
	for other := range counts {
		if identity(other) == identity(name) && generation(other) > generation(name) {
			return true
		}
	}

	return false
}

// generation returns how often a node had rejoined when it took this name. That is 0 for its first name.
func generation(name string) int {
	_, suffix, _ := strings.Cut(name, ".")
	n, _ := strconv.Atoi(suffix)

	return n
}
