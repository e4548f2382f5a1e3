package sdk

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strconv"
	"time"
)

// Notification is what to publish. It needs a Message and exactly one of UserID, UserIDs, Topics and
// Everyone.
type Notification struct {
	UserID string `json:"userId,omitzero"`
	// UserIDs are any number of users. Duplicates are dropped. An empty slice publishes nothing, but
	// nil counts as absent.
	UserIDs  []string `json:"userIds,omitzero"`
	Topics   []string `json:"topics,omitempty"`
	Everyone bool     `json:"everyone,omitzero"`
	Except   []string `json:"except,omitempty"` // up to 1,000 users whom Topics or Everyone leaves out
	// Message is encoded as JSON, up to 64 KiB. Use json.RawMessage for JSON that you have already,
	// and for null.
	Message     any         `json:"message,omitzero"`
	Kind        string      `json:"kind,omitzero"`
	TTL         Duration    `json:"ttl,omitzero"`
	Ephemeral   bool        `json:"ephemeral,omitzero"` // only for open connections, and not stored
	Workspace   string      `json:"workspace,omitzero"`
	About       string      `json:"about,omitzero"`       // your name for the thing, such as "issue:17"
	Ref         string      `json:"ref,omitzero"`         // your name for this event within the thing
	CollapseKey string      `json:"collapseKey,omitzero"` // replaces the unread notification with this key
	Group       *GroupEvent `json:"group,omitzero"`
	Fallback    *Fallback   `json:"fallback,omitzero"`
	Email       *Email      `json:"email,omitzero"`
	Inbox       *bool       `json:"inbox,omitzero"`   // false: it is only e-mailed
	Urgency     string      `json:"urgency,omitzero"` // "low", "normal" or "high"
	DeliverAt   time.Time   `json:"deliverAt,omitzero"`
	Delay       Duration    `json:"delay,omitzero"`
}

// Fallback says how to reach a user who does not have a notification in time.
type Fallback struct {
	After  Duration `json:"after"`
	Unless string   `json:"unless,omitzero"` // "acked" (default), "seen", "read" or "never"
	Via    []string `json:"via,omitzero"`    // "webpush", "mobile", "webhook" or "email"
	Digest Duration `json:"digest,omitzero"`

	DigestBy string `json:"digestBy,omitzero"` // "about": an e-mail for each thing
}

// GroupEvent counts a notification in the user's unread item with the same key.
type GroupEvent struct {
	Key   string `json:"key"`
	Actor *Actor `json:"actor,omitzero"`
}

// Actor is who caused an event of a group.
type Actor struct {
	ID     string `json:"id"`
	Name   string `json:"name,omitzero"`
	Avatar string `json:"avatar,omitzero"`
}

// Duration is a time.Duration in JSON, such as Duration(10 * time.Minute).
type Duration time.Duration

// MarshalJSON returns whole seconds, rounded up.
func (d Duration) MarshalJSON() ([]byte, error) {
	seconds := time.Duration(d) / time.Second
	if time.Duration(d)%time.Second > 0 {
		seconds++
	}
	return strconv.AppendInt(nil, int64(seconds), 10), nil
}

// UnmarshalJSON reads seconds, or a string for time.ParseDuration.
func (d *Duration) UnmarshalJSON(b []byte) error {
	text := string(b) + "s"
	if string(b) == "null" {
		return nil
	} else if b[0] == '"' {
		text = string(bytes.Trim(b, `"`))
	}
	parsed, err := time.ParseDuration(text)
	*d = Duration(parsed)
	return err
}

// Receipt is the result of a publish, of an item of a batch, or for one of several users.
type Receipt struct {
	OK           bool      `json:"ok"`
	UserID       string    `json:"userId,omitzero"` // in the Results of a notification with UserIDs
	ID           int64     `json:"id,omitzero"`
	Nodes        int       `json:"nodes,omitzero"`
	Online       bool      `json:"online,omitzero"`
	Skipped      string    `json:"skipped,omitzero"`   // "muted" or "quiet"
	Scheduled    string    `json:"scheduled,omitzero"` // the id for CancelScheduled
	DeliverAt    time.Time `json:"deliverAt,omitzero"`
	Broadcast    string    `json:"broadcast,omitzero"`    // the id for GetBroadcast
	Acknowledged bool      `json:"acknowledged,omitzero"` // with WaitForAck
	FailedOpen   bool      `json:"failedOpen,omitzero"`
	Warnings     []string  `json:"warnings,omitempty"`
	Error        string    `json:"error,omitzero"`
	Results      []Receipt `json:"results,omitzero"` // one for each user or item, in order

	received string
}

type receiptFields Receipt

// UnmarshalJSON reads a response, and keeps it for MarshalJSON.
func (r *Receipt) UnmarshalJSON(b []byte) error {
	*r = Receipt{received: string(b)}
	return json.Unmarshal(b, (*receiptFields)(r))
}

// MarshalJSON returns the gateway's response, including fields that are zero or that this package
// does not know. A Receipt that was changed is encoded from its fields.
func (r Receipt) MarshalJSON() ([]byte, error) {
	var original Receipt
	if original.UnmarshalJSON([]byte(r.received)) == nil && reflect.DeepEqual(original, r) {
		return []byte(r.received), nil
	}
	return json.Marshal(receiptFields(r))
}
