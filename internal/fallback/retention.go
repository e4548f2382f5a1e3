package fallback

import (
	"context"
	"slices"
	"strings"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
)

// A message fails if it was due, and is still unsent when the retention removes its notification. But soon after that,
// the inbox can no longer tell whether the notification had been read, recalled or replaced, or had expired. So the
// channels' queues are reviewed regularly, also while they are paused. A review ends the messages that are not needed
// while the reason is still known. It notes that reason in the user's journal, which outlasts the notification.
//
// Limit: A message that was no longer needed can be listed as failed. That happens if quiet hours held it until after
// the retention, or if no node ran between the cause, such as a read, and the end of the retention.

// reviewQueue reviews a channel's queue until ctx ends.
func (f *Fallback) reviewQueue(ctx context.Context, ch *channel) {
	hasEnded := func(ctx context.Context, t *delivery.Turn) bool {
		mayEnd, err := f.review(ctx, ch, t)

		return err == nil && mayEnd && len(f.handleTurn(ctx, *ch, t)) == 0
	}

	isEmptyDigest := func(ctx context.Context, t *delivery.Turn) bool {
		w, isTimer := sendpolicy.ParseTimer(t.Entry)

		return isTimer && f.newSummary(t.Entry, ch, w.ID).isEmpty(ctx) && len(f.handleTurn(ctx, *ch, t)) == 0
	}

	// The queue itself logs failures of Redis.
	for ch.here && ctx.Err() == nil {
		select {
		case <-ch.discards:
			_ = ch.queue.ReviewAll(ctx, isEmptyDigest)

		case <-time.After(min(max(f.sources.KeptFor()/16, time.Second), time.Minute)):
			if ch.queue.Len() > 0 {
				_ = ch.queue.Review(ctx, hasEnded)
			}

		case <-ctx.Done():
		}
	}
}

// DropDiscardedDigests takes the digests out of the channels' queues that a new discard has left empty. A digest has no
// single source, so the operator could not tell otherwise that it will not go out. It never blocks.
func (f *Fallback) DropDiscardedDigests() {
	for _, ch := range f.channels {
		wakeup.Send(ch.discards)
	}
}

// review reports whether a queued item may have nothing left to send, or is to be given up.
func (f *Fallback) review(ctx context.Context, ch *channel, turn *delivery.Turn) (mayEnd bool, _ error) {
	w, isTimer := sendpolicy.ParseTimer(turn.Entry)
	t, _ := newTask(turn.Entry, nil)

	switch {
	case t.overdue() < time.Second:
		return false, nil
	case t.tooLate():
		return true, nil
	case isTimer:
		return f.newSummary(turn.Entry, ch, w.ID).review(ctx)
	}

	id, err := f.d.Broker.FallbackID(ctx, t.claimed, t.Reference)
	if err != nil || f.sources.IsOld(id) {
		return true, err
	}

	g, err := f.boxes.Group(ctx, turn.UserID, id)

	return err == nil && g.ID == 0, err
}

// review notes why the window's old members are not needed, and reports whether none of its members is.
func (s *summary) review(ctx context.Context) (mayEnd bool, _ error) {
	members, err := s.f.windows.Members(ctx, s.stored())
	if !slices.ContainsFunc(members, func(m digests.Member) bool { return s.f.sources.IsOld(m.ID) }) {
		return false, err
	}

	if err := s.gatherStored(ctx); err != nil {
		return false, err
	}

	// An older note is repeated, because the journal might drop it before the window's message has ended.
	unrecorded, err := s.f.unrecorded(ctx, s.f.oldItems(s.skipped), "", time.Now().Add(-s.f.sources.KeptFor()/2))
	s.f.recordSkipped(ctx, unrecorded, s.receivers)

	return len(s.items) == 0, err
}

// isEmpty reports whether none of the window's members is needed. It is false if Redis fails.
func (s *summary) isEmpty(ctx context.Context) bool {
	return s.gatherStored(ctx) == nil && len(s.items) == 0
}

// gatherStored reads the window, and judges its members.
func (s *summary) gatherStored(ctx context.Context) (err error) {
	s.state, err = s.f.windows.State(ctx, s.stored())
	if err != nil {
		return err
	}

	if s.state.Waiting != nil {
		s.receivers = s.state.Waiting
	}

	return s.gather(ctx, s.state.Groups)
}

