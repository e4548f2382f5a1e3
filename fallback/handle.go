package fallback

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"herald/broker"
	"herald/internal/delayed"
	"herald/internal/delivery"
	"herald/internal/history"
	"herald/internal/inbox"
	"herald/notify"
)

// handle is delayed.Handle.
func (f *Fallback) handle(ctx context.Context, e delayed.Entry) []delayed.Next {
	return f.handleOn(ctx, e, f.channels)
}

// handleOn handles an entry on those of the channels that it names.
func (f *Fallback) handleOn(ctx context.Context, e delayed.Entry, channels []*channel) []delayed.Next {
	if w, ok := parseTimer(e); ok {
		return f.handleTimer(ctx, e, w, named(channels, w.Channel))
	}
	c, ok := read(e, channels)
	if !ok {
		return nil
	}
	if c.overdue() {
		f.giveUp(ctx, e, c)
		f.d.Inbox.DropFallback(ctx, e.UserID, c.reference)
		return nil
	}
	if c.foreign() {
		return []delayed.Next{{Text: e.Text, After: unknownPause}} // for a node of a later release
	}
	var need needs
	look := func() (err error) { need, err = f.look(ctx, e, &c); return err }
	var err error
	if c.inOrder() {
		err = f.persist(ctx, look)
	} else {
		e.Leave()
		err = look()
	}
	if err == nil && !need.early && c.Digest > 0 {
		if err = f.collect(ctx, e, c, need); err == nil {
			f.d.Inbox.DropFallback(ctx, e.UserID, c.reference)
			return nil
		}
	}
	if err != nil {
		f.warnDelayed(err)
		return []delayed.Next{{Text: e.Text, After: retryPause}}
	}
	if need.early {
		return []delayed.Next{{Text: e.Text, After: ackTime}}
	}
	later := f.reach(ctx, e, c, need)
	if len(later) == 0 {
		f.d.Inbox.DropFallback(ctx, e.UserID, c.reference)
	}
	next := make([]delayed.Next, len(later))
	for i, r := range later {
		again := c
		again.Via, again.only = []string{r.via}, r.only
		if i > 0 { // the first entry drops the reference when it is done
			again.reference = broker.KnownReference(e, c.first)
		}
		next[i] = delayed.Next{Text: again.String(), After: r.after}
	}
	return next
}

// read parses an entry, and adds those of the channels that it names.
func read(e delayed.Entry, channels []*channel) (c check, ok bool) {
	c, ok = parse(e.Text)
	for _, ch := range channels {
		if slices.Contains(c.Via, ch.Name) {
			c.channels = append(c.channels, ch)
		}
	}
	c.late = lateness(e.Age-c.After, c.channels...)
	return c, ok
}

// lateness returns how much of patience an entry has used. In a channel's queue only failed attempts count,
// until the entry is overdue by delivery.LongestWait.
func lateness(overdue time.Duration, channels ...*channel) time.Duration {
	if len(channels) == 1 && channels[0].turn != nil && overdue < delivery.LongestWait {
		return channels[0].turn.Failing
	}
	return overdue
}

// inOrder reports whether the entry takes turns with its user's others.
func (c check) inOrder() bool { return c.Digest == 0 && anyInLine(c.channels) }

// overdue reports whether it is time to give up.
func (c check) overdue() bool { return c.late > patience }

// foreign reports whether c names a channel that this release does not know.
func (c check) foreign() bool {
	return slices.ContainsFunc(c.Via, func(name string) bool { return named(c.channels, name) == nil })
}

// needs is what a user needs of a fallback.
type needs struct {
	inbox.Notification
	broadcast string     // the id of the broadcast of which it is a copy
	read      time.Time  // when it was looked up
	channels  []*channel // those of the entry that nothing has cancelled
	cancelled bool       // the user has the notification or has muted it, or it is gone
	why       string     // with cancelled: a reason of history.Channel
	quiet     bool       // personal channels must wait
	early     bool       // a device is likely to acknowledge it within ackTime
}

