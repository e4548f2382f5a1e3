package simulation

import (
	"fmt"
	"slices"
	"time"
)

// heldEvents is how many of its events a group can always show and edit.
const heldEvents = 6

// A notice is one user's copy of an event, with what is known about it.
type notice struct {
	event
	id        int
	user      string
	receipt   receipt
	broadcast string
	steps     []fallback

	accepted span
	born     span // when it was stored, if it was
	stored   verdict
	sighted  bool

	serial int64 // its id in the inbox, or 0 if that is not known

	namesakes []*notice           // the user's other events with the same group key, kind, resource and workspace
	peers     []*notice           // those that may share its item
	joins     map[*notice]verdict // see joinedBy

	floods map[string]bool // by channel; see mayFlood

	waits map[string]replacedWait // by channel; only with a collapse key

	facts []fact
	edits []revision

	resends  []*notice
	original *notice // of a resend
}

// A fact is something that happened to a notice within a span, or may have.
type fact struct {
	span
	what   string
	sure   bool
	undone time.Time // when it may first have been undone
	over   time.Time // when it had certainly been undone; zero if it was not
}

type revision struct {
	fact
	version int
}

// These facts take a notice out of the bell.
var gone = []string{"recalled", "replaced", "expired", "erased", "trimmed"}

func (n *notice) String() string { return fmt.Sprintf("%s's note-%d", n.user, n.id) }

func (n *notice) learn(what string, s span, sure bool) {
	n.facts = append(n.facts, fact{span: s, what: what, sure: sure, undone: never})
}

func (f fact) during(s span) verdict {
	switch {
	case f.From.After(s.To), !f.over.IsZero() && f.over.Before(s.From):
		return no
	case f.sure && !f.To.After(s.From) && f.undone.After(s.To):
		return yes
	default:
		return maybe
	}
}

// was says whether one of the facts held during s.
func (n *notice) was(s span, what ...string) verdict {
	v := no

	for _, f := range n.facts {
		if slices.Contains(what, f.what) {
			v = max(v, f.during(s))
		}
	}

	return v
}

// inBell says whether n was stored and not gone during s.
func (n *notice) inBell(s span) verdict {
	born := fact{span: n.born, sure: true, undone: never}

	return min(n.stored, born.during(s), yes-n.was(s, gone...))
}

// mayExpire reports whether a ttl may end n at some time.
func (n *notice) mayExpire() bool {
	return n.was(span{never, never}.add(-day), "ttl ended", "item expired") != no
}

// background reports whether n is stored after the response to its publish.
func (n *notice) background() bool { return n.Delay > 0 || n.Topics != nil }

// before says whether n was stored before o.
func (n *notice) before(o *notice) verdict {
	sharesTopic := slices.ContainsFunc(n.Topics, func(t string) bool { return slices.Contains(o.Topics, t) })

	switch {
	case sharesTopic && n.Delay == 0 && o.Delay == 0:
		return verdictOf(n.accepted.From.Before(o.accepted.From))
	case n.serial != 0 && o.serial != 0:
		return verdictOf(n.serial < o.serial)
	case n.born.overlaps(o.born):
		return maybe
	default:
		return verdictOf(n.born.To.Before(o.born.From))
	}
}

// joinedBy says whether o was counted in the same item as n, after it.
func (n *notice) joinedBy(o *notice) verdict { return n.joins[o] }

// followers returns the peers that may have joined n's item by t.
func (n *notice) followers(t time.Time) []*notice {
	var found []*notice

	for _, o := range n.peers {
		if !o.born.From.After(t) && n.joinedBy(o) != no {
			found = append(found, o)
		}
	}

	return found
}

// buried reports whether n may no longer have been among its group's last events at t.
func (n *notice) buried(t time.Time) bool { return len(n.followers(t)) >= heldEvents }

