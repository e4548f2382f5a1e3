package sdk

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

// WebhookEvent is an event that Herald sends to your webhook.
type WebhookEvent struct {
	// The event's ID. It stays the same when Herald retries, so use it to ignore duplicates.
	ID string `json:"id"`

	// One of "notification.unacked", "notification.action", "notification.read",
	// "notification.expired", "user.online", "user.offline" and "contact.bounced". The URL of a
	// custom channel gets "channel.message".
	Type string `json:"type"`

	// When the event happened.
	Timestamp time.Time `json:"timestamp"`

	// The event's details.
	Data WebhookData `json:"data"`
}

// WebhookData is the payload of a webhook event. The event's type determines which fields are set.
type WebhookData struct {
	// The user's ID.
	UserID string `json:"userId"`

	// The notification's ID, in "notification.unacked" and "notification.action".
	ID int64 `json:"id,omitzero"`

	// The notifications' IDs, in "notification.read" and "notification.expired".
	IDs []int64 `json:"ids,omitzero"`

	// The resources that the notifications in IDs are about.
	Things []WebhookThing `json:"things,omitzero"`

	// The ID up to which the user has read everything. A "notification.read" event has either this
	// field or IDs.
	UpTo int64 `json:"upTo,omitzero"`

	// The number of notifications up to UpTo that were unread until then. In "channel.message", it
	// is the number of notifications in a digest, and otherwise 1.
	Count int `json:"count,omitzero"`

	// The ID of the button that the user clicked, in "notification.action".
	Action string `json:"action,omitzero"`

	// The notification, in "notification.unacked" and "notification.action". For a digest, it is
	// the newest one.
	Notification *InboxItem `json:"notification,omitzero"`

	// The digest, if a "notification.unacked" event covers one.
	Digest *Digest `json:"digest,omitzero"`

	// The suppressed address, in "contact.bounced".
	Email string `json:"email,omitzero"`

	// The reason for the bounce, in "contact.bounced".
	Detail string `json:"detail,omitzero"`

	// The name of the custom channel, in "channel.message".
	Channel string `json:"channel,omitzero"`

	// The workspace of a "channel.message". A digest never covers several workspaces.
	Workspace string `json:"workspace,omitzero"`

	// The user's language, in "channel.message", if their link or their contact has one.
	Locale string `json:"locale,omitzero"`

	// The urgency of a "channel.message": "low", "normal" or "high".
	Urgency string `json:"urgency,omitzero"`

	// The translated title of a "channel.message". It is plain text that can come from your users,
	// so escape it for your provider.
	Title string `json:"title,omitzero"`

	// The translated text of a "channel.message". Like the title, it is plain and unescaped.
	Text string `json:"text,omitzero"`

	// The link to open, if a "channel.message" has one.
	URL string `json:"url,omitzero"`

	// The notifications of a "channel.message", newest first: up to 50, and as many as fit in 64
	// KiB.
	Notifications []InboxItem `json:"notifications,omitzero"`
}

// WebhookThing is the resource that one of a webhook event's notifications is about.
type WebhookThing struct {
	// The notification's ID.
	ID int64 `json:"id"`

	// Your name for the resource that the notification is about.
	About string `json:"about"`

	// The notification's workspace.
	Workspace string `json:"workspace,omitzero"`

	// Your name for the event within that resource.
	Ref string `json:"ref,omitzero"`
}

// Digest is a digest of notifications in a webhook event.
type Digest struct {
	// The ID of the digest window. It stays the same when Herald retries.
	Window int64 `json:"window"`

	// The number of notifications in the digest, which can be more than are listed.
	Count int `json:"count"`

	// Up to 50 of the notifications, newest first.
	Notifications []InboxItem `json:"notifications"`
}

// WebhookOptions is the set of options for [VerifyWebhook]. The zero value uses the defaults.
type WebhookOptions struct {
	// How far the request's timestamp may be from the current time. The default is five minutes.
	Tolerance time.Duration
}

var secretSeparator = regexp.MustCompile(`[,\s]+`)

// VerifyWebhook checks that a webhook request comes from Herald, and parses its event.
//
// It fails with the code "invalid_webhook" if the signature doesn't match, or if the request's
// timestamp is too far from the current time.
//
// secrets is the value of HERALD_WEBHOOK_SECRET, or a custom channel's secret: one secret, or
// several separated by commas. body is the request's body exactly as it arrived, not parsed JSON.
//
// It returns the event.
func VerifyWebhook(secrets string, body []byte, header http.Header, o WebhookOptions) (WebhookEvent, error) {
	var verifiers []*standardwebhooks.Webhook
	for _, secret := range secretSeparator.Split(strings.TrimSpace(secrets), -1) {
		key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, "whsec_"))
		if err != nil || len(key) < 24 {
			return WebhookEvent{}, errors.New("herald: a webhook secret must be whsec_ and the base64 of at least 24 bytes")
		}
		verifier, _ := standardwebhooks.NewWebhookRaw(key) // fails only for an empty key
		verifiers = append(verifiers, verifier)
	}
	var event WebhookEvent
	var problem string
	id := header.Get("webhook-id")
	sent, err := strconv.ParseUint(header.Get("webhook-timestamp"), 10, 50)
	switch {
	case err != nil || id == "" || header.Get("webhook-signature") == "":
		problem = "webhook-id, webhook-timestamp or webhook-signature is missing or malformed"
	case time.Since(time.Unix(int64(sent), 0)).Abs() > cmp.Or(o.Tolerance, 5*time.Minute):
		problem = "webhook-timestamp is too far from now"
	case !slices.ContainsFunc(verifiers, func(v *standardwebhooks.Webhook) bool { return v.VerifyIgnoringTimestamp(body, header) == nil }):
		problem = "no signature matches"
	case json.Unmarshal(body, &event) != nil:
		problem = "the body is not an event"
	default:
		event.ID = id
		return event, nil
	}
	return WebhookEvent{}, &Error{Code: "invalid_webhook", Detail: problem}
}
