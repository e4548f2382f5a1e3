package server

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gofiber/fiber/v2"

	"herald/internal/channel/email/emailcontent"
	"herald/internal/inbox"
	"herald/internal/notify"
)

// This file is what a backend can learn about a notification after it was published, and change.

var errNoNotification = &problem{status: 404, code: "not_found", detail: "the user has no such notification: it was never published, has expired, or was trimmed or recalled"}

// notificationParams returns the user and the id of /users/<id>/notifications/<nid>.
func notificationParams(c *fiber.Ctx) (userID string, id notify.ID, err error) {
	if userID, err = userParam(c); err != nil {
		return "", 0, err
	}
	text, err := param(c, "id")
	if err != nil {
		return "", 0, err
	}
	id, err = notify.ParseID(text)
	if err != nil {
		return "", 0, badRequest("the notification's id " + err.Error())
	}
	return userID, id, nil
}

// showNotification is GET /users/<id>/notifications/<nid>: what it says now, and who has it.
func (s *Server) showNotification(c *fiber.Ctx) error {
	userID, id, err := notificationParams(c)
	if err != nil {
		return err
	}
	s.contact(s.ctx, userID)
	n, found, err := s.Broker.Boxes().Notification(s.ctx, userID, id)
	if err != nil {
		return err
	}
	if !found {
		return errNoNotification
	}
	r := newReceipt(n)
	if s.Written != nil && !notify.NoBell(n.JSON) {
		r.addWritten(s.Written(s.ctx, userID, id))
	}
	b, err := json.Marshal(r)
	if err != nil {
		return fmt.Errorf("encode a receipt: %w", err)
	}
	frame := appendItem(nil, n.JSON, n.Read, n.Archived)
	return sendJSON(c, append(append(frame[:len(frame)-1], ','), b[1:]...))
}

// deliveryReceipt says who has a notification. Its members follow those of the frame.
type deliveryReceipt struct {
	Acknowledged bool             `json:"acknowledged"`
	Devices      []deviceReceipt  `json:"devices"` // by name
	Push         []inbox.Delivery `json:"push"`
	Webhook      *inbox.Delivery  `json:"webhook"`

	Channels map[string][]inbox.Delivery `json:"channels,omitempty"` // all others, by name
}

// deviceReceipt is what a device has done with a notification. Times are Unix ms, 0 if they are not known.
type deviceReceipt struct {
	Device         string `json:"device"`
	Written        bool   `json:"written"`
	WrittenAt      int64  `json:"writtenAt,omitempty"`
	Acknowledged   bool   `json:"acknowledged"`
	AcknowledgedAt int64  `json:"acknowledgedAt,omitempty"`
	Hidden         bool   `json:"hidden,omitempty"`
	Read           bool   `json:"read"`
	ReadAt         int64  `json:"readAt,omitempty"`
}

func newReceipt(n inbox.Notification) deliveryReceipt {
	r := deliveryReceipt{Acknowledged: len(n.Acknowledged()) > 0, Devices: []deviceReceipt{}, Push: []inbox.Delivery{}, Channels: map[string][]inbox.Delivery{}}
	for _, h := range n.Devices {
		r.Devices = append(r.Devices, deviceReceipt{
			Device: h.Device, Written: h.Acknowledged, Hidden: h.Hidden,
			Acknowledged: h.Acknowledged, AcknowledgedAt: unixMilli(h.AcknowledgedAt), Read: h.Read, ReadAt: unixMilli(h.ReadAt),
		})
	}
	for _, d := range n.Deliveries {
		d.UnlessSeen = false // it is for the sender

		switch name := d.Via(); name {
		case notify.ViaWebhook:
			r.Webhook = &d
		case notify.ViaWebPush:
			r.Push = append(r.Push, d)
		default:
			r.Channels[name] = append(r.Channels[name], d)
		}
	}
	return r
}

// addWritten adds when the notification was written to devices.
func (r *deliveryReceipt) addWritten(devices map[string]time.Time) {
	for _, device := range slices.Sorted(maps.Keys(devices)) {
		i, found := slices.BinarySearchFunc(r.Devices, device, func(d deviceReceipt, name string) int { return strings.Compare(d.Device, name) })
		if !found {
			r.Devices = slices.Insert(r.Devices, i, deviceReceipt{Device: device})
		}
		r.Devices[i].Written, r.Devices[i].WrittenAt = true, unixMilli(devices[device])
	}
}

// unixMilli returns 0 for the zero time.
func unixMilli(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

// updateNotification is PATCH /users/<id>/notifications/<nid>.
func (s *Server) updateNotification(c *fiber.Ctx) error {
	userID, id, err := notificationParams(c)
	if err != nil {
		return err
	}
	body, err := jsonBody(c)
	if err != nil {
		return err
	}
	contents, _ := s.Publisher.Emails.(*emailcontent.Store) // nil accepts only a message
	edit, err := contents.ParseEdit(body)
	if err != nil {
		return err
	}
	revision, emailID, err := s.Broker.Boxes().UpdateMessage(s.ctx, userID, id, edit.Message)
	if err != nil {
		return err
	}
	if revision == 0 {
		return errNoNotification
	}
	warnings, err := contents.Edit(s.ctx, edit, userID, emailID)
	if err != nil {
		return err
	}
	return answerJSON(c, fiber.StatusOK, struct {
		OK       bool      `json:"ok"`
		ID       notify.ID `json:"id"`
		Revision int       `json:"rev"`
		Warnings []string  `json:"warnings,omitempty"`
	}{true, id, revision, warnings})
}
