package explain

import (
	"strings"
	"sync"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// The API's explanations are written for developers, but the support pages show them to support staff, who need other
// words for some of them. Each phrase below holds both wordings, so that they are changed together. Use the variable in
// any sentence that contains the phrase, and forSupport will then replace it.
var (
	neverSeen = phrase("The user is not connected. The gateways remember no connection, but know nothing from before",
		"Offline. Not seen since at least")
	notConnected = phrase("The user is not connected, and no device has acknowledged it", "Not delivered yet: the user is offline")
	notAcked     = phrase("No device has acknowledged it", "No device has confirmed receipt")
	neverAcked   = phrase("No device has acknowledged any notification within the retention, so the user may never have connected, or the client sends no acks.",
		"The user may never have opened the app, or the app does not confirm receipt.")
	comesWithConnect = phrase("The user gets it with the next connect.", "The user will see it the next time they open the app.")

	noRecentFallback = phrase("The user's recent notifications were published without an email fallback, so they are only in the app.",
		"No email was sent for the user’s recent notifications. Your app probably did not ask for one.")
	askForFallback = phrase("Ask a developer to publish them with an email fallback.",
		"To get emails too, ask a developer to add an email “fallback”.")
	onlyForTheApp   = phrase("published without an email fallback, for the app only.", "meant for the app only.")
	noFallbackFound = phrase("No fallback is pending or recorded, so it was most likely published without one.",
		"No email or push notification was sent. Your app probably did not ask for one.")
	fallbackDue       = phrase("The fallback is due", "It is due")
	awaitFallback     = phrase("Wait until the fallback is due.", "Wait until then.")
	fallbackSent      = phrase("a fallback was sent", "an email or push notification was sent")
	fallbackPending   = phrase("a fallback is pending", "an email or push notification is pending")
	whetherFallback   = phrase("Whether it had a fallback", "Whether your app asked for an email or push notification")
	announcementInApp = phrase("An announcement has no fallback.", "An announcement shows only in the app.")
	addFallback       = phrase("Publish with a fallback what cannot wait.", "If that is too late, ask a developer to add a “fallback”.")

	offForAllKinds = phrase("The user's preferences now have it off for all kinds, as after the user has unsubscribed.",
		"It is now off for all notifications.")
	appPreferences    = phrase("the user's preferences (HERALD_RECIPIENTS_URL)", "the user’s preferences")
	addressSuppressed = phrase("address is suppressed for 30 days", "address is blocked for 30 days")
	endsSuppression   = phrase("ends the suppression.", "unblocks the address.")
	passesSuppression = phrase("the suppression no longer stops it.", "the block no longer stops it.")
	suppressionEnded  = phrase("The suppression has ended", "The address is no longer blocked")

	// These phrases are built by functions, so they need no variable. The calls only register the wording for support
	// staff.
	_ = phrase(fallbackVia(recipients.Email), "Its email")
	_ = phrase(fallbackVia(notify.ViaWebPush), "Its push notification")
	_ = phrase(fallbackVia("mobile"), "Its push notification")
	_ = phrase(unlessItIs(notify.FallbackAcked), "unless a device confirms receipt")
	_ = phrase(delivery.Decision{Reason: delivery.TurnedOff, By: delivery.User}.Because(), "it was turned off in the user’s preferences")
)

func fallbackVia(channel string) string { return "Its fallback via " + channel }
func canTurnOn(channel string) string   { return "The user can turn on " + channel }
func unlessItIs(state string) string    { return "unless the notification is " + state }

// phrases holds the arguments for strings.NewReplacer. They come in pairs: first a text as it is worded for developers,
// and then the text that support staff see instead.
var phrases []string

// phrase registers two wordings of the same text, one for developers and one for support staff, and returns the first.
// Call it only in package-level declarations, because rephraser reads the registered phrases only once.
func phrase(developers, support string) string {
	phrases = append(phrases, developers, support)

	return developers
}

var rephraser = sync.OnceValue(func() *strings.Replacer { return strings.NewReplacer(phrases...) })

// forSupport returns a text with each phrase replaced by its wording for support.
func forSupport(text string) string { return rephraser().Replace(text) }
