package history

import "herald/internal/notify"

// Message connects the events that record one outcome of a digest or a group, so that it counts as one failure. It is
// not safe for concurrent use.
type Message struct {
	Digest []notify.ID // the digest's notifications, newest first; nil for any other message

	listedAs notify.ID
}

// ListAs reports whether the message's failure is listed under this notification, which is the first one that it is
// called with. A nil Message is listed under every notification.
func (m *Message) ListAs(id notify.ID) bool {
	if m == nil {
		return true
	}

	if m.listedAs == 0 {
		m.listedAs = id
	}

	return m.listedAs == id
}
