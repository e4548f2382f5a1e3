package export

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/redis/keyschema"
	"herald/sessions"
)

const (
	logPage         = 100 // notifications per page
	logPageBytes    = 512 << 10
	concurrentReads = 4
)

// notifications returns the user's stored notifications, oldest first, including the email-only ones that the inbox
// does not show. It avoids Boxes.List, which may write to Redis to clean up the inbox.
func (e *Exporter) notifications(ctx context.Context, userID string) (all []any, _ error) {
	for after := notify.ID(0); ; {
		page, err := e.d.Boxes.StoredAfter(ctx, userID, after, logPage, logPageBytes)
		if err != nil {
			return nil, err
		}

		items, err := e.describe(ctx, userID, page.Entries)
		if err != nil {
			return nil, err
		}
		all = append(all, items...)

		if !page.Full || len(page.Entries) == 0 {
			return all, nil
		}
		after = page.Entries[len(page.Entries)-1].ID
	}
}

// describe converts stored notifications (frames) into the objects that the export lists. It leaves out the
// notifications that no longer exist.
func (e *Exporter) describe(ctx context.Context, userID string, frames []notify.Frame) ([]any, error) {
	var singles []notify.ID
	for _, frame := range frames {
		if frame.JSON != "" && !sendpolicy.InGroup(frame.JSON) {
			singles = append(singles, frame.ID)
		}
	}

	found, err := e.d.Boxes.Notifications(ctx, userID, singles)
	if err != nil {
		return nil, err
	}

	items := make([]any, len(frames))

	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(concurrentReads)
	for i, frame := range frames {
		if frame.JSON == "" {
			continue
		}

		reads.Go(func() (err error) {
			n, isSingle := found[frame.ID]
			g := &inbox.Group{Newest: inbox.Newest{Notification: n, ID: frame.ID}}
			if !isSingle {
				g, err = e.d.Boxes.Group(ctx, userID, frame.ID)
			}
			if err != nil || g.ID != frame.ID || g.JSON == "" {
				return err
			}

			item := e.notification(g)
			items[i] = item

			emailID, _ := notify.EmailOf(g.JSON)

			return e.addAttachments(ctx, item, emailID)
		})
	}
	err = reads.Wait()

	return slices.DeleteFunc(items, func(item any) bool { return item == nil }), err
}

func (e *Exporter) notification(g *inbox.Group) keyschema.Item {
	item := showFrame(g.JSON)
	item["read"] = g.Read
	item["seen"] = g.Seen
	item["archived"] = g.Archived
	item["markedUnreadBy"] = inbox.DeviceLabel(g.UnreadBy)

	add := func(name string, element keyschema.Item) {
		list, _ := item[name].([]any)
		item[name] = append(list, element)
	}

	for _, h := range g.Devices {
		add("devices", keyschema.Item{
			"device": inbox.DeviceLabel(h.Device), "received": h.Acknowledged, "receivedAt": timeOf(h.AcknowledgedAt),
			"read": h.Read, "readAt": timeOf(h.ReadAt), "pageWasHidden": h.Hidden,
		})
	}

	for _, d := range g.Deliveries {
		add("deliveries", keyschema.Item{
			"channel": d.Via(), "outcome": d.Outcome, "at": keyschema.Time(d.At), "receiver": d.Subscription, "detail": d.Detail,
		})
	}

	horizon := notify.ID(time.Now().Add(-e.d.Boxes.Retention()).UnixMilli())
	for _, event := range g.Events {
		if event.ReceiptID != g.ID && !event.Gone && event.ID > horizon {
			add("earlierEvents", showFrame(event.JSON))
		}
	}

	return item
}

// addScheduledAttachments replaces the field "emailId" of each scheduled notification with that email's files.
func (e *Exporter) addScheduledAttachments(ctx context.Context, scheduled []any) error {
	for _, entry := range scheduled {
		item, _ := entry.(keyschema.Item)

		emailID, ok := item["emailId"].(string)
		if !ok { // the entry is unreadable
			continue
		}

		delete(item, "emailId")

		if err := e.addAttachments(ctx, item, emailID); err != nil {
			return err
		}
	}

	return nil
}

// addAttachments adds the names, types and sizes of an email's files, as long as they are stored.
func (e *Exporter) addAttachments(ctx context.Context, item keyschema.Item, emailID string) error {
	if !strings.Contains(emailID, notify.AttachmentsMark) {
		return nil
	}

	files, err := e.d.Emails.Files(ctx, emailID)

	var list []any
	for _, file := range files {
		list = append(list, keyschema.Item{"name": file.Name, "type": file.Type, "bytes": file.Bytes})
	}
	item["attachments"] = list

	return err
}

func showFrame(frame string) keyschema.Item {
	fields := []string{"id", "rev", "kind", "workspace", "about", "ref", "broadcast", "collapseKey", "group", "urgency", "action", "quiet", "message"}

	item, err := keyschema.Pick(frame, fields, "ts", "sentAt", "expiresAt")
	if err != nil {
		return keyschema.Item{"unreadable": true}
	}

	item.Rename("ts", "storedAt")
	item.Rename("rev", "revision")
	item.Rename("action", "actionTaken")

	// A group's collapse key is derived from the field "group", so it would add no information.
	if item["group"] != nil {
		delete(item, "collapseKey")
	}

	return item
}

// sessions returns the user's live sessions, without the data stored in them. It avoids Store.List, which writes to
// Redis to remove expired sessions from the user's session index.
func (e *Exporter) sessions(ctx context.Context, userID string) (items []any, _ error) {
	if e.d.Sessions == nil {
		return nil, nil
	}

	handles, err := e.entries(ctx, keyschema.WithSuffix("sessions"), userID)
	if err != nil {
		return nil, err
	}

	for _, handle := range handles {
		s, err := e.d.Sessions.Peek(ctx, handle.Name)
		if errors.Is(err, sessions.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}

		items = append(items, keyschema.Item{
			"device": inbox.DeviceLabel(s.Handle), "createdAt": timeOf(s.CreatedAt), "lastUsedAt": timeOf(s.LastUsedAt), "expiresAt": timeOf(s.ExpiresAt),
		})
	}

	return items, nil
}

func timeOf(t time.Time) string { return keyschema.Time(t.UnixMilli()) }
