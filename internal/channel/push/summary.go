package push

import (
	"slices"
	"strconv"

	"herald/internal/delivery"
	"herald/internal/delivery/pushtext"
	"herald/internal/notify"
)

// summary is the field digest of a payload's data.
type summary struct {
	Window notify.ID `json:"window"`
	Count  int       `json:"count"`

	// The lowest and highest id of several notifications, so that a page can tell when all are read.
	First notify.ID `json:"first,omitempty"` // 0 if the digest does not list all
	Last  notify.ID `json:"last,omitempty"`
}

func summaryOf(d *delivery.Digest) *summary {
	s := &summary{Window: d.Window, Count: d.Count}

	var ids []notify.ID
	for _, frame := range d.Frames {
		if id, _, ok := notify.ParseStored(frame); ok {
			ids = append(ids, id)
		}
	}
	if len(ids) < 2 {
		return s
	}

	s.Last = slices.Max(ids)
	for _, it := range d.Items { // the newest may not be listed
		id, _, _ := notify.ParseStored(it.Frame)
		s.Last = max(s.Last, id)
	}

	if len(ids) == d.Count {
		s.First = slices.Min(ids)
	}

	return s
}

// summarize turns the message about a digest's newest notification into one about all.
func (n Notification) summarize(d *delivery.Digest) Notification {
	if d.Count > 1 { // without an id, a click marks nothing as read
		n = Notification{Message: n.Message, Urgency: n.Urgency, TTL: n.TTL, several: d, text: pushtext.Parse(n.Message, n.Group, d)}
	}
	n.CollapseKey = "\x00digest " + strconv.FormatInt(int64(d.Window), 10) // a repeat replaces it, whatever it lists by then
	n.summary = summaryOf(d)
	return n
}
