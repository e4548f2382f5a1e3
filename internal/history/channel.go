package history

// Channel says why the fallback of the notification ID has sent nothing, or nothing yet, on the channels in Ref,
// which are joined by '+'. What a receiver did with a message is in the receipt instead.
const Channel What = "channel"

// Reasons of Channel, beside what inbox.Notification.Meets returns.
const (
	Gone       = "gone"           // the notification has expired or was removed
	Muted      = "muted"          // HERALD_RECIPIENTS_URL has muted its kind since
	LeftTopic  = "left_topic"     // the user is no longer in the broadcast's audience
	NoReceiver = "no_receiver"    // the user has no address, browser or phone
	Unserved   = "not_configured" // no node has the channel
	Queued     = "queued"         // it waits for its turn
	Postponed  = "quiet_hours"    // it waits for their end
	GivenUp    = "given_up"
)
