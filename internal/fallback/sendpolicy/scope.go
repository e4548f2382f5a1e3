package sendpolicy

import (
	"cmp"
	"slices"
	"strings"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
)

// Trigger says why a decision is being made now.
type Trigger int

// The triggers.
const (
	EntryDue     Trigger = iota // the fallback's delay has passed; its digest setting applies only at this point
	EntryTurn                   // the queue entry has reached the front of its channel's queue
	WindowCloses                // a digest is due
	Resent                      // a resend was requested
	OutboxRetry                 // a webhook (not a digest) in the outbox of unsent webhooks is about to be attempted
)

// DecisionScope identifies the message that a decision is about, and says why the decision is being made.
type DecisionScope struct {
	Trigger Trigger
	UserID  string
	Channel via.Spec
	Entry   QueueEntry
	ID      notify.ID // the notification that the queue entry is for, or that waits in the digest window
	Stopped bool      // the operator or a failing service has paused the channel

	// These fields are set if Trigger is WindowCloses.
	Window   notify.ID
	State    digests.State // of that window
	Repeated bool          // the digest has already reached a device, or is stored in the webhooks' outbox
	Retried  bool          // an attempt at the digest has failed
	whole    bool          // release 0.7.0 added the group to the window without recording which events joined
}

// limited reports whether the flood limit applies to the window's digest. It does if the digest is for one resource, or
// has the items that did not fit into an earlier digest.
func (s DecisionScope) limited() bool { return s.State.OfThing || s.State.Continued }

// InGroup reports whether a notification's frame belongs to a group.
func InGroup(frame string) bool {
	envelope, _, _ := strings.Cut(frame, `,"message":`)

	return strings.Contains(envelope, `"group":{`)
}

// Single returns the candidate for a notification that is not in a group.
func (s DecisionScope) Single(n inbox.Notification, found bool) *Candidate {
	unless := s.Entry.Unless
	if s.Trigger == OutboxRetry && s.Entry.Series == "" {
		unless = StoredUnless(n, s.Channel.Name)
	}

	it := s.item(n, unless)
	it.Gone = !found
	it.due = true
	it.pending = true

	it.required = it.unless == notify.FallbackNever && s.Entry.Digest == 0 && !InGroup(n.JSON)
	it.Complete = s.Channel.Standalone && (it.required || notify.NoBell(n.JSON))
	it.Alone = s.Channel.Standalone && notify.HasAttachments(n.JSON)
	it.Ordered = it.Alone && notify.HasInvitation(n.JSON)

	return &Candidate{DecisionScope: s, items: []*Item{it}}
}

// WithoutAcks returns the fallback's condition as it applies to a webhook that is already in the outbox. From then on,
// a device's acknowledgment no longer cancels the webhook, so "acked" becomes "seen".
func WithoutAcks(unless string) string {
	if unless == notify.FallbackAcked {
		return notify.FallbackSeen
	}

	return unless
}

// StoredUnless returns the condition that cancels a webhook in the outbox, which is "seen" or "read". It takes the
// condition from the notification's delivery record. The notification must not be in a group.
func StoredUnless(n inbox.Notification, channel string) string {
	if d, _ := waitingRecord(n, channel); d.UnlessSeen {
		return notify.FallbackSeen
	}

	return notify.FallbackRead
}

// Grouped returns the candidate for a group's events.
func (s DecisionScope) Grouped(g *inbox.Group) *Candidate {
	if g.ID == 0 {
		c := s.Single(inbox.Notification{}, false)
		c.groupIsLost = true

		return c
	}

	c := &Candidate{DecisionScope: s, group: g}
	for _, e := range g.Events {
		c.items = append(c.items, s.eventItem(g, e))
	}

	return c
}

func (s DecisionScope) item(n inbox.Notification, unless string) *Item {
	if notify.SentAnywayVia(n.JSON, s.Channel.Name) {
		unless = notify.FallbackNever
	}

	it := &Item{ID: s.ID, InboxID: s.ID, Receipt: n, Labels: notify.LabelsOf(n.JSON), Resend: s.Entry.Resend, unless: unless}
	it.Facts = delivery.Facts{Channel: s.Channel, UserID: s.UserID, Frame: n.JSON, Kind: it.Labels.Kind, Urgency: s.Entry.Urgency}
	it.Met, it.Visibly = n.Meets(unless)

	return it
}

