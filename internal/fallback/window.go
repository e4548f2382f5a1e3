package fallback

import (
	"context"
	"errors"
	"slices"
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

	t.Closes = now.Add(retryPause).UnixMilli() // a timer with another time only adds the right one; see summary.load

	return f.addTimer(ctx, t)
}

// memberOf returns how the item of a verdict joins a window.
func memberOf(v *sendpolicy.Verdict, item notify.ID) (digests.Member, digests.Group) {
	var group digests.Group
	if v.Group != nil && v.Resend == 0 {
		content, _ := delivery.Message{Frame: v.Group.JSON}.Content() // without it the group is not followed
		group = digests.Group{Key: content.CollapseKey, Origin: v.Group.Plans.Origin}
	}

	entry := sendpolicy.QueueEntry{Fallback: v.Plan, Urgency: v.Urgency, Resend: v.Resend}
	if v.Waiter != nil {
		entry.Series = v.Waiter.Series
	}

	return digests.Member{ID: item, Code: entry.Code()}, group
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
		again, err = f.newSummary(e, ch, w.ID).closeWindow(ctx)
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
