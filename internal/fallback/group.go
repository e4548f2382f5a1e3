package fallback

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/followup"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
)

// Limit: Besides its last six, a group holds the oldest and the newest owed event of each pair of kind and
// fallback. If both are recalled or acknowledged, those between them get no message.

// A group has an entry for each kind and fallback among its events, and later events like the first share that entry
// until it is due (internal/publishing/broker/group.lua). Each entry judges its own events (internal/fallback/sendpolicy). On each channel the first to get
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

// followGroup returns the group of an entry that is due, or nil if it has none.
func (f *Fallback) followGroup(ctx context.Context, t *task) (g *inbox.Group, err error) {
	if t.Grouped {
		g, err = f.boxes.FollowGroup(ctx, t.claimed.UserID, t.id)
	}

	return g, err
}

// awaitsAck reports whether a device is likely to acknowledge a group's item within ackTime. A user who is following
// the thread would otherwise get a message whenever an ack is on its way.
func awaitsAck(t *task, g *inbox.Group) bool {
	met, _ := g.Meets(t.Unless)
	fresh := nowOf(t.claimed).Sub(time.UnixMilli(int64(g.ID))) < ackTime

	return t.Unless == notify.FallbackAcked && met == "" && g.FirstAcked && fresh && t.overdue() < 2*ackTime
}

// hasPlans reports whether a group keeps track of the verdict's message. A resend leaves the group's fallbacks alone.
func hasPlans(v *sendpolicy.Verdict) bool {
	return v.Group != nil && v.Group.Plans.Origin != 0 && v.Resend == 0
}

func groupMessage(v *sendpolicy.Verdict, e delayed.Entry) inbox.GroupMessage {
	holder := v.Planner
	if w, ok := sendpolicy.ParseTimer(e); ok {
		holder = w.ID
	}

	return inbox.GroupMessage{
		UserID: e.UserID, Channel: v.Channel.Name, Origin: v.Group.Plans.Origin, Planner: v.Planner, Holder: fmt.Sprint(holder, "@", e.Added),
	}
}

// withoutSentByTwin drops the verdicts whose message a second entry has sent (handleUrge). That entry has its own
// retries for the receivers that it has not reached.
func withoutSentByTwin(verdicts []*sendpolicy.Verdict, e delayed.Entry) []*sendpolicy.Verdict {
	return slices.DeleteFunc(verdicts, func(v *sendpolicy.Verdict) bool {
		return hasPlans(v) && v.Group.Plans.SentByTwin(groupMessage(v, e))
	})
}

// lockGroups keeps the other entries and windows of some items' groups from sending at the same time. It takes all
// locks or none, and none if one of the others has sent since the events were judged.
func (m *message) lockGroups(ctx context.Context, items []*sendpolicy.Verdict) (locked bool, _ error) {
	for i, v := range items {
		if !hasPlans(v) {
			continue
		}

		_, sentUpTo := v.Group.Plans.LastSent(v.Channel.Name)
		lock, err := m.f.boxes.LockGroup(ctx, groupMessage(v, m.entry), sentUpTo+1)
		if err != nil || lock != inbox.Locked {
			m.unlockGroups(ctx, items[:i], false, true)
			return false, err
		}
	}

	return true, nil
}

// unlockGroups tells the groups of some of the message's items what has come of an attempt.
func (m *message) unlockGroups(ctx context.Context, items []*sendpolicy.Verdict, reached, retried bool) {
	for _, v := range items {
		if !hasPlans(v) {
			continue
		}

		window := m.window
		if window == 0 && m.ch.Queued {
			window = sendpolicy.OutboxMark(v.Group, v.ID)
		}

		m.f.warnUnrecorded(followup.UntilStored(ctx, func() error {
			switch groups, message := m.f.boxes, groupMessage(v, m.entry); {
			case reached:
				return groups.EndEvents(ctx, message, inbox.Ending{UpTo: v.ID, Window: window, Ended: sendpolicy.EventIDs(v.Ended), Passed: sendpolicy.EventIDs(v.LeftOut)})
			case retried:
				return groups.UnlockGroup(ctx, message)
			default:
				return groups.EndEvents(ctx, message, inbox.Ending{Ended: sendpolicy.EventIDs(v.Due)})
			}
		}))

		if reached && window != m.window && len(v.Ended) < len(v.Group.Events) {
			marked := groupMessage(v, m.entry)
			marked.Channel = sendpolicy.OutboxMarkChannel(marked.Channel)
			m.f.warnUnrecorded(m.f.boxes.EndEvents(ctx, marked, inbox.Ending{UpTo: v.ID}))
		}
	}
}

// digestHeadChannel returns the pseudo-channel under which a group's plans store its last digest on a queued channel.
// The record's planner is the digest's window, and its item is the event under whose ID the digest shows the group.
func digestHeadChannel(channel string) string { return channel + "/digest" }

// noteHeads lets Tried find the events that head the groups of a digest, however early the result arrives.
func (m *message) noteHeads(ctx context.Context) {
	for _, v := range m.items {
		if m.window != 0 && hasPlans(v) {
			noted := groupMessage(v, m.entry)
			noted.Channel = digestHeadChannel(noted.Channel)
			noted.Planner = m.window
			m.f.warnUnrecorded(m.f.boxes.EndEvents(ctx, noted, inbox.Ending{UpTo: v.ID}))
		}
	}
}

// noteWait lets handleUrge find the message. After an error an urgent event must wait for its own entry.
func (m *message) noteWait(ctx context.Context) {
	if m.window == 0 && hasPlans(m.items[0]) && m.receivers[0] == "" {
		code, _, _ := strings.Cut(m.entry.Text, " ")
		m.f.warnUnrecorded(m.f.boxes.GroupWaits(ctx, groupMessage(m.items[0], m.entry), code))
	}
}

// endSkipped notes that the events of skipped items are no longer owed, undoes noteWait, and ends their waits.
func (f *Fallback) endSkipped(ctx context.Context, e delayed.Entry, skipped []*sendpolicy.Verdict) {
	for _, v := range skipped {
		switch {
		case !hasPlans(v):
			f.endWait(ctx, v)
		case v.Planner != 0 && v.Group.Plans.Waiting[v.Channel.Name].Planner == v.Planner:
			f.warnUnrecorded(f.boxes.EndEvents(ctx, groupMessage(v, e), inbox.Ending{Ended: sendpolicy.EventIDs(v.Due)}))
		default:
			f.warnUnrecorded(f.boxes.SkipEvents(ctx, groupMessage(v, e), sendpolicy.EventIDs(v.Due)))
		}
	}
}

// handleUrge is handle for the entry that follows an urgent event. The group's messages that are waiting get second
// entries, which pass quiet hours and have the better rank.
func (f *Fallback) handleUrge(ctx context.Context, e delayed.Entry, name string) (next []delayed.Next) {
	key, err := strconv.Unquote(`"` + name + `"`)
	if err != nil || e.Age > delivery.LongestWait {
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
		if c, ok := sendpolicy.ParseEntry(w.Code); ok && plans.Urgency(c.Urgency, w.Planner, channel) != c.Urgency {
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
