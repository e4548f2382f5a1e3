package simulation

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"time"
)

// This file has the rules of docs/groups.md for a group's item and its messages.

// nobody is the Actor of an event that no person has caused.
const nobody = "nobody"

// shownActors is how many actors an item names.
const shownActors = 3

// actorID returns the ID of an event's actor, or "".
func actorID(id int, e event) string {
	switch e.Actor {
	case "":
		return fmt.Sprint("a", id)
	case nobody:
		return ""
	default:
		return e.Actor
	}
}

// actorOf returns the value of group.actor. Only an event's own author is a trace of it.
func actorOf(id int, e event) object {
	switch e.Actor {
	case "":
		return object{"id": actorID(id, e), "name": authorOf(id)}
	case nobody:
		return nil
	default:
		return object{"id": e.Actor, "name": e.Actor}
	}
}

// members returns the events that the item of n counts during s, newest first, or nil if that is not certain.
func (n *notice) members(s span) []*notice {
	var found []*notice

	for _, o := range append([]*notice{n}, n.peers...) {
		present := o.inBell(s)
		if o != n {
			present = min(present, n.sharesItem(o))
		}

		unordered := slices.ContainsFunc(found, func(p *notice) bool { return p.before(o) == maybe })
		mayBeCounted := o.was(s, "ttl ended") != no

		if present == maybe || mayBeCounted || unordered {
			return nil
		}

		if present == yes {
			found = append(found, o)
		}
	}

	slices.SortFunc(found, func(a, b *notice) int { return int(a.before(b) - b.before(a)) })

	return found
}

// judgeActors checks the kind, the counts and the latest actors of a group's item, which shows n.
func (j *judge) judgeActors(n *notice, i item, s span) {
	members := n.members(s)
	if n.Group == "" || len(members) == 0 || i.Group.Key == "" {
		return
	}

	var actors []string

	for _, o := range members {
		if id := actorID(o.id, o.event); id != "" && !slices.Contains(actors, id) {
			actors = append(actors, id)
		}
	}

	var listed []struct{ ID string }

	_ = json.Unmarshal(i.Group.Actors, &listed) // an item without actors may lack the field

	var named []string
	for _, actor := range listed {
		named = append(named, actor.ID)
	}

	const format = "%s, %d events, %d actors, %q"

	got := fmt.Sprintf(format, i.Kind, i.Group.Count, i.Group.ActorCount, named)
	want := fmt.Sprintf(format, members[0].Kind, len(members), len(actors), actors[:min(len(actors), shownActors)])

	if got != want {
		j.blame("bell's actors", n, "has at %s: %s, instead of %s", clock(s.To), got, want)
	}
}

// judgeMissedRecalls checks that a recall by ID finds its event, even if the group only counts it.
// That holds for the first 1,000 events of a group, and no life has more.
func (j *judge) judgeMissedRecalls() {
	for _, e := range j.Entries {
		if e.Do != missedRecall {
			continue
		}

		for _, n := range j.notices {
			if n.id == e.Target && n.user == e.User && !n.background() && n.inBell(e.span) == yes {
				j.blame("missed recall", n, "got 404 at %s", clock(e.To))
			}
		}
	}
}

// judgeGroupMessage checks that a message shows its group as it is at that moment. That includes the events whose
// timers are still running, and those without a fallback.
func (j *judge) judgeGroupMessage(index int) {
	m := j.Messages[index]

	for _, item := range j.items[index] {
		shown := slices.IndexFunc(item, func(n *notice) bool { return m.Traces.shows(n.id) })
		if shown < 0 || slices.ContainsFunc(j.causes[line{index, item[0].id}], (*notice).isResend) {
			continue
		}

		for _, o := range item[shown].peers {
			if item[shown].sharesItem(o) == yes && !j.carries(index, o) && j.belongsInMessage(index, o) {
				j.blame("left out", o, "was missing from its group's message by %s at %s: %s", m.Channel, clock(m.At), m.Traces)
			}
		}
	}
}

