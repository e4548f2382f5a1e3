package sdk

import (
	"context"
	"encoding/json"
	"iter"
	"net/url"
	"strconv"
)

// InboxItem is a notification as it appears in a user's inbox.
type InboxItem struct {
	// Always "notification".
	Type string `json:"type"`

	// The notification's ID. Each user's IDs increase over time.
	ID int64 `json:"id"`

	// The ID of the user's previous notification, or 0 for their first.
	Prev int64 `json:"prev"`

	// When the notification was sent or changed, in Unix milliseconds.
	TS int64 `json:"ts"`

	// When the notification expires, in Unix milliseconds.
	ExpiresAt int64 `json:"expiresAt,omitzero"`

	// The version of the message. It is set once the message has changed.
	Rev int `json:"rev,omitzero"`

	// The ID of the button that the user clicked.
	Action string `json:"action,omitzero"`

	// An opaque value, which is set if the notification was sent with its own email content.
	EmailID string `json:"emailId,omitzero"`

	// Set to "never" if the fallback is sent even when the user has read the notification.
	Unless string `json:"unless,omitzero"`

	// The channels that are used even when the user has read the notification, such as "email+sms".
	// It is set if that holds for only some steps of the fallback.
	AlwaysVia string `json:"alwaysVia,omitzero"`

	// The key by which a later notification replaces this one.
	CollapseKey string `json:"collapseKey,omitzero"`

	// The notification's workspace.
	Workspace string `json:"workspace,omitzero"`

	// Your name for the resource that the notification is about.
	About string `json:"about,omitzero"`

	// Your name for the event within that resource.
	Ref string `json:"ref,omitzero"`

	// The events that this item combines, if it is a group.
	Group *Group `json:"group,omitzero"`

	// The notification's kind.
	Kind string `json:"kind,omitzero"`

	// Either "low" or "high". It isn't set for normal urgency.
	Urgency string `json:"urgency,omitzero"`

	// The W3C trace context that was sent with the notification.
	Traceparent string `json:"traceparent,omitzero"`

	// The ID of the broadcast that this notification is a copy of.
	Broadcast string `json:"broadcast,omitzero"`

	// When that broadcast was sent or became due, in Unix milliseconds.
	SentAt int64 `json:"sentAt,omitzero"`

	// Whether the notification was imported, or was sent during the user's quiet hours or pause.
	Quiet bool `json:"quiet,omitzero"`

	// Whether the notification was stored during the user's pause.
	Paused bool `json:"paused,omitzero"`

	// The message as you sent it.
	Message json.RawMessage `json:"message"`

	// Whether the notification is read.
	Read bool `json:"read"`

	// Whether the notification is archived.
	Archived bool `json:"archived"`
}

// Group is a summary of the events in a grouped notification.
type Group struct {
	// The group's name.
	Key string `json:"key"`

	// The number of events since the group started.
	Count int `json:"count"`

	// The number of distinct actors, up to 1,000.
	ActorCount int `json:"actorCount"`

	// The last three distinct actors, newest first.
	Actors []Actor `json:"actors"`
}

// NotificationStatus is a notification together with its delivery status.
type NotificationStatus struct {
	// The notification itself.
	InboxItem

	// Set to false for an email-only notification.
	Inbox *bool `json:"inbox,omitzero"`

	// Whether any device has received the notification.
	Acknowledged bool `json:"acknowledged"`

	// The devices that have received or read the notification.
	Devices []DeviceReceipt `json:"devices"`

	// What happened to the Web Push fallback, for each browser.
	Push []Delivery `json:"push"`

	// What happened to the webhook fallback. It is nil until the webhook is due.
	Webhook *Delivery `json:"webhook"`

	// What happened to the fallback on "email", "mobile" and custom channels, by channel.
	Channels map[string][]Delivery `json:"channels,omitzero"`
}

// DeviceReceipt is a record of what one device has done with a notification. Times that Herald no
// longer knows aren't set.
type DeviceReceipt struct {
	// The handle of the device's session. The value "token" stands for all clients that use a JWT,
	// and "backend" for your backend.
	Device string `json:"device"`

	// Whether the gateway wrote the notification to one of the device's connections.
	Written bool `json:"written"`

	// When it was written, in Unix milliseconds.
	WrittenAt int64 `json:"writtenAt,omitzero"`

	// Whether the device confirmed that it received the notification.
	Acknowledged bool `json:"acknowledged"`

	// When the device confirmed it, in Unix milliseconds.
	AcknowledgedAt int64 `json:"acknowledgedAt,omitzero"`

	// Whether only a hidden page has confirmed it.
	Hidden bool `json:"hidden,omitzero"`

	// Whether this device marked the notification as read.
	Read bool `json:"read"`

	// When the device marked it as read, in Unix milliseconds.
	ReadAt int64 `json:"readAt,omitzero"`
}

