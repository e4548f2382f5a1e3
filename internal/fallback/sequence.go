package fallback

import (
	"context"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/fallback/sendpolicy"
)

// Some notifications need a message of their own (sendpolicy.Item.Alone), even if they have waited for a digest. They
// are sent from a window that works as a sequence. Each time that it closes, it sends its oldest notification. The
// others stay in the window, which then closes again at once. So the messages keep their order, and the cost of one
// does not depend on how many are waiting.
//
// A user's invitations and required texts share one sequence on each channel, in the lane digests.InOrder. A digest's
// other emails with attachments are carried to a sequence of their own.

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

// closeLater makes a sequence or a continued digest close again after a delay, without having sent anything.
func (s *summary) closeLater(ctx context.Context, after time.Duration) error {
	s.f.recordSkipped(ctx, s.skipped, s.receivers)
	s.f.endSkipped(ctx, s.entry, s.skipped)

	return s.advance(ctx, nil, after)
}

// advance takes the skipped and the given notifications out of a sequence or a continued digest. If others are left,
// the window closes again after the given delay.
func (s *summary) advance(ctx context.Context, finished []*sendpolicy.Verdict, after time.Duration) error {
	ids := idsOf(slices.Concat(finished, s.skipped))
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
