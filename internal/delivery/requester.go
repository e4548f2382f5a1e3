package delivery

import (
	"context"
	"errors"
)

// Requester is who asks for a resend.
type Requester struct {
	Name             string // of the key, for the timeline
	KeepsSuppression bool   // the resend fails with ErrSuppressed instead of ending one
}

// ErrSuppressed means that nothing was resent, because that would have ended a suppression.
var ErrSuppressed = errors.New("the user's address is suppressed after a bounce, and a resend would lift that: confirm it with liftSuppression")

type requesterKey struct{}

// WithRequester returns a context for a resend.
func WithRequester(ctx context.Context, r Requester) context.Context {
	return context.WithValue(ctx, requesterKey{}, r)
}

// RequesterOf returns the zero value for a context without one.
func RequesterOf(ctx context.Context) Requester {
	r, _ := ctx.Value(requesterKey{}).(Requester)

	return r
}
