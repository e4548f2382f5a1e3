package history

// Events of the fallback of the notification ID.
const (
	// Channel says why nothing was sent, or nothing yet, on the channels in Ref, which are joined by '+'. Why and
	// Detail are the reason and the party of a delivery.Decision.
	Channel What = "channel"
	// Outcome is what has finally become of a message at one receiver on the channel Ref, and outlasts the receipt. Why is an
	// inbox.DeliveryOutcome, and Detail an inbox.Record in JSON or, if it was sent, only Address, a tab and Subscription.
	Outcome What = "outcome"
)

// Taken means that another user has registered the browser or phone Ref. Why is the name of its store in package push.
// ID is when this user had registered it, in Unix ms, so that Keep can tell whether an erasure has come in between.
const Taken What = "taken"

// Recalled records the recall of the notification ID. Its Detail has the notification's labels as JSON.
const Recalled What = "recalled"
