package inbox

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Question asks whether a user has dealt with a notification.
type Question struct {
	UserID string
	ID     notify.ID
	Field  string // if not "", the field of Keys.State that has the id, in place of ID
}

// DealtWith reports for each question whether the notification was removed, or whether enough accepts
// what its user has done. It loads no notification and runs no script, and takes one or two round trips
// for all of them.
//
// false proves nothing: only Notification can tell then. That is also the result where Redis fails. enough
// may be called twice for a question, and gets a lower bound: Read, Archived, Seen and the acks in Devices
// are true if they are set, and the other fields but Asked are missing.
func (b *Boxes) DealtWith(ctx context.Context, questions []Question, enough func(i int, n Notification) bool) []bool {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	dealt, open := make([]bool, len(questions)), make([]*inquiry, len(questions))
	for i, q := range questions {
		open[i] = &inquiry{Question: q, index: i}
	}
	for _, round := range []func(*inquiry, context.Context, redisx.Pipeline, Keys) func() bool{(*inquiry).askAcks, (*inquiry).askMarks} {
		keys, learn := make([]string, len(open)), make([]func() bool, len(open))
		for i, q := range open {
			keys[i] = b.keys.State(q.UserID)
		}
		redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) { learn[i] = round(open[i], ctx, p, b.keys) })
		for i, q := range open {
			ok := learn[i]()
			dealt[q.index] = ok && (enough(q.index, q.known) || q.removed)
			q.closed = dealt[q.index] || !ok
		}
		open = slices.DeleteFunc(open, func(q *inquiry) bool { return q.closed })
	}
	return dealt
}

// inquiry is what is known about a Question. Its methods add commands to a pipeline, and return a function
// that reads their replies and reports whether they were usable. The commands are not atomic, so their
// order matters.
type inquiry struct {
	Question
	index int

	known           Notification
	read            notify.ID // the read position
	removed, closed bool
}

// askAcks reads the acks and the positions, which decide most questions.
func (q *inquiry) askAcks(ctx context.Context, p redisx.Pipeline, keys Keys) func() bool {
	fields := []string{"last", "read", "seen", q.Field}
	if q.Field == "" {
		fields = fields[:3]
	}
	positions, ranges := p.HGetAll(ctx, keys.Acks(q.UserID)), p.HGetAll(ctx, keys.Ranges(q.UserID))
	state := p.HMGet(ctx, keys.State(q.UserID), fields...) // after the acks, which end at the newest id
	return func() bool {
		if positions.Err() != nil || ranges.Err() != nil || len(state.Val()) != len(fields) {
			return false
		}
		id := func(field int) notify.ID {
			text, _ := state.Val()[field].(string)
			n, _ := strconv.ParseInt(text, 10, 64) // 0 without one
			return notify.ID(n)
		}
		if q.Field != "" {
			q.ID = id(3)
		}
		q.read, q.known.Asked = id(1), q.ID
		q.known.Seen = q.ID <= max(q.read, id(2))
		var all acks // without their times, which take long to parse
		for device, text := range positions.Val() {
			all.addPosition(device, text[:strings.IndexByte(text, ';')+1], id(0))
		}
		for field, text := range ranges.Val() {
			all.addRanges(field, text[:strings.IndexByte(text, '|')+1])
		}
		for _, a := range all {
			if a.covers(q.ID) {
				q.known.Devices = append(q.known.Devices, Holder{Device: a.device, Acknowledged: true, Hidden: a.hidden})
			}
		}
		return q.ID != 0
	}
}

// askMarks reads the notification's mark, and whether it was removed. The read position never moves back,
// so what it covered before is still covered.
func (q *inquiry) askMarks(ctx context.Context, p redisx.Pipeline, keys Keys) func() bool {
	flags := p.GetRange(ctx, keys.Flags(q.UserID), 0, markBytes-1)
	removal := p.ZScore(ctx, keys.Changes(q.UserID), "c"+strconv.FormatInt(int64(q.ID), 10))
	return func() bool {
		lists, whole := parseMarks(flags.Val())
		mark, item := lists.of(q.ID), Item{Read: q.ID <= q.read}
		item.mark(mark)
		q.known.Read, q.known.Archived = item.Read, item.Archived
		q.removed = mark == markGone || removal.Err() == nil
		return (flags.Err() == nil || isNil(flags.Err())) && whole // Kvrocks returns nil for a missing key
	}
}
