package via

import "regexp"

// Words holds the phrases and advice with which a user's timeline (package explain) describes deliveries on one
// channel.
type Words struct {
	Message  string // what is sent, such as "email"; its plural adds an s
	Receiver string // such as "browser"
	Service  string // such as "the push service"

	None     string // says that the user has no receiver; it has no final period
	NoneThen string // the same as None, in the past tense
	Add      string // says how to add a receiver
	Has      string // says that the user has a receiver now

	// Gone says why a receiver no longer exists. If it is "", the timeline reports a message to such a receiver as
	// skipped.
	Gone string

	// Rejections are tried in order. They are matched against the service's stored response when the timeline is read,
	// so they also apply to deliveries that an older release has recorded.
	Rejections []Rejection
}

// Rejection holds the advice for a service's responses that match a pattern.
type Rejection struct {
	Pattern *regexp.Regexp
	Advice  string
	Resend  bool // a resend can succeed once the advice is followed
}

// WhenResponse returns a Rejection whose pattern ignores case.
func WhenResponse(pattern, advice string) Rejection {
	return Rejection{Pattern: regexp.MustCompile("(?i)" + pattern), Advice: advice, Resend: true}
}

// WhenTooLarge returns the Rejection for responses that mean that the message is too large.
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
