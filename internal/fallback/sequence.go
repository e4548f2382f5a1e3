package fallback

import (
	"context"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/notify"
)

// Some notifications need a message of their own (sendpolicy.Item.Alone), even if they have waited for a digest. They
// are sent from a window that works as a sequence. Each time that it closes, it sends its oldest notification. The
// others stay in the window, which then closes again at once. So the messages keep their order, and the cost of one
// does not depend on how many are waiting.
//
// A user's invitations and required texts share one sequence on each channel, in the lane digests.InOrder. A digest's
// other emails with attachments are carried to a sequence of their own.

func goesAlone(v *sendpolicy.Verdict) bool { return v.Alone }

// retryInOrder moves a single message that must keep its order to the lane digests.InOrder after a failed attempt, so
// that later ones wait behind it. It reports whether it has moved the message. Resends and important messages have no
// place in that order.
func (f *Fallback) retryInOrder(ctx context.Context, t *task, verdicts []*sendpolicy.Verdict, r retry) bool {
	i := slices.IndexFunc(verdicts, func(v *sendpolicy.Verdict) bool { return v.Ordered && v.Channel.Name == r.via })
	if i < 0 || verdicts[i].Resend != 0 || verdicts[i].Important() {
		return false
	}

	v := verdicts[i]
	v.Decision = delivery.Decision{Action: delivery.Wait, Reason: sendpolicy.InDigest}
	v.Lane = digests.InOrder
	v.Lane.Length = max(v.Lane.Length, r.after)

	return f.persist(ctx, func() error { return f.joinWindows(ctx, t, verdicts[i:i+1]) }) == nil
}

// gatherOldest judges only the oldest notification of a sequence. It returns true if that one can be sent now, so that
// the others need not be judged.
func (s *summary) gatherOldest(ctx context.Context) (bool, error) {
	if s.state.Oldest == 0 || s.ch.givesUp(s.overdue) {
		return false, nil
	}

	window, member, err := s.f.windows.WindowOf(ctx, s.entry.UserID, s.ch.Name, s.state.Oldest)
	if err != nil || window != s.window {
		return false, err
	}

	err = s.judge(ctx, []digests.Member{member}, nil)

	return len(s.items) == 1 && s.items[0].Alone && s.items[0].Action == delivery.Send, err
}

// passToOrderedLane moves the notifications that need a message of their own to the lane digests.InOrder, if one of
// them must keep its order. It leaves them here if they go out despite the user's quiet hours or pause, because that
// lane would hold them.
func (s *summary) passToOrderedLane(ctx context.Context) error {
	loners := slices.DeleteFunc(slices.Clone(s.items), func(v *sendpolicy.Verdict) bool { return !v.Alone })
	ordered := slices.DeleteFunc(slices.Clone(loners), func(v *sendpolicy.Verdict) bool { return !v.Ordered })
	isQuiet := func(v *sendpolicy.Verdict) bool { return v.Postpones() }
	ignoresQuiet := slices.ContainsFunc(ordered, isQuiet) && !sendpolicy.MustWait(ordered)

	if len(ordered) == 0 || ignoresQuiet || s.paused {
		return nil
	}

	for _, v := range loners {
		v.Lane = digests.InOrder
	}

	s.items = slices.DeleteFunc(s.items, goesAlone)
	slices.Reverse(loners)

	return s.rejoin(ctx, loners)
}

// sequenceDelay returns for how long a window of the lane digests.InOrder must put off its next message, or 0. When
// quiet hours have just ended, the digests that have waited too go first. And a newcomer may have closed the window
// before the retry of a message that retryInOrder has moved there.
func (s *summary) sequenceDelay() time.Duration {
	next := sendpolicy.NextInSequence(s.items, false)

	switch {
	case !s.state.InOrder || next == nil:
		return 0
	case s.ch.turn != nil && s.ch.turn.Ready != 0:
		return digests.InOrder.Length
	default:
		return next.RetryIn()
	}
}

// setAsideLoners removes from s.items the notifications that need a message of their own, and cannot have it now. Only
// a sequence sends such a message, because the flood limit applies to it. It returns the notifications that the
// caller must carry to a new sequence.
func (s *summary) setAsideLoners() (toCarry []notify.ID) {
	sendNow := slices.DeleteFunc(slices.Clone(s.items), goesAlone)
	next := sendpolicy.NextInSequence(s.items, s.state.Continued)

	if len(sendNow) == 0 && s.state.InSequence() && next != nil {
		sendNow = []*sendpolicy.Verdict{next}
	}

	// A sequence keeps the rest, except for flooded files, which every exempt one would have to pass again. A flooded
	// invitation must stay, so the other flooded files then stay too. Otherwise they could overtake it.
	keepsFlooded := slices.ContainsFunc(s.items, func(v *sendpolicy.Verdict) bool { return v.Ordered && v.Flooded })

	for _, v := range s.items {
		stays := s.state.InOrder || (s.state.Continued && (keepsFlooded || !v.Flooded))
		if v.Alone && !stays && !slices.Contains(sendNow, v) {
			toCarry = append(toCarry, v.ID)
		}
	}

	s.items = sendNow

	return toCarry
}

// closeLater makes a sequence or a continued digest close again after a delay, without having sent anything.
func (s *summary) closeLater(ctx context.Context, after time.Duration) error {
	s.f.recordSkipped(ctx, s.skipped, s.receivers)
	s.f.endSkipped(ctx, s.entry, s.skipped)

	return s.advance(ctx, nil, after)
}

// advance takes the skipped and the given notifications out of a sequence or a continued digest. If others are left,
// the window closes again after the given delay.
func (s *summary) advance(ctx context.Context, finished []*sendpolicy.Verdict, after time.Duration) error {
	var ids []notify.ID
	for _, v := range slices.Concat(finished, s.skipped) {
		ids = append(ids, v.ID)
	}

	target := unusedWindowID(nowOf(s.entry))
	state := s.state

	err := s.f.persist(ctx, func() (err error) {
		state.Closes, err = s.f.windows.Advance(ctx, timerOf(s.stored(), s.state), ids, target, after)

		return err
	})
	if err != nil {
		return err
	}

	// If this fails, the old timer fires again, finds that the time has moved, and adds the new timer.
	return s.f.addTimer(ctx, timerOf(s.stored(), state))
}
