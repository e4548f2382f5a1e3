package inbox

import "herald/internal/notify"

// Item is a notification in an inbox.
type Item struct {
	notify.Frame
	Read, Archived bool
	Marked         bool // Read does not follow from the read position, or it is archived
}

// Items returns the entries with how they are marked. read is the user's read position.
func (p Page) Items(read notify.ID) []Item {
	items := make([]Item, len(p.Entries))
	for i, m := range p.Entries {
		items[i] = Item{Frame: m, Read: m.ID <= read}
		items[i].mark(p.marks[m.ID])
	}
	return items
}

// The sorts of marks in Keys.Flags (flags.lua). They are stored in three bits, so only 7 is free.
const (
	markNone           = 0 // UNMARKED: the mark was removed
	markGone           = 1
	markRead           = 2
	markUnread         = 3
	markArchived       = 4
	markArchivedRead   = 5
	markArchivedUnread = 6
)

// The sorts of members of Keys.Changes (inbox.lua). They are stored in its scores, and are independent of
// the sorts of marks.
const (
	sortHole     = 7
	sortChanged  = 8
	sortCollapse = 9
	sortExpired  = 10
	sortReached  = 11
)

// sortBits is how far a sort is shifted in a score of Keys.Changes (WIDTH in inbox.lua).
const sortBits = 45

func (m *Item) mark(sort int64) {
	switch sort {
	case markRead, markArchivedRead:
		m.Read = true
	case markUnread, markArchivedUnread:
		m.Read = false
	}
	m.Archived = sort >= markArchived && sort <= markArchivedUnread
	m.Marked = sort >= markRead && sort <= markArchivedUnread
}
