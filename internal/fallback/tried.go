package fallback

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/delivery/followup"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/notify/via"
)

// This file takes what a channel learns after its Send has returned.

// Attempt is what became of a message of a queued channel. A webhook.Attempt converts to it.
type Attempt struct {
	UserID, ID string // ID is the message's EventID
	Status     int    // of the receiver's response; 0 without one
	Sent       bool   // the receiver has the message
	GivenUp    bool   // there is no further attempt

	Listed string // if a digest has only counted some notifications: the ids of the others, with spaces between them

	Dropped bool // with GivenUp: the cause is that the channel's queue was full
}

// Tried records an attempt of a queued channel in the notification's receipt. It ignores attempts
// without an EventID. While Redis is down it waits, until ctx ends.
func (f *Fallback) Tried(ctx context.Context, channel string, a Attempt) {
	d := inbox.Record{Delivery: inbox.Delivery{Outcome: inbox.DeliveryWaiting, Status: a.Status}}
	switch {
	case a.Sent:
		d.Outcome = inbox.DeliverySent
	case a.GivenUp && a.Status == http.StatusRequestEntityTooLarge:
		d.Outcome = inbox.DeliveryRefused
	case a.GivenUp:
		d.Outcome = inbox.DeliveryGivenUp
	case a.Status == 0:
		d.Detail = "no response"
	}

	head, _ := delivery.ParseEventID(a.ID)
	if leftOut, _ := f.dropped.Get(headKey(channel, a.UserID, a.ID, head)); leftOut {
		d.Detail = sendpolicy.ForEarlierEvents
	}
	if a.Dropped {
		d.Detail = delivery.QueueFull
	}

	// A channel gives up under the ID that it has stored, although its last attempt had a replacement.
	if newest, ok := f.followed.Get(headKey(channel, a.UserID, a.ID, 0)); ok {
		a.ID = newest
	}

	if id, ok := delivery.ParseEventID(a.ID); ok {
		f.report(ctx, channel, a.UserID, id, delivery.ResendOf(a.ID), d, nil)
	} else if id, ok := delivery.ParseDigestID(a.ID); ok {
		members := f.membersOf(ctx, digests.Window{UserID: a.UserID, Channel: channel, ID: id}, d, inbox.DeliveryWaiting)
		ids := slices.Collect(maps.Keys(members))
		message := messageOf(ids...)

		for _, member := range ids {
			n := members[member]
			own := d
			if a.Sent && n.isItem && a.Listed != "" && !slices.Contains(strings.Fields(a.Listed), fmt.Sprint(int64(member))) { // a replaced one is listed under another id
				own.Detail = delivery.OnlyCounted
			}
			if leftOut, _ := f.dropped.Get(headKey(channel, a.UserID, a.ID, member)); leftOut {
				own.Detail = sendpolicy.ForEarlierEvents
			}

			f.report(ctx, channel, a.UserID, member, n.resend, own, message)
		}
	}
}

// Undelivered records that a message has failed after a service had accepted it. If it was a digest, id is its newest
// notification, and the others are corrected too. While Redis is down it waits, until ctx ends.
func (f *Fallback) Undelivered(ctx context.Context, channel, userID string, id notify.ID, o delivery.Outcome) {
	d := inbox.Record{Delivery: deliveryOf(o), Address: o.Address}

	var sent inbox.Delivery
	w := digests.Window{UserID: userID, Channel: channel}
	f.warnUnrecorded(followup.UntilStored(ctx, func() error {
		g, err := f.boxes.Group(ctx, userID, id)
		if err != nil {
			return err
		}

		event := g.Event(id)
		if event != nil {
			sent, _ = recordOf(event.Notification, channel, d.Subscription)
		}

		if event != nil && event.Listed(channel) { // the window may know only the group's item
			w.ID = event.Window(channel)
			return nil
		}

		w.ID, _, err = f.windows.WindowOf(ctx, userID, channel, id)
		return err
	}))

	ids := append([]notify.ID{id}, f.sentWith(ctx, w, id, sent, d)...)
	message := messageOf(slices.Clone(ids)...)

	for _, member := range ids {
		f.report(ctx, channel, userID, member, 0, d, message)
	}
}

// sentWith returns the other notifications of the digest in which a notification was sent, if it was in one. sent is its
// record of that.
func (f *Fallback) sentWith(ctx context.Context, w digests.Window, id notify.ID, sent inbox.Delivery, d inbox.Record) []notify.ID {
	if w.ID == 0 {
		return nil
	}

	// All that an e-mail lists have the time of its attempt, so another time is that of a resend.
	dated := via.Of(w.Channel).StoredAddress && sent.Outcome == inbox.DeliverySent
	members := f.membersOf(ctx, w, d, inbox.DeliverySent)
	delete(members, id)

	var anyEarlier, anySame bool
	for member, n := range members {
		switch {
		case !dated || n.at == 0:
		case n.at == sent.At:
			anySame = true
		default:
			anyEarlier = anyEarlier || n.at < sent.At
			delete(members, member)
		}
	}

	if anyEarlier && !anySame { // what has failed is a resend that followed the digest
		return nil
	}

	return slices.Collect(maps.Keys(members))
}

