package sdk

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"strconv"
	"time"
)

// Notification is a notification to send.
//
// It needs a Message, and exactly one of UserID, UserIDs, Topics and Everyone.
type Notification struct {
	// The ID of a single recipient.
	UserID string `json:"userId,omitzero"`

	// The IDs of any number of recipients. Duplicates are dropped, and an empty list sends nothing.
	// A nil slice counts as not set.
	UserIDs []string `json:"userIds,omitzero"`

	// Up to 100 topics, whose members each get a copy.
	Topics []string `json:"topics,omitempty"`

	// Sends an announcement to all users.
	Everyone bool `json:"everyone,omitzero"`

	// Up to 1,000 users to leave out of Topics or Everyone.
	Except []string `json:"except,omitempty"`

	// The content: any JSON value of up to 64 KiB. The inbox shows a string, or an object with
	// fields such as "title", "text", "url" and "actions". Use [json.RawMessage] for JSON that is
	// already encoded, and for null.
	Message any `json:"message,omitzero"`

	// Your name for this type of notification, such as "order.shipped". Users set their preferences
	// by kind.
	Kind string `json:"kind,omitzero"`

	// How long until the notification expires and disappears, up to 366 days.
	TTL Duration `json:"ttl,omitzero"`

	// Delivers the notification only to connections that are open now, and doesn't store it.
	Ephemeral bool `json:"ephemeral,omitzero"`

	// The ID of the workspace (tenant) that the notification belongs to.
	Workspace string `json:"workspace,omitzero"`

	// Your name for the resource that the notification is about, such as "issue:17".
	About string `json:"about,omitzero"`

	// Your name for this event within the resource, such as "comment:9". It requires About.
	Ref string `json:"ref,omitzero"`

	// Makes the notification replace the user's unread one with the same key and workspace.
	CollapseKey string `json:"collapseKey,omitzero"`

	// Combines the notification with similar ones into one inbox item.
	Group *GroupEvent `json:"group,omitzero"`

	// When and how to contact a user who misses the notification.
	Fallback *Fallback `json:"fallback,omitzero"`

	// The content of the notification's email.
	Email *Email `json:"email,omitzero"`

	// Set it to false to send only an email, with nothing in the inbox.
	Inbox *bool `json:"inbox,omitzero"`

	// One of "low", "normal" (the default) and "high". High urgency ignores quiet hours.
	Urgency string `json:"urgency,omitzero"`

	// Schedules the notification for this time, up to 366 days ahead.
	DeliverAt time.Time `json:"deliverAt,omitzero"`

	// Schedules the notification for this long from now. You can't combine it with DeliverAt.
	Delay Duration `json:"delay,omitzero"`

	// Your name for a scheduled notification. It replaces each recipient's waiting notification
	// with the same key and workspace. It requires Delay or DeliverAt.
	ScheduleKey string `json:"scheduleKey,omitzero"`
}

// Fallback is a rule that tells Herald when and how to contact a user who has missed a
// notification.
//
// To use different channels at different times, set only Steps.
type Fallback struct {
	// How long to wait, from one second to seven days.
	After Duration `json:"after"`

	// What cancels the fallback: "acked" (a device received the notification, which is the
	// default), "seen" (the user opened the inbox), "read" or "never".
	Unless string `json:"unless,omitzero"`

	// The channels to use: "email", "webpush", "mobile", "webhook" or a custom channel's name. The
	// default is Web Push and the webhook, and also mobile push if you have set it up.
	Via []string `json:"via,omitzero"`

	// Collects notifications for this long, and sends them as one message. It can be from one
	// second to seven days.
	Digest Duration `json:"digest,omitzero"`

	// Set it to "about" to send a separate digest email for each resource. It requires Digest.
	DigestBy string `json:"digestBy,omitzero"`

	// One to four independent steps, in place of the other fields. Every After counts from when the
	// notification is sent. With several steps, each needs Via, and a channel can be in only one.
	Steps []Fallback `json:"-"`
}

type fallbackFields Fallback

// MarshalJSON returns a list if Steps is set, and otherwise an object. It fails if Steps is
// combined with another field.
func (f Fallback) MarshalJSON() ([]byte, error) {
	if f.Steps == nil {
		return json.Marshal(fallbackFields(f))
	}

	if !reflect.DeepEqual(f, Fallback{Steps: f.Steps}) {
		return nil, errors.New("a Fallback with Steps can't have other fields")
	}

	return json.Marshal(f.Steps)
}

// UnmarshalJSON reads an object, or reads a list into Steps.
func (f *Fallback) UnmarshalJSON(b []byte) error {
	if bytes.HasPrefix(b, []byte("[")) {
		*f = Fallback{}
		return json.Unmarshal(b, &f.Steps)
	}

	f.Steps = nil

	return json.Unmarshal(b, (*fallbackFields)(f))
}

// GroupEvent is the part of a notification that adds it to a group, such as "Ana and 4 others liked
// your post".
type GroupEvent struct {
	// The group's name. Herald counts the event in the user's unread notification with the same
	// key, kind, workspace and resource.
	Key string `json:"key"`

	// The person who caused the event.
	Actor *Actor `json:"actor,omitzero"`
}

// Actor is a person who caused an event in a group.
type Actor struct {
	// The person's ID, by which Herald counts distinct actors.
	ID string `json:"id"`

	// The name to display.
	Name string `json:"name,omitzero"`

	// The URL of the person's picture.
	Avatar string `json:"avatar,omitzero"`
}

// Duration is a [time.Duration] that is sent as whole seconds, rounded up. For example, write
// sdk.Duration(10 * time.Minute).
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

// Receipt is the result of sending a notification. The same type describes one user or one item of
// a batch in Results.
//
// Encoding an unchanged Receipt as JSON returns the gateway's response, including fields that this
// package doesn't know.
type Receipt struct {
	// Whether Herald accepted the notification.
	OK bool `json:"ok"`

	// The recipient. It is set in the Results of a notification with UserIDs.
	UserID string `json:"userId,omitzero"`

	// The ID of the stored notification. A notification that is ephemeral, scheduled or skipped has
	// none.
	ID int64 `json:"id,omitzero"`

	// The number of subscriptions to which Redis announced the notification. To learn whether the
	// user is connected, use Online.
	Nodes int `json:"nodes,omitzero"`

	// Whether the user has an open connection.
	Online bool `json:"online,omitzero"`

	// Why the notification wasn't delivered: "muted" if the user has muted its kind or resource, or
	// "quiet" if a node of an older release has skipped it in quiet hours.
	Skipped string `json:"skipped,omitzero"`

	// The ID of a scheduled notification, which you can pass to [Client.CancelScheduled].
	Scheduled string `json:"scheduled,omitzero"`

	// When a scheduled notification will be delivered.
	DeliverAt time.Time `json:"deliverAt,omitzero"`

	// The ID of a notification to topics or everyone, which you can pass to [Client.GetBroadcast].
	Broadcast string `json:"broadcast,omitzero"`

	// Whether a device received the notification in time. It is set if you passed WaitForAck.
	Acknowledged bool `json:"acknowledged,omitzero"`

	// Whether the notification reached the inbox without a check of the user's preferences, because
	// they were unavailable. Its emails and push notifications wait for them.
	FailedOpen bool `json:"failedOpen,omitzero"`

	// Descriptions of anything that Herald accepted but that probably won't work as you intended.
	Warnings []string `json:"warnings,omitempty"`

	// Why this item or recipient failed.
	Error string `json:"error,omitzero"`

	// One receipt for each user or each item of a batch, in order.
	Results []Receipt `json:"results,omitzero"`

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
