package fallback

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/followup"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/notify/via"
)

// The recorder is in fallback because it needs the inbox, which no channel may import. A receipt is written at once
// and ends with its notification. The journal is written in the background, lasts for the retention, and feeds the
// list of failures. It has only a hash of each address.

// outcome is what became of a message, or has so far.
type outcome struct {
	delivery.Decision          // with Send there are attempts or a report
	receivers         []string // that it is about; see message

	attempts []delivery.Outcome
	failing  time.Duration // with attempts: see channel.failingTime
	began    time.Time     // with attempts
	report   *inbox.Record // what a channel has learned after its Send had returned

	message *history.Message // default: that of the recorded verdicts
}

// messageOf returns the message of some notifications, which is a digest if they are several. It sorts ids, newest first.
func messageOf(ids ...notify.ID) *history.Message {
	slices.Sort(ids)
	slices.Reverse(ids)
	ids = slices.Compact(ids)

	if len(ids) < 2 {
		return &history.Message{}
	}

	return &history.Message{Digest: ids}
}

// messageFor returns the message that has an item.
func (o outcome) messageFor(it *sendpolicy.Item) *history.Message {
	if it.Alone {
		return nil
	}

	return o.message
}

// accepted reports whether a receiver has got the message.
func (o outcome) accepted() bool {
	return slices.ContainsFunc(o.attempts, func(a delivery.Outcome) bool { return a.Result == delivery.Sent })
}

// The outcomes of receipts beside those of package inbox. Mutes and switches appear under their reasons.
const (
	deliveryQuiet     inbox.DeliveryOutcome = "quiet"              // it was postponed; the attempts have their own records
	deliveryCancelled inbox.DeliveryOutcome = sendpolicy.Cancelled // it was waiting, and is not needed any more
)

// record writes an outcome to the receipts, the user's journal and the counters. The verdicts are those of one message,
// or of one notification. It waits for Redis, so that no message leaves its queue without a record.
func (f *Fallback) record(ctx context.Context, verdicts []*sendpolicy.Verdict, o outcome) {
	if len(verdicts) == 0 || verdicts[0].ID == 0 {
		return
	}

	first := verdicts[0].Item
	defer f.count(f.channelOf(first), o) // last, so that whatever is counted has its receipt

	ended := f.advanceResend(ctx, first, o)
	if ended {
		defer f.removeResend(ctx, first)
	}

	if o.message == nil {
		shared := slices.DeleteFunc(slices.Clone(verdicts), func(v *sendpolicy.Verdict) bool { return v.Alone })
		o.message = messageOf(idsOf(shared)...)
	}

	var items []*sendpolicy.Item
	for _, v := range verdicts {
		f.noteAlsoShown(v, o)

		switch {
		case o.Reason == delivery.NoReceiver, o.Reason == delivery.GivenUp: // the group's other events get their own attempt
			items = append(items, slices.DeleteFunc(v.Items(), (*sendpolicy.Item).DueLater)...)
		case o.Action != delivery.Wait:
			items = append(items, v.Items()...)
		case !v.OnlyShown() || v.Channel.Queued: // the group itself tells which events wait
			items = append(items, v.Item)
		}
	}

	var noted []string // channels, which share a line of the journal
	for i, it := range items {
		list := o.deliveries(f.channelOf(it), it)
		for j, d := range list {
			// The lines of pushes and resends stay whole, because the timeline needs them to explain others.
			list[j].Compact = d.Outcome == inbox.DeliverySent && d.Detail == "" && d.Subscription == "" && it.Resend == 0
		}

		f.journal(it, o, list)
		lacksDevice := it.Channel.Several && o.report != nil && o.report.Subscription == "" // receipts list pushes by device
		if len(list) > 0 && !it.Replaced() && !lacksDevice {
			f.warnUnrecorded(followup.UntilStored(ctx, func() error { return f.boxes.Reached(ctx, it.UserID, it.ID, list...) }))
		}

		over := slices.ContainsFunc(o.receivers, func(receiver string) bool { return hasEnded(it, receiver) })
		untraced := it.Event != nil && it.Channel.Queued && o.Reason == delivery.Queued // its entry ends, and its receipt with the next event
		if (o.needsNote(list) || untraced) && !over && !it.OnlyShown() {
			noted = append(noted, it.Channel.Name)
		}
		if len(noted) > 0 && (i == len(items)-1 || items[i+1].ID != it.ID) {
			f.note(it, o, noted)
			noted = nil
		}
	}
}

