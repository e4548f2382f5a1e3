package push

import (
	"encoding/json"

	"herald/internal/delivery/pushtext"
)

// leastBody is how many bytes of a message its picture and a group's actors leave to the body.
const leastBody = 512

// addExtras puts a picture and a frame's group into the payload, which has no body yet. The user sees the picture, so
// it gets its room before the avatars in the data.
func (p *payload) addExtras(picture string, groupField json.RawMessage, body string) {
	fits := func(g *pushtext.Group) bool {
		p.Notification.Data.Group = g
		return p.room() >= min(len(body), leastBody)
	}
	group := pushtext.ParseGroup(groupField)

	p.Notification.Icon = picture
	if picture != "" && !fits(group.WithoutAvatars()) {
		p.Notification.Icon = ""
	}

	if group != nil {
		p.Notification.Data.Group = group.Fit(fits)
	}
}
