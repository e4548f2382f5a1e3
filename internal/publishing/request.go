package publishing

import (
	"slices"
	"time"

	"herald/internal/base/input"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/publishing/schedule"
)

// Request is what a publisher sent: one notification or a batch.
type Request struct {
	Items       []notify.BatchItem // Check sets the Err of those that it refuses in a batch
	Batch       bool               // a mistake in an item refuses only that item
	TraceParent string             // W3C trace context of all items; "" if none
	Span        string             // traceparent of the span of this request; "" if it is not traced
	Refused     error              // why the request is refused; it costs nothing then
	Idempotency broker.Idempotency // without a Key, Publish may generate one
	Body        []byte             // set if the request has no idempotency key; identifies its retries (retry.go)
	// Render encodes the answer. receipts has one for each recipient of each good item,
	// in order.
	Render func(receipts []Receipt) ([]byte, error)

	// Set by Check.
	drafts    []notify.Draft // one for each recipient of each good item
	whens     []notify.When  // of the drafts
	scheduled int            // drafts that are for later

	resumed    bool       // an earlier attempt has scheduled its notifications
	continues  bool       // it has taken the generated key of an unfinished request
	stored     []bool     // for each draft, whether an earlier attempt has stored it; nil if none is known to have
	failedOpen []bool     // for each draft, whether its recipient's preferences were unavailable; may be nil
	job        broker.Job // of the drafts that are not scheduled
	charged    int        // to the publisher's limit
	reserved   []charge   // in the limits of its workspaces, until it has ended
}

// Reset makes r a new request with the same Render, and keeps its memory. Nothing of the earlier one
// may be in use.
func (r *Request) Reset() {
	clear(r.drafts)
	clear(r.whens)
	*r = Request{Render: r.Render, drafts: r.drafts[:0], whens: r.whens[:0]}
}

// Check refuses a time that is too far after now, by the clock of this node, and a
// request for too many recipients or of too much volume. Its errors are
// *notify.FieldError.
func (r *Request) Check(now time.Time) error {
	for i := range r.Items {
		item := &r.Items[i]
		if item.Err != nil {
			continue
		}
		index := i
		if !r.Batch {
			index = -1
		}
		if err := item.When.CheckAhead(now, index); err != nil {
			if !r.Batch {
				return err
			}
			item.Err = err
			continue
		}
		users := item.Users
		if item.Audience != nil {
			users = []string{""} // a broadcast is one draft, and costs as one
		}
		for _, user := range users {
			d := item.Draft
			d.UserID, d.TraceParent, d.Span = user, r.TraceParent, r.Span
			r.drafts = append(r.drafts, d)
			r.whens = append(r.whens, item.When)
			if item.When.Scheduled() {
				r.scheduled++
			}
		}
	}
	if len(r.drafts) > notify.MaxRecipients {
		return &notify.FieldError{Field: "notifications", Problem: input.TooManyUsers(notify.MaxRecipients)}
	}
	return notify.CheckVolume(r.drafts)
}

// users returns each user for whom something is scheduled, and each of the others.
func (r *Request) users() (scheduled, others []string) {
	for i, d := range r.drafts {
		if r.whens[i].Scheduled() {
			scheduled = append(scheduled, d.UserID)
		} else {
			others = append(others, d.UserID)
		}
	}
	slices.Sort(scheduled)
	slices.Sort(others)
	return slices.Compact(scheduled), slices.Compact(others)
}

// single reports whether a request is one valid notification for one user, to be published now.
func (r *Request) single() bool {
	return r.Refused == nil && len(r.drafts) == 1 && !r.Batch && !r.broadcast() && r.scheduled == 0
}

// immediateUsers returns the recipient of each draft that is not scheduled.
func (r *Request) immediateUsers() (userIDs []string) {
	for i := range r.drafts {
		if !r.whens[i].Scheduled() {
			userIDs = append(userIDs, r.drafts[i].UserID)
		}
	}

	return userIDs
}

func (r *Request) split() (later []schedule.Item, now []notify.Draft) {
	for i, d := range r.drafts {
		if r.whens[i].Scheduled() {
			later = append(later, schedule.Item{Draft: d, When: r.whens[i]})
		} else {
			now = append(now, d)
		}
	}
	return later, now
}

// merge puts the receipts of both halves in the order of the drafts.
func merge(r *Request, placed []schedule.Placed, published []Receipt) []Receipt {
	if len(placed) == 0 {
		return published
	}
	list := make([]Receipt, len(r.drafts))
	for i := range list {
		if r.whens[i].Scheduled() {
			list[i], placed = Receipt{Scheduled: &placed[0]}, placed[1:]
		} else {
			list[i], published = published[0], published[1:]
		}
	}
	return list
}
