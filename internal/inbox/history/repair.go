package history

// Repaired records that someone has fixed a delivery problem, by resubscribing the user or resending a notification.
// Event.Why says which, and Event.Kind holds the name of the API key that was used. For a resend, Event.ID is the
// notification and Event.Ref is the channel. Release 0.7.0 ignores these events.
const Repaired What = "repaired"

// Complained records that the email for the notification Event.ID was reported as spam. These events are stored only in
// Redis, by explain.Journal, and not in this package's in-memory log.
const Complained What = "complained"

// The values of Why for a Repaired event.
const (
	Resubscribed = "resubscribe"
	Resent       = "resend"
)
