package verdict

import (
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/store/digests"
	"herald/internal/store/recipients"
	"herald/notify"
)

// A reader's schedule replaces the digest of a fallback's e-mail. A daily or weekly digest is a window whose lane has
// an hour on the reader's own clock.

// applyDigest makes a message that has just come due wait in a window, if the fallback or the reader wants that.
func (c *Case) applyDigest(v *Verdict, due *Item, urgency notify.Urgency) {
	if c.Trigger != EntryDue {
		return
	}

	schedule := due.scheduleWith(urgency)
	digest := c.Entry.Digest

	// A window stays open for as long as quiet hours hold it, so the shortest one collects all that they hold.
	if digest == 0 && c.Channel.QuietDigest && v.Reason == delivery.QuietHours {
		digest = time.Second
	}

	if schedule == recipients.Immediate || (schedule == "" && digest == 0) {
		return
	}

	v.Decision = delivery.Decision{Action: delivery.Wait, Reason: InDigest}
	v.Lane.Workspace = c.workspace
	v.Digest = digest

	if schedule != "" {
		v.Lane.Hour = due.nextDigest(schedule)
		v.Until = recipients.InZone(v.Lane.Hour, due.Reader.Zone())
		v.Lane.Closes = v.Until.UnixMilli()
	} else if c.Entry.DigestBy != "" && c.Channel.Scheduled {
		v.Lane.Thing = due.Labels.Thing()
	}

	// What is only an email would be lost if it expired, so it waits in an ordinary window for as long as it can.
	if schedule != "" && notify.NoBell(due.Frame) && !due.ends.IsZero() {
		wait := v.Until.Sub(due.Reader.now())

		if longest := due.longestDelay(wait, due.ends); longest < wait {
			v.Lane = digests.Lane{Workspace: c.workspace}
			v.Until = time.Time{}
			v.Digest = max(time.Second, longest.Truncate(time.Second))
		}
	}
}

// nextDigest returns a digests.Lane.Hour.
func (it *Item) nextDigest(schedule string) time.Time {
	return it.Reader.Choice.NextDigest(schedule, it.Reader.Zone(), it.ends)
}

// Schedule returns when the reader wants the item's e-mail, or "" for as it was published.
func (it *Item) Schedule() string { return it.scheduleWith(it.Urgency) }

func (it *Item) scheduleWith(urgency notify.Urgency) string {
	if !it.Channel.Scheduled || it.Reader == nil {
		return ""
	}

	return it.Reader.Choice.ScheduleFor(it.Labels, urgency, it.Reader.Retention)
}

// scheduleRank is the higher the longer the reader wants an item to wait, and -1 for no time.
func (it *Item) scheduleRank() int {
	return slices.Index([]string{recipients.Daily, recipients.Weekly}, it.Schedule())
}
