package fallback

import (
	"context"
	"slices"
	"strconv"
	"time"

	"herald/internal/fallback/sendpolicy"
	"herald/internal/notify"
)

// This file applies the moves of the planner, sendpolicy.Next, to Redis. The order of the writes makes a crash safe:
// notifications join a window before it gets its timer, a window is sealed before its message is sent, and what does
// not go out is carried before the window is settled.

// closeWindow handles a window's timer. It returns when to continue, or 0 if the timer has done its work.
func (s *summary) closeWindow(ctx context.Context) (again time.Duration, _ error) {
	isDue, err := s.load(ctx)
	if !isDue || err != nil {
		return 0, err
	}

	window := sendpolicy.Window{TooLate: s.ch.givesUp(s.overdue), Released: s.ch.turn != nil && s.ch.turn.Ready != 0}

	for done := false; !done && err == nil; {
		window.State = s.state
		window.Ready = s.ready()
		window.Locked = s.locked

		done, err = s.apply(ctx, sendpolicy.Next(window, s.items, time.Now()))
	}

	return s.again, err
}

// load reads the window and judges its members. It reports false if the window has ended, or closes at another time.
func (s *summary) load(ctx context.Context) (isDue bool, err error) {
	s.state, err = s.f.windows.State(ctx, s.stored())
	if err != nil || s.state.Closes == 0 {
		return false, err
	}

	// A shorter digest has moved the time, and its node may have died before it added the timer.
	if s.state.Closes != s.entry.Added {
		return false, s.f.addTimer(ctx, timerOf(s.stored(), s.state))
	}

	s.scheduled = !s.state.Hour.IsZero()
	if s.scheduled && s.state.Open && s.ch.turn == nil {
		if moved, err := s.f.moveIfEarly(ctx, s.stored(), s.state.Hour); moved || err != nil {
			return false, err
		}
	}

	reachedNobody := slices.Equal(s.state.Waiting, everyReceiver)
	if s.state.Waiting != nil {
		s.retried = true
		s.receivers = s.state.Waiting
		s.repeats = !reachedNobody
	}

	gathered, err := s.gatherOldest(ctx)

	switch {
	case gathered || err != nil:
		return true, err
	case s.state.Open || reachedNobody:
		return true, s.gatherNewest(ctx, s.state)
	default:
		return true, s.gather(ctx, s.state.Groups)
	}
}

// apply carries out a move, and reports whether that ends the timer's work.
func (s *summary) apply(ctx context.Context, move sendpolicy.Move) (done bool, err error) {
	s.paused = move.Paused
	s.items = move.Rest

	switch move.Kind {
	case sendpolicy.Join:
		return false, s.leave(ctx, move.Verdicts)
	case sendpolicy.Carry:
		return false, s.carry(ctx, idsOf(move.Loners))
	case sendpolicy.Seal:
		return false, s.seal(ctx, move.Summary)
	case sendpolicy.Lock:
		return s.lock(ctx)
	}

	// The remaining moves treat their verdicts as one message.
	s.items = move.Verdicts

	if move.Kind == sendpolicy.Delay || move.Kind == sendpolicy.Merge {
		for _, v := range move.Verdicts {
			s.f.noteFlooded(v)
		}
	}

	switch move.Kind {
	case sendpolicy.Enqueue:
		done, err = s.queue(ctx)
		s.items = slices.Concat(move.Verdicts, move.Rest)
		return done, err

	case sendpolicy.Postpone:
		return true, s.postpone(ctx)

	case sendpolicy.Delay:
		return true, s.closeLater(ctx, move.After)

	case sendpolicy.Merge:
		timer, err := s.f.windows.Merge(ctx, s.stored(), move.After)
		if err != nil {
			return true, err
		}

		return true, s.f.addTimer(ctx, timer)

	case sendpolicy.Send:
		return true, s.sendAndSettle(ctx, move)

	case sendpolicy.GiveUp:
		s.f.countGivenUp(1, "user", s.entry.UserID)
		s.record(ctx, givenUpOn)
		s.f.endSkipped(ctx, s.entry, s.items)
	}

	return true, s.settle(ctx, nil, move.Advances)
}

// seal fixes the window's members, and judges the members that have joined since they were read.
func (s *summary) seal(ctx context.Context, isSummary bool) error {
	if isSummary {
		if err := s.releaseOtherWorkspaces(ctx); err != nil {
			return err
		}
	}

	if err := s.f.windows.Seal(ctx, s.stored()); err != nil {
		return err
	}

	s.state.Open = false

	sealed, err := s.f.windows.State(ctx, s.stored())
	if err != nil {
		return err
	}

	return s.gather(ctx, sealed.Groups)
}

// lock keeps the window's other timers from sending at the same time. A queue holds equal timers once, but one that
// has failed differs from one that an urgent event or the end of quiet hours adds.
func (s *summary) lock(ctx context.Context) (declined bool, err error) {
	s.locked, err = s.f.windows.LockRetry(ctx, s.stored(), s.receivers, s.state.Closes, s.holder())
	if !s.locked {
		s.again = retryPause
	}

	return !s.locked, err
}

// holder names this timer in the window's lock.
func (s *summary) holder() string {
	if s.ch.turn == nil {
		return strconv.FormatInt(s.entry.Added, 10)
	}

	return s.ch.turn.ID()
}

// sendAndSettle sends the message, and moves what it has not included to other windows.
func (s *summary) sendAndSettle(ctx context.Context, move sendpolicy.Move) error {
	waiting, err := s.sendToEach(ctx)
	if err != nil {
		return err
	}

	if err := s.carry(ctx, append(s.unlisted, idsOf(move.Loners))...); err != nil {
		return err
	}

	if err := s.f.persist(ctx, func() error { return s.rejoin(ctx, s.following) }); err != nil {
		return err
	}

	return s.settle(ctx, waiting, move.Advances)
}

// settle records the skipped notifications. It then ends the window, unless receivers wait for a retry or a sequence
// goes on.
func (s *summary) settle(ctx context.Context, waiting []string, advances bool) error {
	s.f.recordSkipped(ctx, s.skipped, s.receivers)
	s.f.endSkipped(ctx, s.entry, s.skipped)

	if !s.retried {
		s.f.counts[needless].Add(uint64(len(s.skipped)))
	}

	if advances && len(waiting) == 0 {
		return s.advance(ctx, s.items, 0)
	}

	// If this write were given up, the message would be sent again.
	return s.f.persist(ctx, func() error { return s.f.windows.SettleAs(ctx, s.stored(), waiting, s.holder()) })
}

func idsOf(verdicts []*sendpolicy.Verdict) (ids []notify.ID) {
	for _, v := range verdicts {
		ids = append(ids, v.ID)
	}

	return ids
}
