package fallback

import (
	"context"
	"sync"
	"time"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
)

// Limit: A message that is already on its way cannot be stopped. It may arrive after a recall, a logout or an
// erasure. For an erased user, its outcome is not stored and it is not retried.

// reach sends what a user needs of a single fallback, and returns what is to be sent later.
func (f *Fallback) reach(ctx context.Context, t *task, verdicts []*sendpolicy.Verdict) (later []retry) {
	needed := f.skip(ctx, t, verdicts)

	var inLine, direct []*message
	reached := false
	for _, v := range needed {
		m := f.single(t, v)
		var queued bool
		var err error
		switch move := sendpolicy.NextForEntry(v); {
		case move.Kind == sendpolicy.Join:
			reached = true
		case move.Kind == sendpolicy.Postpone:
			err = m.postpone(ctx)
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
		}
	}
	for _, r := range f.sendAll(ctx, t, inLine, direct) {
		reached, later = reached || r.reached, append(later, r.later...)
	}
	if !reached && len(later) == 0 && t.id != 0 {
		f.countUnsent(verdicts)
	}
	return later
}

// skip carries out the verdicts that skip, and returns the others.
func (f *Fallback) skip(ctx context.Context, t *task, verdicts []*sendpolicy.Verdict) []*sendpolicy.Verdict {
	needed, skipped := sendpolicy.Split(verdicts)
	f.recordSkipped(ctx, skipped, []string{t.Receiver})
	f.endSkipped(ctx, t.claimed, skipped)

	return needed
}

// single returns the part of a fallback that is for one channel.
func (f *Fallback) single(t *task, v *sendpolicy.Verdict) *message {
	part := t.QueueEntry
	part.Via = []string{v.Channel.Name}
	ch := named(t.channels, v.Channel.Name)

	// A queued channel's queue orders a user's items by Added, which is the same for all notifications of a batch.
	e := t.claimed
	if ch.Queued && v.Action == delivery.Send {
		e.Added = int64(t.id)
	}

	part.Reference = broker.KnownReference(e, t.id)
	e.Text = part.Text()

	return &message{f: f, ch: ch, entry: e, overdue: t.overdue(), receivers: []string{t.Receiver}, items: []*sendpolicy.Verdict{v}}
}

// sendAll serves the channels that keep an order first, and then the direct ones concurrently. The entry leaves its
// user's line as soon as the former have the message.
func (f *Fallback) sendAll(ctx context.Context, t *task, inLine, direct []*message) []result {
	results := make([]result, len(direct)+len(inLine))
	var sending sync.WaitGroup
	if len(inLine) == 0 {
		t.claimed.Leave()
	} else {
		stored := make(chan struct{})
		sending.Go(func() {
			defer close(stored)
			defer t.claimed.Leave()
			for i, m := range inLine {
				results[len(direct)+i] = f.sendInLine(ctx, t, m)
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
			if results[i], err = m.send(ctx, t.Receiver); err != nil {
				results[i] = m.failed(err)
			}
		})
	}
	sending.Wait()
	return results
}

// sendInLine passes a message to a queued channel, after those of the user's earlier notifications that are due.
// During a pause, and behind what a pause has held for the user, it puts the message into the channel's queue instead.
func (f *Fallback) sendInLine(ctx context.Context, t *task, m *message) (r result) {
	ctx = redisx.Unbatched(ctx) // the user's later messages wait for each of these writes
	err := f.persist(ctx, func() (err error) {
		if err := t.claimed.Await(ctx, int64(t.item)); err != nil {
			return err
		}
		if time.Since(t.decided) >= retryPause { // it may have been read or recalled meanwhile
			g, err := f.followGroup(ctx, t)
			if err != nil {
				return err
			}

			verdicts, err := f.decideOn(ctx, t, g, m.ch)
			if err != nil {
				return err
			}

			m.items = f.skip(ctx, t, verdicts)
			if len(m.items) == 0 {
				r.reached = true // it does not count as unreached
				return nil
			}
		}
		if !m.ready() || (!t.hasTurn() && m.ch.queue.HasEarlier(ctx, m.entry)) {
			r.reached, err = m.queue(ctx)
			return err
		}

		r, err = m.send(ctx, t.Receiver)
		return err
	})
	if err != nil {
		return m.failed(err)
	}
	return r
}

// failed is the result of a single message after an error that is not the receiver's.
func (m *message) failed(err error) result {
	m.f.warnDelayed(err)
	return result{later: []retry{{m.ch.Name, m.receivers[0], retryPause}}}
}