// note writes a decision about some of an item's channels to the journal.
func (f *Fallback) note(it *sendpolicy.Item, o outcome, channels []string) {
	detail := string(o.By)

	if o.Reason == delivery.NoReceiver && notify.NoBell(it.Frame) {
		detail = sendpolicy.EmailOnlyNote

		if f.unaddressed.Allow() {
			f.log.Warn("an email-only notification was not sent, because its user has no email address",
				"kind", it.Kind, "advice", "store the address, and resend the notification from the failures page")
		}
	}

	f.past.Add(history.Event{
		At: recordTime(it), What: history.Channel, UserID: it.UserID, ID: it.ID, Ref: strings.Join(channels, "+"), Why: o.Reason, Detail: detail,
		Message: o.messageFor(it),
	})
}

func (f *Fallback) channelOf(it *sendpolicy.Item) *channel { return named(f.channels, it.Channel.Name) }

// noteAlsoShown lets a group's other events share what is reported later about a message that a channel has accepted.
func (f *Fallback) noteAlsoShown(v *sendpolicy.Verdict, o outcome) {
	if !o.accepted() || f.past == nil || f.past.Keep == nil {
		return
	}

	if line, ok := v.AlsoShownLine(time.UnixMilli(max(o.began.UnixMilli(), v.Resend+1))); ok {
		line.NoHurry = !v.Channel.Queued // the lines that say "sent" follow
		f.past.Keep(line)
	}
}

// recordSkipped records the reason of each of some verdicts.
func (f *Fallback) recordSkipped(ctx context.Context, skipped []*sendpolicy.Verdict, receivers []string) {
	for len(skipped) > 0 {
		decision := skipped[0].Decision

		var same []*sendpolicy.Verdict
		same, skipped = sendpolicy.Partition(skipped, func(v *sendpolicy.Verdict) bool { return v.Decision == decision })

		if decision.Reason != delivery.Stopped { // the repair has recorded a failure
			f.record(ctx, same, outcome{Decision: decision, receivers: receivers})
		}
	}
}

// count counts a message for each receiver that has accepted it, or once if all have refused it.
func (f *Fallback) count(ch *channel, o outcome) {
	anyRefused, allFailed := false, true
	for _, a := range o.attempts {
		if a.Result == delivery.Sent {
			f.counts[ch.Sent.Label].Add(1)
		}
		anyRefused = anyRefused || a.Result == delivery.Refused
		allFailed = allFailed && a.Result != delivery.Sent && !a.Result.Pending()
	}
	if anyRefused && allFailed {
		f.counts[refused].Add(1)
	}
	if o.Reason == delivery.GivenUp {
		ch.queue.GiveUp(1)
	}
}

// recorded are the results as receipts name them.
var recorded = map[delivery.Result]inbox.DeliveryOutcome{
	delivery.Sent: inbox.DeliverySent, delivery.Gone: inbox.DeliveryExpired,
	delivery.Retry: inbox.DeliveryWaiting, delivery.Pause: inbox.DeliveryWaiting, delivery.Refused: inbox.DeliveryRefused,
}

func deliveryOf(a delivery.Outcome) inbox.Delivery {
	return inbox.Delivery{Subscription: a.Receiver, Host: a.Host, Outcome: recorded[a.Result], Status: a.Status, Detail: a.Detail}
}

