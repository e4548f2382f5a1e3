package fallback

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/broker"
	"herald/internal/delivery/followup"
	"herald/internal/queue/delayed"
	"herald/internal/store/inbox"
	"herald/notify"
)

// Limit: A group holds the oldest and the newest owed event of up to 100 kinds, besides its last six. If both are
// recalled or acknowledged, the forgotten events between them get no message.

// A group has an entry for each kind and fallback among its events, and later events like the first share that entry
// until it is due (broker/group.lua). Each entry judges its own events (events.go). On each channel the first to get
// there sends, and the others then find that their events are no longer owed. No entry cancels another before it has
// sent, so a recall, a skip or a crash of one loses nothing.
//
// A group's message covers the events that arrive while it is queued, and has the push options of the newest that it
// shows.
//
//   - If an event has high urgency and a fallback, a message that waits for quiet hours or its turn goes out
//     after a second, whatever that event's after.
//   - If the first event was acknowledged and the newest has just arrived, the message waits ackTime for its ack.

// ackTime is how long a device may take to acknowledge a notification.
const ackTime = 2 * time.Second

// lookAtGroup points c at the newest item of its group, and returns the group.
func (f *Fallback) lookAtGroup(ctx context.Context, e delayed.Entry, c *check) (*inbox.Group, error) {
	g, err := f.boxes.FollowGroup(ctx, e.UserID, c.first)
	if err != nil || g.ID == 0 {
		return g, err
	}
	c.id, c.frame, c.plans = g.ID, g.JSON, g.Plans

	// A user who is following the thread would otherwise get a message whenever an ack is on its way.
	met, _ := g.Meets(c.Unless)
	fresh := e.Age-time.Duration(int64(g.ID)-e.Added)*time.Millisecond < ackTime
	c.early = c.Unless == notify.FallbackAcked && met == "" && g.FirstAcked && fresh && e.Age < c.After+2*ackTime

	return g, nil
}

// judgeEntry returns the items of a group's entry. There are none if its events were recalled or have had their message.
func (f *Fallback) judgeEntry(ctx context.Context, userID string, c check, g *inbox.Group, plan bool) ([]*item, error) {
	if g.ID == 0 {
		return c.items(userID, inbox.Notification{}, false), nil
	}

	has := func(e *inbox.GroupEvent, channel string) bool {
		taken := func(d inbox.Delivery) bool { return d.Via() == channel && d.Outcome == inbox.DeliverySent }
		_, sentUpTo := g.Plans.LastSent(channel)

		switch {
		case !e.PlannedBy(c.first):
			return false
		case c.only != "": // the message has reached other receivers
			return g.Owes(e, channel) || g.Plans.Sent(c.first, channel)
		case sentUpTo == 0 && g.Plans.Superseded(c.first) && slices.ContainsFunc(g.Deliveries, taken): // release 0.4.0 stored only this
			return false
		}

		return g.Owes(e, channel)
	}

	cl := claim{has: has, planner: c.first, since: c.first, plan: plan, sources: []source{learnServed}}

	// The other receivers have the message, so a later event with a fallback still needs its own.
	if c.only != "" && len(c.channels) == 1 && g.Plans.Sent(c.first, c.channels[0].Name) {
		_, sentUpTo := g.Plans.LastSent(c.channels[0].Name)
		cl.omits = func(e *inbox.GroupEvent) bool { return e.ID > sentUpTo && e.Planner != 0 && e.Planner != c.first }
	}

	return f.judgeGroup(ctx, userID, c, g, cl)
}

// judgeResend returns the one item of a resend. If that is of a group's event, its message stands for the earlier events
// of the same kind too, and shows no later ones. whole is the notification's item, whose facts are only its receipt's.
func (f *Fallback) judgeResend(ctx context.Context, userID string, c check, whole *item) ([]*item, error) {
	items := []*item{whole}
	g := &inbox.Group{}

	if whole.facts.Gone || inGroup(whole.facts.Frame) {
		var err error
		if g, err = f.boxes.Group(ctx, userID, c.id); err != nil {
			return nil, err
		}
	}

	resent := g.Event(c.id)
	if resent == nil || resent.ReceiptID != c.id {
		whole.facts.Gone = whole.facts.Gone || g.ID != 0

		return items, learn(ctx, userID, items, learnServed, f.learnAudience, f.learnFetched, f.learnStored)
	}

	items, err := f.judgeGroup(ctx, userID, c, g, claim{
		has:   func(e *inbox.GroupEvent, _ string) bool { return e.ID <= resent.ID && e.Kind == resent.Kind },
		omits: func(e *inbox.GroupEvent) bool { return e.ID > resent.ID },
		since: notify.MaxID, repeats: true, sources: []source{learnServed},
	})
	if err != nil {
		return nil, err
	}

	it := items[slices.IndexFunc(items, func(it *item) bool { return it.event == resent })]
	it.group = nil // it leaves the group's fallbacks alone

	return []*item{it}, nil
}

// share is the part of a group's fallbacks that an item stands for.
type share struct {
	inbox.Plans
	planner notify.ID // 0 in a digest
}