// onlyCounted reports whether n's group may keep no event with its fallback at t. It keeps the oldest and the
// newest of those that wait (docs/groups.md), so both must have been recalled or discarded, or have expired. It cannot
// send the others.
func (n *notice) onlyCounted(t time.Time) bool {
	ended := func(o *notice) bool {
		return o.resembles(n) && o.was(span{t, t}, "recalled", "ttl ended", "discarded", "discarded by kind") != no
	}
	older := func(o *notice) bool { return ended(o) && o.before(n) != no }

	return n.buried(t) && slices.ContainsFunc(n.peers, older) && slices.ContainsFunc(n.followers(t), ended)
}

func (n *notice) inGroupOf(i item) bool {
	return n.Group != "" && n.Group == i.Group.Key && n.Kind == i.Kind && n.About == i.About && n.Workspace == i.Workspace
}

// outdated reports whether an edit had certainly replaced this version of n's text before s.
func (n *notice) outdated(version int, s span) bool {
	known := version == 0
	replaced := false

	for _, e := range n.edits {
		switch {
		case e.version == version:
			known = true
		case known && e.during(s) == yes:
			replaced = true
		}
	}

	return replaced || !known
}

// noticesOf returns a notice for each event and each user, also those whom it was not meant for.
// A guest has notices only of her own events.
func noticesOf(h *history) []*notice {
	var all []*notice

	for _, e := range h.Entries {
		if e.Do != publish {
			continue
		}

		for _, user := range e.Event.audience() {
			all = append(all, newNotice(h, e, user))
		}
	}

	for _, n := range all {
		for _, o := range all {
			same := n.user == o.user && n.Group == o.Group && n.Kind == o.Kind && n.About == o.About && n.Workspace == o.Workspace
			if same && n != o && n.Group != "" && o.stored != no {
				n.namesakes = append(n.namesakes, o)
			}
		}
	}

	learnFacts(h, all)

	return all
}

func newNotice(h *history, e entry, user string) *notice {
	n := &notice{
		event:     e.Event,
		id:        e.ID,
		user:      user,
		receipt:   e.Receipts[user],
		broadcast: e.Broadcast,
		steps:     h.stepsOf(e.Event),
		accepted:  e.span,
		born:      e.span,
		serial:    h.idOf(e.ID, user),
		joins:     map[*notice]verdict{},
		floods:    map[string]bool{},
		waits:     map[string]replacedWait{},
	}

	switch {
	case n.Delay > 0:
		due := e.add(n.Delay)
		n.born = span{h.reached(due.From.Add(-earlySlack)), h.doneBy(due.To.Add(lateSlack))}
	case n.Topics != nil:
		n.born.To = h.doneBy(e.To)
	}

	n.sight(h)

	if h.Retention == shortRetention {
		n.learn("expired", n.born.add(7*day-earlySlack), false)
	}

	addressed := verdictOf(slices.Contains(n.Users, user))
	if n.Topics != nil && !slices.Contains(n.Except, user) {
		addressed = h.member(n, n.born, false)
	}

	muted := h.held(user, n.born, func(p person) bool { return p.muted(h.setup, n.event) })
	n.stored = min(addressed, yes-muted, verdictOf(!n.Ephemeral))

	return n
}

// sight narrows when n was stored, if a bell listed it before the gateway had come to rest.
func (n *notice) sight(h *history) {
	look := func(items []item, at time.Time) {
		for _, i := range items {
			if at.After(n.born.From) && i.Traces.names(n.id) {
				n.sighted = true
				n.born.To = earlier(n.born.To, at)
			}
		}
	}

	if !n.background() {
		return
	}

	// An id is at least the time at which it was given.
	if stored := time.UnixMilli(n.serial + 1); stored.After(n.born.From) {
		n.sighted = true
		n.born.To = earlier(n.born.To, stored)
	}

	for _, r := range h.Rests {
		if !n.sighted {
			look(r.Bells[n.user], r.Looked.To)
		}
	}

	for _, e := range h.Entries {
		if e.User == n.user {
			look(e.Items, e.To)
		}
	}
}