var groupCount = regexp.MustCompile(`"group":\{"key":"\w+","count":(\d+)`)

// judgeMessageCount checks that a push notification or a text counts at least the new events that nothing has excused.
// judgeCounts does that for email.
func (j *judge) judgeMessageCount(index int) {
	m := j.Messages[index]
	if len(j.items[index]) != 1 || len(groupCount.FindAllString(m.Whole, -1)) != 1 {
		return
	}

	first := j.items[index][0][0]
	if slices.ContainsFunc(j.causes[line{index, first.id}], (*notice).isResend) {
		return
	}

	least := 0

	for _, o := range append([]*notice{first}, first.peers...) {
		life := span{o.born.From, m.At}
		joined := (o == first || first.sharesItem(o) == yes) && o.stored == yes && o.born.To.Before(j.onItsWay(m, j.Start).From)

		if joined && !j.delayed(m.Channel, life) && !j.did(kill, life) && j.isNew(o, m.Channel, m.At.Add(-1)) {
			least++
		}
	}

	if count := sumOf(groupCount, m.Whole); count < least {
		j.blame("miscounted", first, "came by %s at %s with the count %d, not at least %d", m.Channel, clock(m.At), count, least)
	}
}

// belongsInMessage reports whether a message about n's group had no reason to leave n out.
func (j *judge) belongsInMessage(index int, n *notice) bool {
	m := j.Messages[index]
	life := span{n.born.From, m.At}

	if n.stored != yes || !n.born.To.Before(j.onItsWay(m, j.Start).From) || n.buried(m.At) {
		return false
	}

	// A retry may be that of an earlier message.
	if j.delayed(m.Channel, life) || j.did(kill, life) || !j.isNew(n, m.Channel, m.At.Add(-1)) {
		return false
	}

	if m.Channel != "email" {
		return true
	}

	waitsLonger := func(o *notice) bool {
		period := slices.Max(j.schedules(n, life))

		return period > slices.Min(j.schedules(o, life)) || (period > 0 && o.Urgency == "high")
	}

	listed := n.asksFor("email") || len(j.items[index]) == 1

	return listed && !slices.ContainsFunc(n.peers, waitsLonger)
}

// isNew reports whether n is certainly an event that its group's next message after t shows for the first time.
func (j *judge) isNew(n *notice, channel string, t time.Time) bool {
	life := span{n.born.From, t}
	sent := func(o *notice) bool { return j.shown(o, channel, life) >= 0 }

	return j.isUnexcused(n, channel, life) && !sent(n) && !slices.ContainsFunc(n.peers, sent)
}

// isUnexcused reports whether nothing can have kept n out of its group's messages on a channel during s. The manual
// does not say what becomes of an event whose fallback is for other channels.
func (j *judge) isUnexcused(n *notice, channel string, s span) bool {
	if len(j.excuses(n, channel, s).atLeast(maybe)) > 0 {
		return false
	}

	// An event without a fallback takes the unless of the message.
	if n.steps[0].After == 0 {
		return n.was(s, "seen", "acked", "received") == no
	}

	return n.asksFor(channel)
}

// raisedByGroup reports whether n's message passes quiet hours during s, because an urgent event has joined its group
// before it was due.
func (j *judge) raisedByGroup(n *notice, channel string, s span) bool {
	life := span{n.born.From, s.To}
	if n.isResend() || n.urgent() == no || n.stepVia(channel).Digest > 0 || slices.Max(j.schedules(n, life)) > 0 {
		return false
	}

	due := j.clockEnds(n, channel)

	return !j.delayed(channel, life) && slices.ContainsFunc(n.peers, func(o *notice) bool {
		joined := o.Urgency == "high" && min(n.joinedBy(o), o.stored) == yes && o.born.To.Before(due)
		waits := o.buried(s.To) || slices.Max(j.schedules(o, life)) > 0

		return joined && !waits && j.isNew(o, channel, due) && j.isUnexcused(o, channel, span{o.born.From, s.To})
	})
}
