package sdk

import "time"

// Error is the error of a failed call, or of a webhook request that isn't authentic.
//
// Get it with [errors.As]. It never contains a key or a secret. If the cause was the network, the
// context or the JSON encoder, its Unwrap method returns that error.
type Error struct {
	// The HTTP status, or 0 if there was no response. It is 200 if only some recipients or items
	// failed.
	Status int

	// The gateway's error code, such as "not_found", or one of the SDK's own: "network",
	// "cancelled", "unexpected_response" and "invalid_webhook".
	Code string

	// An explanation for people to read.
	Detail string

	// Whether the same call may succeed later.
	Retryable bool

	// How long the gateway asked you to wait.
	RetryAfter time.Duration

	// The key that [Client.Notify] or [Client.NotifyBatch] used. Repeat the call with this key, and
	// no inbox gets the notification twice.
	IdempotencyKey string

	// The results that [Client.Notify] or [Client.NotifyBatch] received before it failed, in order.
	// The outcome of any later recipients or items is unknown. It is nil if there are no results.
	Partial *Receipt

	cause error
}

// Error returns the code and the detail in one line.
func (e *Error) Error() string { return "herald: " + e.Code + ": " + e.Detail }

// Unwrap returns the error of the network, the context or the JSON encoder, if that was the cause.
func (e *Error) Unwrap() error { return e.cause }