// Delivery is the outcome of one fallback: an email, a push notification or a webhook.
type Delivery struct {
	// One of "sent", "waiting", "refused", "expired", "given_up" (retries exhausted), "cancelled",
	// "muted", "turned_off" and "quiet".
	Outcome string `json:"outcome"`

	// The time of the outcome, in Unix milliseconds.
	At int64 `json:"at"`

	// The HTTP status or SMTP reply code of the last response.
	Status int `json:"status,omitzero"`

	// The ID of the push subscription or device. It is "*" if the user's preferences decided the
	// outcome.
	Subscription string `json:"subscription,omitzero"`

	// The host of the push service or mail server.
	Host string `json:"host,omitzero"`

	// The service's response, with email addresses masked.
	Detail string `json:"detail,omitzero"`

	// The earliest time of the next attempt, in Unix milliseconds.
	RetryAt int64 `json:"retryAt,omitzero"`

	// Whether the message is waiting because the service is accepting no messages at all.
	Paused bool `json:"paused,omitzero"`
}

// GetNotification gets a notification and its delivery status: which devices have received or read
// it, and what happened to its fallback.
//
// id is the notification's ID, from its receipt or from [Client.ListInbox].
//
// It returns the notification with its status.
//
// The API key needs the scope "publish".
func (c *Client) GetNotification(ctx context.Context, userID string, id int64) (NotificationStatus, error) {
	return call[NotificationStatus](ctx, c, toNotification("GET", userID, id), nil)
}

// UpdateNotification replaces the message of one user's notification. Open pages show the change
// right away.
//
// The call fails with the code "not_found" if the notification has expired or was deleted. To
// replace the email's content too, pass a [MessageWithEmail] as the message.
//
// id is the notification's ID, from its receipt or from [Client.ListInbox]. message is the new
// message, which replaces the whole old one.
//
// The API key needs the scope "publish".
func (c *Client) UpdateNotification(ctx context.Context, userID string, id int64, message any) error {
	return c.do(ctx, toNotification("PATCH", userID, id), editBody(message))
}

// ResendNotification sends a notification again by email, push notification or webhook. It adds
// nothing to the inbox.
//
// The user's preferences and quiet hours still apply, and Herald skips a notification that the user
// has read. The SDK doesn't retry a request that may have reached the gateway.
//
// Resending an email ends the suppression of an address that has bounced. If the API key lacks the
// scope "publish", the call fails with the code "needs_consent" instead. Use
// [Client.ResendAndLiftSuppression] in that case.
//
// id is the notification's ID, from its receipt or from [Client.ListInbox]. via is the list of
// channels to use: "email", "webpush", "mobile", "webhook" or a custom channel's name.
//
// The API key needs the scope "publish" or "support".
func (c *Client) ResendNotification(ctx context.Context, userID string, id int64, via []string) error {
	return c.resend(ctx, userID, id, map[string]any{"via": via})
}

// ResendAndLiftSuppression resends a notification like [Client.ResendNotification], and confirms
// that Herald may send email to an address that has bounced.
//
// The SDK doesn't retry a request that may have reached the gateway.
//
// id is the notification's ID, from its receipt or from [Client.ListInbox]. via is the list of
// channels to use: "email", "webpush", "mobile", "webhook" or a custom channel's name.
//
// The API key needs the scope "publish" or "support".
func (c *Client) ResendAndLiftSuppression(ctx context.Context, userID string, id int64, via []string) error {
	return c.resend(ctx, userID, id, map[string]any{"via": via, "liftSuppression": true})
}

func (c *Client) resend(ctx context.Context, userID string, id int64, body any) error {
	r := toNotification("POST", userID, id)
	r.path = append(r.path, "resend")
	r.once = true

	return c.do(ctx, r, body)
}

// RecallNotification recalls (deletes) one user's notification. It disappears from the inbox and
// from open pages, and its fallback is canceled.
//
// If it is an event of a group, the group keeps its other events, unless you set
// [RecallOptions.WholeGroup]. The call fails with the code "not_found" if the notification is
// already gone.
//
// id is the notification's ID, from its receipt or from [Client.ListInbox].
//
// The API key needs the scope "publish".
func (c *Client) RecallNotification(ctx context.Context, userID string, id int64, options ...RecallOptions) error {
	return c.do(ctx, asRecall(toNotification("DELETE", userID, id), options...), nil)
}

