package verdict

import (
	"cmp"
	"context"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/store/digests"
	"herald/internal/store/sending"
	"herald/notify"
)

// The flood limit is asked when an e-mail could go out, and not when it is published. So it also holds after a pause,
// a backlog or quiet hours, and counts nothing that was excused meanwhile.

// FloodNote is the detail of the note in a journal that says why a notification has joined a digest. Its reason is
// delivery.Queued.
const FloodNote = "flood_limit"

// EmailOnlyNote is the detail of the note that a user has no address, if the notification is only an email. Nothing then
// reaches the user, so the list of failures has it.
const EmailOnlyNote = "email_only"

// expiryMargin is the most time that a window leaves for its digest's turn, before an item expires.
const expiryMargin = time.Minute

// loadRecent gives all cases that the flood limit covers the same Recent, to which a forecast adds.
func (s *Sources) loadRecent(ctx context.Context, cases []*Case) (err error) {
	var recent *sending.Recent

	for _, c := range cases {
		single := c.Trigger == EntryDue || c.Trigger == EntryTurn || c.Limited
		if s.Flood == nil || !single || !c.Channel.FloodLimited || len(neededItems(c)) == 0 {
			continue
		}

		if recent == nil {
			recent, err = s.Flood.Recent(ctx, c.UserID)
		}
		if err != nil {
			return err
		}

		c.recent = recent
	}

	return nil
}

// mayFlood reports whether a case can be over the limit, if so many others go first.
func (c *Case) mayFlood(others int) bool {
	return c.recent != nil && len(c.recent.Emails)+others >= c.recent.Limit.N
}

// applyFloodLimit makes an e-mail that would go out wait in a window, if the reader has had enough of its flow.
func (c *Case) applyFloodLimit(v *Verdict, due *Item) {
	isLocked := func(it *Item) bool { return it.lockedChannel }
	exempt := v.Urgency == notify.UrgencyHigh || isLocked(due) || slices.ContainsFunc(v.Ended, isLocked)
	joinsThing := v.Reason == InDigest && v.Lane.Thing.About != ""
	if c.recent == nil || exempt || (v.Action != delivery.Send && !joinsThing) {
		return
	}

	email := sending.EmailOf(c.Channel, v.Flow(), cmp.Or(c.Window, v.ID))
	now := due.Reader.now()

	// Only ten resources get windows of their own. Any further one would join the ordinary window, and its short digest
	// would send that past the limit, so the limit is checked before it joins.
	if joinsThing && c.recent.Admits(email, now.Add(v.Digest)) {
		return
	}

	v.Counted = email
	if !joinsThing && c.recent.Admits(email, now) {
		return
	}

	ends := due.ends
	for _, it := range v.Ended {
		if it.ends.Before(ends) {
			ends = it.ends
		}
	}

	// A continued digest meets the limit again after every wait, so it must pass before the item expires.
	delay := due.longestDelay(c.recent.Limit.Per, ends)
	if c.Continued && delay < min(expiryMargin, c.recent.Limit.Per) {
		v.Counted = ""
		return
	}

	v.Decision = delivery.Decision{Action: delivery.Wait, Reason: InDigest}
	v.Flooded = true
	v.Lane = digests.Lane{Workspace: c.workspace}
	v.Digest = max(time.Second, delay.Truncate(time.Second))
}

// CountedAs returns what the flood limit counts for a message with these verdicts, or "" if one of them is exempt.
func CountedAs(needed []*Verdict) (email sending.Email) {
	for _, v := range needed {
		if v.Counted == "" {
			return ""
		}
		if !v.Flooded {
			email = cmp.Or(email, v.Counted)
		}
	}

	return email
}

// longestDelay returns how long a message that could go now may wait, up to a limit, and still go before it ends.
// Quiet hours may begin meanwhile, and outlast it.
func (it *Item) longestDelay(limit time.Duration, ends time.Time) time.Duration {
	now := it.Reader.now()
	life := ends.Sub(now)
	delay := min(limit, life-min(expiryMargin, life/2))

	tooLate := func(delay time.Duration) bool {
		return it.at(now.Add(delay)).Reader.QuietUntil().After(ends.Add(-expiryMargin))
	}

	for delay > 0 && (tooLate(delay) || tooLate(delay+expiryMargin)) {
		delay -= time.Minute
	}

	return delay
}
