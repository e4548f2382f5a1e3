package fallback

import (
	"context"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/followup"
	"herald/internal/store/digests"
	"herald/internal/store/inbox"
	"herald/internal/verdict"
	"herald/notify"
)

// This file takes what a channel learns after its Send has returned.

// Attempt is what became of a message of a queued channel. A webhook.Attempt converts to it.
type Attempt struct {
	UserID, ID string // ID is the message's EventID
	Status     int    // of the receiver's response; 0 without one
	Sent       bool   // the receiver has the message
	GivenUp    bool   // there is no further attempt

	Listing *delivery.Listing // set if a digest has only counted some notifications
}

// Tried records an attempt of a queued channel in the notification's receipt. It ignores attempts
// without an EventID. While Redis is down it waits, until ctx ends.
func (f *Fallback) Tried(ctx context.Context, channel string, a Attempt) {
	d := inbox.Record{Delivery: inbox.Delivery{Outcome: inbox.DeliveryWaiting, Status: a.Status}}
	switch {
	case a.Sent:
		d.Outcome = inbox.DeliverySent
	case a.GivenUp:
		d.Outcome = inbox.DeliveryGivenUp
	case a.Status == 0:
		d.Detail = "no response"
	}

	if id, ok := delivery.ParseEventID(a.ID); ok {
		f.report(ctx, channel, a.UserID, id, delivery.ResendOf(a.ID), d)
	} else if id, ok := delivery.ParseDigestID(a.ID); ok {
		for member, isItem := range f.membersOf(ctx, digests.Window{UserID: a.UserID, Channel: channel, ID: id}, d, inbox.DeliveryWaiting) {
			own := d
			if a.Sent && isItem && a.Listing.OmitsItem(member) { // a replaced one is listed under another id
				own.Detail = delivery.OnlyCounted
			}

			f.report(ctx, channel, a.UserID, member, 0, own)
		}
	}
}

// Undelivered records that a message has failed after a service had accepted it. If it was a digest, id is its newest
// notification, and the others are corrected too. While Redis is down it waits, until ctx ends.
func (f *Fallback) Undelivered(ctx context.Context, channel, userID string, id notify.ID, o delivery.Outcome) {
	d := inbox.Record{Delivery: deliveryOf(o), Address: o.Address}
	f.report(ctx, channel, userID, id, 0, d)

	w := digests.Window{UserID: userID, Channel: channel}
	f.warnUnrecorded(followup.UntilStored(ctx, func() error {
		g, err := f.boxes.Group(ctx, userID, id)
		if err != nil {
			return err
		}

		if event := g.Event(id); event != nil && event.Listed(channel) { // the window may know only the group's item
			w.ID = event.Window(channel)
			return nil
		}

		w.ID, err = f.windows.WindowOf(ctx, userID, channel, id)
		return err
	}))

	if w.ID == 0 {
		return
	}

	for member := range f.membersOf(ctx, w, d, inbox.DeliverySent) {
		if member != id {
			f.report(ctx, channel, userID, member, 0, d)
		}
	}
}

// knownItem returns an item that has no facts, for a record or a marker.
func knownItem(ch *channel, userID string, id notify.ID, resend int64) *verdict.Item {
	return &verdict.Item{ID: id, Resend: resend, Facts: delivery.Facts{UserID: userID, Channel: ch.Spec}}
}

func (f *Fallback) report(ctx context.Context, channel, userID string, id notify.ID, resend int64, d inbox.Record) {
	ch := named(f.channels, channel)
	if ch == nil {
		return
	}

	it := knownItem(ch, userID, id, resend)
	if d.Attempted() && d.Outcome != inbox.DeliverySent {
		n, _, _ := f.boxes.Notification(ctx, userID, id) // the failure is recorded even without labels
		it.Labels = notify.LabelsOf(n.JSON)
	}

	f.record(ctx, []*verdict.Verdict{{Item: it}}, outcome{report: &d})
}

// membersOf returns the notifications with which a digest was sent, and whether each is still an item of the inbox.
// before is the outcome that they have until d is recorded.
func (f *Fallback) membersOf(ctx context.Context, w digests.Window, d inbox.Record, before inbox.DeliveryOutcome) map[notify.ID]bool {
	ids := map[notify.ID]bool{}

	f.warnUnrecorded(followup.UntilStored(ctx, func() error {
		members, err := f.windows.Members(ctx, w)
		for i := 0; i < len(members) && err == nil; i++ {
			err = f.addListed(ctx, ids, w, members[i], d, before)
		}

		return err
	}))

	return ids
}

// addListed adds a member if its receipt shows that the digest has listed it. A replaced event has no receipt, so its
// group tells.
func (f *Fallback) addListed(ctx context.Context, ids map[notify.ID]bool, w digests.Window, m digests.Member, d inbox.Record, before inbox.DeliveryOutcome) error {
	if m.Origin() != 0 {
		g, err := f.boxes.Group(ctx, w.UserID, m.Origin())
		if err != nil {
			return err
		}

		if event := verdict.NewestListed(g, w.Channel, w.ID); event != nil && event.ReceiptID != g.ID {
			ids[event.ReceiptID] = false
		}
	}

	n, found, err := f.boxes.Notification(ctx, w.UserID, m.ID)
	if err == nil && !found && d.Outcome != inbox.DeliveryGivenUp {
		n, err = f.remains(ctx, w.Channel, w.UserID, m.ID)
	}
	if r, ok := recordOf(n, w.Channel, d.Subscription); ok && r.Outcome == before {
		ids[m.ID] = found
	}

	return err
}

// remains returns the receipt of a member that is gone. That receipt no longer changes, so it still shows the member as
// listed after Refresh has left it out; remains returns nothing then.
func (f *Fallback) remains(ctx context.Context, channel, userID string, id notify.ID) (n inbox.Notification, err error) {
	_, dropped := f.dropped.Get(droppedKey(channel, userID, id))
	if !dropped {
		n, _, err = f.boxes.Remains(ctx, userID, id, time.Now())
	}
	return n, err
}
