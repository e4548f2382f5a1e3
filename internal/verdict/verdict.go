// Package verdict decides what becomes of a fallback's message. It writes nothing: package fallback carries a verdict
// out, and the timeline puts a forecast into words.
//
// A decision has four steps:
//
//  1. ParseEntry reads a queue's entry.
//  2. A Scope makes a Case of a notification or a group, with the facts of its receipt.
//  3. Sources.Load adds the other facts, as long as they matter.
//  4. Case.Decide is a pure function of those facts.
//
// Sources.Forecast repeats step 4 at the times at which the sender will.
package verdict

import (
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/store/digests"
	"herald/internal/store/inbox"
	"herald/internal/store/sending"
	"herald/notify"
)

// Reasons beside those of delivery.Decide.
const (
	// InDigest is the reason to wait for a message that joins a window.
	InDigest = "digest"
	// Cancelled is the reason to skip an event that was only shown by a message which will not show it any more.
	Cancelled = "cancelled"
)

// ByGroup is the party of delivery.Removed for an entry that has not found its group. If the group still exists, it has
// forgotten the event, and its other entries send the message that counts it.
const ByGroup delivery.Party = "group"

// Verdict says what to do on one channel with a notification, or with some events of a group.
type Verdict struct {
	delivery.Decision
	// Item is the notification, or the newest of the events. In a group's message it has that message's frame and urgency.
	*Item

	// With InDigest.
	Lane    digests.Lane    // of the window
	Digest  time.Duration   // the longest that it may stay open, unless the lane has an hour
	Flooded bool            // the flood limit is the cause
	Held    bool            // the user's pause is the cause
	Plan    notify.Fallback // with Held: that of the entry or member

	Counted sending.Email // the e-mail, if the flood limit applies to it

	// The remaining fields are for a group.
	Group   *inbox.Group
	Planner notify.ID             // of the entry; 0 for a window
	Shown   []*Item               // the events that the message shows or counts, oldest first
	Earlier []delivery.GroupEvent // those that an e-mail lists below the newest
	Ended   []*Item               // the owed events that share the outcome
	Due     []*Item               // those of them that the entry or window is about
	LeftOut []*Item               // the events that the message must not show
	Unsent  bool                  // no receiver has had a message for the due events
}

// Items returns all that share the verdict's outcome, beginning with its Item.
func (v *Verdict) Items() []*Item {
	items := []*Item{v.Item}
	for _, it := range v.Ended {
		if it.Event != v.Event {
			items = append(items, it)
		}
	}

	// After a recall an event has its receipt under the recalled one's id, but only until the next event comes.
	if v.Event != nil && v.Event.ID != v.ID {
		again := *v.Item
		again.ID = v.Event.ID
		items = append(items, &again)
	}

	return items
}

// Flow returns that of a single message. A group's has the kind that is due, whichever event heads it.
func (v *Verdict) Flow() delivery.Flow {
	it := v.Item
	if len(v.Due) > 0 {
		it = v.Due[0]
	}

	return delivery.FlowOf(it.Labels)
}

// Case is a notification or a group on one channel.
type Case struct {
	Scope
	group *inbox.Group // nil for a single notification
	items []*Item      // the notification, or the group's events, oldest first

	groupIsLost bool // the entry's group is gone, or has forgotten its plan

	workspace string          // that has its own windows; set by Sources.Load
	recent    *sending.Recent // nil unless the flood limit applies; likewise
	discarded inbox.Discarded // of the group; likewise

	// Set by Sources.Forecast.
	dueAt     time.Time // see Pending.Due
	flooded   bool      // the flood limit has led it to a window
	heldUntil time.Time // the end of the last pause that has held it
}

// Decide returns the verdict on a notification. For a group it returns that on its message, if it needs one, and a
// verdict for each reason that excuses due events.
func (c *Case) Decide() []*Verdict {
	if c.group != nil {
		return c.decideGroup()
	}

	it := c.items[0]
	v := &Verdict{Decision: it.decide(), Item: it}
	if c.groupIsLost && v.Reason == delivery.Removed {
		v.By = ByGroup
	}

	// A digest obeys the preferences and the address that are stored when its window closes.
	facts := it.Facts
	facts.Stored = delivery.Wishes{}
	facts.Paused = false
	facts.Suppressed = false
	facts.NoReceiver = false

	if delivery.Decide(facts).Action != delivery.Skip {
		c.applyDigest(v, it, it.Urgency)
		c.applyPause(v, it)
		c.applyFloodLimit(v, it)
	}

	return []*Verdict{v}
}

// Split separates the verdicts that need a message from those that skip.
func Split(verdicts []*Verdict) (needed, skipped []*Verdict) {
	for _, v := range verdicts {
		if v.Action == delivery.Skip {
			skipped = append(skipped, v)
		} else {
			needed = append(needed, v)
		}
	}

	return needed, skipped
}

// MustWait reports whether a message with these verdicts must wait. One urgent notification takes the others with it.
func MustWait(needed []*Verdict) bool {
	return len(needed) > 0 && !slices.ContainsFunc(needed, func(v *Verdict) bool { return v.Action == delivery.Send })
}
