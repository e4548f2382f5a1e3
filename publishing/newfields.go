package publishing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"herald/broker"
	"herald/internal/redis/membership"
	"herald/internal/store/emails"
	"herald/notify"
	"herald/patterns/idempotent"
)

// isNew reports whether an item has a field that a node of release 0.9.0 would drop or misread.
func isNew(item *notify.BatchItem) bool {
	return item.Err == nil && (item.Email != nil || item.NoBell || isNewFallback(item.Fallback))
}

func isNewFallback(f *notify.Fallback) bool {
	return f != nil && (f.Unless == notify.FallbackNever || f.DigestBy != "")
}

// has reports whether the request is valid, and has such an item.
func (r *Request) has(such func(*notify.BatchItem) bool) bool {
	for i := range r.Items {
		if such(&r.Items[i]) {
			return r.Refused == nil
		}
	}

	return false
}

const outdatedRule = "until all nodes are updated, a rule in HERALD_FALLBACK takes never as read, and ignores :about"

// FallbackOf returns the fallback with which a draft is published now, or nil.
func (p *Publisher) FallbackOf(d *notify.Draft) *notify.Fallback {
	f := d.FallbackUnder(p.Fallbacks)
	if !p.ruleIsTooNew(d) {
		return f
	}

	older := *f
	older.DigestBy = ""
	if older.Unless == notify.FallbackNever {
		older.Unless = notify.FallbackRead
	}

	return &older
}

func (p *Publisher) hasNewRule(d *notify.Draft) bool {
	return d.Fallback == nil && !d.NoBell && isNewFallback(notify.FallbackOf(p.Fallbacks, d.Kind))
}

// ruleIsTooNew may wait for Redis if the draft hasNewRule.
func (p *Publisher) ruleIsTooNew(d *notify.Draft) bool {
	return p.hasNewRule(d) && p.Emails != nil && p.Emails.CheckNodes(context.Background()) != nil
}

// rejectNew rejects the items with new fields for which check fails, and makes the drafts again. Outside a batch it
// rejects the request.
func (r *Request) rejectNew(check func(*notify.Email) error) {
	for i := range r.Items {
		item := &r.Items[i]
		if !isNew(item) {
			continue
		}

		err := check(item.Email)
		if err != nil && !r.Batch {
			r.Refused = err
			return
		}

		if field, ok := errors.AsType[*notify.FieldError](err); ok {
			item.Err = &notify.FieldError{Field: fmt.Sprintf("notifications[%d].%s", i, field.Field), Problem: field.Problem}
		} else if err != nil {
			item.Err = errOutdatedItem
		}
	}

	r.drafts = nil
	r.whens = nil
	r.scheduled = 0
	r.Refused = r.Check(time.Now())
}

// errOutdatedItem is a code, as the errors of single recipients are.
var errOutdatedItem = errors.New("outdated_node")

// publishNew is publish for a request that nodes of the last release must not get.
//
// Beside such a node a batch is published without these items, and a retry must leave out the same, whatever has been
// updated since. So the whole batch has another fingerprint. The partial one has that of the last release, which
// rejects the same items.
func (p *Publisher) publishNew(ctx context.Context, client string, r *Request) (Outcome, error) {
	for i := range r.Items {
		if hasEmail(&r.Items[i]) {
			r.Items[i].EmailID = emails.NewID()
		}
	}

	var none *emails.Store // it accepts no e-mail

	r.rejectNew(func(e *notify.Email) error {
		if e == nil {
			return nil
		}

		return cmp.Or[Emails](p.Emails, none).Validate(e)
	})
	if !r.has(isNew) || p.Emails == nil {
		return p.publish(ctx, client, r)
	}

	partial := r.Idempotency
	if r.Batch && partial.Key != "" {
		r.Idempotency.Print = idempotent.Fingerprint(emails.Ability, []byte(partial.Print))
	}

	rejection := p.Emails.CheckNodes(ctx)
	if _, outdated := errors.AsType[*membership.OutdatedError](rejection); !outdated {
		r.Refused = rejection
		rejection = nil
	}

	if rejection == nil || p.isRetry(ctx, r) {
		out, err := p.publish(ctx, client, r)

		mismatch := errors.Is(err, broker.ErrMismatch) || errors.Is(err, idempotent.ErrMismatch)
		if !mismatch || !r.Batch {
			return out, err
		}

		r.Idempotency = partial
		r.rejectNew(func(*notify.Email) error { return errOutdatedItem })
		if len(r.drafts) == 0 || !p.isRetry(ctx, r) {
			return out, err
		}
	}

	r.Idempotency = partial
	r.rejectNew(func(*notify.Email) error { return rejection })

	return p.publish(ctx, client, r)
}
