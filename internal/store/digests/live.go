package digests

import (
	"context"
	"strings"
	"time"

	"herald/notify"
)

// LiveWindow is a window that has not ended.
type LiveWindow struct {
	Window
	State
	lane string
}

// Opened returns the window that the first member of a lane would open.
func Opened(channel string, lane Lane, closes int64) *LiveWindow {
	return &LiveWindow{Window{Channel: channel}, State{Closes: closes, Open: true, Hour: lane.Hour, OfThing: lane.Thing.About != "", Pause: lane.Pause}, lane.name()}
}

// Accepts reports whether a notification would join the window at a time.
func (w *LiveWindow) Accepts(channel string, lane Lane, at time.Time) bool {
	return w.Open && w.Channel == channel && w.lane == lane.name() && at.Sub(time.UnixMilli(w.Closes)) <= staleAfter
}

// Live returns a user's windows.
func (s *Store) Live(ctx context.Context, userID string) ([]*LiveWindow, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	fields, err := s.rdb.HGetAll(ctx, s.windowsKey(userID)).Result()

	var windows []*LiveWindow
	for field := range fields {
		channel, number, _ := strings.Cut(field, " ")
		if id, invalid := notify.ParseID(number); invalid == nil {
			w := Window{userID, channel, id}
			windows = append(windows, &LiveWindow{w, stateIn(fields, w), fields[field+" l"]})
		}
	}

	return windows, failure("read a digest", err)
}
