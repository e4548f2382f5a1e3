package fallback

import (
	"context"
	"sync"
	"time"

	"herald/broker"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// Limit: A message that is already on its way cannot be stopped. It may arrive after a recall, a logout or an
// erasure. For an erased user, its outcome is not stored and it is not retried.

// reach sends what a user needs of a single fallback, and returns what is to be sent later.
func (f *Fallback) reach(ctx context.Context, e delayed.Entry, c check, items []*item) (later []retry) {
	needed, skipped := split(items)
	f.recordSkipped(ctx, skipped, []string{c.only})
	f.endSkipped(ctx, e, skipped)
	var inLine, direct []*message
	reached := false
	for _, it := range needed {
		m := f.single(e, c, it)
		var again time.Duration
		var queued bool
		var err error
		switch {
		case m.mustWait():
			again, err = m.postpone(ctx)
			reached = true
		case m.ch.inLine():
			inLine = append(inLine, m)
		case m.ready():
			direct = append(direct, m)
		default:
			if queued, err = m.queue(ctx); !queued && err == nil {
				direct = append(direct, m)
			}
			reached = reached || queued
		}
		if err != nil {
			later = append(later, m.failed(err).later...)
		} else if again > 0 {
			later = append(later, retry{m.ch.Name, c.only, again})
		}
	}
	for _, r := range f.sendAll(ctx, e, c, inLine, direct) {
		reached, later = reached || r.reached, append(later, r.later...)
	}
	if !reached && len(later) == 0 {
		f.countUnsent(items)
	}
	return later
}

// single returns the part of a fallback that is for one channel.
func (f *Fallback) single(e delayed.Entry, c check, it *item) *message {
	c.Via, c.reference = []string{it.ch.Name}, broker.KnownReference(e, c.first)
	e.Text = c.String()
	return &message{f: f, ch: it.ch, entry: e, late: c.late, receivers: []string{c.only}, items: []*item{it}}
}

// sendAll serves the channels that keep an order first, and then the direct ones concurrently. The entry leaves its
// user's line as soon as the former have the message.
func (f *Fallback) sendAll(ctx context.Context, e delayed.Entry, c check, inLine, direct []*message) []result {
	results := make([]result, len(direct)+len(inLine))
	var sending sync.WaitGroup
	if len(inLine) == 0 {
		e.Leave()
	} else {
		stored := make(chan struct{})
		sending.Go(func() {
			defer close(stored)
			defer e.Leave()
			for i, m := range inLine {
				results[len(direct)+i] = f.sendInLine(ctx, e, c, m)
			}
		})
		select {
		case <-stored:
		case <-time.After(slowAfter): // direct channels do not wait for a queue that fails
		}
	}
	for i, m := range direct {
		sending.Go(func() {
			var err error
			if results[i], err = m.send(ctx, c.only); err != nil {
				results[i] = m.failed(err)
			}
		})
	}
	sending.Wait()
	return results
}

// sendInLine passes a message to a queued channel, after those of the user's earlier notifications that are due.
func (f *Fallback) sendInLine(ctx context.Context, e delayed.Entry, c check, m *message) (r result) {
	ctx = redisx.Unbatched(ctx) // the user's later messages wait for each of these writes
	c.channels = []*channel{m.ch}
	err := f.persist(ctx, func() (err error) {
		if err := e.Await(ctx, int64(c.id)); err != nil {
			return err
		}
		if time.Since(c.looked) >= retryPause { // it may have been read or recalled meanwhile
			items, err := f.lookAgain(ctx, e.UserID, c)
			if err != nil {
				return err
			}

			needed, skipped := split(items)
			f.recordSkipped(ctx, skipped, m.receivers)
			f.endSkipped(ctx, e, skipped)
			m.items = needed
			if len(needed) == 0 {
				r.reached = true // it does not count as unreached
				return nil
			}
		}
		r, err = m.send(ctx, c.only)
		return err
	})
	if err != nil {
		return m.failed(err)
	}
	return r
}

// lookAgain returns the items of c as they are now. Without a group it reads only the receipt.
func (f *Fallback) lookAgain(ctx context.Context, userID string, c check) ([]*item, error) {
	if !c.group {
		return f.receipt(ctx, userID, c)
	}

	g, err := f.boxes.FollowGroup(ctx, userID, c.first)
	if err != nil {
		return nil, err
	}

	return f.judgeEntry(ctx, userID, c, g, false)
}

// failed is the result of a single message after an error that is not the receiver's.
func (m *message) failed(err error) result {
	m.f.warnDelayed(err)
	return result{later: []retry{{m.ch.Name, m.receivers[0], retryPause}}}
}
