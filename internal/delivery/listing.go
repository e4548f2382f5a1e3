package delivery

import (
	"cmp"

	"herald/notify"
)

// OnlyCounted is the detail in the record of a notification that a sent message has not listed. A timeline puts it
// after "but".
const OnlyCounted = "the message only counted this notification, because it had no room to list it"

// Listing says what a message has listed that had no room for everything. A nil Listing has listed everything.
type Listing struct {
	items  map[notify.ID]bool
	events map[notify.ID]bool // nil if the message shows a group only as a whole

	firstAlike map[notify.ID]notify.ID
}

// NewListing takes the frames of the listed items, for a message that shows each group as a whole.
func NewListing(items []string) *Listing {
	return &Listing{items: frameIDs(items)}
}

// NewEventListing also takes the frames of the earlier events that the message shows.
func NewEventListing(items, events []string) *Listing {
	return &Listing{items: frameIDs(items), events: frameIDs(events)}
}

// NoteAlike takes sets of frames that a message would show once, with a count.
func (l *Listing) NoteAlike(sets [][]string) {
	l.firstAlike = map[notify.ID]notify.ID{}

	for _, frames := range sets {
		for _, frame := range frames {
			id, _, _ := notify.ParseStored(frame)
			l.firstAlike[id], _, _ = notify.ParseStored(frames[0])
		}
	}
}

// FirstAlike returns the same id for all notifications of such a set.
func (l *Listing) FirstAlike(id notify.ID) notify.ID { return cmp.Or(l.firstAlike[id], id) }

// OmitsItem reports whether a notification, or a group's item with all its events, was only counted.
func (l *Listing) OmitsItem(id notify.ID) bool {
	return l != nil && !l.items[id]
}

// OmitsEvent reports whether the earlier event with a frame was only counted, although its item was listed.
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
