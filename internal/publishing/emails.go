package publishing

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"herald/internal/channel/email/emailcontent"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/publishing/schedule"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
	"herald/patterns/idempotent"
)

// Emails stores the "email" field of publish requests. One stored copy serves all recipients of a notification.
// emailcontent.Store implements this interface.
type Emails interface {
	// Validate checks the email against the rules that the request parser cannot check. Its errors are
	// *notify.FieldError.
	Validate(*notify.Email) error
	// Warnings returns a warning for each part of the content that the sent email will lack.
	Warnings(e *notify.Email, message []byte) []string
	// Put stores the email content of requests under their EmailID, and Discard undoes that.
	Put(context.Context, []notify.Request) error
	Discard(context.Context, []notify.Request) error
}

func hasEmail(item *notify.BatchItem) bool { return item.Err == nil && item.Email != nil }

// isEmailFeature reports whether one notification of a publish request uses "email", "inbox":false, "unless":"never" or
// "digestBy".
func isEmailFeature(item *notify.BatchItem) bool {
	if item.Err != nil {
		return false
	}

	f := item.Fallback
	if f != nil && (f.Unless == notify.FallbackNever || f.DigestBy != "") {
		return true
	}

	return item.Email != nil || item.NoBell
}

// hasFilesOrReplyList reports whether an item's email has attachments or several reply addresses.
func hasFilesOrReplyList(item *notify.BatchItem) bool {
	if !hasEmail(item) {
		return false
	}

	several := len(item.Email.ReplyAddresses()) > 1
	for _, own := range item.Email.Readers {
		several = several || len(own.ReplyAddresses()) > 1
	}

	return several || len(item.Email.Attachments) > 0
}

// prepareEmails gives each email of a request an ID, and validates it.
func (p *Publisher) prepareEmails(r *Request) {
	for i := range r.Items {
		if hasEmail(&r.Items[i]) {
			r.Items[i].EmailID = emailcontent.IDFor(r.Items[i].Email)
		}
	}

	var none *emailcontent.Store // a nil store rejects every email
	validator := cmp.Or[Emails](p.Emails, none)

	r.rejectItems(func(item *notify.BatchItem) error {
		if item.Email == nil {
			return nil
		}

		return validator.Validate(item.Email)
	})

	// The previous release adds "email1" to the idempotency fingerprint of a batch that uses email features. This
	// release must do the same, because a retry may reach a node of either release.
	if r.Batch && r.Idempotency.Key != "" && p.Emails != nil && r.has(isEmailFeature) {
		r.Idempotency.Print = idempotent.Fingerprint("email1", []byte(r.Idempotency.Print))
	}
}

// storeWithEmails stores the request's emails, and then calls store. The emails are kept unless it is certain that no
// notification refers to them.
func (p *Publisher) storeWithEmails(ctx context.Context, r *Request) (body []byte, replayed bool, err error) {
	var publishes []notify.Request

	for i := range r.Items {
		item := &r.Items[i]
		if !hasEmail(item) {
			continue
		}

		one := item.Request
		one.Fallback = item.FallbackUnder(p.Fallbacks)
		publishes = append(publishes, one)
	}

	// A retry is let through, because the earlier attempt may have stored everything. Its files are then discarded.
	store, isStore := p.Emails.(*emailcontent.Store)
	if isStore {
		if err := store.Reserve(ctx, publishes); err != nil && !p.isRetry(ctx, r) {
			return nil, false, err
		}
	}

	if err := p.Emails.Put(ctx, publishes); err != nil {
		// The emails could not be stored. The request can still succeed if it is a retry, and the earlier attempt has
		// stored everything.
		stored := p.findStored(ctx, r)
		if stored == nil || slices.Contains(stored, false) {
			return nil, false, err
		}
	}

	body, replayed, err = p.store(ctx, r)
	if (replayed && err == nil) || r.isRejection(err) {
		_ = p.Emails.Discard(ctx, publishes) // if this fails, the stored emails expire later
	} else if isStore {
		// When an operator discards the unsent emails of some period, the publish time shows whether this content can
		// be deleted too. If recording the time fails, the content stays until it expires.
		_ = store.RecordPublishTime(ctx, publishes)
	}

	return body, replayed, err
}

// isRejection reports whether an error means that the request has certainly stored nothing.
func (r *Request) isRejection(err error) bool {
	if r.broadcast() { // one Redis script accepts or rejects the whole broadcast
		return err != nil && !errors.Is(err, redisx.ErrUnavailable)
	}

	_, full := errors.AsType[*schedule.FullError](err)
	_, running := errors.AsType[*idempotent.RunningError](err)

	return full || running || errors.Is(err, broker.ErrMismatch) || errors.Is(err, idempotent.ErrMismatch)
}

// warnOfEmail returns the warnings about an item's email. f is the fallback that applies to the item, which is either
// its own or that of a configured rule. f may be nil.
func (p *Publisher) warnOfEmail(item *notify.BatchItem, f *notify.Fallback) []string {
	if item.Email == nil {
		return nil
	}

	warnings := p.Emails.Warnings(item.Email, item.Message)

	switch step := f.StepVia(recipients.Email); {
	case step == nil:
		warnings = append(warnings, `email is set, but no email is sent: add a fallback with "via":["email"], or a rule in HERALD_FALLBACK`)
	case step.Unless != notify.FallbackNever && len(item.Email.Attachments) > 0:
		warnings = append(warnings, `reading the notification skips the email and its attachments: to send it in any case, give its fallback "unless":"never"`)
	}

	return warnings
}
