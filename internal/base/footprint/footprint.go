// Package footprint says how many bytes of Redis's memory the history takes. "go run ./loadtest load history" and
// "load sizing" measure the figures. Tests hold them to those measurements, and the README, the sizing table of
// docs/performance.md and "loadtest plan" to them.
package footprint

// The measured notification has a kind, a ttl and a message of MeasuredMessage bytes.
const (
	MeasuredMessage = 231
	notification    = 490
)

// What an e-mail adds for the retention. Redis packs up to PackedEmails receipts of a user, unless the user also has
// a longer record, such as that of a push or a bounce.
const (
	PackedEmails = 127

	packedEmail   = 135
	unpackedEmail = 210
)

// BounceNote is what an e-mail adds for a week, so that its bounce can be traced.
const BounceNote = 80

// What an entry of a log takes: its frame with the stream's structure and the allocator's rounding, and its other
// fields.
const (
	perFrameByte = 1.2
	perEntry     = 40
)

// Notification returns the bytes of a notification with a message of some size.
func Notification(message int) float64 { return float64(notification + message - MeasuredMessage) }

// Entries returns the bytes of count stored notifications whose frames have frameBytes together.
func Entries(count, frameBytes int64) int64 {
	return int64(perFrameByte*float64(frameBytes)) + perEntry*count
}

// Email returns what each e-mail adds for a user whose history has so many.
func Email(emails float64) float64 {
	if emails > PackedEmails {
		return unpackedEmail
	}

	return packedEmail
}