// RecallEvent removes one event from a user's grouped notification, and keeps the group's other
// events.
//
// It works for a group's first 1,000 events and its last six. For other events, the call can fail
// with the code "not_found".
//
// id is the ID that [Client.Notify] returned for the event.
//
// The API key needs the scope "publish".
func (c *Client) RecallEvent(ctx context.Context, userID string, id int64) error {
	return c.RecallNotification(ctx, userID, id)
}

// RecallOptions is the set of options for [Client.RecallNotification] and [Client.RecallBroadcast].
type RecallOptions struct {
	// Removes the whole inbox item with all of its group's events, instead of one event.
	WholeGroup bool
}

func asRecall(r request, options ...RecallOptions) request {
	for _, o := range options {
		if o.WholeGroup {
			r.query = url.Values{"only": {"group"}}
		}
	}

	return r
}

// RecallWorkspace recalls (deletes) all of a user's notifications in one workspace, including
// archived and scheduled ones.
//
// workspace is the workspace's ID. Notifications without a workspace are kept.
//
// It returns the number of notifications that were recalled.
//
// The API key needs the scope "publish".
func (c *Client) RecallWorkspace(ctx context.Context, userID, workspace string) (int, error) {
	r := to("DELETE", "users", userID, "inbox")
	r.query = url.Values{"workspace": {workspace}}
	response, err := call[struct{ Recalled int }](ctx, c, r, nil)
	return response.Recalled, err
}

func toNotification(method, userID string, id int64) request {
	return to(method, "users", userID, "notifications", strconv.FormatInt(id, 10))
}

// Selection is a selection of notifications by workspace and kind. The zero value selects all.
type Selection struct {
	// Selects this workspace, and notifications that have no workspace.
	Workspace string

	// Selects these kinds. A final "*" matches every kind that starts with the text before it.
	Kinds []string

	// Up to 100 resources to count separately. It doesn't affect the other counts.
	About []string

	// Selects one kind, in addition to those in Kinds.
	Kind string
}

func (s Selection) query() url.Values {
	q := url.Values{"kind": s.Kinds, "about": s.About}
	if s.Kind != "" {
		q["kind"] = withKind(s.Kinds, &s.Kind)
	}
	if s.Workspace != "" {
		q.Set("workspace", s.Workspace)
	}
	return q
}

// InboxFilter is a selection of notifications for [Client.ListInbox]. The zero value selects all
// that aren't archived.
type InboxFilter struct {
	// Selects this workspace, and notifications that have no workspace.
	Workspace string

	// Selects these kinds. A final "*" matches every kind that starts with the text before it.
	Kinds []string

	// Selects unread notifications if true, or read ones if false.
	Unread *bool

	// Lists the archived notifications instead of the others.
	Archived bool

	// Lists the notifications after this ID, oldest first. Use a pointer to 0 to start with the
	// oldest.
	After *int64

	// Lists the notifications before this ID, newest first.
	Before int64

	// Searches for notifications that contain each of these words. It can have up to 256 bytes.
	Q string

	// Selects the notifications about this resource.
	About string

	// Selects one event of the resource. It requires About.
	Ref string

	// Selects one kind, in addition to those in Kinds.
	Kind string
}

// ListInbox lists or searches the notifications in a user's inbox.
//
// Every item has Read and Archived. Archived notifications are listed only if you ask for them.
//
// It returns an iterator over the notifications, newest first. If you set After, the oldest comes
// first.
//
// The API key needs the scope "publish" or "support".
func (c *Client) ListInbox(ctx context.Context, userID string, f InboxFilter) iter.Seq2[InboxItem, error] {
	r := to("GET", "users", userID, "inbox")
	r.query = Selection{Workspace: f.Workspace, Kinds: f.Kinds, Kind: f.Kind}.query()
	r.query.Set("limit", "100")
	if f.Unread != nil {
		r.query.Set("unread", strconv.FormatBool(*f.Unread))
	}
	if f.Q != "" {
		r.query.Set("q", f.Q)
	}
	if f.About != "" {
		r.query.Set("about", f.About)
	}
	if f.Ref != "" {
		r.query.Set("ref", f.Ref)
	}
	if f.Archived {
		r.query.Set("archived", "true")
	}
	if f.After != nil {
		r.query.Set("after", strconv.FormatInt(*f.After, 10))
	} else {
		r.query.Set("before", "")
	}
	if f.Before != 0 {
		r.query.Set("before", strconv.FormatInt(f.Before, 10))
	}
	return list(ctx, c, r, inboxPage.items)
}

