package fallback

import (
	"context"
	"slices"

	"herald/broker"
	"herald/internal/delayed"
	"herald/internal/inbox"
	"herald/internal/recipients"
	"herald/notify"
)

// preferring is an Inbox with stored preferences, as broker.Broker is.
type preferring interface{ Preferences() *recipients.Store }

var _ preferring = (*broker.Broker)(nil)

// The outcomes of a receipt for a channel on which stored preferences let nothing be sent.
const (
	deliveryMuted     inbox.DeliveryOutcome = "muted"
	deliveryTurnedOff inbox.DeliveryOutcome = "turned_off"
	deliveryQuiet     inbox.DeliveryOutcome = "quiet" // it was postponed; the attempts have their own records
)

// obey takes from what a user needs what the stored preferences rule out, and records why. While those
// cannot be read nothing is sent, and all channels are returned for later.
func (f *Fallback) obey(ctx context.Context, e delayed.Entry, c check, need *needs) (later []retry) {
	stored, ok := f.d.Inbox.(preferring)
	if !ok || len(need.channels) == 0 {
		return nil
	}
	var choice recipients.Choice
	read := func() error {
		choices, errs := stored.Preferences().ReadEach(ctx, []string{e.UserID})
		choice = choices[0]
		return errs[0]
	}
	err := read()
	if err != nil && anyInLine(need.channels) { // the user's later messages must not overtake it
		err = f.persist(ctx, read)
	}
	d := notify.Draft{Kind: notify.KindOf(need.JSON), Urgency: c.urgency}
	choice.Mark(&d)
	need.quiet = need.quiet || d.Quiet
	need.channels = slices.DeleteFunc(need.channels, func(ch *channel) bool {
		switch {
		case err != nil:
			later = append(later, f.failed(c, ch, err).later...)
		case d.Skip != 0:
			f.withhold(ctx, e, c, ch, need, deliveryMuted)
		case !choice.Allows(d.Kind, ch.Name):
			f.withhold(ctx, e, c, ch, need, deliveryTurnedOff)
		default:
			if d.Quiet && ch.Personal && c.only == "" && !slices.ContainsFunc(need.Deliveries, ch.postponed) {
				f.record(ctx, e.UserID, c.id, ch.Name, ch.forAll(deliveryQuiet))
			}
			return false
		}
		return true
	})
	return later
}

func (ch *channel) postponed(d inbox.Delivery) bool {
	return d.Channel == ch.Name && d.Outcome == deliveryQuiet
}

// forAll returns the record of an outcome for all of a channel's receivers. It names the channel, so a 0.2.0
// node skips it.
func (ch *channel) forAll(outcome inbox.DeliveryOutcome) inbox.Delivery {
	d := inbox.Delivery{Channel: ch.Name, Outcome: outcome}
	if !ch.Queued { // clients expect both fields in each browser's record
		d.Subscription, d.Host = "*", "*"
	}
	return d
}

// withhold ends a fallback on one channel, or for the one receiver that was still waiting.
func (f *Fallback) withhold(ctx context.Context, e delayed.Entry, c check, ch *channel, need *needs, why inbox.DeliveryOutcome) {
	d := ch.forAll(why)
	if waiting, ok := ch.waiting(c.only, need.Notification); ok && waiting.Outcome == inbox.DeliveryWaiting {
		d = waiting
	}
	d.Outcome, need.cancelled = why, true
	f.record(ctx, e.UserID, c.id, ch.Name, d)
}
