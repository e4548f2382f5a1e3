package inbox

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
)

// Page is a range of a user's log.
type Page struct {
	Entries []notify.Frame // in the order that was asked for; JSON is "" where the ttl has ended, and where notifications were removed
	Last    notify.ID      // the user's newest id when the page was read
	Changed notify.ID      // as in State
	Read    notify.ID      // as in State
	Full    bool           // there may be more after the last entry

	marks map[notify.ID]int64 // sorts of marks; inbox.lua says what they mean
}

// MaxPage is the most entries that one read of the log returns.
const MaxPage = 500

// After reads the entries after an id in the user's log: at most limit (≤ MaxPage), until
// their frames have at least so many bytes.
func (b *Boxes) After(ctx context.Context, userID string, after notify.ID, limit, bytes int) (Page, error) {
	s := snapshot{b: b, userID: userID}
	page, err := s.page(ctx, cursor{from: after + 1}, limit, bytes)
	if err == nil && (s.Changed != 0 || s.torn) { // every removal is a change
		err = s.bridge(ctx, &page, after)
	}
	if err != nil {
		return Page{}, err
	}
	return page, nil
}

// page reads at most limit entries from a cursor on, until their frames have so many bytes.
func (s *snapshot) page(ctx context.Context, c cursor, limit, bytes int) (page Page, err error) {
	left := min(limit, MaxPage)
	for !page.Full && !c.done {
		entries, err := s.next(ctx, &c, max(1, min(left, s.b.reads.fitting(s.userID, bytes))))
		if err != nil {
			return Page{}, err
		}
		n := 0
		for ; n < len(entries) && left > 0 && bytes > 0; n++ {
			left, bytes = left-1, bytes-len(entries[n].frame)
		}
		page.Entries = slices.Grow(page.Entries, n)
		for _, e := range entries[:n] {
			if 2*n < len(entries) { // a slow client must not hold the memory of the whole reply
				e.frame = strings.Clone(e.frame)
			}
			if s.noBells && idIn(e.ends) == emailOnlyEnds {
				e.ends = expiresAt(e.frame)
			}
			if m, ok := parseEntry(e.frame, e.ends, s.now); ok {
				page.Entries, page.Last = append(page.Entries, m), max(page.Last, m.ID)
			} else {
				s.b.o.Log.Error("a user's history has an entry that is not ours", "user", s.userID)
			}
		}
		page.Full = left <= 0 || bytes <= 0 && (n < len(entries) || !c.done)
	}
	page.Last, page.Changed, page.Read = max(page.Last, s.Last), s.Changed, s.Read
	if len(page.Entries) == 0 {
		return page, nil
	}
	marks, err := s.marksBetween(ctx, page.Entries[0].ID, page.Entries[len(page.Entries)-1].ID)
	if err != nil {
		return Page{}, err
	}
	for _, m := range page.Entries {
		page.mark(m.ID, marks.of(m.ID), s.Read)
	}
	return page, nil
}

// bridge puts a frame without content wherever notifications were removed from a page that begins after
// an id, so that the reader sees no gap there. Between entries that a full log has spared it does so too, which
// leaves one gap, after the last of them.
func (s *snapshot) bridge(ctx context.Context, page *Page, after notify.ID) error {
	defer func() { slices.SortFunc(page.Entries, func(x, y notify.Frame) int { return cmp.Compare(x.ID, y.ID) }) }()

	var gaps []notify.Frame // Prev and ID delimit what is missing
	for _, m := range page.Entries {
		if m.Prev > after && m.ID < s.trimmed {
			page.Entries = append(page.Entries, notify.Frame{Event: "notification", Prev: after, ID: m.Prev})
		} else if m.Prev > after {
			gaps = append(gaps, notify.Frame{Prev: after, ID: m.Prev})
		}
		after = m.ID
	}
	if !page.Full && page.Last > after {
		gaps = append(gaps, notify.Frame{Prev: after, ID: page.Last})
	}
	if len(gaps) == 0 {
		return nil
	}
	gaps[0].Prev = max(gaps[0].Prev, s.trimmed) // or a hole would divide that gap
	holes, err := s.holes(ctx, gaps[0].Prev, gaps[len(gaps)-1].ID)
	for len(holes) > 0 && len(gaps) > 0 {
		hole, gap := holes[0], &gaps[0]
		if hole.Prev, hole.ID = max(hole.Prev, gap.Prev), min(hole.ID, gap.ID); hole.Prev < hole.ID {
			page.Entries, gap.Prev = append(page.Entries, hole), hole.ID
		}
		if holes[0].ID < gap.ID {
			holes = holes[1:]
		} else {
			gaps = gaps[1:]
		}
	}
	return err
}

// idList returns ids as scripts take them.
func idList(ids []notify.ID) (list []byte) {
	for _, id := range ids {
		list = append(strconv.AppendInt(list, int64(id), 10), ' ')
	}
	return list
}

// mark records an entry's mark, unless the read position says the same.
func (p *Page) mark(id notify.ID, sort int64, read notify.ID) {
	switch {
	case sort == markNone, sort == markGone, sort == markRead && id <= read:
		return
	case sort == markArchivedRead && id <= read:
		sort = markArchived
	}
	if p.marks == nil {
		p.marks = map[notify.ID]int64{}
	}
	p.marks[id] = sort
}

// Frames returns the entries as a stream sends them: with the members read and archived where a
// notification was marked. read is absent where the read position tells.
func (p Page) Frames() []notify.Frame {
	if len(p.marks) == 0 {
		return p.Entries
	}
	frames := slices.Clone(p.Entries)
	for i, m := range frames {
		item := Item{Frame: m}
		if item.mark(p.marks[m.ID]); !item.Marked || m.JSON == "" {
			continue
		}
		text := m.JSON[:len(m.JSON)-1]
		if p.marks[m.ID] != markArchived {
			text += `,"read":` + strconv.FormatBool(item.Read)
		}
		if item.Archived {
			text += `,"archived":true`
		}
		frames[i].JSON = text + "}"
	}
	return frames
}

// parseEntry reads an entry; ends is when its ttl ends, now is the current time, in Unix ms.
func parseEntry(frame, ends string, now int64) (notify.Frame, bool) {
	id, prev, ok := notify.ParseStored(frame)
	if !ok {
		return notify.Frame{}, false
	}
	if ends != "0" && ends != "" {
		if n, err := strconv.ParseInt(ends, 10, 64); err == nil && n <= now {
			frame = ""
		}
	}
	return notify.Frame{Event: "notification", ID: id, Prev: prev, JSON: frame}, true
}

func isNil(err error) bool { return errors.Is(err, redis.Nil) }
