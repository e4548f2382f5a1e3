package sendpolicy

import (
	"cmp"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// Item has the facts about one notification, or one event of a group, on one channel.
type Item struct {
	delivery.Facts
	ID      notify.ID // the ID under which its delivery records (Receipt) are stored; 0 if it was never published
	InboxID notify.ID // the same as ID, except that a group's event has the ID of the group's inbox item
	Receipt inbox.Notification
	Labels  notify.Labels
	Resend  int64 // tells the resends of a notification apart; 0 if this is not a resend

	Event *inbox.GroupEvent // nil without a group

	Series *inbox.Series // nil unless the notification is part of one
	Waiter *Waiter       // set if the item is the message of a Series

	// Complete means that a digest must show the notification's whole text and body, or else leave it to a further
	// email. That is so for an email-only notification. It is also so for an email with "unless":"never" that waits in a
	// digest for which its fallback has not asked.
	Complete bool
	// Alone means that the notification never shares a message with others. That is so for an email with attachments,
	// and for a required text: a notification with "unless":"never" and no digest of its own, on a Short channel.
	Alone bool
	// Ordered means that the notification is an invitation or a required text, which must keep its order (order.go).
	Ordered bool

	// Set by FactLoader.Load, unless the item is already known to be skipped.
	Broadcast string // the broadcast's ID, if the notification is the user's copy of a broadcast
	Recipient *Recipient

	unless        string
	required      bool      // it has "unless":"never", and neither a digest of its own nor a group
	ends          time.Time // when the notification's ttl or retention ends; set with Recipient
	locked        bool      // the user cannot turn off its kind on this channel, or in the inbox; set with Recipient
	lockedChannel bool      // the user cannot turn off its kind on this channel; set by FactLoader.Load
	due           bool      // the queue entry or digest that is being decided is responsible for sending the item
	pending       bool      // the item still needs a message, either now or from a later queue entry or digest
	hidden        bool      // the message that is being decided must not show the item
	heads         bool      // it is the newest event that its group's message shows
}

func (it *Item) decide() delivery.Decision { return delivery.Decide(it.Facts) }

// obeysPause reports whether the user has paused notifications, and the pause applies to the item's message. due are
// the items that the message is sent for.
func (it *Item) obeysPause(due ...*Item) bool {
	return it.Recipient != nil && !it.ignoresPause(due) && !it.Recipient.PauseEnd().IsZero()
}

// ignoresPause reports whether the item's message is urgent, is resent, or is due for a kind that the user cannot turn
// off on this channel.
func (it *Item) ignoresPause(due []*Item) bool {
	return it.Urgency == notify.UrgencyHigh || it.Resend != 0 || slices.ContainsFunc(due, isLocked)
}

func isLocked(it *Item) bool { return it.lockedChannel }

// needed reports whether none of the facts loaded so far is a reason to skip the item.
func (it *Item) needed() bool { return it.decide().Action != delivery.Skip }

// UnlessSeen reports whether the item is skipped once the user has seen it.
func (it *Item) UnlessSeen() bool { return WithoutAcks(it.unless) == notify.FallbackSeen }

// isLockedEmail reports whether the item is an email that the user cannot turn off.
func (it *Item) isLockedEmail() bool { return it.lockedChannel && it.Channel.Standalone }

// DueLater reports whether the item is a pending event that is not due yet. If its group's message is sent now, the
// event goes out early as a part of that message.
func (it *Item) DueLater() bool { return it.pending && !it.due }

// OnlyShown reports whether the item is a group's event that needs no message itself, although a message about other
// events may show it.
func (it *Item) OnlyShown() bool { return it.Event != nil && !it.pending }

// Replaced reports whether the item is an event that is no longer its group's newest. The delivery records of a
// replaced event do not change any more.
func (it *Item) Replaced() bool { return it.Event != nil && it.ID != it.InboxID }

// Important reports whether the item is urgent, or of a kind that the user cannot turn off. A digest with too little
// room lists important items first.
func (it *Item) Important() bool { return it.locked || it.Urgency == notify.UrgencyHigh }

// OnlyCounted reports whether a message included the item in its count, but had no room to list it.
func (it *Item) OnlyCounted(l *delivery.Listing) bool {
	return l.OmitsItem(it.InboxID) || (it.Event != nil && !it.heads && l.OmitsEvent(it.Event.JSON))
}

// Omission returns what a digest has left out of the item's own email, or "". The text follows the word "but".
func (it *Item) Omission(l *delivery.Listing) string {
	if it.Event != nil && !it.heads {
		return ""
	}

	return l.Omission(it.InboxID)
}

// applyPreferences sets the facts that follow from the recipient's preferences and address.
func (it *Item) applyPreferences(r *Recipient) {
	it.Recipient = r
	it.Stored = r.Choice.WishesFor(it.Labels, it.Channel.Name, it.Urgency)
	it.Suppressed = r.Choice.Suppressed(r.Contact, it.Kind, it.Channel.Name)
	it.Paused = it.Event == nil && it.obeysPause(it) // for a group, messageVerdict decides this for the whole message
	it.AwaitsApp = r.FetchError != nil && it.Channel.Personal && !it.Important()

	// A message that can wait is not decided by the last fetched preferences, because the user may have changed them.
	if r.Fetched != nil && !it.AwaitsApp {
		it.Fetched = r.Fetched.Wishes(it.Kind, it.Urgency, r.now())
	}
}

// EventIDs returns the ID that each event got when it was published. All items must be events of a group.
func EventIDs(items []*Item) []notify.ID {
	var ids []notify.ID
	for _, it := range items {
		ids = append(ids, it.Event.ID)
	}

	return ids
}

// Recipient holds a user's preferences and contact, together with the time at which they are evaluated.
type Recipient struct {
	Choice    *recipients.Choice
	Contact   recipients.Contact
	Fetched   *recipients.Preferences // the preferences from the app's backend; with FetchError, the last fetched ones or nil
	Retention time.Duration
	Kept      time.Duration // how long notifications are kept now; less than Retention if a lack of memory has shortened it

	FetchError error // why the app has not returned the preferences

	ZoneIsUnknown bool           // the app has not responded, so Zone is a guess; set by FactLoader.LoadZone
	fetchedZone   *time.Location // set by FactLoader.LoadZone, unless the user has a stored zone

	read time.Time // when the preferences were read; more precise than Choice.Now, which has whole seconds
}

// now returns the time at which the preferences are evaluated. In a forecast, it is in the future.
func (r Recipient) now() time.Time { return latest(r.read, r.Choice.Now()) }

// BlockedBy returns the decision that the preferences alone give for a notification with these labels on a channel. It
// ignores pauses and bounces, and is the zero value if the preferences allow the message.
func (r Recipient) BlockedBy(l notify.Labels, channel string) delivery.Decision {
	it := Item{Labels: l}
	it.Kind = l.Kind
	it.Channel.Name = channel

	r.Contact = recipients.Contact{}
	it.applyPreferences(&r)
	it.Paused = false

	return it.decide()
}

// QuietUntil returns when the user's quiet hours end, or the zero time outside quiet hours. If both Redis and the app's
// backend have quiet hours, the later end counts.
func (r Recipient) QuietUntil() time.Time {
	end := r.Choice.QuietUntil(r.Choice.Now())
	if r.Fetched == nil {
		return end
	}

	return latest(end, r.Fetched.QuietUntil(r.Choice.Now()))
}

// Zone returns the time zone of the user's digests and paused days.
func (r Recipient) Zone() *time.Location {
	return cmp.Or(r.fetchedZone, r.Choice.Document.DigestZone(r.Contact))
}

// InZone converts a wall-clock time, such as digests.Lane.Hour, to the moment when the user's clock shows it.
func (r Recipient) InZone(hour time.Time) time.Time { return recipients.InZone(hour, r.Zone()) }

// PauseEnd returns when the user's current pause ends, or the zero time if the user is not paused.
func (r Recipient) PauseEnd() time.Time {
	if !r.Choice.HasPause() {
		return time.Time{}
	}

	return r.Choice.PauseEnd(r.Zone())
}