func (s DecisionScope) eventItem(g *inbox.Group, e *inbox.GroupEvent) *Item {
	due, hidden := s.role(g, e)
	// When a webhook is retried from the outbox, every event keeps the urgency in s.Entry instead of using its own.
	repeated := s.Trigger == Resent || s.Trigger == OutboxRetry

	unless := e.UnlessVia(s.Channel.Name)
	if e.Planner == 0 || (s.Trigger == Resent && due) {
		unless = s.Entry.Unless
	} else if s.Trigger == OutboxRetry && due {
		unless = WithoutAcks(unless)
	}

	it := s.item(e.Notification, unless)
	it.ID = e.ReceiptID
	it.Event = e
	it.Gone = e.Gone
	it.InboxID = g.ID
	it.due = due
	it.pending = (due && !s.keepsRetryAlive(g, e)) || g.Owes(e, s.Channel.Name)
	it.hidden = hidden

	// A webhook may show an event only as context for the events that caused it. No delivery outcome is recorded for
	// such an event. The exception is the event that the webhook leads with (s.ID), because its delivery record says
	// "waiting" and must be completed.
	if s.onlyQuotes(g, e) && e != g.Event(s.ID) {
		it.pending = false
	}

	// Record the outcome under the ID that was resent. Since the resend was requested, the recall of a newer event may
	// have changed this event's ReceiptID.
	if s.Trigger == Resent && e.ID == s.ID {
		it.ID = s.ID
	}

	switch {
	case s.Trigger == Resent:
		// Prefer the urgency that the group recorded for the event. Older releases did not store it in the frame.
		it.Urgency = cmp.Or(e.Urgency, notify.UrgencyOf(e.JSON))
	case repeated || !e.Noted:
	case it.pending:
		it.Urgency = e.Urgency
	default:
		it.Urgency = notify.UrgencyLow
	}

	// A user's reaction to a later event, such as seeing it, also cancels the fallbacks of earlier events of the same
	// kind. It does not count for events of other kinds, because the user may have looked at a filtered inbox that hid
	// them.
	for _, later := range g.Events {
		met, visibly := later.Meets(it.unless)
		if met != "" && !it.Visibly && later.ID > e.ID && later.Kind == e.Kind {
			it.Met = met
			it.Visibly = visibly
		}
	}

	return it
}

// role reports whether this decision is responsible for an event (due), and whether its message must leave the event
// out (hidden). For example, a message may have reached one of the user's devices, and be retried for another. The
// retry leaves out any event that has a fallback and was published after the first attempt, because that event gets its
// own message.
func (s DecisionScope) role(g *inbox.Group, e *inbox.GroupEvent) (due, hidden bool) {
	switch s.Trigger {
	case WindowCloses:
		return s.roleInWindow(g, e)

	case OutboxRetry:
		return s.roleInOutbox(g, e)

	case Resent: // a resend also covers the earlier events of the same kind
		resent := g.Event(s.ID)
		return e.ID <= resent.ID && e.Kind == resent.Kind, e.ID > resent.ID

	default:
		return s.roleForEntry(g, e)
	}
}

func (s DecisionScope) roleForEntry(g *inbox.Group, e *inbox.GroupEvent) (due, hidden bool) {
	channel := s.Channel.Name
	_, sentUpTo := g.Plans.LastSent(channel)

	if s.Entry.Receiver != "" && g.Plans.Sent(s.ID, channel) { // this is a retry for one device, and the others have the message
		return e.PlannedBy(s.ID) || s.keepsRetryAlive(g, e), e.ID > sentUpTo && e.Planner != 0 && e.Planner != s.ID
	}

	// Release 0.4.0 recorded a sent message only in the delivery records of the group's inbox item. So for an event
	// from that release, a "sent" record means that the message has gone out. Events from later releases have e.Noted
	// set, and their messages are recorded in g.Plans. For those events, a "sent" record without a counterpart in
	// g.Plans comes from a resend, and is ignored.
	sent := slices.ContainsFunc(g.Deliveries, func(d inbox.Delivery) bool { return d.Via() == channel && d.Outcome == inbox.DeliverySent })
	if sent && !e.Noted && sentUpTo == 0 && s.Entry.Receiver == "" && g.Plans.Superseded(s.ID) {
		return false, false
	}

	return e.PlannedBy(s.ID) && g.Owes(e, channel), false
}

// keepsRetryAlive reports whether e must count as due so that a message is still retried for a device that has not
// received it. A retry needs at least one due event, normally one for which the queue entry was created. But once
// another device has the message, those events are no longer pending, and a large group may drop them from storage. In
// that case, the other events that the message showed count as due instead.
func (s DecisionScope) keepsRetryAlive(g *inbox.Group, e *inbox.GroupEvent) bool {
	_, sentUpTo := g.Plans.LastSent(s.Channel.Name)
	if s.planner() == 0 || s.Entry.Receiver == "" || g.Forgotten == 0 || e.ID > sentUpTo || g.Owes(e, s.Channel.Name) {
		return false
	}

	// If the queue entry's event is missing, it was either dropped or recalled, and a recalled event needs no retry. A
	// group never drops its most recent events (Recent). So if one of those is older than the entry's event, the
	// entry's event must have been recalled.
	return !slices.ContainsFunc(g.Events, func(other *inbox.GroupEvent) bool {
		return other.PlannedBy(s.ID) || (other.Recent && other.ID < s.ID)
	})
}

