package sdk

import (
	"context"
	"encoding/json"
	"iter"
	"net/url"
	"strconv"
	"time"
)

// InboxItem is a notification as its user gets it. Times are Unix milliseconds.
type InboxItem struct {
	Type        string          `json:"type"`
	ID          int64           `json:"id"`
	Prev        int64           `json:"prev"`
	TS          int64           `json:"ts"`
	ExpiresAt   int64           `json:"expiresAt,omitzero"`
	Rev         int             `json:"rev,omitzero"`
	Action      string          `json:"action,omitzero"`
	EmailID     string          `json:"emailId,omitzero"` // opaque; it was published with an Email
	Unless      string          `json:"unless,omitzero"`  // "never" if its fallback has that
	CollapseKey string          `json:"collapseKey,omitzero"`
	Workspace   string          `json:"workspace,omitzero"`
	About       string          `json:"about,omitzero"`
	Ref         string          `json:"ref,omitzero"`
	Group       *Group          `json:"group,omitzero"`
	Kind        string          `json:"kind,omitzero"`
	Urgency     string          `json:"urgency,omitzero"` // "low" or "high"; "" if normal
	Traceparent string          `json:"traceparent,omitzero"`
	Broadcast   string          `json:"broadcast,omitzero"`
	SentAt      int64           `json:"sentAt,omitzero"` // when the broadcast was published or came due
	Quiet       bool            `json:"quiet,omitzero"`  // it was published in the user's quiet hours
	Message     json.RawMessage `json:"message"`
	Read        bool            `json:"read"`
	Archived    bool            `json:"archived"`
}

// Group counts the events of a grouped notification.
type Group struct {
	Key        string  `json:"key"`
	Count      int     `json:"count"`
	ActorCount int     `json:"actorCount"`
	Actors     []Actor `json:"actors"` // the last three, newest first
}

// NotificationStatus is a notification, and who has it.
type NotificationStatus struct {
	InboxItem
	Inbox        *bool                 `json:"inbox,omitzero"` // false if it is only e-mailed
	Acknowledged bool                  `json:"acknowledged"`
	Devices      []DeviceReceipt       `json:"devices"`
	Push         []Delivery            `json:"push"`
	Webhook      *Delivery             `json:"webhook"`
	Channels     map[string][]Delivery `json:"channels,omitzero"`
}

// DeviceReceipt says what a device has done with a notification. Times are Unix milliseconds.
type DeviceReceipt struct {
	Device         string `json:"device"`
	Written        bool   `json:"written"`
	WrittenAt      int64  `json:"writtenAt,omitzero"`
	Acknowledged   bool   `json:"acknowledged"`
	AcknowledgedAt int64  `json:"acknowledgedAt,omitzero"`
	Hidden         bool   `json:"hidden,omitzero"`
	Read           bool   `json:"read"`
	ReadAt         int64  `json:"readAt,omitzero"`
}

// Delivery is the outcome of a fallback by push, webhook or e-mail.
type Delivery struct {
	Outcome      string `json:"outcome"`
	At           int64  `json:"at"` // Unix milliseconds
	Status       int    `json:"status,omitzero"`
	Subscription string `json:"subscription,omitzero"`
	Host         string `json:"host,omitzero"`
	Detail       string `json:"detail,omitzero"`  // the service's words
	RetryAt      int64  `json:"retryAt,omitzero"` // Unix milliseconds
	Paused       bool   `json:"paused,omitzero"`
}

// GetNotification returns a notification, and who has it.
func (c *Client) GetNotification(ctx context.Context, userID string, id int64) (NotificationStatus, error) {
	return call[NotificationStatus](ctx, c, toNotification("GET", userID, id), nil)
}

// UpdateNotification replaces a notification's message.
func (c *Client) UpdateNotification(ctx context.Context, userID string, id int64, message any) error {
	return c.do(ctx, toNotification("PATCH", userID, id), editBody(message))
}

// ResendNotification sends a notification again on some channels, such as "email". It is not retried
// once the gateway may have received it.
func (c *Client) ResendNotification(ctx context.Context, userID string, id int64, via []string) error {
	return c.resend(ctx, userID, id, map[string]any{"via": via})
}

// ResendAndLiftSuppression is ResendNotification to an address that has bounced. Without the scope publish,
// ResendNotification fails with needs_consent there.
func (c *Client) ResendAndLiftSuppression(ctx context.Context, userID string, id int64, via []string) error {
	return c.resend(ctx, userID, id, map[string]any{"via": via, "liftSuppression": true})
}

func (c *Client) resend(ctx context.Context, userID string, id int64, body any) error {
	r := toNotification("POST", userID, id)
	r.path = append(r.path, "resend")
	r.once = true

	return c.do(ctx, r, body)
}

// RecallNotification removes a notification from the user's inbox and devices.
func (c *Client) RecallNotification(ctx context.Context, userID string, id int64) error {
	return c.do(ctx, toNotification("DELETE", userID, id), nil)
}

// RecallEvent removes an event that its group still holds, and leaves the others.
func (c *Client) RecallEvent(ctx context.Context, userID string, id int64) error {
	return c.do(ctx, onlyEvent(toNotification("DELETE", userID, id)), nil)
}

func onlyEvent(r request) request {
	r.query = url.Values{"only": {"event"}}
	return r
}

