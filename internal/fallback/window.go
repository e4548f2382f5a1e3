package fallback

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/queue/delayed"
)

// A fallback with a digest sends nothing when it is due. It joins the user's window on each channel
// (internal/delivery/digests), adds the window's timer to the queue, and only then ends. Both steps can be repeated,
// and every member adds the same timer, so a window that has something to list always has one.
//
// A timer (sendpolicy.TimerText) is dated with the time at which the window closes.

func (f *Fallback) addTimer(ctx context.Context, t digests.Timer) error {
	if t.Closes == 0 {
		return nil
	}

	// A queue holds equal timers once. So a timer must go where release 0.12.0 puts it, or its digest is sent twice.
	queue := f.queues[slices.Index(via.Lanes, "2")]
	if t.Scheduled {
		queue = f.queues[len(via.Lanes)]
	} else if via.Newer(t.Channel) && t.Channel != "email" {
		queue = f.queues[slices.Index(via.Lanes, "3")]
	}

	return queue.AddDated(ctx, delayed.Dated{UserID: t.UserID, Added: t.Closes, Due: t.Closes, Text: sendpolicy.TimerText(t.Window), EvenIfFull: true})
}

func timerOf(w digests.Window, state digests.State) digests.Timer {
	return digests.Timer{Window: w, Closes: state.Closes, Scheduled: !state.Hour.IsZero() || state.Pause != digests.NoPause}
}

// joinWindows carries out the verdicts that wait for a digest. A channel that fails does not hold back the others.
func (f *Fallback) joinWindows(ctx context.Context, t *task, verdicts []*sendpolicy.Verdict) (failed error) {
	for _, v := range verdicts {
		if v.Reason != sendpolicy.InDigest {
			continue
		}

		member, group := memberOf(v, t.item)
		timer, err := f.windows.JoinEvents(ctx, v.UserID, v.Channel.Name, member, group, v.Lane, sendpolicy.EventIDs(v.Due))
		failed = errors.Join(failed, err, f.addTimer(ctx, timer), f.renewTimer(ctx, v, timer, nowOf(t.claimed)))

		if v.Flooded && err == nil {
			f.noteFlooded(v)
		}
		if v.HeldByPause && err == nil {
			failed = errors.Join(failed, f.watchPause(ctx, v.UserID, nowOf(t.claimed).Add(time.Second)))
		}
	}

	return failed
}

// renewTimer adds an overdue window's timer again soon after an urgent notification has joined. That timer may be running
// right now, and be about to postpone the window for quiet hours without having seen the notification.
func (f *Fallback) renewTimer(ctx context.Context, v *sendpolicy.Verdict, t digests.Timer, now time.Time) error {
	isOverdue := t.Closes != 0 && t.Closes <= now.UnixMilli()
	if v.Urgency != notify.UrgencyHigh || !isOverdue || v.Lane.Resource == digests.InOrder.Resource {
		return nil
	}

	t.Closes = now.Add(retryPause).UnixMilli() // a timer with another time only adds the right one; see closeWindow

	return f.addTimer(ctx, t)
}

// memberOf returns how the item of a verdict joins a window.
func memberOf(v *sendpolicy.Verdict, item notify.ID) (digests.Member, digests.Group) {
	var group digests.Group
	if v.Group != nil {
		content, _ := delivery.Message{Frame: v.Group.JSON}.Content() // without it the group is not followed
		group = digests.Group{Key: content.CollapseKey, Origin: v.Group.Plans.Origin}
	}

	code := string(v.Plan.AppendCode(nil, v.Urgency))
	if v.Waiter != nil {
		code += via.SeriesMark + v.Waiter.Series
	}

	return digests.Member{ID: item, Code: code}, group
}

// noteFlooded lets the timeline say why a verdict's notification or events are in a window.
func (f *Fallback) noteFlooded(v *sendpolicy.Verdict) {
	ids := []notify.ID{v.ID}
	if v.Group != nil {
		ids = sendpolicy.EventIDs(v.Due)
	}

	for _, id := range ids {
		f.past.Add(history.Event{What: history.Channel, UserID: v.UserID, ID: id, Ref: v.Channel.Name, Why: delivery.Queued, Detail: sendpolicy.FloodNote})
	}
}

// handleTimer is handle for the timer of a window.
func (f *Fallback) handleTimer(ctx context.Context, e delayed.Entry, w digests.Window, ch *channel) []delayed.Next {
	e.Leave()
	again := unknownPause // for a node of a later release
	var err error
	if ch != nil {
		again, err = f.closeWindow(ctx, f.newSummary(e, ch, w.ID))
	}
	if err != nil {
		f.warnDelayed(err)
		again = retryPause
	}
	if again == 0 {
		return nil
	}
	if e.Age > delivery.LongestWait+maxFailingTime { // no node knows the channel, or not even giving up has worked
		f.countGivenUp(1, "user", e.UserID)
		return nil
	}
	return []delayed.Next{{Text: e.Text, After: again}}
}

