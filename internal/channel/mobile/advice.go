package mobile

import "herald/internal/notify/via"

var timelineWords = via.Words{
	Message:  "push notification",
	Receiver: "device",
	Service:  "the service",
	None:     "The user has no registered device",
	NoneThen: "The user had no registered device",
	Add:      "Let your app register the device's current token.",
	Has:      "The user has a registered device now, which later notifications can reach.",
	Gone:     "its token was no longer valid, or it was unregistered",
	Rejections: []via.Rejection{
		via.WhenTooLarge(`^413\b|too ?(large|big)`),
		via.WhenResponse(`not configured`, "Add the device's app to HERALD_MOBILE_APPS_FILE."),
		via.WhenResponse(`no valid .* key|do not match`, "Correct the push credentials in the app's Firebase or Expo project."),
		via.WhenResponse(`ProviderToken|^401\b`, "Correct the app's credentials in HERALD_MOBILE_APPS_FILE; gateway doctor checks them."),
		via.WhenResponse(`sandbox|bundleId|another Firebase project`,
			"Compare the app's entry in HERALD_MOBILE_APPS_FILE with the build on the device. If they agree, let the app register its current token."),
		via.WhenResponse(`the token|DeviceToken`, "Let your app register the device's current token."),
	},
}
