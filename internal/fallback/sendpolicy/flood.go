package sendpolicy

import (
	"cmp"
	"context"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/notify"
)

// The flood limit caps how many messages a user gets in a period, and collects the excess in a digest. It is checked
// when a message is about to be sent, and not when its notification is published. It therefore also applies to the
// burst after a pause, a backlog or quiet hours, and it never counts a skipped message.

// FloodNote is the Detail of the record in a user's history that says that the flood limit has put a notification into
// a digest. That record's reason is delivery.Queued.
const FloodNote = "flood_limit"

// EmailOnlyNote is the Detail of the record in a user's history that says that an email-only notification was not sent
// because the user has no address. The user then gets nothing at all, so the notification appears on the failures page.
const EmailOnlyNote = "email_only"

// expiryMargin leaves time for sending a digest: the digest window closes this long before a notification in it
// expires. A short-lived notification gets a smaller margin.
const expiryMargin = time.Minute

// loadRecentMessages reads the user's recently sent messages, if the flood limit applies. All candidates share the
// result, so that a message that a forecast simulates for one candidate counts against the limit for the others.
func (s *FactLoader) loadRecentMessages(ctx context.Context, candidates []*Candidate) (err error) {
	var recent *sendcontrol.RecentMessages

	for _, c := range candidates {
		items := neededItems(c)
		if s.Flood == nil || !c.Channel.FloodLimited || len(items) == 0 {
			continue
		}

		// A notification that needs a message of its own meets the limit when it leaves its digest.
		leavesDigest := c.Trigger == WindowCloses && items[0].Alone
		if c.Trigger != EntryDue && c.Trigger != EntryTurn && !c.limited() && !leavesDigest {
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

// mayFlood reports whether the candidate could exceed the flood limit if the given number of other messages are sent
// first.
func (c *Candidate) mayFlood(others int) bool {
	return c.recent != nil && len(c.recent.SentAt)+others >= c.recent.Limit.N
}

// applyFloodLimit changes v to wait in a digest window if the user has reached the flood limit for the message's
// workspace and kind. Urgent messages are exempt, and so are kinds that the user cannot turn off on this channel.
func (c *Candidate) applyFloodLimit(v *Verdict, due *Item) {
	exempt := v.Urgency == notify.UrgencyHigh || isLocked(due) || slices.ContainsFunc(v.Ended, isLocked)
	joinsResourceWindow := v.Reason == InDigest && v.Lane.Resource.About != ""
	inSharedWindow := c.State.Closes != 0 && !c.limited()

	if c.recent == nil || exempt || inSharedWindow || (v.Action != delivery.Send && !joinsResourceWindow) {
		return
	}

	// A digest window has the ID of the notification that opened it. If that one gets a message of its own, the two
	// messages need different keys, or the limit would count them once.
	message := cmp.Or(c.Window, v.ID)
	if v.Alone {
		message = -v.ID
	}

	key := sendcontrol.MessageKeyOf(c.Channel, v.Source(), message)
	now := due.Recipient.now()

	// A fallback can ask for one digest per resource, but a user has separate digest windows for at most ten resources.
	// Notifications about further resources join the user's shared window, which is not checked against the flood limit
	// when it closes. So check now whether the limit will allow the message when its digest is due.
	if joinsResourceWindow && c.recent.Admits(key, now.Add(v.Lane.Length)) {
		return
	}

	v.FloodKey = key
	if !joinsResourceWindow && c.recent.Admits(key, now) {
		return
	}

	ends := due.ends
	for _, it := range v.Ended {
		if it.ends.Before(ends) {
			ends = it.ends
		}
	}

	// Items that did not fit into a digest continue in a follow-up digest, which the flood limit can postpone again and
	// again. Exempt the follow-up digest from the limit when one of its items is about to expire. Otherwise that item
	// might never be sent.
	delay := due.longestDelay(c.recent.Limit.Per, ends)
	if c.State.InSequence() && delay < min(expiryMargin, c.recent.Limit.Per) {
		v.FloodKey = ""
		return
	}

	v.Decision = delivery.Decision{Action: delivery.Wait, Reason: InDigest}
	v.Flooded = true
	v.Lane = digests.Lane{Workspace: c.workspace, Length: max(time.Second, delay.Truncate(time.Second))}
}

// FloodKeyOf returns the key under which the flood limit counts a message with these verdicts. It returns "" if any of
// them is exempt from the limit.
func FloodKeyOf(needed []*Verdict) (key sendcontrol.MessageKey) {
	for _, v := range needed {
		if v.FloodKey == "" {
			return ""
		}
		if !v.Flooded {
			key = cmp.Or(key, v.FloodKey)
		}
	}

	return key
}

// longestDelay returns how long the item can wait, up to limit, and still be sent before ends. It shortens the wait if
// the wait would end in quiet hours that hold the item until it expires.
func (it *Item) longestDelay(limit time.Duration, ends time.Time) time.Duration {
	now := it.Recipient.now()
	life := ends.Sub(now)
	delay := min(limit, life-min(expiryMargin, life/2))

	tooLate := func(delay time.Duration) bool {
		return it.asOf(now.Add(delay)).Recipient.QuietUntil().After(ends.Add(-expiryMargin))
	}

	for delay > 0 && (tooLate(delay) || tooLate(delay+expiryMargin)) {
		delay -= time.Minute
	}

	return delay
}
