package membership

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"herald/internal/redis/redisx"
)

// Format is the newest format of stored data that this version understands. Format 3 (release 0.3.0)
// has preferences, topics, broadcasts and groups. Format 4 (release 0.4.0) adds recalls of one event of a broadcast.
// Format 5 adds things, mutes, and what belongs to workspaces.
const Format = 5

// OutdatedError means that living nodes would ignore what a request stores.
type OutdatedError struct {
	Nodes []string // each with its name, version and address
}

func (e *OutdatedError) Error() string {
	return "a node of an older version would ignore this; update or stop " + strings.Join(e.Nodes, ", ")
}

func describeNode(name string, a About) string {
	return fmt.Sprintf("%s (version %s on %s, %s)", name, a.Version, a.Host, a.Listen)
}

// RequireFormat is Require for format 3.
//
// Deprecated: every node that may run beside this version understands format 3.
func (m *Membership) RequireFormat(ctx context.Context) error { return m.Require(ctx, 3) }

// Require fails with *OutdatedError while a node lives that does not understand a format, and
// otherwise only with redisx.ErrUnavailable. It asks Redis, so it sees a node that has just started.
// Release 0.7.0 has exposed it to programs. New code uses Requirement.
func (m *Membership) Require(ctx context.Context, format int) error {
	all, err := m.abouts(ctx)
	if err != nil {
		return err
	}
	var old []string
	for name, a := range all {
		if a.Format >= format || !a.Died.IsZero() || m.Dead(name) {
			continue
		}
		// An About outlives its node if the node has changed its name, or could not remove it.
		if alive, err := m.beating(ctx, name); err != nil {
			return err
		} else if alive {
			old = append(old, describeNode(name, a))
		}
	}
	if slices.Sort(old); old != nil {
		return &OutdatedError{Nodes: old}
	}
	return nil
}

// beating reports whether a node has a count of heartbeats.
func (m *Membership) beating(ctx context.Context, name string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()
	counts, err := m.rdb.HMGet(ctx, m.nodesKey(), name).Result()
	if err != nil {
		return false, redisx.Unavailable("read the nodes", err)
	}
	return counts[0] != nil && counts[0] != deadMark, nil
}
