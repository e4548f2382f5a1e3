package membership

import (
	"context"
	"strconv"
	"strings"
	"time"
)

// A name that has a count of heartbeats but no record looks like a node of an old release. So a node writes its
// record before its count, and ends its count before it removes its record.

// announce sends a heartbeat, after the record if that is due. joined is as for beat.
func (m *Membership) announce(ctx context.Context, last *introduction) (joined bool, _ error) {
	if err := m.introduce(ctx, last); err != nil {
		m.failed(false)

		return false, err
	}

	return m.beat(ctx)
}

// missedHeartbeat reports whether the other nodes may have buried this one, or Redis may have restarted.
func (m *Membership) missedHeartbeat() bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	return time.Since(m.heard) > (silentBeats-1)*m.o.Every
}

// leave marks this node as dead, and removes its records so that it is not among the Lost.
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

// superseded reports whether the hash of heartbeats has a later name of the same node.
func superseded(name string, counts map[string]string) bool {
	for other := range counts {
		if identity(other) == identity(name) && generation(other) > generation(name) {
			return true
		}
	}

	return false
}

// generation returns the number in the name of a node that has rejoined, and 0 for its first name.
func generation(name string) int {
	_, suffix, _ := strings.Cut(name, ".")
	n, _ := strconv.Atoi(suffix)

	return n
}
