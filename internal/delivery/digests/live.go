package digests

import (
	"context"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// LiveWindow is a window whose digest has not been sent or given up yet.
type LiveWindow struct {
	Window
	State
	lane string
}

// NewLiveWindow returns the digest window that would be opened if a notification joined an empty lane. It stores
// nothing, and is meant for predicting when notifications would be sent.
func NewLiveWindow(channel string, lane Lane, closes int64) *LiveWindow {
	state := State{Closes: closes, Open: true, Hour: lane.Hour, OfThing: lane.Resource.About != "", Interval: lane.Interval, Pause: lane.Pause}
	state.InOrder = lane.Resource == InOrder.Resource

	return &LiveWindow{Window{Channel: channel}, state, lane.name()}
}

// Accepts reports whether a notification with this channel and lane would join the window at the given time.
func (w *LiveWindow) Accepts(channel string, lane Lane, at time.Time) bool {
	return w.Open && w.Channel == channel && w.lane == lane.name() && (w.InOrder || at.Sub(time.UnixMilli(w.Closes)) <= staleAfter)
}

// Live returns a user's digest windows that have not been sent or given up yet.
func (s *Store) Live(ctx context.Context, userID string) ([]*LiveWindow, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	fields, err := s.rdb.HGetAll(ctx, s.windowsKey(userID)).Result()

	var windows []*LiveWindow
	for field := range fields {
		if w, ok := parseWindow(userID, field); ok {
			windows = append(windows, &LiveWindow{w, stateIn(fields, w), fields[field+" l"]})
		}
	}

	return windows, failure("read a digest", err)
}

// CountLive returns the total number of pending digest windows that the given users have.
func (s *Store) CountLive(ctx context.Context, userIDs []string) (total int64, _ error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	keys := make([]string, len(userIDs))
	for i, userID := range userIDs {
		keys[i] = s.windowsKey(userID)
	}

	replies := make([]*redis.StringSliceCmd, len(keys))
	redisx.PipelineEach(ctx, s.rdb, keys, func(p redisx.Pipeline, i int) { replies[i] = p.HKeys(ctx, keys[i]) })

	for i, reply := range replies {
		fields, err := reply.Result()
		if err != nil {
			return 0, failure("count digests", err)
		}

		for _, field := range fields {
			if _, ok := parseWindow(userIDs[i], field); ok {
				total++
			}
		}
	}

	return total, nil
}

// parseWindow parses the name of a field in the hash at windowsKey. ok is true only for the field that holds a window's
// closing time.
func parseWindow(userID, field string) (_ Window, ok bool) {
	channel, number, _ := strings.Cut(field, " ")
	id, err := notify.ParseID(number)

	return Window{userID, channel, id}, err == nil
}
