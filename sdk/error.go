package sdk

import "time"

// Error is a failed call, or a webhook that is not authentic.
type Error struct {
	// Status is the HTTP status, or 0 without a response. It is 200 if only some recipients or items
	// failed.
	Status int
	// Code is the gateway's error code, or "network", "cancelled", "unexpected_response" or
	// "invalid_webhook".
	Code       string
	Detail     string        // for people
	Retryable  bool          // the same call may succeed later
	RetryAfter time.Duration // how long the gateway asked to wait
	// IdempotencyKey is that of a publish. Repeat the call with it, and nobody gets the notification
	// twice.
	IdempotencyKey string
	// Partial has the results of a publish so far, in order. Those after them are unknown. It is nil
	// if there are none.
	Partial *Receipt

	cause error
}

func (e *Error) Error() string { return "herald: " + e.Code + ": " + e.Detail }

// Unwrap returns the error of the network, the context or the JSON encoder, if that was the cause.
func (e *Error) Unwrap() error { return e.cause }
