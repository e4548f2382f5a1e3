package push

import (
	"strconv"
	"strings"

	"herald/internal/delivery"
	"herald/notify"
)

// maxLine is how many bytes of a digest's body one notification gets.
const maxLine = 160

// summary is the field digest of a payload's data.
type summary struct {
	Window notify.ID `json:"window"`
	Count  int       `json:"count"`
}

// summarize turns the message about a digest's newest notification into one about all. It has an ordinary
// title and body, so every version of the service worker shows it, as do browsers that use none. It adds no
// words, because the user's language is not known.
func (n Notification) summarize(d *delivery.Digest) Notification {
	if d.Count > 1 { // without an id, a click marks nothing as read
		title, _, _ := content(n.Message)
		more := " (+" + strconv.Itoa(d.Count-1) + ")"
		lines := make([]string, len(d.Frames))
		for i, frame := range d.Frames {
			lines[i] = line(frame)
		}
		n = Notification{Urgency: n.Urgency, TTL: n.TTL}
		n.Message = marshal(map[string]string{"title": cut(title, maxTitle-len(more)) + more, "text": strings.Join(lines, "\n")})
	}
	n.CollapseKey = "\x00digest " + strconv.FormatInt(int64(d.Window), 10) // a repeat replaces it, whatever it lists by then
	n.summary = &summary{d.Window, d.Count}
	return n
}

func line(frame string) string {
	c, _ := delivery.Message{Frame: frame}.Content() // what cannot be read gets the default title
	text, body, _ := content(c.Message)
	if body != "" && text == defaultTitle {
		text = body
	} else if body != "" {
		text += ": " + body
	}
	return cut(strings.Join(strings.Fields(text), " "), maxLine)
}
