package sdk

import (
	"context"
	"net/url"
	"strconv"
	"time"
)

// Timeline is a page of what became of a user's notifications, newest first.
type Timeline struct {
	Notifications     []TimelineEntry     `json:"notifications"`
	Next              *int64              `json:"next"` // the next page's Before; nil on the last
	Contact           *Contact            `json:"contact"`
	StoredPreferences *Preferences        `json:"storedPreferences"`
	Topics            []string            `json:"topics"`
	Note              string              `json:"note,omitzero"` // what an empty or trimmed timeline lacks
	MoreTopics        bool                `json:"moreTopics,omitzero"`
	MobileDevices     []Device            `json:"mobileDevices"`
	Scheduled         []TimelineScheduled `json:"scheduled"` // the next 20

	Summary TimelineSummary  `json:"summary,omitzero"` // a node of 0.7.0 sends none
	Repairs []TimelineRepair `json:"repairs,omitzero"` // the last 20, newest first
}

// TimelineEntry is what became of one notification. Times in numbers are Unix milliseconds.
type TimelineEntry struct {
	UserID      string                  `json:"userId"`
	ID          int64                   `json:"id,omitzero"` // 0 if it was never stored
	Kind        string                  `json:"kind,omitzero"`
	Workspace   string                  `json:"workspace,omitzero"`
	About       string                  `json:"about,omitzero"`
	Ref         string                  `json:"ref,omitzero"`
	Title       string                  `json:"title,omitzero"`
	Broadcast   string                  `json:"broadcast,omitzero"`
	SentAt      int64                   `json:"sentAt"`
	At          time.Time               `json:"at,omitzero"` // the same as SentAt, or when it is scheduled for; SentAt is 0 then
	DeliveredAt *int64                  `json:"deliveredAt"`
	ReadAt      *int64                  `json:"readAt"`
	Cause       string                  `json:"cause"`
	Text        string                  `json:"text"`
	Advice      string                  `json:"advice,omitzero"`
	Note        string                  `json:"note,omitzero"`
	Also        string                  `json:"also,omitzero"` // Note, and Channels in sentences
	Channels    map[string]TimelineStep `json:"channels"`

	WorkspaceName string `json:"workspaceName,omitzero"`
	Group         int64  `json:"group,omitzero"` // the same for all events of a group
	GroupCount    int    `json:"groupCount,omitzero"`
	PlainAdvice   string `json:"plainAdvice,omitzero"` // the advice without HTTP requests
	PlainText     string `json:"plainText,omitzero"`   // Text in support's words
	PlainNote     string `json:"plainNote,omitzero"`   // Note in support's words
}

// TimelineStep is what became of a notification on a channel, or at one of its receivers.
type TimelineStep struct {
	State     string                  `json:"state"` // "pending", "sent", "skipped" or "failed"
	At        *int64                  `json:"at"`    // Unix milliseconds: until when it is pending, or when it ended
	Reason    string                  `json:"reason"`
	Detail    string                  `json:"detail"`
	Receivers map[string]TimelineStep `json:"receivers,omitzero"`

	MessageID   string `json:"messageId,omitzero"`   // an e-mail's Message-ID, if it is known
	PlainDetail string `json:"plainDetail,omitzero"` // Detail in support's words
}

// TimelineScheduled is a notification that is not due yet.
type TimelineScheduled struct {
	ID        string    `json:"id"`
	DeliverAt time.Time `json:"deliverAt"`
	Kind      string    `json:"kind,omitzero"`
	Workspace string    `json:"workspace,omitzero"`
	About     string    `json:"about,omitzero"`
	Ref       string    `json:"ref,omitzero"`
	Title     string    `json:"title,omitzero"`

	WorkspaceName string `json:"workspaceName,omitzero"`
}

// TimelineFinding is why a user gets no e-mail, or that nothing is wrong.
type TimelineFinding struct {
	Reason string `json:"reason"` // such as "turned_off", or "ok"
	Text   string `json:"text"`
	Advice string `json:"advice,omitzero"`

	PlainText   string `json:"plainText,omitzero"`   // Text in support's words
	PlainAdvice string `json:"plainAdvice,omitzero"` // Advice in support's words
}

// TimelineSummary is how things stand for a user now.
type TimelineSummary struct {
	Email TimelineFinding `json:"email"`
}

// TimelineRepair is a resubscribe or a resend, and who made it.
type TimelineRepair struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"`
}

// TimelineFilter selects a part of a timeline. The zero value selects the newest page.
type TimelineFilter struct {
	Notification string // only this one: its id, a scheduled id, a broadcast's id, or a time in RFC 3339
	Before       int64  // Timeline.Next of the previous page
	Limit        int    // 1 to 100; default 20
}

// GetTimeline says what became of a user's notifications, and why. It needs the scope timeline.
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
