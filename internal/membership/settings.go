package membership

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/redis/redisx"
)

// Shared holds fingerprints of the settings that all nodes must share, by name. Two nodes are compared only
// in those that both have.
type Shared map[string]string

// Set adds a setting. The fingerprint is too short to give a secret away.
func (s Shared) Set(name, value string) {
	sum := sha256.Sum256([]byte(value))
	s[name] = hex.EncodeToString(sum[:3])
}

// SetShared replaces Options.Shared. The other nodes learn of it with the next heartbeat.
func (m *Membership) SetShared(s Shared) { m.shared.Store(&s) }

// Difference is a living node whose settings differ from this one's.
type Difference struct {
	Node     string // its host and address
	Settings string // their names, comma-separated
}

// record is a value of aboutKey.
type record struct {
	About
	Shared    Shared   `json:"shared,omitzero"`
	Abilities []string `json:"abilities,omitempty"`
}

// Differences compares Options.Shared with that of the living nodes. It needs no Run, and fails with
// redisx.ErrUnavailable.
func (m *Membership) Differences(ctx context.Context) (list []Difference, _ error) {
	all, err := m.records(ctx)
	if err != nil {
		return nil, err
	}
	own := *m.shared.Load()
	for name, r := range all {
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(r.Shared)), func(setting string) bool {
			return cmp.Or(own[setting], r.Shared[setting]) == r.Shared[setting]
		})
		if identity(name) == m.node || !r.Died.IsZero() || m.Dead(name) || len(names) == 0 {
			continue
		}
		alive, err := m.beating(ctx, name)
		if err != nil {
			return nil, err
		}
		if alive {
			list = append(list, Difference{r.Host + " " + r.Listen, strings.Join(names, ", ")})
		}
	}
	return list, nil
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

// remindEvery is the time between two warnings of the same nodes.
const remindEvery = time.Hour

// comparison is with which nodes the settings were last compared, and when. Owned by Run.
type comparison struct {
	nodes []string
	at    time.Time
}

// compare warns of differences when a node has come or gone. The next heartbeat tries again what fails.
func (m *Membership) compare(ctx context.Context, last *comparison) {
	nodes := slices.Sorted(slices.Values(m.living()))
	if *m.shared.Load() == nil || slices.Equal(nodes, last.nodes) && (len(nodes) == 0 || time.Since(last.at) < remindEvery) {
		return
	}
	list, err := m.Differences(ctx)
	if err != nil {
		return
	}
	if *last = (comparison{nodes, time.Now()}); len(list) > 0 {
		m.o.Log.Warn("nodes differ in settings that they must share", "settings", list[0].Settings, "other", list[0].Node, "others", len(list))
	}
}
