package inbox_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"herald/internal/notify"
)

// groups is the part of a model that knows the events of each item.
type groups struct {
	newest map[string]notify.ID // by workspace, kind and key
	events map[notify.ID][]notify.Group

	lives  map[notify.ID][]life // of each item's events
	splits map[string]int       // by workspace, kind and key
}

// life is that of an event.
type life struct {
	id       notify.ID
	at, ends time.Time
	ttl      time.Duration

	forgotten  bool // the group only counts it
	endUnknown bool // it was forgotten before any event with a ttl
}

func newGroups() groups {
	return groups{map[string]notify.ID{}, map[notify.ID][]notify.Group{}, map[notify.ID][]life{}, map[string]int{}}
}

// itemOf returns the item whose group holds an event, or else id.
func (m *model) itemOf(id notify.ID, now time.Time) notify.ID {
	for _, e := range m.Entries {
		if !e.Expired(now) && slices.ContainsFunc(m.lives[e.ID], func(l life) bool { return l.id == id && !l.forgotten }) {
			return e.ID
		}
	}

	return id
}

func someGroup(rng *rand.Rand) (workspace string, _ *notify.Group) {
	g := &notify.Group{Key: []string{"a", "a", `,"count":}]},`}[rng.IntN(3)]} // "a" is also a collapse key
	if id := []string{"", "ana", "an", "bo", `"}`, `\`}[rng.IntN(6)]; id != "" {
		g.Actor = notify.Actor{ID: id, Name: []string{"", "É", `{"id":"ana"}]},"message":`}[rng.IntN(3)]}
	}
	return []string{"", "", "", "acme"}[rng.IntN(4)], g
}

// shortens reports whether an event would end too long before an earlier event of an item. If an event's end is
// unknown, it counts as lasting for the retention from the item's newest event.
func (m *model) shortens(event life, item notify.ID, retention time.Duration) bool {
	lives := m.lives[item]
	limit := event.ends.Add(min(max(event.ttl/10, 2*time.Second), time.Minute))

	return slices.ContainsFunc(lives, func(l life) bool {
		return l.ends.After(limit) || (l.endUnknown && lives[len(lives)-1].at.Add(retention).After(limit))
	})
}

// forgetEvents follows the request that has made an item. Its group then holds its last six events, and the first that
// it still held, unless that is older than the retention.
func (m *model) forgetEvents(item notify.ID, horizon time.Time) {
	lives := m.lives[item]
	first := slices.IndexFunc(lives, func(l life) bool { return !l.forgotten })

	for i := range len(lives) - 6 {
		if !lives[i].forgotten && (i != first || int64(lives[i].id) <= horizon.UnixMilli()) {
			lives[i].forgotten = true
			lives[i].endUnknown = !slices.ContainsFunc(lives, func(l life) bool { return l.forgotten && l.ttl > 0 })
		}
	}
}

// addEvent counts an event before it is added to the inbox, and returns the key by which it collapses.
func (m *model) addEvent(d *notify.Draft, id notify.ID, now time.Time, retention time.Duration) string {
	key := "\x00" + d.Workspace + "\x00" + d.Kind + "\x00" + d.Group.Key
	own := life{id: id, ttl: d.TTL, at: now, ends: now.Add(min(cmp.Or(d.TTL, retention), retention))}
	old := m.Find(m.newest[key], now)

	switch {
	case old == nil || old.Read || old.Archived:
	case m.shortens(own, old.ID, retention):
		m.splits[key]++
	default:
		m.events[id] = m.events[old.ID]
		m.lives[id] = slices.Clone(m.lives[old.ID])
	}

	m.newest[key] = id
	m.events[id] = append(m.events[id], *d.Group)
	m.lives[id] = append(m.lives[id], own)

	return fmt.Sprint(key, " ", m.splits[key])
}

// checkGroups compares the group of each item with what its events add up to.
func (m *model) checkGroups(t *testing.T, b *node, user string, now time.Time) {
	got := groupsOf(t, b, user)
	for _, e := range m.Entries {
		var want shownGroup
		actors := []notify.Actor{}
		for _, g := range slices.Backward(m.events[e.ID]) {
			if g.Actor.ID != "" && !slices.ContainsFunc(actors, func(a notify.Actor) bool { return a.ID == g.Actor.ID }) {
				actors = append(actors, g.Actor)
			}
			want = shownGroup{Key: g.Key, Count: want.Count + 1, ActorCount: len(actors), Actors: actors[:min(3, len(actors))]}
		}
		if !e.Expired(now) && !reflect.DeepEqual(got[e.ID], want) {
			t.Errorf("the group of %d is %+v, want %+v", e.ID, got[e.ID], want)
		}
	}
}
