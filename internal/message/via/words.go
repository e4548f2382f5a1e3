package via

import "regexp"

// Words are what the timeline says differently for each channel.
type Words struct {
	Message  string // what is sent, such as "email"; its plural adds an s
	Receiver string // such as "browser"
	Service  string // such as "the push service"

	None     string // that the user has no receiver, without a period
	NoneThen string // that the user had none, likewise
	Add      string // how to get one
	Has      string // that the user has one now
	Gone     string // why a receiver has ceased to be one; "" if the message then counts as skipped

	// Rejections are tried in order. They read the recorded response, so they also apply to the records of older
	// releases.
	Rejections []Rejection
}

// Rejection gives the advice for the responses of a service that match a pattern.
type Rejection struct {
	Pattern *regexp.Regexp
	Advice  string
	Resend  bool // a resend can succeed once the advice is followed
}

// WhenResponse returns a Rejection whose pattern ignores case.
func WhenResponse(pattern, advice string) Rejection {
	return Rejection{Pattern: regexp.MustCompile("(?i)" + pattern), Advice: advice, Resend: true}
}

// WhenTooLarge returns the Rejection for responses which say that a message is too large.
func WhenTooLarge(pattern string) Rejection {
	rule := WhenResponse(pattern, "The message is too large for the service, so publish a shorter one.")
	rule.Resend = false

	return rule
}

var generalWords = Words{
	Message:  "message",
	Receiver: "receiver",
	Service:  "the service",
	None:     "The user has no receiver on this channel",
	NoneThen: "The user had no receiver on this channel",
	Add:      "Give the user a receiver on this channel.",
	Has:      "The user has a receiver now, which later notifications can reach.",
}
