package publishing

import (
	"errors"
	"fmt"
	"time"

	"herald/internal/notify"
)

// has reports whether the request is valid, and the function matches returns true for at least one of its items.
func (r *Request) has(matches func(*notify.BatchItem) bool) bool {
	for i := range r.Items {
		if matches(&r.Items[i]) {
			return r.Refused == nil
		}
	}

	return false
}

// rejectItems rejects each valid item for which check fails, and rebuilds r.drafts from the remaining items. If the
// request is not a batch, a failed check rejects the whole request.
func (r *Request) rejectItems(check func(*notify.BatchItem) error) {
	for i := range r.Items {
		item := &r.Items[i]
		if item.Err != nil {
			continue
		}

		err := check(item)
		if err != nil && !r.Batch {
			r.Refused = err
			return
		}

		item.Err = err
		if field, ok := errors.AsType[*notify.FieldError](err); ok {
			item.Err = &notify.FieldError{Field: fmt.Sprintf("notifications[%d].%s", i, field.Field), Problem: field.Problem}
		}
	}

	r.drafts = nil
	r.whens = nil
	r.scheduled = 0
	r.Refused = r.Check(time.Now())
}