// RecallWorkspace recalls the user's notifications that have exactly this workspace, including archived
// and scheduled ones, and returns their number.
func (c *Client) RecallWorkspace(ctx context.Context, userID, workspace string) (int, error) {
	r := to("DELETE", "users", userID, "inbox")
	r.query = url.Values{"workspace": {workspace}}
	response, err := call[struct{ Recalled int }](ctx, c, r, nil)
	return response.Recalled, err
}

func toNotification(method, userID string, id int64) request {
	return to(method, "users", userID, "notifications", strconv.FormatInt(id, 10))
}

// ScheduledNotification is a notification that is not due yet.
type ScheduledNotification struct {
	ID          string          `json:"id"`
	DeliverAt   time.Time       `json:"deliverAt"`
	Message     json.RawMessage `json:"message"`
	Kind        string          `json:"kind,omitzero"`
	TTL         Duration        `json:"ttl,omitzero"`
	Ephemeral   bool            `json:"ephemeral,omitzero"`
	Inbox       *bool           `json:"inbox,omitzero"`
	CollapseKey string          `json:"collapseKey,omitzero"`
	Workspace   string          `json:"workspace,omitzero"`
	About       string          `json:"about,omitzero"`
	Ref         string          `json:"ref,omitzero"`
	Group       *GroupEvent     `json:"group,omitzero"`
	Urgency     string          `json:"urgency,omitzero"`
	Fallback    *Fallback       `json:"fallback,omitzero"`
	Traceparent string          `json:"traceparent,omitzero"`
	Broadcast   string          `json:"broadcast,omitzero"`
}

// ListScheduled lists a user's scheduled notifications in the order of delivery.
func (c *Client) ListScheduled(ctx context.Context, userID string) iter.Seq2[ScheduledNotification, error] {
	r := to("GET", "users", userID, "scheduled")
	r.query = url.Values{"limit": {"100"}}
	return list(ctx, c, r, func(p struct{ Scheduled []ScheduledNotification }) []ScheduledNotification { return p.Scheduled })
}

// CancelScheduled cancels the notification that Receipt.Scheduled names.
func (c *Client) CancelScheduled(ctx context.Context, id string) error {
	return c.do(ctx, to("DELETE", "scheduled", id), nil)
}

// Selection selects notifications. The zero value selects all.
type Selection struct {
	Workspace string   // this one, and notifications without one
	Kinds     []string // a final * makes a prefix
	About     []string // up to 100 things for InboxCounts.About; it narrows no other count
	Kind      string   // one kind, which is added to Kinds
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

// InboxFilter selects what ListInbox lists. The zero value selects all that is not archived.
type InboxFilter struct {
	Workspace string   // as in Selection
	Kinds     []string // as in Selection
	Unread    *bool
	Archived  bool   // the archived notifications instead of the others
	After     *int64 // those after this id, oldest first; new(int64(0)) lists all
	Before    int64  // those before this id
	Q         string // those that contain each of these words; at most 256 bytes
	About     string // those about this thing
	Ref       string // with About, this event
	Kind      string // as in Selection
}

// ListInbox lists a user's notifications, newest first unless the filter has After.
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

// InboxCounts are numbers of unread notifications.
type InboxCounts struct {
	Unread     int            `json:"unread"`
	Kinds      map[string]int `json:"kinds"`
	Workspaces map[string]int `json:"workspaces"`
	About      map[string]int `json:"about,omitzero"` // by the things of Selection.About
}

// CountInbox counts a user's unread notifications.
func (c *Client) CountInbox(ctx context.Context, userID string, s Selection) (InboxCounts, error) {
	r := to("GET", "users", userID, "inbox", "counts")
	r.query = s.query()
	return call[InboxCounts](ctx, c, r, nil)
}

// Counts describe an inbox after marking.
type Counts struct {
	Read   int64 `json:"read"` // read up to this id
	Unread int   `json:"unread"`
	Unseen int   `json:"unseen"`
}

// ReadSelection is what to mark as read. It needs at least one field.
type ReadSelection struct {
	UpTo      int64    `json:"upTo,omitzero"`
	Workspace string   `json:"workspace,omitzero"`
	Kinds     []string `json:"kinds,omitzero"`

	// These are pointers, so that an empty name is rejected instead of marking more. Ref needs About, and Kind is
	// added to Kinds.
	Kind  *string `json:"kind,omitzero"`
	About *string `json:"about,omitzero"`
	Ref   *string `json:"ref,omitzero"`

	// ShownKinds, if not nil, reads About as a stacked row does that showed the labels of these kinds.
	ShownKinds []string `json:"shownKinds,omitzero"`
}

// MarkRead marks a user's notifications as read.
func (c *Client) MarkRead(ctx context.Context, userID string, s ReadSelection) (Counts, error) {
	s.Kinds = withKind(s.Kinds, s.Kind) // release 0.10.0 takes only that field
	s.Kind = nil

	return call[Counts](ctx, c, to("POST", "users", userID, "inbox", "read"), s)
}

// Marks are marks for one or more notifications. They need Read or Archived.
type Marks struct {
	IDs      []int64 `json:"ids"`
	Read     *bool   `json:"read,omitzero"`
	Archived *bool   `json:"archived,omitzero"`
}

// MarkNotifications marks notifications as read, unread or archived.
func (c *Client) MarkNotifications(ctx context.Context, userID string, m Marks) (counts Counts, err error) {
	for _, m.IDs = range chunks(m.IDs, 100) {
		if counts, err = call[Counts](ctx, c, to("POST", "users", userID, "inbox", "state"), m); err != nil {
			break
		}
	}
	return counts, err
}
