package fallback

import (
	"context"
	"slices"

	"herald/internal/delivery"
	"herald/internal/store/inbox"
	"herald/internal/store/recipients"
	"herald/notify"
)

// A group's events are judged one by one, each as an item. An entry or a window claims some of them. If one of those is
// needed on a channel, one message goes out. It shows all events that are not excused there, and so ends their
// fallbacks too, except for later ones that wait for the reader's daily or weekly digest.

// claim says which events of a group an entry or a window is about.
type claim struct {
	has   func(e *inbox.GroupEvent, channel string) bool
	omits func(e *inbox.GroupEvent) bool // the message must not show it; optional

	planner notify.ID // of the entry; 0 for a window
	since   notify.ID // the events from here on raise the message's urgency
	plan    bool      // the e-mail has just come due, so it may join a window
	repeats bool      // the entry's options replace those of the claimed events
	sources []source  // to ask before those that every message needs
}

// events is what an item has if it stands for events of a group.
type events struct {
	itemID  notify.ID             // of the group's item
	event   *inbox.GroupEvent     // that it shows
	along   []*item               // other events that share its outcome
	claimed []notify.ID           // of the events that its entry or window is about
	covered []notify.ID           // of all owed events that its message shows or counts
	leftOut []notify.ID           // of the events that its message leaves out
	unsent  bool                  // no receiver has had a message for the claimed events
	earlier []delivery.GroupEvent // that an e-mail lists below it
}

// judgeGroup returns for each channel of c the item of the group's message, if it needs one, and items for the claimed
// events that are excused.
func (f *Fallback) judgeGroup(ctx context.Context, userID string, c check, g *inbox.Group, cl claim) ([]*item, error) {
	var all []*item
	needed := false
	for _, e := range g.Events {
		for _, ch := range c.channels {
			it := cl.itemOf(userID, c, g, e, ch)
			all = append(all, it)
			needed = needed || (cl.has(e, ch.Name) && it.needed())
		}
	}

	if needed {
		sources := append(slices.Clone(cl.sources), f.learnAudience, f.learnFetched, f.learnStored)
		if err := learn(ctx, userID, all, sources...); err != nil {
			return nil, err
		}
	}

	var items []*item
	for _, ch := range c.channels {
		onChannel := slices.DeleteFunc(slices.Clone(all), func(it *item) bool { return it.ch != ch })
		claimed := slices.DeleteFunc(slices.Clone(onChannel), func(it *item) bool { return !cl.has(it.event, ch.Name) })
		owed, excused := split(claimed)

		if len(owed) > 0 {
			items = append(items, f.groupMessage(c, g, cl, onChannel, owed))
		}
		if stale := staleItem(g, onChannel, excused); stale != nil {
			excused = append(excused, stale)
		}

		items = append(items, mergeExcused(excused)...)
	}

	return items, nil
}

// itemOf returns the item of an event, with the facts of its receipt.
func (cl claim) itemOf(userID string, c check, g *inbox.Group, e *inbox.GroupEvent, ch *channel) *item {
	claimed := cl.has(e, ch.Name)
	if e.Planner != 0 && (!cl.repeats || !claimed) {
		c.Unless = e.Unless
	}

	switch {
	case cl.repeats || !e.Noted:
	case claimed || g.Owes(e, ch.Name):
		c.urgency = e.Urgency
	default:
		c.urgency = notify.UrgencyLow
	}

	c.id, c.channels = e.ReceiptID, []*channel{ch}
	c.Digest = 0 // only the group's message joins a window
	it := c.items(userID, e.Notification, !e.Gone)[0]
	it.itemID, it.event = g.ID, e

	// A page that shows the item shows an earlier event only if that is of the same kind.
	if last := g.Events[len(g.Events)-1]; !it.facts.Visibly && e.Kind == last.Kind {
		if met, visibly := last.Meets(c.Unless); met != "" {
			it.facts.Met, it.facts.Visibly = met, visibly
		}
	}

	if g.Plans.Origin != 0 {
		it.group = &share{g.Plans, cl.planner}
	}

	return it
}

