package footprint

// The sizing table in docs/performance.md assumes that a message has TypicalMessage bytes, and that an email body has
// TypicalBody bytes. For each resource (such as an issue), Watchers is the assumed number of users who follow it, and
// Events is the number of notifications that each of them gets about it.
const (
	TypicalMessage = 440
	TypicalBody    = 2000
	Watchers       = 5
	Events         = 5
)

// User is the bytes that a user takes apart from the history: the inbox's keys, a contact, preferences and a session.
const User = 3500

// The extra memory, in bytes, for notifications that are about a resource, such as an issue.
const (
	// Listing is the cost of listing one user in a resource's index, including a share of the index's Redis keys.
	Listing = 200
	// Resource is the cost per notification: the fields about, ref and workspace in its JSON, and a share of Listing.
	Resource = 70 + Listing/Events
)

// The extra memory, in bytes, for publishing to topics. Such a publish is stored as one broadcast job, and each
// recipient's copy of the notification gets an index entry. Redis stores a user's index entries compactly while there
// are at most PackedCopies. A job with a group is larger, because Redis does not store its record compactly.
const (
	PackedCopies = 128

	job          = 850
	groupedJob   = 2100
	packedCopy   = 40
	unpackedCopy = 130

	// CopyFrame is the number of bytes that the broadcast's ID and time add to each recipient's notification.
	CopyFrame = 60
)

// The extra memory, in bytes, for a group, which combines several events into one inbox item.
const (
	// GroupEvent is the average cost of each event in a group. The cost is about half as much if the user reads every
	// event before the next one arrives. It is also lower in a long group, which counts its middle events but does not
	// store them.
	GroupEvent = 400
	// HeldEvent is the cost of keeping an event after a later event of its group has replaced it in the inbox. It does
	// not include the event's JSON.
	HeldEvent = 650
	// CountedEvent is the cost of each of a group's first 1,000 events after the group has dropped its message. It pays
	// for the record that lets a recall find the event.
	CountedEvent = 150
	// groupEmail is the cost of an email about a group's event. It is higher than Email's result, because the group
	// also stores its fallback rule and a record of what was sent.
	groupEmail = 600
)

// The extra cost of a publish that has an email body and "digestBy".
const (
	// BodyMark is the bytes that such a publish adds to each notification, for the whole retention.
	BodyMark = 115
	// BodyDays is how many days the body itself is stored.
	BodyDays = 16
)

// Body returns the bytes of a body with the given size of HTML. All recipients share it.
func Body(html int) float64 { return 300 + 1.15*float64(html) }

// Job returns the average bytes of the broadcast job that a publish to topics creates, without the recipients' copies
// of the notification. grouped is the fraction of publishes that have a group.
func Job(grouped float64) float64 { return job + grouped*(groupedJob-job) }

// Copy returns the bytes of one index entry, which lets a recall find a user's copy of a broadcast. copies is the
// number of such copies in the user's history.
func Copy(copies float64) float64 {
	if copies > PackedCopies {
		return unpackedCopy
	}

	return packedCopy
}

// MixedEmail is like Email, but returns the average for a user who also gets emails about groups. grouped is the
// fraction of such emails.
func MixedEmail(emails, grouped float64) float64 {
	return grouped*groupEmail + (1-grouped)*Email(emails)
}
