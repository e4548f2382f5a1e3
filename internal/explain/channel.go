package explain

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/history"
	"herald/internal/inbox"
	"herald/internal/recipients"
	"herald/notify"
)

// trail is what Redis has about the fallback of one notification.
type trail struct {
	inbox.Notification
	gone    Cause                    // why the notification is gone; "": it is there
	pruned  bool                     // its receipt may have been removed, because the log has nothing older
	plan    plan                     // zero once it was due
	digests map[string]int64         // by channel, when the digest that has it is due
	notes   map[string]history.Event // by channel, the newest decision for all of its receivers
	records map[string][]inbox.Delivery
}

// channels returns what became of a notification's fallback, and the channels for which that is no longer known.
func (e *Explainer) channels(ctx context.Context, f *facts, id notify.ID, t trail) (_ *Steps, forgotten []string, err error) {
	if e.Digests != nil {
		if t.digests, err = e.Digests.Pending(ctx, f.userID, id); err != nil {
			return nil, nil, err
		}
	}
	t.sort(f.journal, id)
	steps := Steps{}
	for _, name := range slices.Concat(t.plan.Via, slices.Collect(maps.Keys(t.digests)), slices.Collect(maps.Keys(t.notes)), slices.Collect(maps.Keys(t.records))) {
		if t.forgotten(name) {
			forgotten = append(forgotten, name)
		} else if _, done := steps[name]; !done {
			steps[name] = t.step(name, func() channelFacts { return e.channelFacts(ctx, f, name) })
		}
	}
	slices.Sort(forgotten)
	return &steps, forgotten, nil
}

// forgotten reports whether a message was waiting, and the record of its end may have been removed.
func (t *trail) forgotten(name string) bool {
	why := t.notes[name].Why
	return t.pruned && (why == history.Queued || why == history.Postponed) &&
		len(t.Deliveries) == 0 && t.digests[name] == 0 && !slices.Contains(t.plan.Via, name)
}

// sort sets notes and records.
func (t *trail) sort(journal []history.Event, id notify.ID) {
	t.notes, t.records = map[string]history.Event{}, map[string][]inbox.Delivery{}
	note := func(channel string, e history.Event) {
		if e.At.After(t.notes[channel].At) {
			t.notes[channel] = e
		}
	}
	for _, e := range journal {
		if e.What == history.Channel && e.ID == id {
			for channel := range strings.SplitSeq(e.Ref, "+") {
				note(channel, e)
			}
		}
	}
	for _, d := range t.Deliveries {
		switch forAll := d.Subscription == "*" || d.Subscription == "" && d.Channel == notify.ViaWebhook; {
		case d.Outcome == "quiet":
			note(d.Via(), history.Event{At: time.UnixMilli(d.At), Why: history.Postponed})
		case forAll:
			note(d.Via(), history.Event{At: time.UnixMilli(d.At), Why: string(d.Outcome)})
		default:
			t.records[d.Via()] = append(t.records[d.Via()], d)
		}
	}
}

// step takes the furthest that a message has got: an attempt, a decision, a digest, or the plan.
func (t *trail) step(name string, now func() channelFacts) Step {
	note, noted := t.notes[name]
	receivers := map[string]Step{}
	for _, d := range t.records[name] {
		s := attempted(d)
		final := noted && note.Why != history.Queued && note.Why != history.Postponed
		if d.Outcome == "cancelled" && final || s.State == Pending && noted && note.At.UnixMilli() > d.At {
			s = t.noted(name, note, now)
		}
		receivers[d.Subscription] = t.foresee(name, s, now)
	}
	closes := time.UnixMilli(t.digests[name])
	switch {
	case len(receivers) > 0:
		return combine(name, receivers)
	case noted:
		return t.foresee(name, t.noted(name, note, now), now)
	case t.digests[name] != 0:
		return t.foresee(name, step(Pending, closes, "digest", "It is in a digest via %s, which is due at %s.", name, clock(closes)), now)
	}
	s := step(Pending, t.plan.due, "planned", "The fallback is due at %s, unless the notification is %s by then.", clock(t.plan.due), t.plan.Unless)
	if t.plan.Digest > 0 {
		s.Detail += " It then waits for a digest, for up to " + t.plan.Digest.String() + "."
	}
	return t.foresee(name, s, now)
}

