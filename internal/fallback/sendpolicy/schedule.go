package sendpolicy

import (
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// If a user has chosen an email schedule, it replaces the fallback's own digest. Daily and weekly email joins a digest
// window that closes at a fixed hour in the user's time zone. With an interval, the window closes that long after its
// first notification has joined.

// applyDigest changes v to wait in a digest window if the fallback asks for a digest, or the user has chosen an email
// schedule. It acts only when the queue entry first becomes due.
func (c *Candidate) applyDigest(v *Verdict, due *Item, urgency notify.Urgency) {
	if c.Trigger != EntryDue {
		return
	}

	schedule := due.scheduleWith(urgency)
	digest := c.Entry.Digest

	// A digest window does not close during quiet hours. So a window of one second is enough to collect all messages
	// until the quiet hours end.
	if digest == 0 && c.Channel.QuietDigest && v.Reason == delivery.QuietHours && !due.Alone {
		digest = time.Second
	}

	if schedule == recipients.Immediate || (schedule == "" && digest == 0) {
		return
	}

	v.Decision = delivery.Decision{Action: delivery.Wait, Reason: InDigest}
	v.Lane = digests.Lane{Workspace: c.workspace, Interval: recipients.IntervalOf(schedule), Length: digest}
	wait := v.Lane.Interval

	switch {
	case v.Lane.Interval > 0:
		v.Lane.Length = v.Lane.Interval
	case schedule != "":
		v.Lane.Hour = due.nextDigest(schedule)
		v.Until = recipients.InZone(v.Lane.Hour, due.Recipient.Zone())
		v.Lane.Closes = v.Until.UnixMilli()
		wait = v.Until.Sub(due.Recipient.now())
	case c.Entry.DigestBy != "" && c.Channel.Scheduled:
		v.Lane.Resource = due.Labels.Thing()
	}

	// An email-only notification would be lost if it expired before the schedule sends it. In that case it joins an
	// ordinary digest window, which closes shortly before the notification expires.
	if schedule != "" && notify.NoBell(due.Frame) && !due.ends.IsZero() {
		if longest := due.longestDelay(wait, due.ends); longest < wait {
			v.Lane = digests.Lane{Workspace: c.workspace, Length: max(time.Second, longest.Truncate(time.Second))}
			v.Until = time.Time{}
		}
	}
}

// nextDigest returns the wall-clock time of the next daily or weekly digest, in the form of digests.Lane.Hour.
func (it *Item) nextDigest(schedule string) time.Time {
	return it.Recipient.Choice.NextDigest(schedule, it.Recipient.Zone(), it.ends)
}

// Schedule returns the email schedule that the user has chosen for the item. It is "" if the fallback's timing applies.
func (it *Item) Schedule() string { return it.scheduleWith(it.Urgency) }

func (it *Item) scheduleWith(urgency notify.Urgency) string {
	if !it.Channel.Scheduled || it.Recipient == nil {
		return ""
	}

	return it.Recipient.Choice.ScheduleFor(it.Labels, urgency, it.Recipient.Retention)
}

// schedulePeriod returns the longest time for which the user's schedule makes the item wait, or 0.
func (it *Item) schedulePeriod() time.Duration { return recipients.PeriodOf(it.Schedule()) }
