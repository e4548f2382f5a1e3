package verdict

import (
	"time"

	"herald/internal/delivery"
	"herald/internal/store/inbox"
	"herald/internal/store/recipients"
	"herald/notify"
)

// Item has the facts about one notification, or one event of a group, on one channel.
type Item struct {
	delivery.Facts
	ID      notify.ID // that has its receipt; 0 if it was never published
	InboxID notify.ID // of what the inbox lists: ID, or the item of its group
	Receipt inbox.Notification
	Labels  notify.Labels
	Resend  int64 // see delivery.Message.Resend

	Event *inbox.GroupEvent // nil without a group

	// Set by Sources.Load if the item is needed.
	Broadcast string // of which it is a copy
	Reader    *Reader

	unless        string
	ends          time.Time // when it leaves the inbox; set with Reader
	locked        bool      // set with Reader
	lockedChannel bool      // the reader cannot turn off its channel; set by Sources.Load
	due           bool      // the entry or window is about it
	owed          bool      // it is due, or another entry or window will be about it
	hidden        bool      // this message must not show it
	heads         bool      // it is the newest event that its group's message shows
}

func (it *Item) decide() delivery.Decision { return delivery.Decide(it.Facts) }

// obeysPause reports whether the reader has a pause that applies to the item.
func (it *Item) obeysPause() bool {
	return it.Reader != nil && it.Urgency != notify.UrgencyHigh && it.Resend == 0 && !it.Reader.PauseEnd().IsZero()
}

func (it *Item) needed() bool { return it.decide().Action != delivery.Skip }

// UnlessSeen reports whether the user's seeing the item excuses it.
func (it *Item) UnlessSeen() bool { return WithoutAcks(it.unless) == notify.FallbackSeen }

// isLockedEmail reports whether the item is an email that the reader cannot turn off.
func (it *Item) isLockedEmail() bool { return it.lockedChannel && it.Channel.Standalone }

// DueLater reports whether the item is an owed event that the message of others would bring forward.
func (it *Item) DueLater() bool { return it.owed && !it.due }

// OnlyShown reports whether the item is an event that is not owed itself, although the message of others may show it.
func (it *Item) OnlyShown() bool { return it.Event != nil && !it.owed }

// Replaced reports whether the item is an event that a later one has replaced, so that its receipt no longer changes.
func (it *Item) Replaced() bool { return it.Event != nil && it.ID != it.InboxID }

// Important returns delivery.DigestItem.Important.
func (it *Item) Important() bool { return it.locked || it.Urgency == notify.UrgencyHigh }

// OnlyCounted reports whether a message had no room to list the item.
func (it *Item) OnlyCounted(l *delivery.Listing) bool {
	return l.OmitsItem(it.InboxID) || (it.Event != nil && !it.heads && l.OmitsEvent(it.Event.JSON))
}

// obey sets the facts that follow from what a reader wants.
func (it *Item) obey(r *Reader) {
	it.Reader = r
	it.Stored = r.Choice.WishesFor(it.Labels, it.Channel.Name, it.Urgency)
	it.Suppressed = r.Choice.Suppressed(r.Contact, it.Kind, it.Channel.Name)
	it.Paused = it.Event == nil && it.obeysPause() // a group's message has one urgency for all events

	if r.Fetched != nil {
		it.Fetched = r.Fetched.Wishes(it.Kind, it.Urgency, r.Choice.Now())
	}
}

// EventIDs returns the ids that the publishes of some events have returned.
func EventIDs(items []*Item) []notify.ID {
	var ids []notify.ID
	for _, it := range items {
		ids = append(ids, it.Event.ID)
	}

	return ids
}

// Reader is what a user wants at one moment.
type Reader struct {
	Choice    *recipients.Choice
	Contact   recipients.Contact
	Fetched   *recipients.Preferences // optional; see Sources
	Retention time.Duration
	Kept      time.Duration // how much of it is certain

	read time.Time // when it was loaded, more exactly than by the Choice's clock
}

// now returns the moment at which the reader is judged.
func (r Reader) now() time.Time { return latest(r.read, r.Choice.Now()) }

// Withholds returns why the preferences stop such a notification on a channel, or the zero value if they allow it.
func (r Reader) Withholds(l notify.Labels, channel string) delivery.Decision {
	it := Item{Labels: l}
	it.Kind = l.Kind
	it.Channel.Name = channel

	r.Contact = recipients.Contact{}
	it.obey(&r)
	it.Paused = false

	return it.decide()
}

// QuietUntil returns when the reader's stored and fetched quiet hours have both ended, or zero if they have.
func (r Reader) QuietUntil() time.Time {
	end := r.Choice.QuietUntil(r.Choice.Now())
	if r.Fetched == nil {
		return end
	}

	return latest(end, r.Fetched.QuietUntil(r.Choice.Now()))
}

// Zone returns the time zone of the reader's digests.
func (r Reader) Zone() *time.Location { return r.Choice.Document.DigestZone(r.Contact) }

// InZone returns when the reader's clock shows a digests.Lane.Hour.
func (r Reader) InZone(hour time.Time) time.Time { return recipients.InZone(hour, r.Zone()) }

// PauseEnd returns when the reader's pause ends, or the zero time outside one.
func (r Reader) PauseEnd() time.Time {
	if !r.Choice.HasPause() {
		return time.Time{}
	}

	return r.Choice.PauseEnd(r.Zone())
}
