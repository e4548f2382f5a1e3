package sendpolicy

import (
	"cmp"
	"slices"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/notify"
)

// A group is one inbox item that combines several notifications, called its events. Each event is decided separately.
// If at least one due event is not skipped, the group gets one message. That message shows every event that is not
// skipped, so those events need no message of their own afterwards. The exception is a later event that waits for the
// user's daily or weekly digest. TestGroupRules is the specification.

func (c *Candidate) decideGroup() []*Verdict {
	var needed, skipped []*Item
	for _, it := range c.items {
		if it.due && it.needed() {
			needed = append(needed, it)
		} else if it.due {
			skipped = append(skipped, it)
		}
	}

	var verdicts []*Verdict
	if len(needed) > 0 {
		verdicts = append(verdicts, c.messageVerdict(needed))
	}

	if len(needed) > 0 && verdicts[0].Reason == delivery.UserPaused {
		for _, it := range needed {
			it.Paused = true
		}

		skipped = append(skipped, needed...)
		verdicts = nil
	}

	if c.Trigger == Resent { // a resend reports only the outcome of the resent event
		resent := slices.IndexFunc(skipped, func(it *Item) bool { return it.ID == c.ID })
		if resent < 0 {
			return verdicts
		}

		return []*Verdict{{Decision: skipped[resent].decide(), Item: skipped[resent], Group: c.group}}
	}

	for _, it := range slices.Backward(skipped) {
		i := slices.IndexFunc(verdicts, func(v *Verdict) bool { return v.Decision == it.decide() })
		if i < 0 {
			i = len(verdicts)
			verdicts = append(verdicts, &Verdict{Decision: it.decide(), Item: it, Group: c.group, Planner: c.planner()})
		}

		verdicts[i].Due = append(verdicts[i].Due, it)
		verdicts[i].Ended = verdicts[i].Due
	}

	if it := c.abandonedHead(); it != nil {
		v := &Verdict{Decision: it.decide(), Item: it, Group: c.group, Planner: c.planner()}
		if it.needed() {
			v.Decision = delivery.Decision{Action: delivery.Skip, Reason: Cancelled}
		}

		verdicts = append(verdicts, v)
	}

	return verdicts
}

// messageVerdict returns the verdict for the group's message. The argument due holds the events that are due and not
// skipped.
func (c *Candidate) messageVerdict(due []*Item) *Verdict {
	// A group's webhook is sent because of some events, and may show others as context. It is retried only if one of
	// the events that caused it is still due. If a large group has dropped its oldest events, the cause may be among
	// those, so any due event is enough.
	justifies := func(it *Item) bool { return c.group.Forgotten > 0 || !c.onlyQuotes(c.group, it.Event) }
	if !slices.ContainsFunc(due, justifies) {
		return &Verdict{Action: delivery.Skip, Reason: Cancelled, Item: due[len(due)-1], Group: c.group}
	}

	soonest := slices.MinFunc(due, func(a, b *Item) int { return cmp.Compare(a.schedulePeriod(), b.schedulePeriod()) })
	v := &Verdict{Group: c.group, Planner: c.planner(), Due: due, Unsent: c.group.Owes(soonest.Event, c.Channel.Name)}
	v.Plan = c.Entry.Fallback
	v.workspace = c.workspace

	var events []*inbox.GroupEvent
	for _, it := range c.items {
		waitsLonger := it.pending && !it.due && it.Event.ID > soonest.Event.ID && it.schedulePeriod() > soonest.schedulePeriod()
		if it.hidden || waitsLonger || !it.needed() {
			v.LeftOut = append(v.LeftOut, it)
			continue
		}

		v.Shown = append(v.Shown, it)
		events = append(events, it.Event)
		if it.pending {
			v.Ended = append(v.Ended, it)
		}
	}

	v.Item = new(*v.Shown[len(v.Shown)-1])
	v.heads = true
	v.Frame = c.group.FrameWithout(c.discarded, events)
	v.Earlier = c.earlierEvents(v.Shown)
	v.Urgency = c.urgency(v.Shown, v.LeftOut)
	if v.Urgency == notify.UrgencyHigh {
		v.Stored.Quiet = false
		v.Fetched.Quiet = false
	}

	v.Paused = v.obeysPause(due...)
	v.AwaitsApp = v.Urgency != notify.UrgencyHigh && !slices.ContainsFunc(due, func(it *Item) bool { return !it.AwaitsApp })
	v.Decision = v.decide()

	// The user may have chosen daily or weekly email for some of the events. The message follows the due event with the
	// shortest such wait, even if the message leads with another event. An urgent event whose own fallback is not due
	// yet does not shorten the wait. Otherwise the result would depend on the order in which the events were published.
	present := slices.DeleteFunc(slices.Clone(v.Shown), (*Item).DueLater)
	absent := slices.DeleteFunc(slices.Clone(c.items), func(it *Item) bool { return slices.Contains(present, it) })
	c.applyDigest(v, soonest, c.urgency(present, absent))
	c.applyPause(v, due...)
	c.applyFloodLimit(v, soonest)

	return v
}

