package inbox

import (
	"context"
	"slices"

	"herald/notify"
)

// MarkSelectedRead marks the selected notifications up to c.UpTo as read, archived ones too, and ignores
// c.Kind and c.Marks. It skips those that are published meanwhile. n is how many it has asked Redis to
// mark, also after an error.
//
// The read position stays, and the notifications are marked as by MarkEach, notify.MaxMarked at a time. That
// keeps each script short and each event within its limit. After an error the oldest ones may be read,
// and another call marks the rest.
func (b *Boxes) MarkSelectedRead(ctx context.Context, c Change, sel *notify.Selection) (_ State, n int, _ error) {
	s, entries, err := b.indexed(ctx, c.UserID, false)
	if err != nil {
		return State{}, 0, err
	}

	var ids []notify.ID
	for _, e := range entries {
		if e.read || e.id > min(c.UpTo, s.Last) || !e.mayMatch(sel) {
			continue
		}

		if e.grouped && sel != nil && sel.Ref != "" {
			item, _, err := b.Notification(ctx, c.UserID, e.id)
			if err != nil {
				return State{}, 0, err
			}
			if !sel.Matches(notify.LabelsOf(item.JSON)) {
				continue
			}
		}

		ids = append(ids, e.id)
	}

	state, moved := s.State, false
	for some := range slices.Chunk(ids, notify.MaxMarked) {
		n += len(some)
		c.Kind, c.Marks = MarkEach, notify.MarkRequest{IDs: some, Read: new(true)}
		if state, err = b.Apply(ctx, c); err != nil {
			return State{}, n, err
		}
		moved = moved || state.Moved
	}
	state.Moved = moved
	return state, n, nil
}
