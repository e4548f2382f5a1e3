package inbox

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"herald/internal/notify"
)

// Delivery is what became of a fallback's message to one receiver: a browser, or the backend.
type Delivery struct {
	Subscription string          `json:"subscription,omitempty"` // id of the browser's subscription to Web Push; "" for the backend
	Host         string          `json:"host,omitempty"`         // of the browser's push service
	Outcome      DeliveryOutcome `json:"outcome"`
	Status       int             `json:"status,omitempty"`     // of the last answer, by HTTP; 0 without one
	At           int64           `json:"at"`                   // Unix ms of the outcome
	Detail       string          `json:"detail,omitempty"`     // the service's words, without addresses or secrets
	RetryAt      int64           `json:"retryAt,omitempty"`    // while waiting: Unix ms before which there is no attempt; 0: not known
	Paused       bool            `json:"paused,omitempty"`     // while waiting: the service took no message at all
	UnlessSeen   bool            `json:"unlessSeen,omitempty"` // while waiting in a queued channel: seeing the notification ends it
	Channel      string          `json:"-"`                    // "" for the channels of 0.2.0; see Via

	// YieldsFrom is for Boxes.Reached, and is not stored. Unless it is 0, the delivery does not replace a final outcome
	// from this time on (Unix ms).
	YieldsFrom int64 `json:"-"`

	// Compact is for Boxes.Reached, and is not stored. It lets a delivery that was sent share its Host and Status with
	// earlier ones, where release 0.6.0 does not see them.
	Compact bool `json:"-"`
}

// DeliveryOutcome is what became of a message.
type DeliveryOutcome string

// The outcomes.
const (
	DeliverySent    DeliveryOutcome = "sent"     // the receiver has taken it
	DeliveryWaiting DeliveryOutcome = "waiting"  // for another attempt, or the first one
	DeliveryRefused DeliveryOutcome = "refused"  // the push service will never take it
	DeliveryExpired DeliveryOutcome = "expired"  // the browser has unsubscribed
	DeliveryGivenUp DeliveryOutcome = "given_up" // all attempts of a day have failed
)

// Attempted reports whether the record is the end of one or more attempts.
func (d Delivery) Attempted() bool {
	return d.Outcome == DeliverySent || d.Outcome == DeliveryRefused || d.Outcome == DeliveryExpired || d.Outcome == DeliveryGivenUp
}

// Record is a Delivery as the user's journal keeps it (history.Outcome).
type Record struct {
	Delivery
	Address string `json:"address,omitempty"` // see delivery.Outcome
}

// Via returns the name of the delivery's channel.
func (d Delivery) Via() string {
	if d.Subscription == "" {
		return cmp.Or(d.Channel, notify.ViaWebhook)
	}
	return cmp.Or(d.Channel, notify.ViaWebPush)
}

// record returns the stored form. A Channel follows the JSON, so that a 0.2.0 node fails to decode the record and
// skips it.
func (d Delivery) record() string {
	text, _ := json.Marshal(d) // strings and numbers: cannot fail

	return string(text) + d.Channel
}

// receiver is unique among those of a notification.
func (d Delivery) receiver() string {
	if d.Channel != "" {
		return d.Channel + "/" + d.Subscription
	}

	return cmp.Or(d.Subscription, notify.ViaWebhook)
}

// parseDelivery reads a member that ends with a record.
func parseDelivery(record string) (d Delivery, ok bool) {
	start, end := strings.IndexByte(record, '{'), strings.LastIndexByte(record, '}')+1
	ok = start >= 0 && start < end && json.Unmarshal([]byte(record[start:end]), &d) == nil
	d.Channel = record[end:]
	return d, ok
}

// Reached records what became of the messages of a notification's fallback. Each replaces what was
// recorded for the same receiver, but see Delivery.YieldsFrom. If the notification is gone, nothing is recorded.
func (b *Boxes) Reached(ctx context.Context, userID string, id notify.ID, deliveries ...Delivery) error {
	if len(deliveries) == 0 {
		return nil
	}
	var lines strings.Builder
	for _, d := range deliveries {
		fmt.Fprintf(&lines, "%d %s %s%s\n", d.YieldsFrom, d.receiver(), d.record(), d.compactFields())
	}
	_, err := b.change(ctx, "reached", b.scripts.reached, &operation{b: b, userID: userID, id: id, deliveries: lines.String()})
	return err
}
