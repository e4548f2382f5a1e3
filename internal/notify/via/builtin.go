package via

// The Web Push and webhook channels. They are declared here, and not in their own packages, because package notify
// needs them.
var (
	WebPush = Register(Spec{
		Name: "webpush", Personal: true, Several: true, Words: &webPushWords,
		Sent:    Report{"pushed", "a push notification was sent to the user's browsers"},
		Refused: Report{"push_refused", "push services rejected the message to the user's browsers"},
	})
	Webhook = Register(Spec{
		Name: "webhook", Queued: true, Words: &webhookWords,
		Sent: Report{"told", "your backend was told that nobody has it (notification.unacked)"},
	})
)

var webPushWords = Words{
	Message:  "push notification",
	Receiver: "browser",
	Service:  "the push service",
	None:     "The user has no browser with a push subscription",
	NoneThen: "The user had no browser with a push subscription",
	Add:      "Ask the user to turn on push notifications in a browser.",
	Has:      "The user has a browser with a push subscription now, which later notifications can reach.",
	Gone:     "its subscription had ended",
	Rejections: []Rejection{
		WhenResponse(`HERALD_PUSH_HOSTS`, "Add the host of the browser's push service to HERALD_PUSH_HOSTS."),
		WhenResponse(`^40[13]\b|vapid`, "The push service rejects the gateway's VAPID key or subject. Check both; after a change of the key, the browser must subscribe again."),
		WhenTooLarge(`^413\b`),
	},
}

var webhookWords = Words{
	Message:  "webhook",
	Receiver: "backend",
	Service:  "your backend",
	None:     "No backend takes the event notification.unacked",
	NoneThen: "No backend took the event notification.unacked",
	Add:      "Check that your webhook takes the event notification.unacked.",
	Rejections: []Rejection{
		WhenResponse(`^40[13]\b`, "Check that your backend verifies the signature with the gateway's webhook secret, and asks for no other login."),
		WhenResponse(`^(30\d|40[45]|410)\b`, "Check that HERALD_WEBHOOK_URL accepts a POST, without a redirect."),
		WhenResponse(`^413\b`, "Raise your backend's limit on the size of a request."),
	},
}
