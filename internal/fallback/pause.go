package fallback

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/fallback/sendpolicy"
)

// While a user has paused their email, their notifications wait in a digest window that closes when the pause ends (see
// package sendpolicy). If the user resumes earlier, that window is rescheduled to close earlier. The alarms that check
// a user's quiet hours (see quiet.go) also check for an early resume. That check is needed in two cases: no node was
// told that the user resumed, or the user resumed just before a notification joined the window.

// watchPause sets an alarm that calls shortenPauseWindows at the given time.
func (f *Fallback) watchPause(ctx context.Context, userID string, at time.Time) error {
	return f.postponed[delivery.MainPartition].setAlarm(ctx, userID, at, rand.Text()[:8])
}

// rescueAlarm is the text of an alarm that calls restoreTimers.
const rescueAlarm = "rescue"

// rescueDelay is the time between moving notifications to another digest window and the call of restoreTimers. It is
// long enough for the move to have either added the window's timer or failed.
const rescueDelay = time.Minute

func (f *Fallback) setRescueAlarm(ctx context.Context, userID string, now time.Time) error {
	return f.postponed[delivery.MainPartition].setAlarm(ctx, userID, now.Add(rescueDelay), rescueAlarm)
}

// restoreTimers makes sure that a user's long-running digest windows have the timers that close them. It adds the timer
// again for each window that is still open and that waits for a daily digest, a weekly digest, or the end of the user's
// email pause, or that keeps messages in order. The timer can be missing if a node crashed after it had moved
// notifications into the window, but before it added the timer.
func (f *Fallback) restoreTimers(ctx context.Context, userID string, now time.Time) error {
	windows, err := f.windows.Live(ctx, userID)

	for _, w := range windows {
		timer := timerOf(w.Window, w.State)

		switch {
		case !w.Open || (!timer.Scheduled && !w.InOrder):
		case now.Sub(time.UnixMilli(w.Closes)).Abs() < rescueDelay/2: // the window's timer may be running right now, so check again later
			err = errors.Join(err, f.setRescueAlarm(ctx, userID, now))
		default:
			err = errors.Join(err, f.addTimer(ctx, timer))
		}
	}

	return err
}

// rejoin moves notifications from this digest window to the windows that their verdicts' lanes select. Those windows
// hold email during the user's pause, continue the email about a pause, or keep messages in order.
func (s *summary) rejoin(ctx context.Context, verdicts []*sendpolicy.Verdict) error {
	if len(verdicts) == 0 {
		return nil
	}

	if err := s.f.setRescueAlarm(ctx, s.entry.UserID, nowOf(s.entry)); err != nil {
		return err
	}

	timers := map[digests.Window]digests.Timer{}
	for _, v := range verdicts {
		opener := unusedWindowID(nowOf(s.entry)) // the old window may already have the notification's ID
		member, group := memberOf(v, memberID(v))

		timer, err := s.f.windows.Rejoin(ctx, s.stored(), opener, member, group, v.Lane, sendpolicy.EventIDs(v.Due))
		if err != nil {
			return err
		}

		timers[timer.Window] = timer
	}

	// Add the timers last, so that a window which is already due does not close before all notifications have joined.
	for _, timer := range timers {
		if err := s.f.addTimer(ctx, timer); err != nil {
			return err
		}
	}

	return s.f.watchPause(ctx, s.entry.UserID, nowOf(s.entry).Add(time.Second))
}

