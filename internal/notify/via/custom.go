package via

import "errors"

// The limits on the length of a custom channel's name.
const (
	minCustomName = 2
	maxCustomName = 16
)

// CheckCustom returns an error if a custom channel cannot have this name. The error's text is meant to follow the word
// "name".
func CheckCustom(name string) error {
	switch {
	case !Valid(name) || len(name) < minCustomName || len(name) > maxCustomName:
		return errors.New("must have 2 to 16 letters from a to z")
	case name == "inbox" || !Of(name).Custom:
		return errors.New("is the name of a built-in channel")
	// Every JavaScript object has a property "constructor". A web page that looks up a channel's preference by name
	// would find that property instead.
	case name == "constructor":
		return errors.New("is reserved")
	}

	return nil
}

// Declare adds a custom channel, unless it has been added before. CheckCustom must accept its name.
func Declare(name string) { add(custom(name)) }

// IsCustom reports whether a name is not that of a built-in channel.
func IsCustom(name string) bool { return Of(name).Custom }

// KeyName returns the form of a channel's name that is used in Redis keys. A custom channel's name gets a prefix, so
// that its keys cannot collide with the keys of other features.
func KeyName(name string) string {
	if IsCustom(name) {
		return "channel-" + name
	}

	return name
}

func custom(name string) Spec {
	s := Spec{Name: name, Personal: true, FloodLimited: true, QuietDigest: true, Custom: true, Words: &customWords}
	s.Sent = Report{name + "_sent", "your app accepted the message via " + name}

	return s.withDefaults()
}

var customWords = Words{
	Message:  "message",
	Receiver: "receiver",
	Service:  "your app",
	None:     "The user is not linked to this channel",
	NoneThen: "The user was not linked to this channel",
	Add:      "Link the user to the channel with PATCH /users/<id>/preferences and the field linked.",
	Has:      "Herald passes the user's later messages to your app, so check that your app has a receiver for the user.",
	Rejections: []Rejection{
		WhenTooLarge(`^413\b`),
		WhenResponse(`^400\b`, "Your app rejected this message. Find the reason in its log, and check that it has the channel's secret."),
		WhenResponse(`^422\b`, "Your app rejected this message. Find the reason in its log."),
		WhenResponse(`^40[13]\b`, "Check that your app verifies the signature with the channel's secret, and asks for no other login."),
		WhenResponse(`^(30\d|40[45])\b`, "Check that the channel's url in HERALD_CHANNELS_FILE accepts a POST, without a redirect."),
	},
}
