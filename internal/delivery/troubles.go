package delivery

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"herald/internal/notify/via"
	"herald/internal/redis/redisx"
)

// TroubleLasts is how long a failure is shown unless it recurs. Retries are at most 15 minutes apart.
const TroubleLasts = 20 * time.Minute

// Troubles copies the nodes' troubles to Redis, for the doctor and the timeline. A quota, for example, often shows
// only after a whole message. It ignores failures of Redis, because the log and /health have the same words.
type Troubles struct {
	Redis  redisx.Commands
	Keys   redisx.Keyspace
	Budget time.Duration // timeout of one call
}

// channelKey: string; "1 " and a Trouble in JSON. Exists while a node has one, and for TroubleLasts after it stops.
func (t Troubles) channelKey(channel string) string {
	return troubleFamily.Key(t.Keys, via.KeyName(channel))
}

// appKey: string; why a node has paused an app. Lives as channelKey does.
func (t Troubles) appKey(app string) string { return pausedAppFamily.Key(t.Keys, app) }

const troubleVersion = "1 "

// Follow stores the reports after each signal of changed, and renews them every minute, until ctx ends.
func (t Troubles) Follow(ctx context.Context, changed <-chan struct{}, reports func() Reports) {
	clean := map[string]bool{} // by key: this node has removed it since it last wrote it
	// A node removes a key only if it knows better, which takes a success after its start.
	store := func(key, value string, works bool) {
		ctx, cancel := context.WithTimeout(ctx, t.Budget)
		defer cancel()
		if wasClean, known := clean[key]; value != "" {
			clean[key] = false
			t.Redis.Set(ctx, key, value, TroubleLasts)
		} else if !wasClean && (known || works) {
			clean[key] = t.Redis.Unlink(ctx, key).Err() == nil
		}
	}
	for renew := time.Tick(time.Minute); ; redisx.Sleep(ctx, 20*time.Millisecond) { // a storm of failures shares writes
		select {
		case <-changed:
		case <-renew:
		case <-ctx.Done():
			return
		}
		for channel, r := range reports() {
			value := ""
			if r.Trouble != (Trouble{}) {
				text, _ := json.Marshal(r.Trouble) // strings and numbers cannot fail
				value = troubleVersion + string(text)
			}
			store(t.channelKey(channel), value, r.Sent > 0)
			for app, why := range r.PausedApps() {
				store(t.appKey(app), why, r.Sent > 0)
			}
		}
	}
}

// PausedApps returns why each app of a channel is paused, "" for one that is not.
func (r Report) PausedApps() map[string]string {
	apps := map[string]string{}
	if r.Apps != nil {
		for name, app := range *r.Apps {
			if apps[name] = ""; app.Paused {
				apps[name] = app.Trouble.Words
			}
		}
	}
	return apps
}

// Of returns the trouble that a node has with a channel, zero if none has any.
func (t Troubles) Of(ctx context.Context, channel string) (trouble Trouble) {
	if text, ok := strings.CutPrefix(t.get(ctx, t.channelKey(channel)), troubleVersion); ok {
		_ = json.Unmarshal([]byte(text), &trouble) // Follow has written it
	}

	if trouble.NextProbe != 0 {
		trouble.delayProbe(time.Now())
		trouble.delayProbe(t.firstDue(ctx, channel))
	}

	return trouble
}

// firstDue returns when the first item of a channel's queue is due, which is long ago for one that waits for its turn.
// It is zero for an empty queue.
func (t Troubles) firstDue(ctx context.Context, channel string) (first time.Time) {
	ctx, cancel := context.WithTimeout(ctx, t.Budget)
	defer cancel()

	for lane := range NumPartitions {
		for _, head := range t.Redis.ZRangeWithScores(ctx, lane.ItemsKey(t.Keys, channel), 0, 0).Val() {
			at := time.UnixMilli(int64(head.Score))
			if first.IsZero() || at.Before(first) {
				first = at
			}
		}
	}

	return first
}

// OfApp returns why a node has paused an app, "" if none has.
func (t Troubles) OfApp(ctx context.Context, app string) string { return t.get(ctx, t.appKey(app)) }

func (t Troubles) get(ctx context.Context, key string) string {
	ctx, cancel := context.WithTimeout(ctx, t.Budget)
	defer cancel()
	return t.Redis.Get(ctx, key).Val()
}
