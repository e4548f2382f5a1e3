package inbox

import (
	"context"
	"slices"

	"herald/internal/notify"
)

// MarkSelectedRead marks the selected notifications up to c.UpTo as read, archived ones too, and ignores
// c.Kind and c.Marks. It skips those that are published meanwhile. n is how many it has asked Redis to
// mark, also after an error.
//
// The read position stays, and the notifications are marked as by MarkEach, notify.MaxMarked at a time. That
// keeps each script short and each event within its limit. After an error the oldest ones may be read,
// and another call marks the rest.
func (b *Boxes) MarkSelectedRead(ctx context.Context, c Change, sel *notify.Selection) (_ State, n int, _ error) {
	s, entries, err := b.indexed(ctx, c.UserID, indexQuery{})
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

	return b.markEachRead(ctx, c, s.State, ids)
}

// MarkRowRead is MarkSelectedRead for a row of a stacked inbox. It leaves out archived notifications, those that wait
// for an action, and those for which spared returns true.
func (b *Boxes) MarkRowRead(ctx context.Context, c Change, sel *notify.Selection, spared func(notify.Labels) bool) (State, int, error) {
	q := Query{Filter: Filter{Unread: new(true), Archived: new(false), Selection: sel}, Limit: MaxPage}

	var ids []notify.ID

	for {
		page, err := b.List(ctx, c.UserID, q)
		if err != nil {
			return State{}, 0, err
		}

		c.UpTo = min(c.UpTo, page.State.Last)

		for _, item := range page.Items {
			if item.ID <= c.UpTo && !offerOf(item.JSON).unanswered() && !spared(notify.LabelsOf(item.JSON)) {
				ids = append(ids, item.ID)
			}
		}

		if page.Next == 0 || page.Next >= c.UpTo {
			return b.markEachRead(ctx, c, page.State, ids)
		}

		q.From = page.Next
	}
}

// markEachRead returns state if there are no ids.
func (b *Boxes) markEachRead(ctx context.Context, c Change, state State, ids []notify.ID) (_ State, n int, err error) {
	moved := false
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
