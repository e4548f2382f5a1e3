package sdk

import (
	"context"
	"encoding/json"
	"iter"
	"net/url"
	"time"
)

// ScheduledNotification is a notification that isn't due yet. It has the fields of the
// [Notification] that you sent.
type ScheduledNotification struct {
	// The ID that you can pass to [Client.CancelScheduled].
	ID string `json:"id"`

	// When the notification will be delivered.
	DeliverAt time.Time `json:"deliverAt"`

	// The message as you sent it.
	Message json.RawMessage `json:"message"`

	// The notification's kind.
	Kind string `json:"kind,omitzero"`

	// How long after its delivery the notification expires.
	TTL Duration `json:"ttl,omitzero"`

	// Whether the notification goes only to open connections, without being stored.
	Ephemeral bool `json:"ephemeral,omitzero"`

	// Set to false for an email-only notification.
	Inbox *bool `json:"inbox,omitzero"`

	// The key by which a later notification replaces this one.
	CollapseKey string `json:"collapseKey,omitzero"`

	// The key by which you can move or cancel the notification.
	ScheduleKey string `json:"scheduleKey,omitzero"`

	// The notification's workspace.
	Workspace string `json:"workspace,omitzero"`

	// Your name for the resource that the notification is about.
	About string `json:"about,omitzero"`

	// Your name for the event within that resource.
	Ref string `json:"ref,omitzero"`

	// The group that the notification will join.
	Group *GroupEvent `json:"group,omitzero"`

	// Either "low" or "high". It isn't set for normal urgency.
	Urgency string `json:"urgency,omitzero"`

	// The notification's fallback. If it has several steps, only its Steps is set.
	Fallback *Fallback `json:"fallback,omitzero"`

	// The W3C trace context that was sent with the notification.
	Traceparent string `json:"traceparent,omitzero"`

	// The ID of the broadcast that the notification belongs to.
	Broadcast string `json:"broadcast,omitzero"`
}

// ListScheduled lists a user's scheduled notifications.
//
// It returns an iterator over the notifications, in the order in which they will be delivered.
//
// The API key needs the scope "publish".
func (c *Client) ListScheduled(ctx context.Context, userID string) iter.Seq2[ScheduledNotification, error] {
	r := to("GET", "users", userID, "scheduled")
	r.query = url.Values{"limit": {"100"}}
	return list(ctx, c, r, func(p struct{ Scheduled []ScheduledNotification }) []ScheduledNotification { return p.Scheduled })
}

// CancelScheduled cancels a scheduled notification.
//
// The call fails with the code "not_found" if the notification was already delivered or canceled.
// To cancel a scheduled broadcast, use [Client.RecallBroadcast].
//
// id is the value of Scheduled in the notification's receipt.
//
// The API key needs the scope "publish".
func (c *Client) CancelScheduled(ctx context.Context, id string) error {
	return c.do(ctx, to("DELETE", "scheduled", id), nil)
}

// ScheduleKeyOptions is the set of options for [Client.CancelScheduledByKey].
type ScheduleKeyOptions struct {
	// The notification's workspace, which must match exactly. Leave it empty only if the
	// notification has no workspace.
	Workspace string

	// Says that the notification has no workspace. Without it, the call fails with the code
	// "workspace_required" if the name is in use only in workspaces.
	NoWorkspace bool
}

// CancelScheduledByKey cancels the user's waiting notification that has a ScheduleKey.
//
// It reports whether such a notification was waiting. After a retry, that covers only the last
// attempt.
//
// The API key needs the scope "publish".
func (c *Client) CancelScheduledByKey(ctx context.Context, userID, scheduleKey string, o ScheduleKeyOptions) (bool, error) {
	r := to("DELETE", "users", userID, "scheduled")
	r.alwaysFound = true
	r.query = withWorkspace(url.Values{"scheduleKey": {scheduleKey}}, o.Workspace, o.NoWorkspace)

	result, err := call[struct{ Cancelled int }](ctx, c, r, nil)

	return result.Cancelled > 0, err
}