// failOutlived records a failure for each item of the verdicts whose message the retention has ended. It must run
// before the verdicts are recorded as skipped. window is the zero value for a single message.
func (f *Fallback) failOutlived(
	ctx context.Context, verdicts []*sendpolicy.Verdict, receivers []string, window digests.State,
) error {
	var outlived []*sendpolicy.Verdict

	for _, v := range f.oldItems(verdicts) {
		wasDue := dueTime(v, window).Before(time.UnixMilli(int64(v.ID)).Add(f.boxes.Retention()))
		if v.Reason != delivery.Removed || !wasDue {
			continue
		}

		isOutlived, err := f.isOutlived(ctx, v)
		if err != nil {
			return err
		}

		if isOutlived {
			outlived = append(outlived, v)
		}
	}

	for _, receiver := range receivers {
		failed, err := f.unrecorded(ctx, outlived, receiver, time.Time{})
		if err != nil {
			return err
		}

		if len(failed) > 0 {
			d := inbox.Delivery{Subscription: receiver, Outcome: inbox.DeliveryGivenUp, Detail: delivery.Outlived}
			f.record(ctx, failed, outcome{Decision: givenUpOn, report: &inbox.Record{Delivery: d}})
			f.countGivenUp(1, "user", failed[0].UserID)
		}
	}

	return nil
}

// dueTime returns when a verdict's message was due. Quiet hours, a pause and the flood limit only hold back a message
// that is due already.
func dueTime(v *sendpolicy.Verdict, window digests.State) time.Time {
	planned := time.UnixMilli(int64(v.ID)).Add(v.Plan.After + v.Plan.Digest)
	closes := time.UnixMilli(window.Closes)
	isScheduled := !window.InSequence() && (!window.Hour.IsZero() || window.Interval > 0)

	if isScheduled || (window.Closes != 0 && closes.Before(planned)) {
		return closes
	}

	return planned
}

// isOutlived reports whether the retention has removed an item that is gone, as far as the inbox can still tell, and
// the user had not dealt with it.
func (f *Fallback) isOutlived(ctx context.Context, v *sendpolicy.Verdict) (bool, error) {
	absence, err := f.boxes.Absence(ctx, v.UserID, v.ID)
	if err != nil {
		return false, err
	}

	// A group's next event replaces the notification, but does not cancel its message.
	inGroup := v.By == sendpolicy.ByGroup || (v.Event != nil && !v.Event.Withdrawn)
	if inGroup && absence.Why == inbox.Replaced && time.Since(time.UnixMilli(int64(v.ID))) >= f.boxes.Retention() {
		absence.Why = inbox.Outlived
	}

	if absence.Why != inbox.Outlived && absence.Why != inbox.Evicted {
		return false, nil
	}

	remains, _, err := f.boxes.Remains(ctx, v.UserID, v.ID, time.UnixMilli(int64(v.ID)).Add(f.sources.KeptFor()))
	met, visibly := remains.Meets(v.Plan.Unless)

	return met == "" || (!visibly && v.Channel.Personal), err
}

// oldItems returns a verdict for each skipped notification or event that is near the end of the retention, or past it.
func (f *Fallback) oldItems(verdicts []*sendpolicy.Verdict) (old []*sendpolicy.Verdict) {
	for _, v := range verdicts {
		for _, it := range v.Items() {
			if v.Action == delivery.Skip && !it.OnlyShown() && (it.Series == nil || it.ID == it.Series.Newest) && f.sources.IsOld(it.ID) {
				old = append(old, &sendpolicy.Verdict{Decision: v.Decision, Item: it, Plan: v.Plan})
			}
		}
	}

	return old
}

// unrecorded returns those of one user's verdicts whose message for a receiver has no end in the user's journal
// after the time since.
func (f *Fallback) unrecorded(
	ctx context.Context, verdicts []*sendpolicy.Verdict, receiver string, since time.Time,
) ([]*sendpolicy.Verdict, error) {
	if len(verdicts) == 0 || f.past == nil || f.past.Kept == nil {
		return verdicts, nil
	}

	journal, err := f.past.Kept(ctx, verdicts[0].UserID)
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(slices.Clone(verdicts), func(v *sendpolicy.Verdict) bool {
		return slices.ContainsFunc(journal, func(e history.Event) bool {
			return e.ID == v.ID && e.At.After(since) && e.At.UnixMilli() > v.Resend && endsMessage(e, v.Channel.Name, receiver)
		})
	}), nil
}

func endsMessage(e history.Event, channel, receiver string) bool {
	switch e.What {
	case history.Outcome:
		return e.Ref == channel && strings.Contains(e.Detail, receiver)
	case history.Channel:
		return slices.Contains(strings.Split(e.Ref, "+"), channel) && e.Why != delivery.Queued && e.Why != delivery.QuietHours
	default:
		return e.What == history.Recalled
	}
}