func (it *item) groupMessage(e delayed.Entry) inbox.GroupMessage {
	holder := it.group.planner
	if w, ok := parseTimer(e); ok {
		holder = w.ID
	}

	return inbox.GroupMessage{
		UserID: e.UserID, Channel: it.ch.Name, Origin: it.group.Origin, Planner: it.group.planner, Holder: fmt.Sprint(holder, "@", e.Added),
	}
}

// ofGroup reports whether the message is a single one about a group.
func (m *message) ofGroup() bool { return m.window == 0 && m.items[0].group != nil }

// lockGroups keeps the other entries and windows of some items' groups from sending at the same time. It takes all
// locks or none, and none if one of the others has sent since the events were judged.
func (m *message) lockGroups(ctx context.Context, items []*item) (locked bool, _ error) {
	for i, it := range items {
		if it.group == nil {
			continue
		}

		_, sentUpTo := it.group.LastSent(it.ch.Name)
		lock, err := m.f.boxes.LockGroup(ctx, it.groupMessage(m.entry), sentUpTo+1)
		if err != nil || lock != inbox.Locked {
			m.unlockGroups(ctx, items[:i], false, true)
			return false, err
		}
	}

	return true, nil
}

// unlockGroups tells the groups of some of the message's items what has come of an attempt.
func (m *message) unlockGroups(ctx context.Context, items []*item, reached, retried bool) {
	for _, it := range items {
		if it.group == nil {
			continue
		}
		m.f.warnUnrecorded(followup.UntilStored(ctx, func() error {
			switch groups, message := m.f.boxes, it.groupMessage(m.entry); {
			case reached:
				return groups.EndEvents(ctx, message, inbox.Ending{UpTo: it.id, Window: m.window, Ended: it.covered, Passed: it.leftOut})
			case retried:
				return groups.UnlockGroup(ctx, message)
			default:
				return groups.EndEvents(ctx, message, inbox.Ending{Ended: it.claimed})
			}
		}))
	}
}

// noteWait lets handleUrge find the message. After an error an urgent event must wait for its own entry.
func (m *message) noteWait(ctx context.Context) {
	if m.ofGroup() && m.receivers[0] == "" {
		code, _, _ := strings.Cut(m.entry.Text, " ")
		m.f.warnUnrecorded(m.f.boxes.GroupWaits(ctx, m.items[0].groupMessage(m.entry), code))
	}
}

// endSkipped notes that the events of skipped items are no longer owed, and undoes noteWait.
func (f *Fallback) endSkipped(ctx context.Context, e delayed.Entry, skipped []*item) {
	for _, it := range skipped {
		switch {
		case it.group == nil:
		case it.group.planner != 0 && it.group.Waiting[it.ch.Name].Planner == it.group.planner:
			f.warnUnrecorded(f.boxes.EndEvents(ctx, it.groupMessage(e), inbox.Ending{Ended: it.claimed}))
		default:
			f.warnUnrecorded(f.boxes.SkipEvents(ctx, it.groupMessage(e), it.claimed))
		}
	}
}

// handleUrge is handle for the entry that follows an urgent event. The group's messages that are waiting get second
// entries, which pass quiet hours and have the better rank.
func (f *Fallback) handleUrge(ctx context.Context, e delayed.Entry, name string) (next []delayed.Next) {
	key, err := strconv.Unquote(`"` + name + `"`)
	if err != nil || e.Age > patience {
		return nil
	}
	plans, err := f.plansOf(ctx, e.UserID, key)
	if err == nil {
		err = f.urgeWindows(ctx, e, key)
	}
	if err != nil {
		f.warnDelayed(err)
		return []delayed.Next{{Text: e.Text, After: retryPause}}
	}
	for channel, w := range plans.Waiting {
		if c, ok := parse(w.Code); ok && plans.Urgency(c.urgency, w.Planner, channel) != c.urgency {
			next = append(next, delayed.Next{Text: w.Code + " " + broker.KnownReference(e, w.Planner)})
		}
	}
	return next
}

// plansOf returns the plans of the group with a collapse key.
func (f *Fallback) plansOf(ctx context.Context, userID, key string) (inbox.Plans, error) {
	for {
		id, err := f.windows.Newest(ctx, userID, key, notify.MaxID)
		if err != nil || id == 0 {
			return inbox.Plans{}, err
		}
		if plans, err := f.boxes.Plans(ctx, userID, id); err != nil || plans.Origin != 0 { // else an event has replaced the item
			return plans, err
		}
	}
}

// urgeWindows repeats the timers of the overdue windows that have a group.
func (f *Fallback) urgeWindows(ctx context.Context, e delayed.Entry, key string) error {
	windows, err := f.windows.Following(ctx, e.UserID, key)
	for w, closes := range windows {
		if closes <= nowOf(e).UnixMilli() {
			state, unread := f.windows.State(ctx, w)
			err = errors.Join(err, unread, f.addTimer(ctx, timerOf(w, state)))
		}
	}
	return err
}

// inGroup reports whether a frame is that of a group's item.
func inGroup(frame string) bool {
	envelope, _, _ := strings.Cut(frame, `,"message":`)

	return strings.Contains(envelope, `"group":{`)
}
