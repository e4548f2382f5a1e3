// Package sendpolicy decides whether a fallback's message is sent now, waits or is skipped. A fallback is the email,
// push or other message that is sent if the user does not react to a notification in time. The package writes nothing.
// Package fallback acts on the resulting Verdict, and the timeline (package explain) shows a Forecast.
//
// Read verdict.go first. A decision has four steps:
//
//  1. ParseEntry reads an entry from a queue.
//  2. A DecisionScope turns the entry's notification or group into a Candidate.
//  3. FactLoader.Load reads the remaining facts from Redis, such as the user's preferences.
//  4. Candidate.Decide is a pure function of those facts.
//
// Step 4 first asks delivery.Decide, which has the reasons to skip and the quiet hours. Three rules can then put the
// message into a digest window instead: a digest or schedule (schedule.go), the user's pause (pause.go) and the flood
// limit (flood.go). A fourth keeps some messages in order (order.go). A new rule that collects messages belongs beside
// them. "Adding a rule" in the documentation of package fallback lists the other places that it must change.
//
// When a window closes, the planner (plan.go) turns the verdicts of its notifications into moves, such as sealing the
// window or sending its digest. FactLoader.Forecast repeats step 4 with a later clock and applies the same moves in
// memory, so a forecast follows the same rules as the sender.
package sendpolicy

import (
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/inbox"
	"herald/internal/notify"
)

// These reasons are in addition to the reasons that delivery.Decide returns.
const (
	// InDigest means that the message waits in a digest window, because of a digest, a schedule, the user's pause or
	// the flood limit.
	InDigest = "digest"
	// Cancelled is the skip reason for a group's event that needs no message of its own. The event was going to appear
	// in a message about other events, but that message will no longer show it.
	Cancelled = "cancelled"
)

// ByGroup is the value of Decision.By when a message is skipped with the reason delivery.Removed because the queue
// entry's group cannot be found. Either the group is gone, or it has dropped the entry's event to stay small. In the
// second case, the group's other queue entries still send a message, which includes the dropped event in its count.
const ByGroup delivery.Party = "group"

// Verdict says whether to send, wait or skip on one channel. It applies to one notification, or to some events of a
// group.
type Verdict struct {
	delivery.Decision
	// Item is the notification, or the newest of the group's events. For a group's message, its Frame and Urgency are
	// replaced with the values for the whole message.
	*Item

	// These fields are set if the reason is InDigest.
	Lane        digests.Lane // selects which of the user's digest windows the message joins
	Flooded     bool         // the message waits because of the flood limit
	HeldByPause bool         // the message waits because the user has paused notifications

	Plan      notify.Fallback   // the message's own fallback, with which it joins a window
	workspace string            // see Candidate
	unheld    delivery.Decision // the decision without the user's pause, if HeldByPause is set
	overdue   bool              // the pause has held the message for so long that a summary is due
	candidate *Candidate        // set in a forecast

	FloodKey sendcontrol.MessageKey // identifies the message to the flood limit; "" if the limit does not apply

	// The remaining fields are for a group.
	Group   *inbox.Group
	Planner notify.ID             // the event that created the queue entry; 0 for a digest
	Shown   []*Item               // the events that the message shows or counts, oldest first
	Earlier []delivery.GroupEvent // the events that an email lists below the newest one
	Ended   []*Item               // the pending events that get this verdict's outcome
	Due     []*Item               // the events that made this queue entry or digest due
	LeftOut []*Item               // the events that the message must not show
	Unsent  bool                  // no message about the due events has reached any of the user's devices yet
}

// Items returns the items whose delivery records must show the verdict's outcome, beginning with v.Item.
func (v *Verdict) Items() []*Item {
	items := []*Item{v.Item}
	for _, it := range v.Ended {
		if it.Event != v.Event {
			items = append(items, it)
		}
	}

	// After a group's newest event is recalled, the group's inbox item keeps that event's ID (v.ID), and the previous
	// event's delivery records are read from there. Once a new event arrives, they are read from the previous event's
	// own ID again. So record the outcome under both IDs.
	if v.Event != nil && v.Event.ID != v.ID {
		again := *v.Item
		again.ID = v.Event.ID
		items = append(items, &again)
	}

	return items
}

// Source returns the workspace and kind under which the message is queued. A group uses the kind of its first due
// event, even if the message leads with a newer event.
func (v *Verdict) Source() delivery.Source {
	it := v.Item
	if len(v.Due) > 0 {
		it = v.Due[0]
	}

	return delivery.SourceOf(it.Labels)
}

// Candidate is a notification or a group that may need a message on one channel, with the facts that decide it.
type Candidate struct {
	DecisionScope
	group *inbox.Group // nil for a single notification
	items []*Item      // the notification, or the group's events, oldest first

	groupIsLost bool // the queue entry's group is gone, or has dropped the entry's event

	workspace string                      // the workspace, if it has separate digests; set by FactLoader.Load
	recent    *sendcontrol.RecentMessages // set by FactLoader.Load if the flood limit applies
	discarded inbox.DiscardedEvents       // the group's discarded events; set by FactLoader.Load

	// Set by FactLoader.Load for a message that must keep its order.
	followsOthers   bool         // earlier required texts wait in the lane digests.InOrder
	heldInvitations digests.Lane // where earlier invitations wait for the digest time after paused days, if any do

	// Set by FactLoader.Forecast.
	dueAt     time.Time // when the fallback's delay ends; a copy of PendingMessage.Due
	flooded   bool      // the flood limit has put the candidate into a digest
	heldUntil time.Time // the end of the last pause that has held the candidate
	// digest is the window that the candidate has left to get a message of its own. Its forecast describes that wait.
	digest *PendingMessage
}

// Decide returns one verdict for a single notification. For a group, it returns a verdict for the group's message, if
// one is needed, and a verdict for each distinct reason to skip due events.
func (c *Candidate) Decide() []*Verdict {
	if c.group != nil {
		return c.decideGroup()
	}

	it := c.items[0]
	v := &Verdict{Decision: it.decide(), Item: it, Plan: c.Entry.Fallback, workspace: c.workspace}
	if c.groupIsLost && v.Reason == delivery.Removed {
		v.By = ByGroup
	}

	// Preferences and the address are checked when a digest's window closes, because the user may change them until
	// then. So they must not keep a notification from joining the window now.
	facts := it.Facts
	facts.Stored = delivery.Wishes{}
	facts.Paused = false
	facts.Suppressed = false
	facts.NoReceiver = false

	if delivery.Decide(facts).Action != delivery.Skip {
		c.applyDigest(v, it, it.Urgency)
		c.applyPause(v, it)
		c.applyFloodLimit(v, it)
		c.keepInOrder(v)
	}

	return []*Verdict{v}
}

// Split separates the verdicts that send or wait from the verdicts that skip.
func Split(verdicts []*Verdict) (needed, skipped []*Verdict) {
	return Partition(verdicts, func(v *Verdict) bool { return v.Action != delivery.Skip })
}
