package explain

import (
	"time"

	"herald/internal/recipients"
)

// Timeline is the response of GET /users/<id>/timeline.
type Timeline struct {
	Notifications []Answer `json:"notifications"` // the newest first, also those that were never stored
	Next          *int64   `json:"next"`          // the before of the next page; null on the last

	Contact       *recipients.Contact  `json:"contact"` // null without one, or without permission
	Stored        *recipients.Document `json:"storedPreferences"`
	Topics        []string             `json:"topics"`
	MoreTopics    bool                 `json:"moreTopics,omitempty"` // Topics is only the first page
	MobileDevices []MobileDevice       `json:"mobileDevices"`
	Scheduled     []Later              `json:"scheduled"` // the next ones
}

// MobileDevice is a phone without its token, which is a secret.
type MobileDevice struct {
	ID        string    `json:"id"`
	App       string    `json:"app"`
	Locale    string    `json:"locale"`
	RenewedAt time.Time `json:"renewedAt"`
	Suspended bool      `json:"suspended,omitempty"`
}

// State says how far a message has got.
type State string

// The states.
const (
	Pending State = "pending"
	Sent    State = "sent"
	Skipped State = "skipped"
	Failed  State = "failed"
)

// Step is what became of a notification on one channel, or at one of the channel's receivers.
type Step struct {
	State  State  `json:"state"`
	At     *int64 `json:"at"`     // Unix ms: until when it is pending, or when it ended; null if that is not known
	Reason string `json:"reason"` // a word for programs
	Detail string `json:"detail"` // the reason in a sentence

	Receivers map[string]Step `json:"receivers,omitempty"` // by the id of a browser or phone
}
