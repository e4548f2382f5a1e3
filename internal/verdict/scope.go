package verdict

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/message/via"
	"herald/internal/store/digests"
	"herald/internal/store/inbox"
	"herald/notify"
)

// Trigger is the occasion of a decision.
type Trigger int

// The triggers.
const (
	EntryDue     Trigger = iota // an entry's delay has passed, so it may join a window
	EntryTurn                   // an entry has waited for its channel
	WindowCloses                // a digest is due
	Resent                      // a resend was requested
	OutboxRetry                 // a queued channel checks a single message that it has stored
)

// Scope says what a decision is about.
type Scope struct {
	Trigger Trigger
	UserID  string
	Channel via.Spec
	Entry   Entry
	ID      notify.ID // of the entry's notification, or of the window's member

	// With WindowCloses.
	Window    notify.ID
	Limited   bool              // the flood limit covers the window, because it is one thing's own or continues a digest
	Continued bool              // it continues a digest
	Repeated  bool              // the digest has been sent before, or stored by its channel
	Pause     digests.PauseLane // of the window
	Hour      time.Time         // likewise; see digests.Lane
	Retried   bool              // an attempt at the digest has failed
	whole     bool              // release 0.7.0 has added the group, without noting which events have joined
}

// InGroup reports whether a frame is that of a group's item.
func InGroup(frame string) bool {
	envelope, _, _ := strings.Cut(frame, `,"message":`)

	return strings.Contains(envelope, `"group":{`)
}

// Single returns the case of a notification.
func (s Scope) Single(n inbox.Notification, found bool) *Case {
	unless := s.Entry.Unless
	if s.Trigger == OutboxRetry {
		unless = StoredUnless(n, s.Channel.Name)
	}

	it := s.item(n, unless)
	it.Gone = !found
	it.due = true
	it.owed = true

	return &Case{Scope: s, items: []*Item{it}}
}

// WithoutAcks returns what is left of a fallback's condition once a queued channel has stored its single message.
func WithoutAcks(unless string) string {
	if unless == notify.FallbackAcked {
		return notify.FallbackSeen
	}

	return unless
}

// StoredUnless returns that condition for a notification without a group.
func StoredUnless(n inbox.Notification, channel string) string {
	if d, _ := waitingRecord(n, channel); d.UnlessSeen {
		return notify.FallbackSeen
	}

	return notify.FallbackRead
}

// Grouped returns the case of a group's events.
func (s Scope) Grouped(g *inbox.Group) *Case {
	if g.ID == 0 {
		c := s.Single(inbox.Notification{}, false)
		c.groupIsLost = true

		return c
	}

	c := &Case{Scope: s, group: g}
	for _, e := range g.Events {
		c.items = append(c.items, s.eventItem(g, e))
	}

	return c
}

func (s Scope) item(n inbox.Notification, unless string) *Item {
	if notify.SentAnywayVia(n.JSON, s.Channel.Name) {
		unless = notify.FallbackNever
	}

	it := &Item{ID: s.ID, InboxID: s.ID, Receipt: n, Labels: notify.LabelsOf(n.JSON), Resend: s.Entry.Resend, unless: unless}
	it.Facts = delivery.Facts{Channel: s.Channel, UserID: s.UserID, Frame: n.JSON, Kind: it.Labels.Kind, Urgency: s.Entry.Urgency}
	it.Met, it.Visibly = n.Meets(unless)

	return it
}

func (s Scope) eventItem(g *inbox.Group, e *inbox.GroupEvent) *Item {
	due, hidden := s.role(g, e)
	repeated := s.Trigger == Resent || s.Trigger == OutboxRetry // it has one urgency for all events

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
	it.owed = (due && !s.standsIn(g, e)) || g.Owes(e, s.Channel.Name)
	it.hidden = hidden

	if s.onlyQuotes(g, e) && e != g.Event(s.ID) { // the head has a record that it waits, which needs an end
		it.owed = false
	}

	if s.Trigger == Resent && e.ID == s.ID { // a recall may have given it another receipt since the request
		it.ID = s.ID
	}

	switch {
	case s.Trigger == Resent:
		it.Urgency = cmp.Or(e.Urgency, notify.UrgencyOf(e.JSON)) // an older release has only noted it
	case repeated || !e.Noted:
	case it.owed:
		it.Urgency = e.Urgency
	default:
		it.Urgency = notify.UrgencyLow
	}

	// A page that has shown an event has shown the earlier ones only if they are of the same kind.
	for _, later := range g.Events {
		met, visibly := later.Meets(it.unless)
		if met != "" && !it.Visibly && later.ID > e.ID && later.Kind == e.Kind {
			it.Met = met
			it.Visibly = visibly
		}
	}

	return it
}

// role says whether the decision is about an event, and whether its message must leave the event out. A message that
// some receiver has already got leaves out later events with a fallback, because those get their own.
func (s Scope) role(g *inbox.Group, e *inbox.GroupEvent) (due, hidden bool) {
	switch s.Trigger {
	case WindowCloses:
		return s.roleInWindow(g, e)

	case OutboxRetry:
		return s.roleInOutbox(g, e)

	case Resent: // it stands for the earlier events of its kind too
		resent := g.Event(s.ID)
		return e.ID <= resent.ID && e.Kind == resent.Kind, e.ID > resent.ID

	default:
		return s.roleForEntry(g, e)
	}
}

