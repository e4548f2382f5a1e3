package notify

import (
	"errors"
	"strings"
)

// Urgency is a notification's urgency, with the values of RFC 8030, section 5.3,
// except very-low.
type Urgency uint8

// The zero value is the default.
const (
	UrgencyNormal Urgency = iota
	UrgencyLow
	UrgencyHigh // announced in quiet hours too
)

func parseUrgency(value []byte) (Urgency, error) {
	switch string(value) {
	case `"low"`:
		return UrgencyLow, nil
	case `"normal"`:
		return UrgencyNormal, nil
	case `"high"`:
		return UrgencyHigh, nil
	}
	return 0, errors.New(`must be "low", "normal" or "high"`)
}

// UrgencyOf returns the urgency in a stored notification's frame, UrgencyNormal if it has none. A group's
// item has that of the event which it shows.
func UrgencyOf(frame string) Urgency {
	// Before the message, a publisher's text is only in strings, where quotes are escaped.
	head, _, _ := strings.Cut(frame, `,"message":`)
	_, value, _ := strings.Cut(head, `,"urgency":`)

	switch {
	case strings.HasPrefix(value, `"high"`):
		return UrgencyHigh
	case strings.HasPrefix(value, `"low"`):
		return UrgencyLow
	}

	return UrgencyNormal
}

// String returns the value of the field urgency.
func (u Urgency) String() string {
	switch u {
	case UrgencyLow:
		return "low"
	case UrgencyHigh:
		return "high"
	}
	return "normal"
}

// Skip is the recipient's preference that keeps a notification from being delivered.
// The numbers are stored with the answers to idempotent requests.
type Skip uint8

// The zero value: it is delivered. Redis stores the numbers, in three bits, so they cannot change and must stay
// below 8. A new reason also needs its words in internal/operate/explain and in "gateway send", and its count in
// internal/recipients.
const (
	SkipMuted Skip = 2 // the recipient has muted its kind
	SkipQuiet Skip = 3 // ephemeral, in quiet hours; only in responses and events that releases up to 0.13.0 have stored

	SkipMutedThing       Skip = 4 // the recipient has muted what it is about
	SkipMutedInWorkspace Skip = 5 // the recipient has muted its kind in its workspace
)

// Muted reports whether the recipient has muted the kind or the thing.
func (s Skip) Muted() bool { return s == SkipMuted || s == SkipMutedThing || s == SkipMutedInWorkspace }

// String returns the value used in HTTP answers; "" for none.
func (s Skip) String() string {
	switch s {
	case SkipMuted, SkipMutedThing, SkipMutedInWorkspace:
		return "muted"
	case SkipQuiet:
		return "quiet"
	}
	return ""
}