// closeWindow sends a window's message. It returns when to continue, or 0 if the timer has done its work.
func (f *Fallback) closeWindow(ctx context.Context, s *summary) (again time.Duration, _ error) {
	w := s.stored()
	state, err := f.windows.State(ctx, w)
	if err != nil || state.Closes == 0 {
		return 0, err
	}
	if state.Closes != s.entry.Added { // a shorter digest has moved the time, and its node may have died before it added the timer
		return 0, f.addTimer(ctx, timerOf(w, state))
	}

	s.state = state
	s.scheduled = !state.Hour.IsZero()
	if s.scheduled && state.Open && s.ch.turn == nil {
		if moved, err := f.moveIfEarly(ctx, w, state.Hour); moved || err != nil {
			return 0, err
		}
	}

	first := state.Waiting == nil
	if !first {
		s.retried = true
		s.receivers = state.Waiting
		s.repeats = !slices.Equal(state.Waiting, everyReceiver)
	}
	gathered, err := s.gatherOldest(ctx)
	switch {
	case gathered || err != nil:
	case state.Open || slices.Equal(state.Waiting, everyReceiver): // nobody has the message yet
		err = s.gatherNewest(ctx, state)
	default:
		err = s.gather(ctx, state.Groups)
	}
	if err != nil {
		return 0, err
	}
	tooLate := s.ch.givesUp(s.overdue)
	if !tooLate && !state.InSequence() {
		if err := s.passToOrderedLane(ctx); err != nil {
			return 0, err
		}
	}
	if !tooLate && sendpolicy.MustWait(s.items) { // the window stays open, so that one message follows the quiet hours
		return 0, s.wait(ctx)
	}
	if delay := s.sequenceDelay(); !tooLate && first && delay > 0 {
		return 0, s.closeLater(ctx, delay)
	}
	if !tooLate && !s.ready() {
		if queued, err := s.queue(ctx); queued || err != nil {
			return 0, err
		}
	}
	if state.Open && !state.InOrder {
		if err := s.releaseOtherWorkspaces(ctx); err != nil {
			return 0, err
		}
		if err := f.windows.Seal(ctx, w); err != nil {
			return 0, err
		}
		sealed, err := f.windows.State(ctx, w)
		if err != nil {
			return 0, err
		}
		if err := s.gather(ctx, sealed.Groups); err != nil { // those that have joined meanwhile
			return 0, err
		}
	}
	if err := s.holdAgain(ctx); err != nil {
		return 0, err
	}
	if !tooLate {
		if err := s.leaveBehind(ctx); err != nil {
			return 0, err
		}
		if err := s.splitByWorkspace(ctx); err != nil {
			return 0, err
		}
	}
	var waiting []string
	inSequence := state.InOrder || state.Continued && slices.ContainsFunc(s.items, goesAlone)
	switch {
	case len(s.items) == 0:
	case tooLate:
		if s.retried && inSequence { // a sequence has tried only one of its messages
			s.setAsideLoners()
		}
		f.countGivenUp(1, "user", w.UserID)
		s.record(ctx, givenUpOn)
		f.endSkipped(ctx, s.entry, s.items)
	case sendpolicy.MustWait(s.items):
		return 0, s.wait(ctx)
	case !s.ready():
		return retryPause, nil
	default:
		if !first || state.InOrder {
			if locked, err := s.lockRetry(ctx); !locked {
				return retryPause, err
			}
		}
		loners := s.setAsideLoners()
		if !state.InSequence() && sendpolicy.MustWait(s.items) { // only what was set aside may be sent now
			if err := s.carry(ctx, loners); err != nil {
				return 0, err
			}
			return 0, s.wait(ctx)
		}
		if len(s.items) > 0 {
			if waiting, again, err = s.sendToEach(ctx, first); err != nil {
				return 0, err
			}
		}
		if err := s.carry(ctx, append(s.unlisted, loners)...); err != nil {
			return 0, err
		}
		if err := f.persist(ctx, func() error { return s.rejoin(ctx, s.following) }); err != nil {
			return 0, err
		}
	}
	f.recordSkipped(ctx, s.skipped, s.receivers)
	f.endSkipped(ctx, s.entry, s.skipped)
	if first {
		f.counts[needless].Add(uint64(len(s.skipped)))
	}
	if inSequence && len(waiting) == 0 {
		return 0, s.advance(ctx, s.items, 0)
	}
	return again, f.persist(ctx, func() error { return f.windows.SettleAs(ctx, w, waiting, s.holder()) }) // or the message is sent again
}

// lockRetry keeps the window's other timers from sending at the same time. A queue holds equal timers once, but one that
// has failed differs from one that an urgent event or the end of quiet hours adds.
func (s *summary) lockRetry(ctx context.Context) (locked bool, _ error) {
	return s.f.windows.LockRetry(ctx, s.stored(), s.receivers, s.state.Closes, s.holder())
}

// holder names this timer in the window's lock.
func (s *summary) holder() string {
	if s.ch.turn == nil {
		return strconv.FormatInt(s.entry.Added, 10)
	}

	return s.ch.turn.ID()
}

// wait is postpone, except for a window that is over the flood limit. A thing's window joins the ordinary one, and a
// sequence or a continued digest waits by itself.
func (s *summary) wait(ctx context.Context) error {
	if slices.ContainsFunc(s.items, func(v *sendpolicy.Verdict) bool { return !v.Flooded }) {
		return s.postpone(ctx)
	}

	soonest := slices.MinFunc(s.items, func(a, b *sendpolicy.Verdict) int { return cmp.Compare(a.Lane.Length, b.Lane.Length) })

	for _, v := range s.items {
		s.f.noteFlooded(v)
	}

	if s.state.InSequence() {
		return s.closeLater(ctx, soonest.Lane.Length)
	}

	timer, err := s.f.windows.Merge(ctx, s.stored(), soonest.Lane.Length)
	if err != nil {
		return err
	}

	return s.f.addTimer(ctx, timer)
}