func (s Scope) roleForEntry(g *inbox.Group, e *inbox.GroupEvent) (due, hidden bool) {
	channel := s.Channel.Name
	_, sentUpTo := g.Plans.LastSent(channel)

	if s.Entry.Receiver != "" && g.Plans.Sent(s.ID, channel) { // the other receivers have the message
		return e.PlannedBy(s.ID) || s.standsIn(g, e), e.ID > sentUpTo && e.Planner != 0 && e.Planner != s.ID
	}

	// Release 0.4.0 noted a message only in the item's receipt. With a noted event, such a record is a resend's.
	sent := slices.ContainsFunc(g.Deliveries, func(d inbox.Delivery) bool { return d.Via() == channel && d.Outcome == inbox.DeliverySent })
	if sent && !e.Noted && sentUpTo == 0 && s.Entry.Receiver == "" && g.Plans.Superseded(s.ID) {
		return false, false
	}

	return e.PlannedBy(s.ID) && g.Owes(e, channel), false
}

// standsIn reports whether an event keeps the retry for one receiver alive. The entry's own events stopped being owed
// when another receiver got the message, so the group may have forgotten them.
func (s Scope) standsIn(g *inbox.Group, e *inbox.GroupEvent) bool {
	_, sentUpTo := g.Plans.LastSent(s.Channel.Name)
	if s.planner() == 0 || s.Entry.Receiver == "" || g.Forgotten == 0 || e.ID > sentUpTo || g.Owes(e, s.Channel.Name) {
		return false
	}

	// If a recent event is older than the planner, that one was recalled instead.
	return !slices.ContainsFunc(g.Events, func(other *inbox.GroupEvent) bool {
		return other.PlannedBy(s.ID) || (other.Recent && other.ID < s.ID)
	})
}

func (s Scope) roleInWindow(g *inbox.Group, e *inbox.GroupEvent) (due, hidden bool) {
	channel := s.Channel.Name
	joined := e.Window(channel) == s.Window

	due = joined && (g.Owes(e, channel) || (s.Repeated && e.Listed(channel)))
	if !e.Noted || (s.whole && !joined) {
		due = g.Owes(e, channel) || (s.Repeated && g.Plans.Sent(0, channel))
	}

	// The app takes a retry for a duplicate by its id, so a later event must wait for a message of its own.
	if s.Retried && s.Channel.Custom && !due && e.Planner != 0 {
		return false, g.Owes(e, channel)
	}

	if due || !s.Repeated || e.Planner == 0 {
		return due, false
	}

	listed := NewestListed(g, channel, s.Window)

	return false, listed != nil && e.ID > listed.ID
}

// NewestListed returns the newest owed event with which a window's digest has been sent, or nil.
func NewestListed(g *inbox.Group, channel string, window notify.ID) *inbox.GroupEvent {
	for _, e := range slices.Backward(g.Events) {
		if e.Window(channel) == window && e.Listed(channel) {
			return e
		}
	}

	return nil
}

// roleInOutbox is for a message that has shown the event s.ID. If the group has forgotten it, the later events stand for it.
func (s Scope) roleInOutbox(g *inbox.Group, e *inbox.GroupEvent) (due, hidden bool) {
	if s.onlyQuotes(g, e) && g.Owes(e, s.Channel.Name) { // it was left out, and gets its own message
		return false, true
	}

	since := s.ID
	planner, sentUpTo := g.Plans.LastSent(s.Channel.Name)
	if sentUpTo == s.ID && planner != 0 {
		since = min(s.ID, planner)
	}

	forgotten := g.Forgotten > 0 && g.Event(s.ID) == nil
	later := e.ID > s.ID && !forgotten

	return s.hasEnded(g, e) || (e.ReceiptID >= since && !later), later && e.Planner != 0
}

// hasEnded reports whether a message in an outbox has ended an event's fallback, perhaps by bringing it forward.
func (s Scope) hasEnded(g *inbox.Group, e *inbox.GroupEvent) bool {
	return e.Window(s.Channel.Name) == OutboxMark(g, s.ID)
}

// onlyQuotes reports whether a message in an outbox is known not to be owed to an event that came before it. Release
// 0.8.0 marks no events.
func (s Scope) onlyQuotes(g *inbox.Group, e *inbox.GroupEvent) bool {
	if s.Trigger != OutboxRetry || !e.Noted || e.ID > s.ID || s.hasEnded(g, e) {
		return false
	}

	_, lastMarked := g.Plans.LastSent(Marked(s.Channel.Name))
	hasMark := func(other *inbox.GroupEvent) bool { return s.hasEnded(g, other) }

	return lastMarked == s.ID || slices.ContainsFunc(g.Events, hasMark)
}

// Limit: That record is kept only for a group's last message. If an earlier one is still in the outbox when all events
// that it is owed to are recalled, it goes out with those that it only quotes.

// Marked returns the name under which a group's plans have a queued channel's last message that has set an OutboxMark on
// some events and not on others. That record outlasts the recall of the former.
func Marked(channel string) string { return channel + "/marked" }

// OutboxMark takes the place of a window in the notes of the events that a queued channel's single message has ended.
// head is the event that has headed it. No window has such a low id.
func OutboxMark(g *inbox.Group, head notify.ID) notify.ID { return head - g.Plans.Origin + 1 }

// planner returns the event whose entry the decision is about, or 0.
func (s Scope) planner() notify.ID {
	if s.Trigger == EntryDue || s.Trigger == EntryTurn {
		return s.ID
	}

	return 0
}
