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

// WebhookEvent is what the gateway reports to a backend.
type WebhookEvent struct {
	ID        string      `json:"id"`   // the webhook-id, which stays the same when the gateway retries
	Type      string      `json:"type"` // such as "notification.action"
	Timestamp time.Time   `json:"timestamp"`
	Data      WebhookData `json:"data"`
}

// WebhookData has the fields of all events. The event's type decides which are set.
type WebhookData struct {
	UserID       string         `json:"userId"`
	ID           int64          `json:"id,omitzero"`
	IDs          []int64        `json:"ids,omitzero"`
	Things       []WebhookThing `json:"things,omitzero"` // those of IDs that are about a thing
	UpTo         int64          `json:"upTo,omitzero"`
	Count        int            `json:"count,omitzero"`
	Action       string         `json:"action,omitzero"`
	Notification *InboxItem     `json:"notification,omitzero"`
	Digest       *Digest        `json:"digest,omitzero"`
	Email        string         `json:"email,omitzero"`
	Detail       string         `json:"detail,omitzero"`
}

// WebhookThing says what one of an event's notifications is about.
type WebhookThing struct {
	ID        int64  `json:"id"`
	About     string `json:"about"`
	Workspace string `json:"workspace,omitzero"`
	Ref       string `json:"ref,omitzero"`
}

// Digest has the notifications of one window, newest first.
type Digest struct {
	Window        int64       `json:"window"`
	Count         int         `json:"count"`
	Notifications []InboxItem `json:"notifications"`
}

// WebhookOptions configure VerifyWebhook. The zero value works.
type WebhookOptions struct {
	Tolerance time.Duration // how far the webhook's time may be from now; the default is five minutes
}

var secretSeparator = regexp.MustCompile(`[,\s]+`)

// VerifyWebhook returns the event of an authentic webhook, and otherwise an [*Error] with the code
// "invalid_webhook". secrets is the value of HERALD_WEBHOOK_SECRET: one or several, separated by
// commas. body must be exactly what was received.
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