// look finds out what a user needs now. It sets c.id, to 0 if the notification was never published.
func (f *Fallback) look(ctx context.Context, e delayed.Entry, c *check) (need needs, err error) {
	if c.id, err = f.d.Inbox.FallbackID(ctx, e, c.reference); err != nil || c.id == 0 {
		return need, err
	}
	if c.first = c.id; c.group {
		if need, err = f.lookAtGroup(ctx, e, c); err != nil {
			return needs{}, err
		}
	}
	if c.inOrder() {
		if err := e.Rank(ctx, int64(c.id)); err != nil {
			return need, err
		}
	}
	if !c.group {
		if need, err = f.receipt(ctx, e.UserID, *c); err != nil {
			return need, err
		}
	}
	if need.channels, err = f.served(ctx, need.channels); err != nil {
		return needs{}, err
	}
	if err := f.checkAudience(ctx, e.UserID, &need); err != nil {
		return needs{}, err
	}
	if f.d.Mark != nil && len(need.channels) > 0 {
		d := [1]notify.Draft{{UserID: e.UserID, Kind: notify.KindOf(need.JSON), Urgency: c.urgency}}
		f.d.Mark(ctx, d[:])
		if d[0].Skip != 0 { // muted since it was published
			return needs{Notification: need.Notification, cancelled: true, why: history.Muted}, nil
		}
		need.quiet = d[0].Quiet
	}
	return need, nil
}

// checkAudience cancels the copy of a broadcast if the user has left its topics. It sets need.broadcast.
func (f *Fallback) checkAudience(ctx context.Context, userID string, need *needs) error {
	if len(need.channels) == 0 || !strings.Contains(need.JSON, `"broadcast":`) {
		return nil
	}
	content, _ := delivery.Message{Frame: need.JSON}.Content() // a channel reports a damaged frame
	if need.broadcast = content.Broadcast; need.broadcast == "" || f.d.InAudience == nil {
		return nil
	}
	in, err := f.d.InAudience(ctx, userID, need.broadcast)
	if !in && err == nil {
		need.channels, need.cancelled, need.why = nil, true, history.LeftTopic
	}
	return err
}

// receipt finds out what a user needs by the notification's receipt, without the preferences.
func (f *Fallback) receipt(ctx context.Context, userID string, c check) (needs, error) {
	if c.group { // the message stays about c.id, which a later event may have replaced by now
		need, n, err := f.follow(ctx, userID, c)
		if n.ID != c.id {
			need.JSON = c.frame
		}
		return need, err
	}
	n, found, err := f.boxes().Notification(ctx, userID, c.id)
	if err != nil {
		return needs{}, err
	}
	return c.needs(n, found), nil
}

func (c check) needs(n inbox.Notification, found bool) needs {
	why, onVisiblePage := n.Meets(c.Unless)
	if !found {
		why = history.Gone
	}
	need := needs{Notification: n, read: time.Now(), cancelled: why != "", why: why}
	for _, ch := range c.channels {
		if !need.cancelled || found && ch.Personal && !onVisiblePage {
			need.channels = append(need.channels, ch)
		}
	}
	return need
}

// persist calls try until it succeeds, for up to linePatience. The entry stays in line meanwhile, so no
// later event of the user overtakes it. A notification that has no id yet holds nothing back.
func (f *Fallback) persist(ctx context.Context, try func() error) error {
	for began := time.Now(); ; {
		err := try()
		if err == nil || errors.Is(err, broker.ErrNotYet) || time.Since(began) > linePatience {
			return err
		}
		f.warnDelayed(err)
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
			return err
		}
	}
}

func (f *Fallback) warnDelayed(err error) {
	if !errors.Is(err, broker.ErrNotYet) && !errors.Is(err, delivery.ErrNotNow) && f.failures.Allow() {
		f.log.Warn("fallbacks are delayed", "error", err)
	}
}

func (f *Fallback) countGivenUp(n int, whose ...any) {
	if total := f.counts[givenUp].Add(uint64(n)); f.failures.Allow() {
		f.log.Error("fallbacks are given up after a day of failures, or a week of waiting", append(whose, "total", total)...)
	}
}

// giveUp records that a receiver was busy for too long, or that a queued channel has not taken the message.
func (f *Fallback) giveUp(ctx context.Context, e delayed.Entry, c check) {
	f.countGivenUp(1, "user", e.UserID)
	need, _ := f.look(ctx, e, &c) // after an error it needs nothing
	for _, ch := range c.channels {
		ch.queue.GiveUp(1)
		if d, ok := ch.waiting(c.only, need.Notification); ok && (!ch.Queued || slices.Contains(need.channels, ch)) {
			d.Outcome = inbox.DeliveryGivenUp
			f.record(ctx, e.UserID, c.id, ch.Name, d)
		} else if c.only == "" {
			f.note(e.UserID, c.id, cmp.Or(need.why, history.GivenUp), ch)
		}
	}
}
