package model

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// catalogue is the operator's; wants has the same rules.
const catalogue = `[{"kind":"billing.*","label":"Billing","locked":true},{"kind":"tips","label":"Tips","default":{"inbox":false}},
{"kind":"mention","ignoreMutes":true}]`

// world is what the guides promise, in plain Go.
type world struct {
	users         map[string]*user
	announcements []*broadcast
}

type user struct {
	choices
	workspaces  map[string]*choices
	topics      map[string]bool
	mutes       map[thing]bool
	items       []*item
	received    []*item  // also those that are gone
	mutedKinds  []string // of the direct notifications that were skipped
	mutedCopies []*broadcast
	announced   map[*broadcast]bool
	keyed       map[string]int // by draft.scopedKey, the number of the newest draft that the user has got
	scheduled   []*plan        // in the order of delivery
	quiet       bool           // it is in the user's quiet hours
	waits       bool           // these hold a notification back
}

// draft is a publish without its audience.
type draft struct {
	message, kind, workspace, collapseKey, groupKey, actor string
	about, ref                                             string
	number                                                 int           // grows with each draft
	ttl                                                    time.Duration // of a group's event; 0 without one
	urgent, expires                                        bool
}

// plan is a scheduled notification.
type plan struct {
	draft
	id string
}

// item is a notification in an inbox. That of a group shows its newest event.
type item struct {
	event
	group
	next      *item // of its group
	published int   // the number of the draft that has made it
	read      bool
	quiet     bool
	end       string // "replaced" or "expired"; anything else that is gone was recalled
	copied    bool   // it was stored as the copy of a broadcast
}

type broadcast struct {
	draft
	id                 string
	everyone, recalled bool
	except             []string
	delivered, skipped int
}

func (w *world) user(name string) *user {
	if w.users[name] == nil {
		w.users[name] = &user{
			choices: choices{inbox: map[string]bool{}}, workspaces: map[string]*choices{},
			mutes: map[thing]bool{}, topics: map[string]bool{}, announced: map[*broadcast]bool{}, keyed: map[string]int{},
		}
	}
	return w.users[name]
}

func matches(pattern, kind string) bool {
	prefix, open := strings.CutSuffix(pattern, "*")
	return pattern == kind || open && strings.HasPrefix(kind, prefix)
}

func (u *user) wants(d draft) bool {
	if matches("billing.*", d.kind) {
		return true
	}

	for _, c := range []*choices{u.in(d.workspace), &u.choices} {
		if wanted, chosen := c.decide(d.kind); chosen {
			return wanted
		}
	}

	return d.kind != "tips"
}

func (d draft) scopedKey() string { return d.collapseKey + " in " + d.workspace }

// receive reports whether the user wanted it.
func (u *user) receive(d draft, of *broadcast) bool {
	if !u.wants(d) || u.mutesThingOf(d) {
		if of == nil {
			u.mutedKinds = append(u.mutedKinds, d.kind)
		} else {
			u.mutedCopies = append(u.mutedCopies, of)
		}
		return false
	}
	fresh := &item{event: event{draft: d, of: of}, published: d.number, copied: of != nil, quiet: u.quiet && !d.urgent}
	u.waits, u.keyed[d.scopedKey()] = fresh.quiet, d.number
	u.items = slices.DeleteFunc(u.items, func(old *item) bool {
		sameKey := d.collapseKey != "" && old.scopedKey() == d.scopedKey()
		sameGroup := d.groupKey != "" && old.groupKey == d.groupKey && old.kind == d.kind && old.thing() == d.thing()
		old.closed = old.closed || (sameGroup && old.wouldLoseTo(d))
		replaced := !old.read && !old.closed && (sameKey || sameGroup)
		if replaced {
			old.end = "replaced"
			if sameGroup {
				fresh.group, old.next = old.with(old.event), fresh
			}
		}
		return replaced
	})
	u.items, u.received = append(u.items, fresh), append(u.received, fresh)
	return true
}

func (b *broadcast) reach(name string, u *user) {
	switch {
	case b.recalled || slices.Contains(b.except, name):
	case u.receive(b.draft, b):
		b.delivered++
	default:
		b.skipped++
	}
}

// follow applies a broadcast's edit or recall to the user's copy.
func (u *user) follow(b *broadcast) {
	u.items = slices.DeleteFunc(u.items, func(it *item) bool {
		_, empty := it.recallEvents(func(e *event) bool { return e.of == b && b.recalled })
		return empty
	})
	for _, it := range u.items {
		for _, e := range it.held() {
			if e.of == b {
				e.message = b.message
			}
		}
	}
}

// outdates reports whether something newer has an announcement's collapse key, so that the user gets no copy.
func (u *user) outdates(name string, b *broadcast, later []*broadcast) bool {
	return b.collapseKey != "" && (u.keyed[b.scopedKey()] > b.number || slices.ContainsFunc(later, func(l *broadcast) bool {
		return l.scopedKey() == b.scopedKey() && !slices.Contains(l.except, name)
	}))
}

func (w *world) contact(name string) *user {
	u := w.user(name)
	for i, b := range w.announcements {
		if u.announced[b] {
			u.follow(b)
		} else if !u.outdates(name, b, w.announcements[i+1:]) {
			u.announced[b] = true
			b.reach(name, u)
		}
	}
	return u
}

func (w *world) members(topics ...string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(w.users)) {
		if slices.ContainsFunc(topics, func(topic string) bool { return w.users[name].topics[topic] }) {
			names = append(names, name)
		}
	}
	return names
}

// filter selects items; empty fields select all.
type filter struct {
	workspace  string
	kinds      []string
	about, ref string
}

func (f filter) selects(it *item) bool {
	return (f.workspace == "" || it.workspace == "" || it.workspace == f.workspace) && f.selectsLabels(it.draft)
}

// selectsLabels ignores the workspace.
func (f filter) selectsLabels(d draft) bool {
	return (f.about == "" || d.about == f.about) && (f.ref == "" || d.ref == f.ref) &&
		(len(f.kinds) == 0 || slices.ContainsFunc(f.kinds, func(pattern string) bool { return matches(pattern, d.kind) }))
}

type counts struct {
	Unread                   int
	Kinds, Workspaces, About map[string]int
}

// counts takes a filter without a thing, and counts by all things.
func (u *user) counts(f filter) counts {
	c := counts{Kinds: map[string]int{}, Workspaces: map[string]int{}, About: map[string]int{}}
	for _, it := range u.items {
		if !it.read {
			c.Workspaces[it.workspace]++
			if f.selects(it) {
				c.Unread++
				c.Kinds[it.kind]++
				c.About[it.about]++
			}
		}
	}
	delete(c.Kinds, "")
	delete(c.About, "")
	delete(c.Workspaces, "")
	return c
}
