package delivery

import "herald/notify"

// OnlyCounted is the detail in the record of a notification that a sent message has not listed. A timeline puts it
// after "but".
const OnlyCounted = "the message only counted this notification, because it had no room to list it"

// Listing says what a message has listed that had no room for everything. A nil Listing has listed everything.
type Listing struct {
	items  map[notify.ID]bool
	events map[notify.ID]bool // nil if the message shows a group only as a whole
}

// NewListing takes the frames of the listed items, for a message that shows each group as a whole.
func NewListing(items []string) *Listing {
	return &Listing{items: frameIDs(items)}
}

// NewEventListing also takes the frames of the earlier events that the message shows.
func NewEventListing(items, events []string) *Listing {
	return &Listing{items: frameIDs(items), events: frameIDs(events)}
}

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