type inboxPage struct {
	Items []struct {
		InboxItem
		Marked *bool `json:"read"` // nil: the read position applies
	}
	Read int64
}

func (p inboxPage) items() []InboxItem {
	items := make([]InboxItem, len(p.Items))
	for i, item := range p.Items {
		items[i] = item.InboxItem
		items[i].Read = item.ID <= p.Read
		if item.Marked != nil {
			items[i].Read = *item.Marked
		}
	}
	return items
}

// InboxCounts is a count of a user's unread notifications.
type InboxCounts struct {
	// The total number of unread notifications.
	Unread int `json:"unread"`

	// The number for each kind.
	Kinds map[string]int `json:"kinds"`

	// The number for each workspace.
	Workspaces map[string]int `json:"workspaces"`

	// The number for each resource that you asked about. Resources with no unread notifications are
	// left out.
	About map[string]int `json:"about,omitzero"`
}

// CountInbox counts a user's unread notifications.
//
// It returns the total, and the counts for each kind and workspace.
//
// The API key needs the scope "publish" or "support".
func (c *Client) CountInbox(ctx context.Context, userID string, s Selection) (InboxCounts, error) {
	r := to("GET", "users", userID, "inbox", "counts")
	r.query = s.query()
	return call[InboxCounts](ctx, c, r, nil)
}

// Counts is the state of an inbox after you have marked notifications.
type Counts struct {
	// The user's read position: the ID up to which they have read the inbox.
	Read int64 `json:"read"`

	// The number of unread notifications.
	Unread int `json:"unread"`

	// The number of unread notifications that arrived after the user last opened the inbox.
	Unseen int `json:"unseen"`
}

// ReadSelection is a selection of notifications for [Client.MarkRead]. Set at least one field.
//
// Kind, About and Ref are pointers, so that an empty name is rejected instead of marking more
// notifications than you meant.
type ReadSelection struct {
	// Selects the notifications up to and including this ID.
	UpTo int64 `json:"upTo,omitzero"`

	// Selects this workspace, and notifications that have no workspace.
	Workspace string `json:"workspace,omitzero"`

	// Selects these kinds. A final "*" matches every kind that starts with the text before it.
	Kinds []string `json:"kinds,omitzero"`

	// Selects one kind, in addition to those in Kinds.
	Kind *string `json:"kind,omitzero"`

	// Selects the notifications about this resource.
	About *string `json:"about,omitzero"`

	// Selects one event of the resource. It requires About.
	Ref *string `json:"ref,omitzero"`

	// Marks About as read in the way that clicking a stack in the inbox does. List the kinds whose
	// labels the stack showed. Archived notifications and those with unanswered buttons stay
	// unread, as do other kinds that are locked or ignore mutes. A nil slice counts as not set.
	ShownKinds []string `json:"shownKinds,omitzero"`
}

// MarkRead marks all of a user's notifications that match a selection as read.
//
// For example, mark everything about an issue as read when the user opens that issue. To mark
// notifications by their IDs, use [Client.MarkNotifications].
//
// It returns the inbox's counts after the change.
//
// The API key needs the scope "publish".
func (c *Client) MarkRead(ctx context.Context, userID string, s ReadSelection) (Counts, error) {
	s.Kinds = withKind(s.Kinds, s.Kind)
	s.Kind = nil

	return call[Counts](ctx, c, to("POST", "users", userID, "inbox", "read"), s)
}

// Marks is the new read or archived state of some notifications. Set Read, Archived or both.
type Marks struct {
	// The IDs of any number of notifications.
	IDs []int64 `json:"ids"`

	// Set it to true to mark them as read, or to false to mark them as unread.
	Read *bool `json:"read,omitzero"`

	// Set it to true to archive them, or to false to move them back to the inbox.
	Archived *bool `json:"archived,omitzero"`
}

// MarkNotifications marks specific notifications as read or unread, or moves them into or out of
// the archive.
//
// It returns the inbox's counts after the change.
//
// The API key needs the scope "publish".
func (c *Client) MarkNotifications(ctx context.Context, userID string, m Marks) (counts Counts, err error) {
	for _, m.IDs = range chunks(m.IDs, 100) {
		if counts, err = call[Counts](ctx, c, to("POST", "users", userID, "inbox", "state"), m); err != nil {
			break
		}
	}
	return counts, err
}
