package fallback

import (
	"cmp"
	"slices"
	"strings"

	"herald/internal/history"
	"herald/notify"
)

// note tells the user's timeline why nothing was sent on some channels, or nothing yet (history.Channel). It never
// blocks.
func (f *Fallback) note(userID string, id notify.ID, why string, channels ...*channel) {
	if id == 0 || len(channels) == 0 {
		return
	}
	names := make([]string, len(channels))
	for i, ch := range channels {
		names[i] = ch.Name
	}
	f.past.Add(history.Event{What: history.Channel, UserID: userID, ID: id, Why: why, Ref: strings.Join(names, "+")})
}

// noteUnneeded notes the channels of an entry that look has ruled out.
func (f *Fallback) noteUnneeded(userID string, c check, need needs) {
	unneeded := slices.DeleteFunc(slices.Clone(c.channels), func(ch *channel) bool { return slices.Contains(need.channels, ch) })
	f.note(userID, c.id, cmp.Or(need.why, history.Unserved), unneeded...)
}
