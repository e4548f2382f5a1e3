package verdict

import (
	"cmp"
	"time"

	"herald/internal/base/duration"
	"herald/internal/delivery"
	"herald/internal/store/digests"
	"herald/internal/store/recipients"
	"herald/notify"
)

// A user's pause is one more digest window. Like the flood limit, it is asked when a message would go out. Whatever it
// holds is judged again when that window closes, and joins the next one if the pause has been extended.

const (
	// bodyLife is how long an email's body lasts at least, less a day for retries.
	bodyLife = 15 * duration.Day
	// retentionMargin is the time for an email's turn before the retention ends.
	retentionMargin = time.Hour
	// gatherTime is how long the members of several windows may take to gather in one after a pause.
	gatherTime = 2 * time.Second
)

// applyPause makes a message that would go out wait in a window, if the reader's pause holds it. due are its items.
func (c *Case) applyPause(v *Verdict, due ...*Item) {
	goesOut := v.Action == delivery.Send || v.Reason == delivery.QuietHours
	if !c.Channel.Scheduled || !goesOut || v.Reader == nil || v.Resend != 0 || v.Urgency == notify.UrgencyHigh {
		return
	}

	for _, it := range due {
		if it.lockedChannel {
			return
		}
	}

	reader := due[0].Reader
	lane := c.laneInPause(due[0])
	if lane.Closes == 0 {
		return
	}

	ends := time.UnixMilli(lane.Closes)
	for _, it := range due {
		if it.sentAfter(ends).After(it.lastMoment()) {
			lane = digests.Lane{Pause: digests.UntilExpiry, Closes: min(lane.Closes, it.release().UnixMilli())}
		}
	}

	mayWait := !reader.PauseEnd().IsZero() && time.UnixMilli(lane.Closes).After(reader.now().Add(time.Second))
	if lane.Pause == digests.UntilExpiry && !mayWait {
		return
	}

	v.Decision = delivery.Decision{Action: delivery.Wait, Reason: InDigest, By: delivery.User}
	v.Held = true
	v.Plan = c.Entry.Fallback
	v.Digest = time.Second
	v.Lane = lane
	v.Lane.Workspace = c.workspace
}

// laneInPause returns where an item waits if nothing expires first. Closes is 0 if it need not wait.
func (c *Case) laneInPause(it *Item) digests.Lane {
	r := it.Reader
	if !r.PauseEnd().IsZero() {
		return digests.Lane{Pause: digests.UntilEnd, Closes: r.PauseWindowEnd(digests.UntilEnd, false).UnixMilli()}
	}

	gathering := digests.Lane{Pause: digests.UntilEnd, Closes: r.now().Add(gatherTime).UnixMilli()}

	// A digest that closes as the pause ends is part of the pause's email.
	if c.Pause == digests.NoPause && !c.Hour.IsZero() && r.Choice.PauseEndsAt(r.InZone(c.Hour), r.Zone()) {
		return gathering
	}
	if c.Pause == digests.NoPause {
		return digests.Lane{}
	}

	if hour := r.Choice.AfterPausedDays(r.Zone(), it.published()); !hour.IsZero() {
		return digests.Lane{Hour: hour, Closes: r.InZone(hour).UnixMilli()}
	}

	// The pause has ended early, so what would have expired shares the email of the others after all.
	if c.Pause == digests.UntilExpiry {
		return gathering
	}

	return digests.Lane{}
}

// PauseWindowEnd returns when a window of the reader's pause closes at the latest. The window that closes with the pause
// waits for the members of others that close at the same time: a digest, or after an early end the pause's other windows.
func (r Reader) PauseWindowEnd(lane digests.PauseLane, hasOthers bool) time.Time {
	end := r.PauseEnd()
	if end.IsZero() {
		end = r.Choice.Now().Add(time.Second) // that clock has whole seconds
	}

	withOthers := hasOthers && end.Before(r.Choice.Now().Add(gatherTime))
	withDigest := end.In(r.Zone()).Format("15:04:05") == cmp.Or(r.Choice.DigestAt, recipients.DefaultDigestAt)+":00"
	if lane == digests.UntilEnd && (withOthers || withDigest) {
		return end.Add(gatherTime)
	}

	return end
}

// published returns when the item, or its event in a group, was published.
func (it *Item) published() time.Time { return time.UnixMilli(int64(it.key())) }

// sentAfter returns when an item goes out if its pause ends at a time. It may then wait for the hour that follows paused
// days, and for the end of quiet hours.
func (it *Item) sentAfter(end time.Time) time.Time {
	r := it.at(end).Reader
	if hour := r.Choice.AfterPausedDays(r.Zone(), it.published()); !hour.IsZero() {
		end = r.InZone(hour)
	}

	return latest(end, it.at(end).Reader.QuietUntil())
}

// lastMoment returns until when a pause may hold an item. A reminder may expire meanwhile, but not what is only an email.
func (it *Item) lastMoment() time.Time {
	published := it.published()
	life := it.Reader.Kept
	if body, _ := notify.EmailOf(it.Frame); body != "" || it.Event != nil { // a group's email may have an earlier event's
		life = min(life, bodyLife)
	}

	last := published.Add(life - min(retentionMargin, life/2))

	if expires, ok := notify.ExpiresAt(it.Frame); ok && notify.NoBell(it.Frame) {
		if beforeExpiry := expires.Add(-min(2*expiryMargin, expires.Sub(published)/2)); beforeExpiry.Before(last) {
			return beforeExpiry
		}
	}

	return last
}

// release returns when an item goes if the pause outlasts it. The time is rounded, so that the items of a long pause do
// not each get an email, and it comes before any quiet hours that would hold the item for too long.
func (it *Item) release() time.Time {
	last := it.lastMoment()
	life := last.Sub(it.published())

	for _, unit := range []time.Duration{duration.Day, time.Hour, time.Minute} {
		if life > 4*unit {
			last = last.Truncate(unit)
			break
		}
	}

	for last.After(it.Reader.now()) && it.at(last).Reader.QuietUntil().After(it.lastMoment()) {
		last = last.Add(-15 * time.Minute)
	}

	return last
}
