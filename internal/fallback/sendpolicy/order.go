package sendpolicy

import (
	"context"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/notify"
)

// Single messages that wait in a channel's queue are sent several at a time, so they can overtake each other. Some
// messages must keep their order (Item.Ordered). They wait in the user's window of the lane digests.InOrder instead,
// which sends them one at a time, oldest first. Invitations always do that. Required texts do it only if they or
// earlier ones have to wait anyway, so that an ordinary text is neither delayed nor held back by another.

// keepInOrder changes v to wait in the lane digests.InOrder, if it belongs there. A message that waits for a digest or
// for the end of a pause gets there later, when its window closes.
func (c *Candidate) keepInOrder(v *Verdict) {
	if !v.Ordered || c.State.InOrder || (c.Trigger != EntryDue && c.Trigger != EntryTurn) {
		return
	}

	mayBeOvertaken := c.Trigger == EntryDue && (c.Stopped || c.followsOthers || notify.HasInvitation(v.Frame))

	switch {
	case c.Trigger == EntryDue && c.overtakesHeld(v):
		v.Decision = delivery.Decision{Action: delivery.Wait, Reason: InDigest, By: delivery.User}
		v.Lane = c.heldInvitations
		v.Flooded = false
	case v.Flooded:
		v.Lane.Workspace = ""
		v.Lane.Resource = digests.InOrder.Resource
	case v.Postpones(), v.Action == delivery.Send && mayBeOvertaken:
		v.Decision = delivery.Decision{Action: delivery.Wait, Reason: InDigest}
		v.Lane = digests.InOrder
	}
}

// loadOrder finds out whether a message that must keep its order is due while earlier ones wait.
func (s *FactLoader) loadOrder(ctx context.Context, c *Candidate) error {
	items := neededItems(c)
	if s.Windows == nil || c.Trigger != EntryDue || len(items) == 0 || !items[0].Ordered {
		return nil
	}

	if c.Channel.Standalone {
		return s.loadHeldInvitations(ctx, c, items[0])
	}

	if items[0].Important() {
		return nil
	}

	windows, err := s.Windows.Live(ctx, c.UserID)
	c.followsOthers = slices.ContainsFunc(windows, func(w *digests.LiveWindow) bool {
		return w.InOrder && w.Channel == c.Channel.Name
	})

	return err
}

// overtakesHeld reports whether v would go out before the invitations that paused days hold, and can wait for them
// without expiring.
func (c *Candidate) overtakesHeld(v *Verdict) bool {
	if c.heldInvitations.Closes == 0 {
		return false
	}

	released := time.UnixMilli(c.heldInvitations.Closes)
	own := latest(time.UnixMilli(v.Lane.Closes), v.Recipient.now().Add(v.Lane.Length))

	return own.Before(released) && v.ends.After(v.sendTimeAfterPause(released).Add(expiryMargin))
}

// loadHeldInvitations sets c.heldInvitations. What paused days have held goes out only at the user's digest time on the
// next day, so an invitation that is due earlier on that day could overtake it.
func (s *FactLoader) loadHeldInvitations(ctx context.Context, c *Candidate, it *Item) error {
	r := it.asOf(latest(it.Recipient.now(), c.dueAt)).Recipient // a forecast asks before the entry is due

	hour := r.Choice.AfterPausedDays(r.Zone(), time.Time{})
	if hour.IsZero() || it.ignoresPause(c.items) {
		return nil
	}

	// The held notifications move from the second lane to the first when the paused days end.
	lane := digests.Lane{Workspace: c.workspace, Hour: hour, Closes: r.InZone(hour).UnixMilli()}
	duringPause := digests.Lane{Workspace: c.workspace, Pause: digests.UntilEnd}

	windows, err := s.Windows.Live(ctx, c.UserID)
	if err != nil {
		return err
	}

	for _, w := range windows {
		if !w.Accepts(c.Channel.Name, lane, r.now()) && !w.Accepts(c.Channel.Name, duringPause, r.now()) {
			continue
		}

		members, err := s.Windows.Members(ctx, w.Window)
		if err != nil {
			return err
		}

		held, err := s.WindowCandidates(ctx, c.DecisionScope, members, nil)
		if err != nil {
			return err
		}

		for _, other := range neededItems(held...) {
			other.Recipient = r
			if other.Ordered && other.WaitedForPausedDays(hour) {
				c.heldInvitations = lane
			}
		}
	}

	return nil
}

// holdBehindFlooded takes the verdicts of a window in the lane digests.InOrder. If the flood limit holds an invitation,
// it makes the workspace's later invitations wait too, unless they are exempt from the limit. They may have another
// kind, which the limit counts separately.
func holdBehindFlooded(verdicts []*Verdict) {
	oldest := map[string]*Verdict{}

	for _, v := range verdicts {
		held := oldest[v.Labels.Workspace]
		if v.Flooded && notify.HasInvitation(v.Frame) && (held == nil || v.ID < held.ID) {
			oldest[v.Labels.Workspace] = v
		}
	}

	for _, v := range verdicts {
		held := oldest[v.Labels.Workspace]
		follows := held != nil && v.ID > held.ID && notify.HasInvitation(v.Frame)

		if follows && v.Action == delivery.Send && v.FloodKey != "" {
			v.Decision = held.Decision
			v.Lane = held.Lane
			v.Flooded = true
		}
	}
}

// nextInSequence takes the verdicts of a window that sends one message at a time, and returns the oldest one that may
// be sent now. It returns nil if all of them must wait. In the sequence of one digest, an urgent invitation takes the
// earlier ones with it, as an urgent notification does with the rest of its digest.
func nextInSequence(verdicts []*Verdict, ofDigest bool) (next *Verdict) {
	for _, v := range verdicts {
		if v.Action == delivery.Send && (next == nil || v.ID < next.ID) {
			next = v
		}
	}

	for _, v := range verdicts {
		if ofDigest && next != nil && v.ID < next.ID && notify.HasInvitation(v.Frame) && notify.HasInvitation(next.Frame) {
			next = v
		}
	}

	return next
}

// retryIn returns for how long the message must still wait after a failed attempt, or 0.
func (v *Verdict) retryIn(now time.Time) time.Duration {
	d, _ := waitingRecord(v.Receipt, v.Channel.Name)

	return max(0, time.UnixMilli(d.RetryAt).Sub(now))
}
