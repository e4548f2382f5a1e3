package sdk

import (
	"context"
	"net/url"
	"strconv"
	"time"
)

// Timeline is one page of a user's timeline, which explains what happened to each of their
// notifications.
type Timeline struct {
	// The notifications, newest first.
	Notifications []TimelineEntry `json:"notifications"`

	// The value to pass as Before for the next page. It is nil on the last page.
	Next *int64 `json:"next"`

	// The user's contact, if they have one.
	Contact *Contact `json:"contact"`

	// The user's stored preferences, if they have any.
	StoredPreferences *Preferences `json:"storedPreferences"`

	// Up to 1,000 topics that the user is a member of.
	Topics []string `json:"topics"`

	// An explanation of what is missing, if the timeline is empty or was trimmed.
	Note string `json:"note,omitzero"`

	// Whether the user has more topics than Topics lists.
	MoreTopics bool `json:"moreTopics,omitzero"`

	// The devices that the user has registered for mobile push.
	MobileDevices []Device `json:"mobileDevices"`

	// The user's next 20 scheduled notifications.
	Scheduled []TimelineScheduled `json:"scheduled"`

	// The user's current situation, which is the same on every page.
	Summary TimelineSummary `json:"summary,omitzero"`

	// The last 20 times that someone resubscribed the user or resent a notification, newest first.
	Repairs []TimelineRepair `json:"repairs,omitzero"`
}

// TimelineEntry is an explanation of what happened to one notification.
type TimelineEntry struct {
	// The user's ID.
	UserID string `json:"userId"`

	// The notification's ID. It isn't set if the notification was never stored.
	ID int64 `json:"id,omitzero"`

	// The notification's kind.
	Kind string `json:"kind,omitzero"`

	// The notification's workspace.
	Workspace string `json:"workspace,omitzero"`

	// Your name for the resource that the notification is about.
	About string `json:"about,omitzero"`

	// Your name for the event within that resource.
	Ref string `json:"ref,omitzero"`

	// The message's title, or its text if it has no title.
	Title string `json:"title,omitzero"`

	// The ID of the broadcast that the notification belongs to.
	Broadcast string `json:"broadcast,omitzero"`

	// When the notification was sent, skipped or canceled, in Unix milliseconds. It is 0 if the
	// time is unknown or the notification is still scheduled.
	SentAt int64 `json:"sentAt"`

	// The same time as SentAt, or the time that the notification is scheduled for.
	At time.Time `json:"at,omitzero"`

	// When a device first received the notification, in Unix milliseconds. It is nil if none has,
	// or if the time is no longer known.
	DeliveredAt *int64 `json:"deliveredAt"`

	// When the user read the notification, in Unix milliseconds. It is nil if they haven't, or if
	// the time is no longer known.
	ReadAt *int64 `json:"readAt"`

	// A code for the notification's state, such as "delivered", "read", "muted" or "offline".
	Cause string `json:"cause"`

	// The state, explained in a sentence.
	Text string `json:"text"`

	// What you can do about it.
	Advice string `json:"advice,omitzero"`

	// Anything else that Herald knows, or can't know.
	Note string `json:"note,omitzero"`

	// The Note together with the state of each channel, in sentences.
	Also string `json:"also,omitzero"`

	// What happened on each channel of the fallback, by channel name.
	Channels map[string]TimelineStep `json:"channels"`

	// The workspace's name, if it is registered.
	WorkspaceName string `json:"workspaceName,omitzero"`

	// A number that is the same for all events of one group.
	Group int64 `json:"group,omitzero"`

	// The number of events that a grouped notification stands for.
	GroupCount int `json:"groupCount,omitzero"`

	// The files of the notification's email, as long as Herald stores them.
	Attachments []TimelineAttachment `json:"attachments,omitzero"`

	// The Advice without HTTP requests, worded for support staff.
	PlainAdvice string `json:"plainAdvice,omitzero"`

	// The Text, worded for support staff.
	PlainText string `json:"plainText,omitzero"`

	// The Note, worded for support staff.
	PlainNote string `json:"plainNote,omitzero"`
}