// deliveries returns what the outcome changes in an item's receipt.
func (o outcome) deliveries(ch *channel, it *sendpolicy.Item) (list []inbox.Delivery) {
	switch {
	case o.report != nil:
		list = append(list, o.report.Delivery)
	case o.Action != delivery.Send:
		for _, receiver := range o.receivers {
			if d := o.unsent(ch, it, receiver); d.Outcome != "" {
				list = append(list, d)
			}
		}
	}

	for _, a := range o.attempts {
		if it.Channel.Queued && a.Result == delivery.Sent { // a stored message is still waiting
			continue
		}
		d := deliveryOf(a)
		if a.Result == delivery.Sent && it.OnlyCounted(a.Listing) {
			d.Detail = delivery.OnlyCounted
		} else if a.Result == delivery.Sent && d.Detail == "" {
			d.Detail = it.Omission(a.Listing)
		}
		d.Paused = a.Result == delivery.Pause || a.Blameless
		if !d.Paused {
			d.RetryAt = time.Now().Add(a.RetryDelay(o.failing)).UnixMilli()
		}
		list = append(list, d)
	}

	for i := range list {
		d := &list[i]
		d.At = recordTime(it).UnixMilli()
		if d.Outcome == inbox.DeliverySent && it.Channel.StoredAddress && !o.began.IsZero() {
			d.At = max(o.began.UnixMilli(), it.Resend+1) // so a bounce is newer, even if it overtakes the server's reply
		}
		if via.Newer(it.Channel.Name) {
			d.Channel = it.Channel.Name
		}
		if d.Outcome != inbox.DeliveryWaiting {
			d.RetryAt = 0
			d.Paused = false
			d.UnlessSeen = false
		}
		if o.Action != delivery.Send || !d.Attempted() {
			d.YieldsFrom = yieldsFrom(it, d.Subscription)
		}
	}
	return list
}

// hasEnded reports whether the attempts for a receiver are over. A repeated timer or entry then has nothing to record.
func hasEnded(it *sendpolicy.Item, receiver string) bool {
	return it.Resend == 0 && slices.ContainsFunc(it.Receipt.Deliveries, func(d inbox.Delivery) bool {
		return d.Via() == it.Channel.Name && d.Attempted() && (receiver == "" || d.Subscription == receiver)
	})
}

// yieldsFrom covers an outcome that another timer or entry records after the item's receipt was read. Only a resend
// reopens a message that has ended, and a skip is reopened only by a decision that has seen it.
func yieldsFrom(it *sendpolicy.Item, receiver string) int64 {
	from := max(it.Resend, 1)
	for _, d := range it.Receipt.Deliveries {
		skipped := !d.Attempted() && d.Outcome != inbox.DeliveryWaiting && d.Outcome != deliveryQuiet
		if skipped && d.Via() == it.Channel.Name && d.Subscription == receiver {
			from = max(from, d.At+1)
		}
	}

	return from
}

// unsent returns a receiver's record after a decision to wait or skip. It has no outcome if nothing changes.
func (o outcome) unsent(ch *channel, it *sendpolicy.Item, receiver string) inbox.Delivery {
	d, known := recordOf(it.Receipt, ch.Name, receiver)
	waiting := known && d.Outcome == inbox.DeliveryWaiting
	withheld := o.Reason == delivery.TurnedOff || o.Reason == delivery.Muted && o.By != delivery.Backend
	switch {
	case hasEnded(it, receiver), it.Resend != 0 && o.preserves(d):
		return inbox.Delivery{}
	case o.Reason == delivery.Queued && ch.here && !ch.Several:
		return inbox.Delivery{Outcome: inbox.DeliveryWaiting, UnlessSeen: ch.Queued && it.UnlessSeen()}
	case o.Reason == delivery.QuietHours && receiver == "" && !slices.ContainsFunc(it.Receipt.Deliveries, ch.postponed):
		return ch.forAll(deliveryQuiet)
	case o.Action == delivery.Wait:
		return inbox.Delivery{}
	case o.Reason == delivery.NoReceiver && (known || ch.Queued) && !it.OnlyShown():
		return inbox.Delivery{Subscription: d.Subscription, Host: d.Host, Outcome: inbox.DeliveryExpired}
	case o.Reason == delivery.GivenUp && (known || ch.Queued):
		d.Outcome = inbox.DeliveryGivenUp
	case withheld && waiting:
		d.Outcome = inbox.DeliveryOutcome(o.Reason)
	case withheld && !it.OnlyShown():
		return ch.forAll(inbox.DeliveryOutcome(o.Reason))
	case waiting, notify.NoBell(it.Frame): // a full log must know that it has ended
		d.Outcome = deliveryCancelled
	default:
		return inbox.Delivery{}
	}

	if it.OnlyShown() && !d.Attempted() {
		d.Detail = sendpolicy.ForEarlierEvents
	}

	return d
}

