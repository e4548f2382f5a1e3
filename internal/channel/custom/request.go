package custom

import (
	"encoding/json"
	"net/url"
	"time"

	"herald/internal/base/plainjson"
	"herald/internal/delivery"
	"herald/internal/delivery/display"
	"herald/internal/delivery/pushtext"
	"herald/internal/notify"
)

// maxFrameBytes limits the size of the request's field "notifications".
const maxFrameBytes = 64 << 10

// request is the JSON body that Herald posts to the app.
type request struct {
	Type      string `json:"type"`
	Timestamp string `json:"timestamp"`
	Data      data   `json:"data"`
}

type data struct {
	Channel       string            `json:"channel"`
	UserID        string            `json:"userId"`
	Workspace     string            `json:"workspace,omitempty"`
	Locale        string            `json:"locale,omitempty"`
	Urgency       string            `json:"urgency"`
	Title         string            `json:"title"`
	Text          string            `json:"text"`
	URL           string            `json:"url,omitempty"`
	Count         int               `json:"count"`
	Notifications []json.RawMessage `json:"notifications"`
}

// encode returns the body of the request that is posted to the app, and a Listing of the notifications that the
// message's text shows. app is the base for relative URLs, and may be nil.
func encode(channel *Declaration, m delivery.Message, locale string, app *url.URL, now time.Time) ([]byte, *delivery.Listing) {
	text, listing := pushtext.Of(m).ForCustomChannel(locale, channel.MaxLength)

	d := data{Channel: channel.Name, UserID: m.UserID, Workspace: notify.LabelsOf(m.Frame).Workspace, Locale: locale, Urgency: m.Urgency.String(), Count: 1}
	d.Title, d.Text = text.Title, text.Body

	d.URL = display.URL(text.URL, app)
	if d.URL == "" && app != nil {
		d.URL = app.String()
	}

	listed := []string{m.Frame}
	if m.Digest != nil {
		d.Count = m.Digest.Count
		listed = delivery.NewestFirst(m.Digest.Frames)
	}

	d.Notifications = []json.RawMessage{}
	room := maxFrameBytes - len("[")

	for _, frame := range listed {
		if size := len(frame) + len(","); size <= room {
			d.Notifications = append(d.Notifications, json.RawMessage(frame))
			room -= size
		}
	}

	encoded, _ := plainjson.Marshal(request{"channel.message", now.UTC().Format(time.RFC3339Nano), d}) // cannot fail, because the frames are valid JSON

	return encoded, listing
}