// groupMessage returns the item of a group's message on one channel. all are the items of the group's events, and owed
// those that are claimed and needed. Both are oldest first.
func (f *Fallback) groupMessage(c check, g *inbox.Group, cl claim, all, owed []*item) *item {
	soonest := slices.MinFunc(owed, func(a, b *item) int { return f.scheduleRank(a) - f.scheduleRank(b) })
	name := soonest.ch.Name

	var shown, sharing []*item
	var covered, leftOut []notify.ID
	urgency := notify.UrgencyLow
	for _, it := range all {
		e := it.event
		isClaimed := slices.Contains(owed, it)
		isOwed := isClaimed || g.Owes(e, name)
		waits := isOwed && !isClaimed && e.ID > soonest.event.ID && f.scheduleRank(it) > f.scheduleRank(soonest)

		if !it.needed() || waits || (cl.omits != nil && cl.omits(e)) {
			leftOut = append(leftOut, e.ID)
			continue
		}

		if isOwed {
			covered = append(covered, e.ID)
			sharing = append(sharing, it)
			urgency = higher(urgency, it.facts.Urgency)
		}
		shown = append(shown, it)
	}

	lead := *shown[len(shown)-1]
	lead.facts.Frame = g.FrameOf(eventsOf(shown))
	lead.earlier = earlierLines(shown, sharing)
	lead.along = slices.DeleteFunc(sharing, func(it *item) bool { return it.event == lead.event })
	lead.covered, lead.leftOut = covered, leftOut
	lead.unsent = g.Owes(soonest.event, name)
	for _, it := range owed {
		lead.claimed = append(lead.claimed, it.event.ID)
	}

	lead.facts.Urgency = g.Plans.Without(leftOut).Urgency(urgency, cl.since, name)
	if lead.facts.Urgency == notify.UrgencyHigh {
		lead.facts.Stored.Quiet, lead.facts.Fetched.Quiet = false, false
	}

	// The reader's schedule is that of the event that is due, whichever the message shows.
	due := *soonest
	due.facts.Urgency, due.collected = lead.facts.Urgency, cl.plan && c.Digest > 0
	if cl.plan && due.isEmail() {
		f.planEmail(&due, due.choice, due.contact)
	}
	lead.collected, lead.lane = due.collected, due.lane

	return &lead
}

// scheduleRank is the higher the longer the reader wants an item to wait. The item must be needed.
func (f *Fallback) scheduleRank(it *item) int {
	if !it.isEmail() || it.choice == nil {
		return -1
	}

	schedule := it.choice.ScheduleFor(it.labels, it.facts.Urgency, f.boxes.Retention())

	return slices.Index([]string{recipients.Daily, recipients.Weekly}, schedule)
}

func higher(a, b notify.Urgency) notify.Urgency {
	if a == notify.UrgencyLow || b == notify.UrgencyHigh {
		return b
	}

	return a
}

func eventsOf(items []*item) []*inbox.GroupEvent {
	list := make([]*inbox.GroupEvent, len(items))
	for i, it := range items {
		list[i] = it.event
	}

	return list
}

// earlierLines returns the events that an e-mail lists below the newest, newest first. Those before the last six are
// listed only if they are owed and the message mixes kinds, so that a mention does not vanish among comments.
func earlierLines(shown, owed []*item) (lines []delivery.GroupEvent) {
	newest := shown[len(shown)-1]
	mixed := slices.ContainsFunc(shown, func(it *item) bool { return it.labels.Kind != newest.labels.Kind })

	for _, it := range slices.Backward(shown[:len(shown)-1]) {
		displaced := mixed || !newest.event.Recent
		if it.event.Recent || (displaced && slices.Contains(owed, it)) {
			lines = append(lines, delivery.GroupEvent{Frame: it.event.JSON, HasActor: it.event.HasActor})
		}
	}

	return lines
}

// staleItem returns the group's last event as a skipped item, if its receipt says that it waits only because it has led the
// message of other events, and that message will not show it any more.
func staleItem(g *inbox.Group, all, excused []*item) *item {
	if len(all) == 0 {
		return nil
	}

	last := all[len(all)-1]
	name := last.ch.Name
	_, sentUpTo := g.Plans.LastSent(name)
	waits := slices.ContainsFunc(last.receipt.Deliveries, func(d inbox.Delivery) bool {
		return d.Via() == name && d.Outcome == inbox.DeliveryWaiting
	})
	if !waits || sentUpTo >= last.id || g.Owes(last.event, name) || slices.Contains(excused, last) {
		return nil
	}

	if !last.needed() {
		return last
	}

	pending := func(it *item) bool { return g.Owes(it.event, name) && !slices.Contains(excused, it) }
	if slices.ContainsFunc(all, pending) {
		return nil
	}

	last.facts.Gone = true

	return last
}

// mergeExcused returns one item for each reason, with the other events that have it.
func mergeExcused(excused []*item) (merged []*item) {
	for _, it := range slices.Backward(excused) {
		i := slices.IndexFunc(merged, func(other *item) bool { return other.decide() == it.decide() })
		if i < 0 {
			i, merged = len(merged), append(merged, it)
		} else {
			merged[i].along = append(merged[i].along, it)
		}

		merged[i].claimed = append(merged[i].claimed, it.event.ID)
	}

	return merged
}

// withAlong returns items, and after each the events that share its outcome.
func withAlong(items []*item) (all []*item) {
	for _, it := range items {
		all = append(append(all, it), it.along...)
	}

	return all
}

// replaced reports whether the item is an event that a later one has replaced, so that it has no receipt.
func (it *item) replaced() bool { return it.event != nil && it.id != it.itemID }
