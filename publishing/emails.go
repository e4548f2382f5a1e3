package publishing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"herald/broker"
	"herald/internal/redis/membership"
	"herald/internal/redis/redisx"
	"herald/internal/store/emails"
	"herald/internal/store/recipients"
	"herald/internal/store/schedule"
	"herald/notify"
	"herald/patterns/idempotent"
)

// Emails stores the field email of requests, once for all recipients (emails.Store).
type Emails interface {
	// Validate checks what the parser cannot know. Its error is a *notify.FieldError.
	Validate(*notify.Email) error
	// CheckNodes fails while a node would ignore the field.
	CheckNodes(context.Context) error
	// Warnings returns what the e-mail for a message will lack.
	Warnings(e *notify.Email, message []byte) []string
	// Put stores the e-mails of requests under their EmailID, and Discard undoes that.
	Put(context.Context, []notify.Request) error
	Discard(context.Context, []notify.Request) error
}

func hasEmail(item *notify.BatchItem) bool { return item.Err == nil && item.Email != nil }

func (r *Request) hasEmails() bool {
	for i := range r.Items {
		if hasEmail(&r.Items[i]) {
			return r.Refused == nil
		}
	}

	return false
}

// rejectEmails rejects the items with an e-mail for which check fails, or outside a batch the request.
func (r *Request) rejectEmails(check func(*notify.Email) error) {
	for i := range r.Items {
		item := &r.Items[i]
		if !hasEmail(item) {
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

// publishWithEmails is publish for a request that nodes of the last release must not get.
//
// Beside such a node a batch is published without these items, and a retry must leave out the same, whatever has been
// updated since. So the whole batch has another fingerprint. The partial one has that of the last release, which
// rejects the same items.
func (p *Publisher) publishWithEmails(ctx context.Context, client string, r *Request) (Outcome, error) {
	for i := range r.Items {
		if hasEmail(&r.Items[i]) {
			r.Items[i].EmailID = emails.NewID()
		}
	}

	var none *emails.Store // it accepts no e-mail

	r.rejectEmails(cmp.Or[Emails](p.Emails, none).Validate)
	if !r.hasEmails() {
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
		r.rejectEmails(func(*notify.Email) error { return errOutdatedItem })
		if len(r.drafts) == 0 || !p.isRetry(ctx, r) {
			return out, err
		}
	}

	r.Idempotency = partial
	r.rejectEmails(func(*notify.Email) error { return rejection })

	return p.publish(ctx, client, r)
}

// storeWithEmails is store after the request's e-mails. They stay unless it is certain that no notification names them.
func (p *Publisher) storeWithEmails(ctx context.Context, r *Request) (body []byte, replayed bool, err error) {
	var publishes []notify.Request

	for i := range r.Items {
		item := &r.Items[i]
		if !hasEmail(item) {
			continue
		}

		one := item.Request
		one.Fallback = cmp.Or(item.Fallback, notify.FallbackOf(p.Fallbacks, item.Kind))
		publishes = append(publishes, one)
	}

	if err := p.Emails.Put(ctx, publishes); err != nil {
		isAtomic := r.scheduled == 0 && (p.Broker.Single() || len(r.drafts) == 1) // so a retry has nothing left to store
		if !isAtomic || !p.isRetry(ctx, r) {
			return nil, false, err
		}
	}

	body, replayed, err = p.store(ctx, r)
	if (replayed && err == nil) || r.isRejection(err) {
		_ = p.Emails.Discard(ctx, publishes) // or they expire
	}

	return body, replayed, err
}

// isRejection reports whether a request has certainly stored nothing.
func (r *Request) isRejection(err error) bool {
	if r.broadcast() { // one script decides
		return err != nil && !errors.Is(err, redisx.ErrUnavailable)
	}

	_, full := errors.AsType[*schedule.FullError](err)
	_, running := errors.AsType[*idempotent.RunningError](err)

	return full || running || errors.Is(err, broker.ErrMismatch) || errors.Is(err, idempotent.ErrMismatch)
}

// warnOfEmail returns what goes wrong with an item's e-mail. f is its fallback or rule, and may be nil.
func (p *Publisher) warnOfEmail(item *notify.BatchItem, f *notify.Fallback) []string {
	if item.Email == nil {
		return nil
	}

	warnings := p.Emails.Warnings(item.Email, item.Message)
	if f == nil || !slices.Contains(f.Via, recipients.Email) {
		warnings = append(warnings, `email is set, but no e-mail is sent: add a fallback with "via":["email"], or a rule in HERALD_FALLBACK`)
	}

	return warnings
}
