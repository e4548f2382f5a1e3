package push

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"slices"

	"herald/internal/notify"
)

// ErrNoSubscription means that a Replacement names no subscription of its user, or has the wrong secret.
var ErrNoSubscription = errors.New("push: no such subscription")

// Replacement is a browser's new subscription in place of an old one. A service worker has no token of
// the user, so the old subscription's authentication secret (RFC 8291, 3.2) is the credential.
type Replacement struct {
	UserID   string
	Old, New Subscription

	CheckLogin bool // the browser could not reconnect, so its user may have logged out; Replace ignores it
}

// ParseReplacement parses {"userId":…,"old":…,"new":…}. An error is a *notify.FieldError.
func ParseReplacement(body []byte) (r Replacement, err error) {
	var fields struct {
		UserID   string
		Old, New json.RawMessage

		CheckLogin bool
	}
	if json.Unmarshal(body, &fields) != nil {
		return r, &notify.FieldError{Problem: "must be a JSON object with userId, old and new"}
	}
	if r.UserID = fields.UserID; !notify.ValidUserID(r.UserID) {
		return r, &notify.FieldError{Field: "userId", Problem: notify.ErrUserID.Error()}
	}
	if r.Old, err = ParseSubscription(fields.Old); err != nil {
		return r, &notify.FieldError{Field: "old", Problem: "is invalid: " + err.Error()}
	}
	if r.New, err = ParseSubscription(fields.New); err != nil {
		return r, &notify.FieldError{Field: "new", Problem: "is invalid: " + err.Error()}
	}
	r.CheckLogin = fields.CheckLogin
	return r, nil
}

// Replace gives a subscription a new endpoint and keys. All else about it stays. It fails with
// ErrNoSubscription, or as Subscribe does.
func (s *Sender) Replace(ctx context.Context, r Replacement) error {
	secret, _ := decode(r.Old.Keys.Auth) // it was parsed
	isOld := func(sub Subscription) bool {
		stored, err := decode(sub.Keys.Auth)
		return err == nil && sub.Endpoint == r.Old.Endpoint && subtle.ConstantTimeCompare(stored, secret) == 1
	}
	before, err := s.ListAll(ctx, r.UserID)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(before, isOld)
	if i < 0 {
		return ErrNoSubscription
	}
	sub := before[i]
	sub.Endpoint, sub.Keys, sub.Expires = r.New.Endpoint, r.New.Keys, r.New.Expires
	if len(before) == maxSubscriptions && sub.Endpoint != r.Old.Endpoint {
		// The old one goes first, or the new one would push out another browser's.
		if err := s.Unsubscribe(ctx, r.UserID, r.Old.Endpoint); err != nil {
			return err
		}
		return s.Subscribe(ctx, r.UserID, sub)
	}
	if err := s.Subscribe(ctx, r.UserID, sub); err != nil || sub.Endpoint == r.Old.Endpoint {
		return err
	}
	after, err := s.ListAll(ctx, r.UserID)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(after, isOld) { // a logout has ended it meanwhile, and may have missed the new one
		return errors.Join(ErrNoSubscription, s.Unsubscribe(ctx, r.UserID, sub.Endpoint))
	}
	return s.Unsubscribe(ctx, r.UserID, r.Old.Endpoint)
}
