package membership

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/internal/base/capacity"
	"herald/internal/redis/redisx"
)

// About is what a node tells the others about itself at its start. It names a node that no
// longer answers.
type About struct {
	Host    string `json:"host"`             // name of the machine or container
	Listen  string `json:"listen"`           // where clients connect
	Version string `json:"version"`          // of the program
	Format  int    `json:"format,omitempty"` // of the stored data that it understands; 0 before format 3

	SendingPaused bool `json:"sendingPaused,omitempty"` // it runs with HERALD_SENDING=paused
	OutdatedZones bool `json:"outdatedZones,omitempty"` // its time zone rules were outdated at its start

	// Its settings for the history; zero if it has none.
	Retention time.Duration `json:"retention,omitempty"`
	Auto      bool          `json:"auto,omitempty"`
	LogLength int           `json:"logLength,omitempty"`

	Ceilings *[]capacity.ReachedLimit `json:"ceilings,omitempty"` // see SetCeilings; a pointer keeps About comparable

	Died time.Time `json:"died,omitzero"` // when the others noticed that it was dead; zero while it lives
}

// SetCeilings replaces About.Ceilings with the next heartbeat.
func (m *Membership) SetCeilings(reached []capacity.ReachedLimit) { m.ceilings.Store(&reached) }

// remembered is how long after its death a node is among the Lost.
const remembered = time.Hour

// aboutKey: hash; name of a node → its record as JSON. A node that stops removes its own. Lives for a
// day after the last renewal.
func (m *Membership) aboutKey() string { return aboutFamily.Key(m.o.Keys) }

// introduction is when a node last wrote its About, and under which name. Owned by Run.
type introduction struct {
	name   string
	shared *Shared
	about  About
	at     time.Time
}

// introduce writes this node's record if it has changed or may be lost, and renews it.
func (m *Membership) introduce(ctx context.Context, last *introduction) error {
	name := m.Name()
	shared := m.shared.Load()
	about := m.o.About
	about.Ceilings = m.ceilings.Load()

	same := last.name == name && last.shared == shared && last.about == about
	if same && time.Since(last.at) < nodesLife/4 && !m.missedHeartbeat() {
		return nil
	}

	text, err := json.Marshal(record{about, *shared, m.o.Abilities})
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()

	cmds, _ := redisx.Pipelined(ctx, m.rdb, func(p redisx.Pipeline) error {
		p.HSet(ctx, m.aboutKey(), name, text)
		redisx.Renew(ctx, p, m.aboutKey(), nodesLife)
		return nil
	})
	if err := redisx.Insist(ctx, m.rdb, cmds...); err != nil {
		return redisx.Wrap("describe this node", err)
	}

	*last = introduction{name, shared, about, time.Now()}

	return nil
}

// bury adds the time of death to a node's record, for Lost, and removes the records that are too old. The rest of
// the record stays, because the node may only be stalled.
func (m *Membership) bury(ctx context.Context, name string) error {
	all, err := m.records(ctx)
	if err != nil {
		return err
	}
	for other, a := range all {
		if !a.Died.IsZero() && time.Since(a.Died) > remembered {
			m.rdb.HDel(ctx, m.aboutKey(), other) // or the next time
		}
	}
	a, told := all[name]
	if !told || !a.Died.IsZero() {
		return nil // it has stopped, or is of an older version
	}
	a.Died = time.Now()
	text, err := json.Marshal(a)
	if err != nil {
		return err
	}
	return redisx.Wrap("note a node's death", m.set(ctx, m.aboutKey(), name, text))
}

// Lost returns the nodes that died in the last hour, the last one first. It has neither those that
// stopped as they should, nor those that were only paused. With an error, it returns the ones that it last knew of.
func (m *Membership) Lost(ctx context.Context) (lost []About, err error) {
	all, err := m.abouts(ctx)
	alive := map[string]bool{}
	for _, name := range append(m.living(), m.Name()) {
		alive[identity(name)] = true
	}
	for name, a := range all {
		if !a.Died.IsZero() && time.Since(a.Died) <= remembered && !alive[identity(name)] {
			lost = append(lost, a)
		}
	}
	slices.SortFunc(lost, func(a, b About) int { return b.Died.Compare(a.Died) })
	return lost, err
}

// names returns all names that this node has had.
func (m *Membership) names() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	names := []string{m.node}
	for life := 2; life <= m.lives; life++ {
		names = append(names, m.nameOf(life))
	}
	return names
}

// nameOf returns the name of this node after it has joined again.
func (m *Membership) nameOf(life int) string { return m.node + "." + strconv.Itoa(life) }

// identity returns a node's name without the number that it gets when it joins again.
func identity(name string) string {
	id, _, _ := strings.Cut(name, ".")
	return id
}

// abouts reads what the nodes have told about themselves, by name. Those of older versions tell
// nothing. With an error, it returns what was last read. The caller must not change the map.
func (m *Membership) abouts(ctx context.Context) (map[string]About, error) {
	_, err := m.records(ctx)
	return *m.lastRead.Load(), err
}

// remember keeps the records for an outage of Redis. Run reads them whenever a node has come or gone.
func (m *Membership) remember(records map[string]record) {
	all := make(map[string]About, len(records))
	for name, r := range records {
		if r.Died.IsZero() && m.Dead(name) {
			r.Died = time.Now() // it is not buried yet
		}
		all[name] = r.About
	}

	m.lastRead.Store(&all)
}

func (m *Membership) records(ctx context.Context) (map[string]record, error) {
	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()
	texts, err := m.rdb.HGetAll(ctx, m.aboutKey()).Result()
	if err != nil {
		return nil, redisx.Unavailable("read what the nodes are", err)
	}
	all := make(map[string]record, len(texts))
	for name, text := range texts {
		var a record
		if json.Unmarshal([]byte(text), &a) == nil {
			all[name] = a
		}
	}
	m.remember(all)
	return all, nil
}
