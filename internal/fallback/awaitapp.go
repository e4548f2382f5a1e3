package fallback

import (
	"context"
	"hash/crc32"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox/history"
)

// While the app does not return a user's preferences, their messages are put aside as in quiet hours (quiet.go). So they
// take no place in a channel's queue, and one request to the app serves all of them.

const (
	appAlarm = "app" // the text of an alarm that releases messages only if the app responds

	firstAppPause   = 4 * time.Second
	longestAppPause = 512 * time.Second
)

func awaitsApp(v *sendpolicy.Verdict) bool { return v.Reason == delivery.NoPreferences }

// awaitApp puts the message aside until the app returns the user's preferences.
func (m *message) awaitApp(ctx context.Context) error {
	// A digest's locked notifications wait only for the end of the last fetched quiet hours, which needs its own alarm.
	isQuiet := func(v *sendpolicy.Verdict) bool { return v.Reason == delivery.QuietHours }
	quiet := slices.DeleteFunc(slices.Clone(m.items), func(v *sendpolicy.Verdict) bool { return !isQuiet(v) })
	waiting := slices.DeleteFunc(slices.Clone(m.items), isQuiet)

	put := m.f.putAside
	if len(quiet) > 0 {
		put = m.f.postpone
		m.f.record(ctx, quiet, outcome{Decision: quiet[0].Decision, receivers: m.receivers})
	}

	m.f.record(ctx, waiting, outcome{Decision: waitsForTurn, receivers: m.receivers})

	for _, v := range waiting {
		m.f.past.Add(history.Event{
			What: history.Channel, UserID: v.UserID, ID: v.ID, Ref: v.Channel.Name, Why: delivery.Queued, Detail: delivery.NoPreferences,
		})
	}

	it := m.ranked(ctx)
	if err := put(ctx, m.ch, it, m.overdue); err != nil {
		return err
	}

	return m.f.postponed[it.Lane].askAppLater(ctx, it.UserID, nowOf(it.Entry), m.items[0].Recipient.FetchError)
}

// keepAwaitingApp releases only the messages that are to be given up, because they have waited too long or the retention
// has removed their notifications.
func (p *postponed) keepAwaitingApp(ctx context.Context, userID string, now time.Time, cause error) error {
	patience := min(delivery.LongestWait, p.f.sources.KeptFor())
	upTo := now.Add(delivery.LongestWait - patience).UnixMilli()

	if _, _, err := p.release(ctx, userID, strconv.FormatInt(upTo, 10), now); err != nil {
		return err
	}

	return p.askAppLater(ctx, userID, now, cause)
}

// askAppLater sets the next alarm for a user who has messages put aside. The pause grows with the wait of the oldest one.
// All of a user's alarms choose the same time, and so become one. Different users get different times.
func (p *postponed) askAppLater(ctx context.Context, userID string, now time.Time, cause error) error {
	oldest, err := p.f.rdb.ZRangeWithScores(ctx, p.key(userID), 0, 0).Result()
	if err != nil || len(oldest) == 0 {
		return err
	}

	due := time.UnixMilli(int64(oldest[0].Score)).Add(-delivery.LongestWait)

	pause := firstAppPause
	for pause < now.Sub(due) && pause < longestAppPause {
		pause *= 2
	}

	offset := time.Duration(crc32.ChecksumIEEE([]byte(userID))) * time.Millisecond
	next := now.Add(offset).Truncate(pause).Add(pause - offset)

	p.f.appOutage.note(userID, cause, next.Sub(now))

	return p.setAlarm(ctx, userID, next, appAlarm)
}

// appOutage remembers the last user for whom this node has found that messages must wait for the app.
type appOutage struct{ last atomic.Pointer[appFailure] }

type appFailure struct {
	trouble delivery.Trouble
	user    string    // a fingerprint, because the ID must not outlast an erasure
	until   time.Time // by then, some node has asked the app again
}

func (o *appOutage) note(userID string, cause error, pause time.Duration) {
	now := time.Now()
	words := "messages wait, because your app does not return their users' preferences (HERALD_RECIPIENTS_URL): " + cause.Error()

	o.last.Store(&appFailure{
		trouble: delivery.Trouble{Words: words, At: now.UnixMilli(), Paused: true},
		user:    delivery.Fingerprint(userID, appAlarm),
		until:   now.Add(pause + 2*firstAppPause),
	})
}

// end must be called when the app has returned a user's preferences.
func (o *appOutage) end(userID string) {
	last := o.last.Load()
	if last != nil && last.user == delivery.Fingerprint(userID, appAlarm) {
		o.last.CompareAndSwap(last, nil)
	}
}

// AppTrouble says why messages wait for preferences from the app. It is zero if this node knows of none that do.
func (f *Fallback) AppTrouble() delivery.Trouble {
	last := f.appOutage.last.Load()
	if last == nil || time.Now().After(last.until) {
		return delivery.Trouble{}
	}

	return last.trouble
}