func (s DecisionScope) roleInWindow(g *inbox.Group, e *inbox.GroupEvent) (due, hidden bool) {
	channel := s.Channel.Name
	joined := e.Window(channel) == s.Window

	due = joined && (g.Owes(e, channel) || (s.Repeated && e.Listed(channel)))
	if !e.Noted || (s.whole && !joined) {
		due = g.Owes(e, channel) || (s.Repeated && g.Plans.Sent(0, channel))
	}

	// On a custom channel, a retried digest has the same message ID as the first attempt, so the app may drop it as a
	// duplicate. An event that is new since that attempt would be lost with it, and must wait for a message of its own.
	if s.Retried && s.Channel.Custom && !due && e.Planner != 0 {
		return false, g.Owes(e, channel)
	}

	if due || !s.Repeated || e.Planner == 0 {
		return due, false
	}

	listed := NewestListed(g, channel, s.Window)

	return false, listed != nil && e.ID > listed.ID
}

// NewestListed returns the group's newest event among those that were sent in the digest of the given window, or nil.
func NewestListed(g *inbox.Group, channel string, window notify.ID) *inbox.GroupEvent {
	for _, e := range slices.Backward(g.Events) {
		if e.Window(channel) == window && e.Listed(channel) {
			return e
		}
	}

	return nil
}

// roleInOutbox implements role for a webhook that waits in the outbox. s.ID is the event that the webhook leads with.
// If the group has since dropped that event, the later events count as due instead.
func (s DecisionScope) roleInOutbox(g *inbox.Group, e *inbox.GroupEvent) (due, hidden bool) {
	if s.onlyQuotes(g, e) && g.Owes(e, s.Channel.Name) { // the webhook left this event out, so it gets its own message
		return false, true
	}

	since := s.ID
	planner, sentUpTo := g.Plans.LastSent(s.Channel.Name)
	if sentUpTo == s.ID && planner != 0 {
		since = min(s.ID, planner)
	}

	forgotten := g.Forgotten > 0 && g.Event(s.ID) == nil
	later := e.ID > s.ID && !forgotten

	return s.endedByOutboxMessage(g, e) || (e.ReceiptID >= since && !later), later && e.Planner != 0
}

// endedByOutboxMessage reports whether the webhook in the outbox covers the event, so that the event needs no message
// of its own. That includes an event whose fallback was not due yet when the webhook was stored.
func (s DecisionScope) endedByOutboxMessage(g *inbox.Group, e *inbox.GroupEvent) bool {
	return e.Window(s.Channel.Name) == OutboxMark(g, s.ID)
}

// onlyQuotes reports whether a webhook in the outbox merely shows an event, and was caused by other events. It is false
// if that is not known, as for webhooks that release 0.8.0 stored without an OutboxMark.
func (s DecisionScope) onlyQuotes(g *inbox.Group, e *inbox.GroupEvent) bool {
	if s.Trigger != OutboxRetry || !e.Noted || e.ID > s.ID || s.endedByOutboxMessage(g, e) {
		return false
	}

	_, lastMarked := g.Plans.LastSent(OutboxMarkChannel(s.Channel.Name))
	hasMark := func(other *inbox.GroupEvent) bool { return s.endedByOutboxMessage(g, other) }

	return lastMarked == s.ID || slices.ContainsFunc(g.Events, hasMark)
}

// Limit: A webhook that waits in the outbox is still sent after all events that caused it are recalled, if the group
// has had a later webhook. It then shows the group's other events. The reason is that the OutboxMarkChannel record is
// kept only for a group's last webhook.

// OutboxMarkChannel returns the name of a pseudo-channel under which a group's Plans store one extra record. The record
// identifies the last webhook that showed some events only as context, and so did not set an OutboxMark on them.
// onlyQuotes needs the record after all marked events have been recalled, to tell that the remaining events did not
// cause the webhook.
func OutboxMarkChannel(channel string) string { return channel + "/marked" }

// OutboxMark returns the value that links an event to a webhook in the outbox. It is stored on each event whose pending
// message the webhook delivers. The argument head is the event that the webhook leads with. The value is stored in the
// field that otherwise holds the ID of the event's digest window. It is lower than any window's ID, so the two cannot
// be confused.
func OutboxMark(g *inbox.Group, head notify.ID) notify.ID { return head - g.Plans.Origin + 1 }

// planner returns the ID of the event that created the queue entry, or 0 if the decision is not about a queue entry.
func (s DecisionScope) planner() notify.ID {
	if s.Trigger == EntryDue || s.Trigger == EntryTurn {
		return s.ID
	}

	return 0
}
