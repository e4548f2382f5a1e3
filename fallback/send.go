package fallback

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"herald/internal/delayed"
	"herald/internal/delivery"
	"herald/internal/history"
	"herald/internal/inbox"
)

// result is what came of a fallback on one channel.
type result struct {
	reached bool // a receiver has accepted or refused the message
	later   []retry
}

// retry is a part of a fallback that is sent later.
type retry struct {
	via   string
	only  string // see check
	after time.Duration
}

// reach sends what a user needs, and returns what is to be sent later.
func (f *Fallback) reach(ctx context.Context, e delayed.Entry, c check, need needs) (later []retry) {
	f.noteUnneeded(e.UserID, c, need)
	for _, ch := range c.channels {
		if !slices.Contains(need.channels, ch) {
			f.endWaiting(ctx, e.UserID, c, ch, need.Notification, deliveryCancelled)
		}
	}
	later = f.obey(ctx, e, c, &need)
	var queued, direct []*channel
	reached := false // or passed on
	for _, ch := range need.channels {
		var err error
		switch quiet := ch.Personal && need.quiet; {
		case quiet && f.polls():
			f.note(e.UserID, c.id, history.Postponed, ch)
			later = append(later, retry{ch.Name, c.only, quietPause})
		case quiet:
			f.note(e.UserID, c.id, history.Postponed, ch)
			reached, err = true, f.postpone(ctx, ch, c.item(e, ch, need))
		case ch.inLine():
			queued = append(queued, ch)
		case ch.ready():
			direct = append(direct, ch)
		default:
			var waits bool
			waits, err = f.wait(ctx, ch, c.item(e, ch, need), c.id)
			reached = reached || waits
		}
		if err != nil {
			later = append(later, f.failed(c, ch, err).later...)
		}
	}
	for _, r := range f.sendAll(ctx, e, c, need, queued, direct) {
		reached, later = reached || r.reached, append(later, r.later...)
	}
	if !reached && len(later) == 0 {
		f.countUnsent(c, need)
	}
	return later
}

// countUnsent counts a fallback that ends without a message.
func (f *Fallback) countUnsent(c check, need needs) {
	switch {
	case c.id == 0:
	case need.cancelled:
		f.counts[needless].Add(1)
	default:
		f.counts[unreached].Add(1)
	}
}

// sendAll serves the queued channels first, and then the direct ones concurrently. The entry leaves its
// user's line as soon as the queued ones have the message.
func (f *Fallback) sendAll(ctx context.Context, e delayed.Entry, c check, need needs, queued, direct []*channel) []result {
	results := make([]result, len(direct)+len(queued))
	var sending sync.WaitGroup
	if len(queued) == 0 {
		e.Leave()
	} else {
		stored := make(chan struct{})
		sending.Go(func() {
			defer close(stored)
			defer e.Leave()
			for i, ch := range queued {
				results[len(direct)+i] = f.enqueue(ctx, e, c, ch, need)
			}
		})
		select {
		case <-stored:
		case <-time.After(slowAfter): // direct channels do not wait for a queue that fails
		}
	}
	for i, ch := range direct {
		sending.Go(func() {
			var err error
			if results[i], err = f.send(ctx, e, c, ch, need.Notification); err != nil {
				results[i] = f.failed(c, ch, err)
			}
		})
	}
	sending.Wait()
	return results
}

// enqueue passes a message to a queued channel, after those of the user's earlier notifications that are due.
func (f *Fallback) enqueue(ctx context.Context, e delayed.Entry, c check, ch *channel, need needs) (r result) {
	err := f.persist(ctx, func() (err error) {
		if err := e.Await(ctx, int64(c.id)); err != nil {
			return err
		}
		if time.Since(need.read) >= retryPause { // it may have been read or recalled meanwhile
			if need, err = f.receipt(ctx, e.UserID, c); err != nil || !slices.Contains(need.channels, ch) {
				if err == nil {
					f.note(e.UserID, c.id, need.why, ch)
				}
				r.reached = true // it does not count as unreached
				return err
			}
		}
		// First, because the channel may report an attempt at once.
		f.record(ctx, e.UserID, c.id, ch.Name, inbox.Delivery{Outcome: inbox.DeliveryWaiting})
		r, err = f.send(ctx, e, c, ch, need.Notification)
		return err
	})
	if err != nil {
		return f.failed(c, ch, err)
	}
	return r
}

func (f *Fallback) failed(c check, ch *channel, err error) result {
	f.warnDelayed(err)
	return result{later: []retry{{ch.Name, c.only, retryPause}}}
}

// send makes one attempt on a channel, and records and counts its outcomes.
func (f *Fallback) send(ctx context.Context, e delayed.Entry, c check, ch *channel, n inbox.Notification) (r result, _ error) {
	outcomes, err := ch.Send(ctx, delivery.Message{UserID: e.UserID, ID: c.id, Frame: n.JSON, Urgency: c.urgency, TTL: n.TTL, Receiver: c.only})
	if err != nil {
		return r, err
	}
	f.record(ctx, e.UserID, c.id, ch.Name, ch.deliveries(outcomes, c.only, n, c.late)...)
	if len(outcomes) == 0 && c.only == "" {
		f.note(e.UserID, c.id, history.NoReceiver, ch)
	}
	r.reached, r.later = f.count(ch, outcomes, c.late)
	return r, nil
}

// count counts the outcomes of a message. It reports whether a receiver has accepted the message or all
// have refused it, and returns the receivers that are busy.
func (f *Fallback) count(ch *channel, outcomes []delivery.Outcome, overdue time.Duration) (reached bool, later []retry) {
	anyRefused := false
	for _, o := range outcomes {
		switch o.Result {
		case delivery.Sent:
			reached = true
			f.counts[ch.Sent.Label].Add(1)
		case delivery.Refused:
			anyRefused = true
		case delivery.Retry, delivery.Pause:
			later = append(later, retry{ch.Name, o.Receiver, busyPause(o.RetryAfter, overdue)})
		}
	}
	if anyRefused && !reached && len(later) == 0 {
		reached = true
		f.counts[refused].Add(1)
	}
	return reached, later
}

// busyPause returns the time until a busy receiver gets a message again: what it has asked for, or a
// minute. The pause grows with the time that the message is overdue.
func busyPause(asked, overdue time.Duration) time.Duration {
	return min(max(cmp.Or(asked, time.Minute), time.Second, min(overdue/2, 15*time.Minute)), patience/4)
}
