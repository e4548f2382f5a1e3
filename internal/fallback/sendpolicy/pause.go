package sendpolicy

import (
	"cmp"
	"math"
	"slices"
	"time"

	"herald/internal/base/duration"
	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// A user's pause holds email by putting it into a digest window that closes when the pause ends. The pause is checked
// at the moment when an email would be sent. When the window closes, the notifications in it are decided again, so they
// join a new window if the user has extended the pause. Other personal channels are skipped during a pause (see
// delivery.Decide).
//
// A pause may last longer than notifications are kept. So the window closes earlier if its oldest notification gets too
// old, or if it holds too many (see SummaryLimits). All that the pause holds is then sent, as one summary for each
// workspace.

const (
	// retentionMargin is the time that an email gets to pass through its queue before the retention ends.
	retentionMargin = time.Hour
	// mergeDelay is how long a pause's digest window stays open after the pause ends. Other digest windows that close
	// at that moment can merge into it, so that the user gets one email.
	mergeDelay = 2 * time.Second
)

// SummaryLimits say when the email that a user's pause holds is sent as a summary.
type SummaryLimits struct {
	Age   time.Duration // of the oldest notification
	Count int           // of the notifications in all of the user's workspaces
}

// SummaryLimits returns the current limits.
func (s *FactLoader) SummaryLimits() SummaryLimits {
	limits := SummaryLimits{Age: recipients.SummaryInterval(s.KeptFor()), Count: math.MaxInt}
	if s.LogLength != nil {
		limits.Count = max(1, s.LogLength()/2)
	}

	return limits
}

// applyPause changes v to wait in a digest window if the user's pause holds the email. The argument due holds the items
// that the email is being sent for. If one of them would be gone before that window closes, v gets a separate window
// that closes early enough.
func (c *Candidate) applyPause(v *Verdict, due ...*Item) {
	goesOut := v.Action == delivery.Send || v.Postpones()
	if !c.Channel.Scheduled || !goesOut || v.Recipient == nil || v.ignoresPause(due) || c.State.Summary {
		return
	}

	lane := c.laneInPause(due[0])
	if lane.Closes == 0 {
		return
	}

	recipient := due[0].Recipient
	isPaused := !recipient.PauseEnd().IsZero()
	soon := recipient.now().Add(time.Second)

	summaryAt := due[0].published().Add(recipients.SummaryInterval(recipient.Kept))
	if isPaused {
		lane.Closes = min(lane.Closes, latest(summaryAt, soon).UnixMilli())
	}

	ends := time.UnixMilli(lane.Closes)
	for _, it := range due {
		if it.sendTimeAfterPause(ends).After(it.holdDeadline()) {
			lane = digests.Lane{Pause: digests.UntilExpiry, Closes: min(lane.Closes, it.earlySendTime().UnixMilli())}
		}
	}

	v.overdue = isPaused && c.State.Pause == digests.UntilEnd && !summaryAt.After(soon)

	mayWait := isPaused && time.UnixMilli(lane.Closes).After(soon)
	if lane.Pause == digests.UntilExpiry && !mayWait {
		return
	}

	v.unheld = v.Decision
	v.Decision = delivery.Decision{Action: delivery.Wait, Reason: InDigest, By: delivery.User}
	v.HeldByPause = true
	v.Lane = lane
	v.Lane.Workspace = c.workspace
}

// isSummaryDue reports whether the user's pause has held one of the verdicts for so long that a summary is due.
func isSummaryDue(needed []*Verdict) bool {
	return slices.ContainsFunc(needed, func(v *Verdict) bool { return v.overdue })
}

func ignorePause(needed []*Verdict) {
	for _, v := range needed {
		if v.HeldByPause {
			v.Decision = v.unheld
			v.HeldByPause = false
		}
	}
}

// ContinueIn sets v.Lane to the digest window of a further email, because the email about a pause had no room for v.
// part is the number of emails that come before the further one.
func (v *Verdict) ContinueIn(part int) {
	v.Lane = digests.Lane{Workspace: v.workspace, Pause: digests.Continuation, Part: part, Closes: v.Recipient.now().UnixMilli()}
}

// laneInPause chooses the digest window in which an item waits during the user's pause, and returns the digests.Lane
// that selects this window. It does not consider that the item may expire first. The result's Closes is 0 if the item
// need not wait.
func (c *Candidate) laneInPause(it *Item) digests.Lane {
	r := it.Recipient
	if !r.PauseEnd().IsZero() {
		return digests.Lane{Pause: digests.UntilEnd, Closes: r.PauseWindowEnd(digests.UntilEnd, false).UnixMilli()}
	}

	gathering := digests.Lane{Pause: digests.UntilEnd, Closes: r.now().Add(mergeDelay).UnixMilli()}

	// If a daily or weekly digest is due just as the pause ends, merge it into the email that the pause has held.
	if c.State.Pause == digests.NoPause && !c.State.Hour.IsZero() && r.Choice.PauseEndsAt(r.InZone(c.State.Hour), r.Zone()) {
		return gathering
	}
	if c.State.Pause == digests.NoPause {
		return digests.Lane{}
	}

	if hour := r.Choice.AfterPausedDays(r.Zone(), it.published()); !hour.IsZero() {
		return digests.Lane{Hour: hour, Closes: r.InZone(hour).UnixMilli()}
	}

	// This item waited in a separate digest window, so that it would be sent before it expires. The pause is over now,
	// so it can go into the same email as the other held items.
	if c.State.Pause == digests.UntilExpiry {
		return gathering
	}

	return digests.Lane{}
}

// PauseWindowEnd returns the latest closing time of a digest window that holds email during the user's pause. That is
// normally the end of the pause.
//
// A pause has one main digest window (digests.UntilEnd), and may have others for items that expire sooner. The main
// window stays open for an extra mergeDelay in two cases, so that other windows can merge into it. One is that the
// pause ends at the user's daily or weekly digest time. The other is that the pause is ending now, and has other
// windows (hasOthers).
func (r Recipient) PauseWindowEnd(lane digests.PauseLane, hasOthers bool) time.Time {
	end := r.PauseEnd()
	if end.IsZero() {
		end = r.Choice.Now().Add(time.Second) // Choice.Now is rounded down to whole seconds
	}

	withOthers := hasOthers && end.Before(r.Choice.Now().Add(mergeDelay))
	withDigest := end.In(r.Zone()).Format("15:04:05") == cmp.Or(r.Choice.DigestAt, recipients.DefaultDigestAt)+":00"
	if lane == digests.UntilEnd && (withOthers || withDigest) {
		return end.Add(mergeDelay)
	}

	return end
}

// WaitedForPausedDays reports whether a daily or weekly digest, which is due at the wall-clock time hour, has the item
// only because the user's paused days have kept it from going out earlier.
func (it *Item) WaitedForPausedDays(hour time.Time) bool {
	// The extra part of the period allows for a change of the clocks, and for the fallback's own wait.
	period := it.schedulePeriod()
	previousDigest := it.Recipient.InZone(hour).Add(-period - period/24)

	return it.Recipient.Choice.FollowsPausedDay(hour) && it.published().Before(previousDigest)
}

// published returns when the item, or its event in a group, was published.
func (it *Item) published() time.Time { return time.UnixMilli(int64(it.publishID())) }

// sendTimeAfterPause returns when an item would be sent if the pause ends at end. If the user pauses email on certain
// days, the item then waits for the user's digest time. In any case, it waits for the end of quiet hours.
func (it *Item) sendTimeAfterPause(end time.Time) time.Time {
	r := it.asOf(end).Recipient
	if hour := r.Choice.AfterPausedDays(r.Zone(), it.published()); !hour.IsZero() {
		end = r.InZone(hour)
	}

	return latest(end, it.asOf(end).Recipient.QuietUntil())
}

// holdDeadline returns the latest time until which a pause may hold an item. The item must be sent before the retention
// ends. An email-only notification must also be sent before its ttl ends, whereas any other notification may expire
// during the pause.
func (it *Item) holdDeadline() time.Time {
	published := it.published()
	life := it.Recipient.Kept
	last := published.Add(life - min(retentionMargin, life/2))

	if expires, ok := notify.ExpiresAt(it.Frame); ok && notify.NoBell(it.Frame) {
		if beforeExpiry := expires.Add(-min(2*expiryMargin, expires.Sub(published)/2)); beforeExpiry.Before(last) {
			return beforeExpiry
		}
	}

	return last
}

// earlySendTime returns when to send an item whose holdDeadline comes before the end of the pause. The time is rounded
// down, so that items of similar age share an email. If quiet hours at that time would last beyond the deadline, the
// time is moved to before they begin.
func (it *Item) earlySendTime() time.Time {
	last := it.holdDeadline()
	life := last.Sub(it.published())

	for _, unit := range []time.Duration{duration.Day, time.Hour, time.Minute} {
		if life > 4*unit {
			last = last.Truncate(unit)
			break
		}
	}

	for last.After(it.Recipient.now()) && it.asOf(last).Recipient.QuietUntil().After(it.holdDeadline()) {
		last = last.Add(-15 * time.Minute)
	}

	return last
}
