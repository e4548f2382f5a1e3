package publishing

import (
	"slices"

	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/patterns/idempotent"
)

// FallbackOf returns the fallback (the plan for sending a notification by email, push or another channel) that the
// draft would get if it were published now. It returns nil if there is none.
func (p *Publisher) FallbackOf(d *notify.Draft) *notify.Fallback {
	return d.FallbackUnder(p.Fallbacks)
}

func hasStepsOrCustomChannel(item *notify.BatchItem) bool {
	f := item.Fallback
	if item.Err != nil || f == nil {
		return false
	}

	return len(f.Later) > 0 || slices.ContainsFunc(f.Channels(), via.IsCustom)
}

// hasBookingFields reports whether an item has a field that release 0.11.0 rejects.
func hasBookingFields(item *notify.BatchItem) bool {
	return hasFilesOrReplyList(item) || (item.Err == nil && item.ScheduleKey != "")
}

// markBatch adjusts the idempotency fingerprint of a batch that has items which an older release rejects. That release
// publishes only the batch's other items, so a retry on a newer node must not be taken for the same request.
//
// The marks must match the marks of release 0.12.0, because a retry may reach a node of either release.
func (r *Request) markBatch() {
	if !r.Batch || r.Idempotency.Key == "" {
		return
	}

	if r.has(hasStepsOrCustomChannel) {
		r.Idempotency.Print = idempotent.Fingerprint("steps", []byte(r.Idempotency.Print))
	}
	if r.has(hasBookingFields) {
		r.Idempotency.Print = idempotent.Fingerprint("bookings", []byte(r.Idempotency.Print))
	}
}