// shortenPauseWindows reschedules the digest windows that wait for the end of a user's pause, if the user has shortened
// or ended the pause, or if a summary has become due sooner. It reports whether the user has any such windows.
func (f *Fallback) shortenPauseWindows(ctx context.Context, userID string) (found bool, _ error) {
	windows, err := f.windows.Live(ctx, userID)
	windows = slices.DeleteFunc(windows, func(w *digests.LiveWindow) bool { return w.Pause == digests.NoPause || !w.Open })
	if err != nil || len(windows) == 0 {
		return false, err
	}

	// Without the user's time zone, the end of their paused days is not known. The next alarm checks again.
	recipient, err := f.readRecipient(ctx, userID)
	if err != nil || (recipient.ZoneIsUnknown && len(recipient.Choice.PausedDays) > 0) {
		return true, err
	}

	summaryAt, isFull, err := f.findSummaries(ctx, windows)
	if err != nil {
		return true, err
	}

	choice := recipient.Choice
	soon := choice.Now().Add(2 * time.Second) // Choice.Now is rounded down to whole seconds

	for _, w := range windows {
		closes := recipient.PauseWindowEnd(w.Pause, len(windows) > 1)
		if at, ok := summaryAt[w]; ok && at.Before(closes) {
			closes = slices.MaxFunc([]time.Time{at, soon}, time.Time.Compare)
		}

		timer := timerOf(w.Window, w.State)
		var unmoved error

		switch {
		case isFull && w.Pause == digests.UntilEnd && !w.Summary:
			timer, unmoved = f.windows.MoveAsSummary(ctx, w.Window, soon)
		case closes.UnixMilli() < w.Closes:
			timer, unmoved = f.windows.Move(ctx, w.Window, closes, false)
		}
		err = errors.Join(err, unmoved)

		// Do not add a timer that is already due, because it may be running right now.
		if timer.Closes > choice.Now().UnixMilli() {
			err = errors.Join(err, f.addTimer(ctx, timer))
		}
	}

	return true, err
}

// leave moves notifications to other windows. If the pause still holds them, but another workspace's summary has marked
// this window since it was read, it releases them in their new window.
func (s *summary) leave(ctx context.Context, verdicts []*sendpolicy.Verdict) error {
	err := s.rejoin(ctx, verdicts)
	if err != nil || s.state.Pause != digests.UntilEnd || !verdicts[0].HeldByPause {
		return err
	}

	state, err := s.f.windows.State(ctx, s.stored())
	if err != nil || !state.Summary {
		return err
	}

	return s.releaseOtherWorkspaces(ctx)
}

// releaseOtherWorkspaces marks the other main windows of the user's pause as summaries, and makes them due. One of them
// may be closing right now, and hand its notifications to a new window. So sealed windows are marked too (see leave),
// and the windows are read again until all have the mark.
func (s *summary) releaseOtherWorkspaces(ctx context.Context) error {
	needsNoMark := func(w *digests.LiveWindow) bool {
		return w.Pause != digests.UntilEnd || w.Summary || w.Window == s.stored()
	}

	for {
		windows, err := s.f.windows.Live(ctx, s.entry.UserID)
		windows = slices.DeleteFunc(windows, needsNoMark)

		for _, w := range windows {
			timer, unmoved := s.f.windows.MoveAsSummary(ctx, w.Window, time.Time{})
			err = errors.Join(err, unmoved, s.f.addTimer(ctx, timer))
		}

		if err != nil { // a window may have been moved without getting its timer
			return errors.Join(err, s.f.setRescueAlarm(ctx, s.entry.UserID, nowOf(s.entry)))
		}

		if len(windows) == 0 {
			return nil
		}
	}
}

// findSummaries returns when each of a pause's main windows is due as a summary, by the age of its oldest notification.
// That time changes if the retention does. isFull reports whether they hold so many notifications that all are due now.
func (f *Fallback) findSummaries(ctx context.Context, windows []*digests.LiveWindow) (_ map[*digests.LiveWindow]time.Time, isFull bool, _ error) {
	limits := f.sources.SummaryLimits()
	summaryAt := map[*digests.LiveWindow]time.Time{}
	count := 0

	for _, w := range windows {
		if w.Pause != digests.UntilEnd || w.Summary {
			continue
		}

		members, err := f.windows.Members(ctx, w.Window)
		if err != nil {
			return nil, false, err
		}

		count += len(members)
		if len(members) > 0 {
			summaryAt[w] = time.UnixMilli(int64(members[len(members)-1].ID)).Add(limits.Age)
		}
	}

	return summaryAt, count >= limits.Count, nil
}
