package inbox

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Device names a client in acknowledgements: by its session's handle. All clients with a token
// count as one.
func Device(session string) string { return cmp.Or(session, "token") }

// Notification is one of a user's log, as it is now.
type Notification struct {
	Asked          notify.ID // set only by DealtWith: its id
	JSON           string    // its frame
	Read, Archived bool
	UnreadBy       string        // the device that last marked it as unread; "" if none is known
	Seen           bool          // the user has looked at the inbox since
	TTL            time.Duration // until it expires; 0: never
	Devices        []Holder      // that have acknowledged it, and the one that has read it; by name
	Deliveries     []Delivery    // of its fallback
}

// Holder is a device that has a notification. A time is zero if it is no longer known.
type Holder struct {
	Device         string // as Device returns it
	Acknowledged   bool
	AcknowledgedAt time.Time
	Read           bool // it was the one that marked the notification as read
	ReadAt         time.Time
	Hidden         bool // it has acknowledged it only while its page was hidden
}

// Acknowledged returns the devices that have acknowledged the notification.
func (n Notification) Acknowledged() (devices []string) {
	for _, h := range n.Devices {
		if h.Acknowledged {
			devices = append(devices, h.Device)
		}
	}
	return devices
}

// Meets returns how the user has done what a fallback's Unless asks for: "read", "archived", "seen" or "acked",
// and "" if not. visibly reports whether that also holds without the acks of hidden pages.
func (n Notification) Meets(unless string) (how string, visibly bool) {
	switch {
	case unless == notify.FallbackNever:
		return "", false
	case n.Read:
		return notify.FallbackRead, true
	case n.Archived:
		return "archived", true
	case n.Seen && unless != notify.FallbackRead:
		return notify.FallbackSeen, true
	}
	for _, h := range n.Devices {
		if h.Acknowledged && unless == notify.FallbackAcked {
			how, visibly = notify.FallbackAcked, visibly || !h.Hidden
		}
	}
	return how, visibly
}

// Notification returns a notification. found is false if there is none with this id.
func (b *Boxes) Notification(ctx context.Context, userID string, id notify.ID) (n Notification, found bool, err error) {
	v, err := b.view(ctx, b.scripts.get, &operation{b: b, userID: userID, id: id})
	if err != nil {
		return n, false, redisx.Unavailable("notification", err)
	}
	n, found = parseNotification(id, v)
	return n, found, nil
}

// Notifications is like Notification, but reads several in one script, so the caller must limit their number and size.
// The result has an element for each ID. Its JSON is "" if there is no such notification.
func (b *Boxes) Notifications(ctx context.Context, userID string, ids []notify.ID) (map[notify.ID]Notification, error) {
	if len(ids) == 0 {
		return nil, nil
	}

	ctx, cancel := b.budget(ctx)
	defer cancel()

	op := &operation{b: b, userID: userID, marks: notify.MarkRequest{IDs: ids}}
	lists, err := redisx.Run(redisx.Unbatched(ctx), b.o.States, b.scripts.getMany, nil, op).Slice()
	if err == nil && len(lists) != 1+len(ids) {
		err = errReply
	}
	if err != nil {
		return nil, redisx.Unavailable("notifications", err)
	}

	devices := stringsIn(lists[0])
	found := map[notify.ID]Notification{}

	for i, id := range ids {
		values := stringsIn(lists[1+i])
		if len(values) > 0 && !notify.NoBell(values[0]) {
			values = append(values, devices...)
		}
		found[id], _ = parseNotification(id, values)
	}

	return found, nil
}

// stringsIn converts a list within a script's reply.
func stringsIn(list any) []string {
	texts, _ := redis.NewCmdResult(list, nil).StringSlice() // nil unless it is a list of strings

	return texts
}

// parseNotification reads the reply of describe.lua.
func parseNotification(id notify.ID, v []string) (n Notification, found bool) {
	if len(v) < 6 {
		return n, false
	}
	left, _ := strconv.ParseInt(v[4], 10, 64) // describe.lua wrote it
	n = Notification{JSON: v[0], Read: v[1] == "1", Archived: v[2] == "1", Seen: v[3] == "1", TTL: time.Duration(left) * time.Millisecond}
	last, _ := notify.ParseID(v[5]) // describe.lua wrote it
	n.addDetails(id, last, v[6:])
	return n, true
}

// addDetails adds the devices and the deliveries, from the names and values that describe.lua returns.
func (n *Notification) addDetails(id, last notify.ID, v []string) {
	var all acks
	var runs []string
	devices, reads := map[string]*Holder{}, map[string][]step{}
	holder := func(device string) *Holder {
		if devices[device] == nil {
			devices[device] = &Holder{Device: device}
		}
		return devices[device]
	}
	for ; len(v) > 1; v = v[2:] {
		kind, device := v[0][0], v[0][1:]
		switch kind {
		case 'r':
			reads[device] = parseSteps(v[1])
		case 's':
			if d, ok := parseDelivery(v[1]); ok {
				n.Deliveries = append(n.Deliveries, d)
			}
		case 'd':
			runs = append(runs, v[1])
		case 'a':
			all.addPosition(device, v[1], last)
		case 'p':
			all.addRanges(device, v[1])
		}
	}
	for i := range n.Deliveries {
		n.Deliveries[i].complete(runs)
	}
	for _, a := range all {
		if a.covers(id) {
			holder(a.device).acknowledge(a, id)
		}
	}
	n.UnreadBy, _ = markedUnread(reads, id)
	if device, at := reader(reads, id); n.Read && device != "" {
		h := holder(device)
		h.Read, h.ReadAt = true, at
	}
	for _, device := range slices.Sorted(maps.Keys(devices)) {
		n.Devices = append(n.Devices, *devices[device])
	}
}