// recordOf returns what a receipt has about a receiver.
func recordOf(n inbox.Notification, channel, receiver string) (_ inbox.Delivery, ok bool) {
	for _, d := range n.Deliveries {
		if d.Via() == channel && d.Subscription == receiver {
			return d, true
		}
	}
	return inbox.Delivery{}, false
}

func (ch *channel) postponed(d inbox.Delivery) bool {
	return d.Channel == ch.Name && d.Outcome == deliveryQuiet
}

// forAll returns the record of an outcome for all of a channel's receivers.
func (ch *channel) forAll(outcome inbox.DeliveryOutcome) inbox.Delivery {
	d := inbox.Delivery{Channel: ch.Name, Outcome: outcome}
	if !ch.Queued { // clients expect both fields in each browser's record
		d.Subscription, d.Host = "*", "*"
	}
	return d
}

// needsNote reports whether the decision says more than the records of its receivers.
func (o outcome) needsNote(list []inbox.Delivery) bool {
	switch o.Reason {
	case delivery.Queued, delivery.GivenUp, delivery.NoReceiver:
		explained := slices.ContainsFunc(list, func(d inbox.Delivery) bool { return d.Outcome != deliveryCancelled })

		return !explained && slices.Equal(o.receivers, everyReceiver)
	}
	return o.Action != delivery.Send
}

// journal keeps the ends of attempts for longer than the receipt lasts.
func (f *Fallback) journal(it *sendpolicy.Item, o outcome, list []inbox.Delivery) {
	for _, d := range list {
		if !d.Attempted() {
			continue
		}

		var r struct {
			inbox.Record
			notify.Labels // of a failure, which is listed even if its notification is gone
		}
		r.Delivery = d
		if d.Outcome != inbox.DeliverySent {
			r.Labels = it.Labels
		}
		if o.report != nil {
			r.Address = o.report.Address
		}
		if i := slices.IndexFunc(o.attempts, func(a delivery.Outcome) bool { return a.Receiver == d.Subscription }); i >= 0 {
			r.Address = o.attempts[i].Address
		}

		text, _ := json.Marshal(r) // strings and numbers cannot fail
		if d.Compact {
			text = []byte(r.Address + "\t" + d.Subscription)
		}

		f.past.Add(history.Event{
			At: time.UnixMilli(d.At), What: history.Outcome, UserID: it.UserID, ID: it.ID, Ref: it.Channel.Name, Why: string(d.Outcome), Detail: string(text),
			Message: o.messageFor(it),
			Resent:  it.Resend != 0,
			NoHurry: d.Outcome == inbox.DeliverySent && !it.Replaced() && f.channelOf(it).queue.HasBacklog(), // the receipt has it, and more will follow
		})
	}
}

func (f *Fallback) warnUnrecorded(err error) {
	if err != nil && f.failures.Allow() {
		f.log.Warn("the outcome of a fallback is not recorded", "error", err)
	}
}

// countUnsent counts a fallback that ends without a message on any channel.
func (f *Fallback) countUnsent(verdicts []*sendpolicy.Verdict) {
	excused := func(v *sendpolicy.Verdict) bool { return v.Met != "" || (v.Action == delivery.Skip && !v.Unserved) }

	if len(verdicts) == 0 || slices.ContainsFunc(verdicts, excused) {
		f.counts[needless].Add(1)
	} else {
		f.counts[unreached].Add(1)
	}
}

func (f *Fallback) countGivenUp(n int, whose ...any) {
	if total := f.counts[givenUp].Add(uint64(n)); f.failures.Allow() {
		f.log.Error("fallbacks have exhausted their retries, after a day of failures, or a week of waiting", append(whose, "total", total)...)
	}
}