// knownItem returns an item that has no facts, for a record or a marker.
func knownItem(ch *channel, userID string, id notify.ID, resend int64) *sendpolicy.Item {
	return &sendpolicy.Item{ID: id, Resend: resend, Facts: delivery.Facts{UserID: userID, Channel: ch.Spec}}
}

func (f *Fallback) report(ctx context.Context, channel, userID string, id notify.ID, resend int64, d inbox.Record, message *history.Message) {
	ch := named(f.channels, channel)
	if ch == nil {
		return
	}

	it := knownItem(ch, userID, id, resend)
	if d.Outcome != inbox.DeliverySent {
		n, _, _ := f.boxes.Notification(ctx, userID, id) // the failure is recorded even without it
		it.Labels = notify.LabelsOf(n.JSON)
		d.UnlessSeen = sendpolicy.StoredUnless(n, channel) == notify.FallbackSeen
	}

	f.record(ctx, []*sendpolicy.Verdict{{Item: it}}, outcome{report: &d, message: message})
}

// listed is a notification with which a digest was sent. It is zero for a group's replaced event.
type listed struct {
	isItem bool  // of the inbox, still
	at     int64 // of its record
	resend int64 // as in sendpolicy.Item
}

// membersOf returns what a digest has listed. before is the outcome that those have until d is recorded.
func (f *Fallback) membersOf(ctx context.Context, w digests.Window, d inbox.Record, before inbox.DeliveryOutcome) map[notify.ID]listed {
	ids := map[notify.ID]listed{}

	f.warnUnrecorded(followup.UntilStored(ctx, func() error {
		members, err := f.windows.Members(ctx, w)
		for i := 0; i < len(members) && err == nil; i++ {
			err = f.addListed(ctx, ids, w, members[i], d, before)
		}

		return err
	}))

	// The receipt of what is gone or replaced no longer changes, so it does not show that Refresh has left it out.
	maps.DeleteFunc(ids, func(id notify.ID, n listed) bool {
		_, dropped := f.dropped.Get(droppedKey(w.Channel, w.UserID, id))
		return dropped && !n.isItem
	})

	return ids
}

// addListed adds a member if its receipt shows that the digest has listed it. A replaced event has no receipt, so its
// group tells.
func (f *Fallback) addListed(ctx context.Context, ids map[notify.ID]listed, w digests.Window, m digests.Member, d inbox.Record, before inbox.DeliveryOutcome) error {
	if m.Origin() != 0 {
		g, err := f.boxes.Group(ctx, w.UserID, m.Origin())
		if err != nil {
			return err
		}

		// The result may arrive before the sender has marked the group's events as listed. They share the outcome of the
		// event that has headed them, which is no member if it came while the window closed.
		window, head := g.Plans.LastSent(digestHeadChannel(w.Channel))
		if window == w.ID {
			n, _, err := f.boxes.Remains(ctx, w.UserID, head, time.Now())
			if err != nil {
				return err
			}

			r, recorded := recordOf(n, w.Channel, d.Subscription)
			if !recorded || r.Outcome == before { // it has no record if an event replaced it while the digest was made
				ids[head] = listed{isItem: head == g.ID, at: r.At}
			}
		}

		event := sendpolicy.NewestListed(g, w.Channel, w.ID)
		r, _ := recordOf(g.Notification, w.Channel, d.Subscription)

		switch {
		case event == nil:
		case event.ReceiptID != g.ID:
			ids[event.ReceiptID] = listed{}
		case r.Outcome == before: // it is no member if it came while the window closed
			ids[g.ID] = listed{isItem: true, at: r.At}
		}
	}

	n, found, err := f.boxes.Notification(ctx, w.UserID, m.ID)
	if err == nil && !found && d.Outcome != inbox.DeliveryGivenUp {
		n, _, err = f.boxes.Remains(ctx, w.UserID, m.ID, time.Now())
	}

	entry, _ := sendpolicy.ParseEntry(m.Code)
	r, ok := recordOf(n, w.Channel, d.Subscription)

	// While a resend waits for its first attempt, the receipt still has the earlier outcome.
	awaitsResend := before == inbox.DeliveryWaiting && r.At < entry.Resend && !n.Read

	if ok && (r.Outcome == before || awaitsResend) {
		ids[m.ID] = listed{isItem: found, at: r.At, resend: entry.Resend}
	}

	return err
}
