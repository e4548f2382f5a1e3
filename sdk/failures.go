package sdk

import (
	"context"
	"net/url"
	"strconv"
)

// FailurePage is one page of the messages that have failed permanently.
type FailurePage struct {
	// The failures, newest first.
	Failures []Failure `json:"failures"`

	// The value to pass as Before for the next page. It is nil on the last page.
	Next *string `json:"next"`
}

// Failure is an email, push notification or webhook that has failed permanently. Each browser or
// device has its own entry.
type Failure struct {
	// The user's ID.
	UserID string `json:"userId"`

	// The notification's ID.
	Notification int64 `json:"notification"`

	// A digest's notification IDs, newest first. Resending Notification resends them all. It
	// is nil for any other message.
	Notifications []int64 `json:"notifications,omitempty"`

	// One of "email", "webpush", "mobile" and "webhook", or a custom channel's name.
	Channel string `json:"channel"`

	// When the message failed, in Unix milliseconds.
	At int64 `json:"at"`

	// One of "no_receiver", "rejected", "receiver_gone" and "given_up" (retries exhausted).
	Reason string `json:"reason"`

	// The service's response, with email addresses masked. It can be empty.
	Detail string `json:"detail"`
}

// FailureFilter is a selection of failures for [Client.GetFailures]. The zero value selects the
// newest page.
type FailureFilter struct {
	// A built-in or custom channel's name, such as "email". The default is all channels.
	Channel string

	// The value of Next from the previous page.
	Before string

	// The size of the page, from 1 to 100. The default is 50.
	Limit int
}

// GetFailures lists the emails, push notifications and webhooks that have failed permanently.
//
// Herald keeps the last 1,000 failures of each channel. Messages that were skipped or are still
// being retried aren't listed.
//
// It returns one page of failures, newest first.
//
// The API key needs the scope "timeline" or "support".
func (c *Client) GetFailures(ctx context.Context, f FailureFilter) (FailurePage, error) {
	r := to("GET", "failures")
	r.query = url.Values{}
	if f.Channel != "" {
		r.query.Set("channel", f.Channel)
	}
	if f.Before != "" {
		r.query.Set("before", f.Before)
	}
	if f.Limit != 0 {
		r.query.Set("limit", strconv.Itoa(f.Limit))
	}
	return call[FailurePage](ctx, c, r, nil)
}
