package delivery

import (
	"cmp"

	"herald/internal/notify"
)

// OnlyCounted is the detail in a notification's delivery record if a message, such as a digest, included the
// notification in its total but had no room to list it. The notification's timeline prints this text after the word
// "but".
const OnlyCounted = "the message only counted this notification, because it had no room to list it"

// QueueFull is the detail in a notification's delivery record if its message was dropped to make room for another.
const QueueFull = "the queue was full"

// Outlived is the detail in a delivery record if the message was due, but its notification's retention ended first.
const Outlived = "the retention removed its notification while it was still waiting to be sent"

// StoppedByRepair is the detail in a delivery record if the repair after a restore has stopped the message.
const StoppedByRepair = "a backup was restored, and the message had been sent or canceled since that backup"

// Listing records which notifications a message, such as a digest, has listed when it had no room for all of them. A
// nil Listing means that the message listed everything.
type Listing struct {
	items  map[notify.ID]bool
	events map[notify.ID]bool // the listed events of groups; nil if the message does not list such events

	firstAlike map[notify.ID]notify.ID
	omissions  map[notify.ID]string
}

// NewListing returns the Listing of a message that shows a group as one entry, without listing the group's earlier
// events. items are the frames (the JSON) of the listed notifications.
func NewListing(items []string) *Listing {
	return &Listing{items: frameIDs(items)}
}

// NewEventListing is like NewListing, but for a message that also lists the earlier events of groups. events are the
// frames of the listed events.
func NewEventListing(items, events []string) *Listing {
	return &Listing{items: frameIDs(items), events: frameIDs(events)}
}

// NoteAlike records sets of identical notifications, given as frames. A message shows each set in one row, with a
// count.
func (l *Listing) NoteAlike(sets [][]string) {
	l.firstAlike = map[notify.ID]notify.ID{}

	for _, frames := range sets {
		for _, frame := range frames {
			id, _, _ := notify.ParseStored(frame)
			l.firstAlike[id], _, _ = notify.ParseStored(frames[0])
		}
	}
}

// FirstAlike returns the ID of the first notification in id's set of identical notifications, or id itself if it is in
// no set.
func (l *Listing) FirstAlike(id notify.ID) notify.ID { return cmp.Or(l.firstAlike[id], id) }

// NoteOmission records what a digest has left out of a listed notification's own email. The notification's timeline
// prints the text after the word "but".
func (l *Listing) NoteOmission(frame, text string) {
	if l.omissions == nil {
		l.omissions = map[notify.ID]string{}
	}

	id, _, _ := notify.ParseStored(frame)
	l.omissions[id] = text
}

// Omission returns the text that NoteOmission has recorded for a notification, or "".
func (l *Listing) Omission(id notify.ID) string {
	if l == nil {
		return ""
	}

	return l.omissions[id]
}

// OmitsItem reports whether the message counted a notification but did not list it. If the notification is a group,
// that applies to all its events.
func (l *Listing) OmitsItem(id notify.ID) bool {
	return l != nil && !l.items[id]
}

// OmitsEvent reports whether the message counted an earlier event of a group but did not list that event. It is meant
// for a group that the message did list. frame is the event's frame.
func (l *Listing) OmitsEvent(frame string) bool {
	id, _, _ := notify.ParseStored(frame)

	return l != nil && l.events != nil && !l.events[id]
}

func frameIDs(frames []string) map[notify.ID]bool {
	ids := map[notify.ID]bool{}
	for _, frame := range frames {
		if id, _, ok := notify.ParseStored(frame); ok {
			ids[id] = true
		}
	}

	return ids
}