// urgency returns the highest urgency among the events that the message shows for the first time.
func (c *Candidate) urgency(shown, leftOut []*Item) notify.Urgency {
	urgency := notify.UrgencyLow
	for _, it := range shown {
		isNew := it.pending || c.Trigger == Resent
		if isNew && (urgency == notify.UrgencyLow || it.Urgency == notify.UrgencyHigh) {
			urgency = it.Urgency
		}
	}

	// Events that the group has dropped, and events without a fallback, can raise the urgency too. The group's Plans
	// record their urgency.
	since := cmp.Or(c.Window, c.planner(), notify.MaxID)

	return c.group.Plans.Without(EventIDs(leftOut)).Urgency(urgency, since, c.Channel.Name)
}

// minEarlierEvents is how many earlier events an email always has room for.
const minEarlierEvents = 5

// earlierEvents returns the events that an email lists below the newest one, newest first. Any of the group's last six
// events is listed if it is in shown. An older event must meet two conditions. First, it still needs a message, or the
// email is a resend. Second, the list has fewer than minEarlierEvents so far, or the event stands out from the others,
// like a mention among comments.
func (c *Candidate) earlierEvents(shown []*Item) []delivery.GroupEvent {
	newest := shown[len(shown)-1]
	mixed := slices.ContainsFunc(shown, func(it *Item) bool { return it.Kind != newest.Kind })

	var lines []delivery.GroupEvent
	for _, it := range slices.Backward(shown[:len(shown)-1]) {
		standsOut := mixed || !newest.Event.Recent || (it.Important() && !newest.Important())
		hasRoom := standsOut || len(lines) < minEarlierEvents

		if it.Event.Recent || (hasRoom && (it.pending || c.Trigger == Resent)) {
			lines = append(lines, delivery.GroupEvent{Frame: it.Event.JSON, HasActor: it.Event.HasActor, Important: it.Important()})
		}
	}

	return lines
}

// abandonedHead returns the group's newest event if its delivery record would otherwise say "waiting" forever, and nil
// in all other cases. A group's message leads with the newest event, which gets a "waiting" record even if it needs no
// message itself. If the message is no longer going to show that event, nothing else would update the record.
func (c *Candidate) abandonedHead() *Item {
	if len(c.items) == 0 {
		return nil
	}

	last := c.items[len(c.items)-1]
	_, sentUpTo := c.group.Plans.LastSent(c.Channel.Name)
	_, waits := waitingRecord(last.Receipt, c.Channel.Name)
	if !waits || last.pending || sentUpTo >= last.ID {
		return nil
	}

	pending := func(it *Item) bool { return it.pending && (!it.due || it.needed()) }
	if last.needed() && slices.ContainsFunc(c.items, pending) {
		return nil
	}

	return last
}

// waitingRecord returns the notification's delivery record for a channel, if its outcome is still "waiting".
func waitingRecord(n inbox.Notification, channel string) (_ inbox.Delivery, ok bool) {
	for _, d := range n.Deliveries {
		if d.Via() == channel && d.Outcome == inbox.DeliveryWaiting {
			return d, true
		}
	}

	return inbox.Delivery{}, false
}
