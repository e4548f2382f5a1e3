package api

import (
	"cmp"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"slices"

	"herald/internal/channel/push"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/server/api/module"
)

// UserLimiter is implemented by requests on the public listener. It is for handlers that authenticate a user
// themselves.
type UserLimiter interface {
	// LimitUser counts the request toward HERALD_USER_REQUEST_LIMIT, and fails if the user is over that limit.
	LimitUser(userID string) error
}

var errNotSubscribed = &module.Problem{Status: 404, Code: "not_found", Detail: "subscription is not one of this user's active push subscriptions"}

// pushClick is the body of POST /push/read.
type pushClick struct {
	userID       string
	subscription push.Subscription
	id           notify.ID
}

func parsePushClick(body []byte) (pushClick, error) {
	var fields struct {
		UserID           string
		Subscription, ID json.RawMessage
	}
	err := json.Unmarshal(body, &fields)
	if err != nil {
		return pushClick{}, &notify.FieldError{Problem: "must be a JSON object with userId, subscription and id"}
	}

	if !notify.ValidUserID(fields.UserID) {
		return pushClick{}, &notify.FieldError{Field: "userId", Problem: notify.ErrUserID.Error()}
	}

	subscription, err := push.ParseSubscription(fields.Subscription)
	if err != nil {
		return pushClick{}, &notify.FieldError{Field: "subscription", Problem: "is invalid: " + err.Error()}
	}

	id, err := notify.ParseID(string(fields.ID))
	if err != nil || id == 0 {
		return pushClick{}, &notify.FieldError{Field: "id", Problem: fmt.Sprint("must be an integer from 1 to ", notify.MaxID)}
	}

	return pushClick{fields.UserID, subscription, id}, nil
}

// proves reports whether the click carries the secret of a stored subscription. Both secrets have the same encoding,
// because ParseSubscription has normalized them.
func (c pushClick) proves(stored push.Subscription) bool {
	sameSecret := subtle.ConstantTimeCompare([]byte(stored.Keys.Auth), []byte(c.subscription.Keys.Auth)) == 1

	return sameSecret && stored.Endpoint == c.subscription.Endpoint
}

// read marks a notification as read for a service worker, which has no login token and authenticates with its push
// subscription's secret. That secret is a weaker credential than a login, so the response says nothing about the inbox.
// The route reads no cookie, so it does not need to check the Origin header.
func (a pushAPI) read(r module.Request) (any, error) {
	click, err := parseBody(r, parsePushClick)
	if err != nil {
		return nil, err
	}

	subscription, err := a.authenticateClick(r, click)
	if err != nil {
		return nil, err
	}

	err = r.(UserLimiter).LimitUser(click.userID)
	if err != nil {
		return nil, err
	}

	_, err = a.broker.Boxes().Apply(r.Context(), inbox.Change{
		UserID:     click.userID,
		Device:     inbox.Device(subscription.Login.Session),
		Kind:       inbox.MarkEach,
		Marks:      notify.MarkRequest{IDs: []notify.ID{click.id}, Read: new(true)},
		OnlyCounts: true,
	})

	return nil, err
}

// authenticateClick returns the stored push subscription whose secret matches the secret in the request. A suspended
// subscription is rejected, but does not count toward the client's limit of wrong credentials.
func (a pushAPI) authenticateClick(r module.Request, click pushClick) (push.Subscription, error) {
	var stored []push.Subscription
	var readErr error
	found := -1

	limitErr := r.Guess(click.subscription.Keys.Auth, func() bool {
		stored, readErr = a.sender.ListAll(r.Context(), click.userID)
		found = slices.IndexFunc(stored, click.proves)

		return readErr == nil && found < 0
	})

	err := cmp.Or(limitErr, readErr)
	if err != nil {
		return push.Subscription{}, err
	}

	if found < 0 || stored[found].Suspended {
		return push.Subscription{}, errNotSubscribed
	}

	return stored[found], nil
}
