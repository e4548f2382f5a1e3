package fallback

import (
	"context"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/followup"
	"herald/internal/store/digests"
	"herald/internal/store/inbox"
	"herald/notify"
)

// This file takes what a channel learns after its Send has returned.

// Attempt is what became of a message of a queued channel. A webhook.Attempt converts to it.
type Attempt struct {
	UserID, ID string // ID is the message's EventID
	Status     int    // of the receiver's response; 0 without one
	Sent       bool   // the receiver has the message
	GivenUp    bool   // there is no further attempt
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
		f.reportOn(ctx, channel, &item{id: id, resend: delivery.ResendOf(a.ID), facts: delivery.Facts{UserID: a.UserID}}, d)
	} else if id, ok := delivery.ParseDigestID(a.ID); ok {
		f.reportMembers(ctx, channel, a.UserID, d, inbox.DeliveryWaiting, func() ([]digests.Member, error) {
			return f.windows.Members(ctx, digests.Window{UserID: a.UserID, Channel: channel, ID: id})
		})
	}
}

// Undelivered records that a message has failed after a service had accepted it. If it was a digest, id is its newest
// notification, and the others are corrected too. While Redis is down it waits, until ctx ends.
func (f *Fallback) Undelivered(ctx context.Context, channel, userID string, id notify.ID, o delivery.Outcome) {
	d := inbox.Record{Delivery: deliveryOf(o), Address: o.Address}
	f.report(ctx, channel, userID, id, d)
	f.reportMembers(ctx, channel, userID, d, inbox.DeliverySent, func() ([]digests.Member, error) {
		return f.windows.Companions(ctx, userID, channel, id)
	})
}

func (f *Fallback) report(ctx context.Context, channel, userID string, id notify.ID, d inbox.Record) {
	f.reportOn(ctx, channel, &item{id: id, facts: delivery.Facts{UserID: userID}}, d)
}

func (f *Fallback) reportOn(ctx context.Context, channel string, it *item, d inbox.Record) {
	it.ch = named(f.channels, channel)
	if it.ch == nil {
		return
	}

	if d.Attempted() && d.Outcome != inbox.DeliverySent {
		n, _, _ := f.boxes.Notification(ctx, it.facts.UserID, it.id) // the failure is recorded even without labels
		it.labels = notify.LabelsOf(n.JSON)
	}

	f.record(ctx, []*item{it}, outcome{report: &d})
}

// reportMembers is report for the members of a digest whose receipts show that it has listed them.
func (f *Fallback) reportMembers(ctx context.Context, channel, userID string, d inbox.Record, listed inbox.DeliveryOutcome, read func() ([]digests.Member, error)) {
	var ids []notify.ID
	err := followup.UntilStored(ctx, func() error {
		members, err := read()
		ids = nil
		for i := 0; i < len(members) && err == nil; i++ {
			var n inbox.Notification
			var found bool
			if n, found, err = f.boxes.Notification(ctx, userID, members[i].ID); err == nil && !found && d.Outcome != inbox.DeliveryGivenUp {
				n, err = f.remains(ctx, channel, userID, members[i].ID)
			}
			if r, ok := recordOf(n, channel, d.Subscription); ok && r.Outcome == listed {
				ids = append(ids, members[i].ID)
			}
		}
		return err
	})
	f.warnUnrecorded(err)
	for _, id := range ids {
		f.report(ctx, channel, userID, id, d)
	}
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