func (t *trail) noted(name string, note history.Event, now func() channelFacts) Step {
	switch note.Why {
	case history.GivenUp:
		return givenUp(note.At, "")
	case history.Queued:
		return queued(note.At)
	case history.Postponed:
		if end := now().quietUntil; !end.IsZero() {
			return step(Pending, end, note.Why, "It is postponed by the user's quiet hours, until at least %s.", clock(end))
		}
		return step(Pending, time.Time{}, history.Queued, "It was postponed by the user's quiet hours. They have ended as far as is known, so it waits for its turn.")
	case history.Gone:
		if skips[string(t.gone)] != "" {
			return skipped(name, note.At, string(t.gone))
		}
	}
	return skipped(name, note.At, note.Why)
}

// foresee adds to a pending step what its next check will find, as things are now.
func (t *trail) foresee(name string, s Step, now func() channelFacts) Step {
	if s.State != Pending {
		return s
	}
	unless := notify.FallbackRead // which meets every condition
	if t.plan.Unless != "" {
		unless = t.plan.Unless
	}
	how, visibly := t.Meets(unless)
	switch ch := now(); {
	case how != "" && (visibly || !specOf(name).Personal):
		return skipped(name, time.Time{}, how)
	case t.gone != "":
		return t.noted(name, history.Event{Why: history.Gone}, now)
	case ch.unserved:
		return skipped(name, time.Time{}, history.Unserved)
	case ch.pause != "" && s.Reason == history.Queued:
		s.Reason, s.Detail = "paused", s.Detail+" The channel is paused: "+strings.TrimSuffix(ch.pause, ".")+"."
	case ch.noReceiver:
		s.Detail += " " + wordingOf(name).none + ", so nothing can be sent unless that changes."
	case !ch.allows(notify.KindOf(t.JSON)):
		s.Detail += " The user's preferences now rule out this channel for its kind."
	case specOf(name).Personal && s.Reason != history.Postponed && s.At != nil && ch.quietUntil.UnixMilli() > *s.At:
		s.Detail += " Unless it is urgent, it then waits for the end of the user's quiet hours."
	}
	return s
}

// channelFacts say how a channel stands for a user now. What cannot be read is left zero.
type channelFacts struct {
	unserved, noReceiver bool
	pause                string // why it is paused
	quietUntil           time.Time
	allows               func(kind string) bool
}

func (e *Explainer) channelFacts(ctx context.Context, f *facts, name string) channelFacts {
	c, known := f.channels[name]
	if known {
		return c
	}
	if i := slices.IndexFunc(e.Channels, func(ch delivery.Channel) bool { return ch.Spec().Name == name }); i < 0 {
		within, cancel := context.WithTimeout(ctx, search)
		defer cancel()
		served, err := delivery.Served(within, e.Redis, e.Keys, name)
		c.unserved = !served && err == nil
	} else if addressed, ok := e.Channels[i].(delivery.Addressed); ok {
		has, err := addressed.HasReceiver(ctx, f.userID)
		c.noReceiver = !has && err == nil
	}
	if e.Paused != nil {
		c.pause = e.Paused(ctx, name)
	}
	c.quietUntil = f.choice.QuietUntil(f.choice.Now())
	if p := e.fetchedPreferences(ctx, f.userID); p != nil && p.QuietUntil(f.choice.Now()).After(c.quietUntil) {
		c.quietUntil = p.QuietUntil(f.choice.Now())
	}
	c.allows = func(kind string) bool { return f.choice.Allows(kind, name) && f.choice.Allows(kind, recipients.Inbox) }
	f.channels[name] = c
	return c
}

// fetchedPreferences returns those of HERALD_RECIPIENTS_URL, nil if they are not available.
func (e *Explainer) fetchedPreferences(ctx context.Context, userID string) *recipients.Preferences {
	if e.Preferences == nil {
		return nil
	}
	p, err := e.Preferences(ctx, userID)
	if err != nil {
		return nil
	}
	return &p
}