// TimelineStep is an explanation of what happened to a notification on one channel, or at one
// browser or device.
type TimelineStep struct {
	// One of "pending", "sent", "skipped" and "failed". With several receivers, it is the best
	// state that any of them has reached.
	State string `json:"state"`

	// When a pending message is due, or when the step ended, in Unix milliseconds. It is nil if the
	// time is unknown.
	At *int64 `json:"at"`

	// A code for the reason, such as "digest", "quiet_hours", "read" or "rejected".
	Reason string `json:"reason"`

	// The reason, explained in sentences.
	Detail string `json:"detail"`

	// The same information for each browser or device, by its ID.
	Receivers map[string]TimelineStep `json:"receivers,omitzero"`

	// The email's "Message-ID" header. Herald knows it for seven days.
	MessageID string `json:"messageId,omitzero"`

	// The Detail, worded for support staff.
	PlainDetail string `json:"plainDetail,omitzero"`
}

// TimelineScheduled is a scheduled notification, as the timeline lists it.
type TimelineScheduled struct {
	// The ID that you can pass to [Client.CancelScheduled].
	ID string `json:"id"`

	// When the notification will be delivered.
	DeliverAt time.Time `json:"deliverAt"`

	// The notification's kind.
	Kind string `json:"kind,omitzero"`

	// The notification's workspace.
	Workspace string `json:"workspace,omitzero"`

	// Your name for the resource that the notification is about.
	About string `json:"about,omitzero"`

	// Your name for the event within that resource.
	Ref string `json:"ref,omitzero"`

	// The message's title, or its text if it has no title.
	Title string `json:"title,omitzero"`

	// The workspace's name, if it is registered.
	WorkspaceName string `json:"workspaceName,omitzero"`

	// The files of the notification's email. It is nil if there are none.
	Attachments *[]TimelineAttachment `json:"attachments,omitzero"`
}

// TimelineAttachment is a file of a notification's email, as the timeline lists it.
type TimelineAttachment struct {
	// The file's name.
	Name string `json:"name,omitzero"`

	// The file's size in bytes.
	Bytes int64 `json:"bytes"`
}

// TimelineFinding is the reason why a user gets no email, or a confirmation that nothing is wrong.
type TimelineFinding struct {
	// A code such as "turned_off" or "suppressed". It is "ok" if nothing is wrong.
	Reason string `json:"reason"`

	// The reason, explained in words.
	Text string `json:"text"`

	// What you can do about it.
	Advice string `json:"advice,omitzero"`

	// The Text, worded for support staff.
	PlainText string `json:"plainText,omitzero"`

	// The Advice, worded for support staff.
	PlainAdvice string `json:"plainAdvice,omitzero"`
}

// TimelineSummary is a summary of a user's current situation.
type TimelineSummary struct {
	// Whether the user gets email, and if not, why.
	Email TimelineFinding `json:"email"`
}

// TimelineRepair is a record that someone resubscribed a user or resent a notification.
type TimelineRepair struct {
	// When it happened.
	At time.Time `json:"at"`

	// What was done, and by whom.
	Text string `json:"text"`
}

// TimelineFilter is a selection of entries for [Client.GetTimeline]. The zero value selects the
// newest page.
type TimelineFilter struct {
	// Selects one notification by its ID, its scheduled ID or its broadcast's ID. A time in RFC
	// 3339 format selects the notification nearest to it.
	Notification string

	// The value of Next from the previous page.
	Before int64

	// The size of the page, from 1 to 100. The default is 20.
	Limit int
}

// GetTimeline explains what happened to a user's notifications, and why.
//
// Use it to find out why a notification or an email didn't arrive. It also covers notifications
// that were muted, recalled or replaced, or that have expired.
//
// It returns one page of the timeline, newest first.
//
// The API key needs the scope "timeline" or "support".
func (c *Client) GetTimeline(ctx context.Context, userID string, f TimelineFilter) (Timeline, error) {
	r := to("GET", "users", userID, "timeline")
	r.query = url.Values{}
	if f.Notification != "" {
		r.query.Set("notification", f.Notification)
	}
	if f.Before != 0 {
		r.query.Set("before", strconv.FormatInt(f.Before, 10))
	}
	if f.Limit != 0 {
		r.query.Set("limit", strconv.Itoa(f.Limit))
	}
	return call[Timeline](ctx, c, r, nil)
}
