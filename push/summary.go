package push

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"

	"herald/internal/delivery"
	"herald/internal/translation"
	"herald/notify"
)

// maxLine is how many bytes of a digest's body one notification gets.
const maxLine = 160

// summary is the field digest of a payload's data.
type summary struct {
	Window notify.ID `json:"window"`
	Count  int       `json:"count"`
}

// summarize turns the message about a digest's newest notification into one about all.
func (n Notification) summarize(d *delivery.Digest) Notification {
	if d.Count > 1 { // without an id, a click marks nothing as read
		n = Notification{Message: n.Message, Urgency: n.Urgency, TTL: n.TTL, frames: d.Frames}
	}
	n.CollapseKey = "\x00digest " + strconv.FormatInt(int64(d.Window), 10) // a repeat replaces it, whatever it lists by then
	n.summary = &summary{d.Window, d.Count}
	return n
}

// list returns a digest's content. It has an ordinary title and body, so every version of the service worker
// shows it, as do browsers that use none. It adds no words, so it suits every language.
func (n Notification) list(newest content) content {
	more := " (+" + strconv.Itoa(n.summary.Count-1) + ")"
	lines := make([]string, len(n.frames))
	for i, frame := range n.frames {
		lines[i] = line(frame, n.locale)
	}
	return content{title: cut(newest.title, maxTitle-len(more)) + more, body: strings.Join(lines, "\n"), lang: newest.lang}
}

func line(frame, locale string) string {
	c := contentOf(messageOf(frame), locale)
	text := cmp.Or(c.title, c.body, translation.Untitled(locale))
	if c.title != "" && c.body != "" {
		text += ": " + c.body
	}
	return cut(strings.Join(strings.Fields(text), " "), maxLine)
}

func messageOf(frame string) json.RawMessage {
	c, _ := delivery.Message{Frame: frame}.Content() // what cannot be read gets the default title
	return c.Message
}
