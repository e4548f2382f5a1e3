package explain

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/store/digests"
	"herald/internal/store/history"
	"herald/internal/store/inbox"
	"herald/internal/store/recipients"
	"herald/notify"
)

// trail is what Redis has about the fallback of one notification.
type trail struct {
	inbox.Notification
	id      notify.ID
	gone    Cause                              // why the notification is gone; "": it is there
	goneAt  time.Time                          // zero if that is not known
	pruned  bool                               // its receipt may have been removed, because the log has nothing older
	plan    plan                               // zero once it was due
	digests map[string]digests.State           // by channel, the window that has it
	notes   map[string]history.Event           // by channel, the newest decision for all of its receivers
	records map[string]map[string]inbox.Record // by channel and receiver, the newest
	group   *inbox.Group                       // that holds it, if any; may be nil
	resends map[string]resend                  // by channel
}

// channels returns what became of a notification's fallback, and the channels for which that is no longer known.
func (e *Explainer) channels(ctx context.Context, f *facts, id notify.ID, t trail) (_ *Steps, forgotten []string, err error) {
	if e.Digests != nil {
		if t.digests, err = e.Digests.PendingStates(ctx, f.userID, id); err != nil {
			return nil, nil, err
		}
	}
	t.sort(t.ownJournal(f.journal), id)
	if err := e.addEventProgress(ctx, f, &t); err != nil {
		return nil, nil, err
	}

	steps := Steps{}
	for _, name := range slices.Concat(t.plan.Via, slices.Collect(maps.Keys(t.digests)), slices.Collect(maps.Keys(t.notes)), slices.Collect(maps.Keys(t.records))) {
		if t.forgotten(name) {
			forgotten = append(forgotten, name)
		} else if _, done := steps[name]; !done {
			s := t.step(name, func() channelFacts {
				c := e.channelFacts(ctx, f, name)
				c.stored = f.choiceFor(notify.LabelsOf(t.JSON))

				return c
			})
			if s.State != Pending || !t.waitedForOthers(name) {
				steps[name] = t.resends[name].describe(name, s, f.private)
			}
		}
	}
	slices.Sort(forgotten)
	return &steps, forgotten, nil
}

// forgotten reports whether a message was waiting, and the record of its end may have been removed.
func (t *trail) forgotten(name string) bool {
	why := t.notes[name].Why
	return t.pruned && (why == delivery.Queued || why == delivery.QuietHours) &&
		len(t.Deliveries)+len(t.records[name]) == 0 && t.digests[name].Closes == 0 && !slices.Contains(t.plan.Via, name)
}

// sort sets notes and records. The receipt is written at once and the journal lasts longer, so it reads both.
func (t *trail) sort(journal []history.Event, id notify.ID) {
	t.notes, t.records = map[string]history.Event{}, map[string]map[string]inbox.Record{}
	t.resends = resendsOf(journal, id)
	for _, d := range t.Deliveries {
		switch forAll := d.Subscription == "*" || d.Subscription == "" && d.Channel == notify.ViaWebhook; {
		case d.Outcome == "quiet":
			t.note(d.Via(), history.Event{At: time.UnixMilli(d.At), Why: delivery.QuietHours})
		case forAll:
			t.note(d.Via(), history.Event{At: time.UnixMilli(d.At), Why: string(d.Outcome)})
		default:
			t.record(inbox.Record{Delivery: d})
		}
	}
	for _, e := range slices.Backward(journal) {
		switch {
		case e.ID != id:
		case e.What == history.Outcome:
			t.record(recordOf(e))
		case e.What == history.Channel:
			for channel := range strings.SplitSeq(e.Ref, "+") {
				t.note(channel, e)
			}
		}
	}
}

func (t *trail) note(channel string, e history.Event) {
	if !e.At.Before(t.notes[channel].At) {
		t.notes[channel] = e
	}
}

func (t *trail) record(r inbox.Record) {
	if resend := t.resends[r.Via()]; resend.follows(r) {
		resend.addEarlier(r)
		return
	}

	if t.records[r.Via()] == nil {
		t.records[r.Via()] = map[string]inbox.Record{}
	}
	if receivers := t.records[r.Via()]; supersedes(r, receivers[r.Subscription]) {
		receivers[r.Subscription] = r
	}
}

// supersedes reports whether a record says more about a message than another. An e-mail is dated with the start of
// its attempt, so a decision to wait or skip can be newer although it was sent.
func supersedes(r, other inbox.Record) bool {
	switch {
	case r.Outcome == inbox.DeliverySent && !other.Attempted():
		return true
	case other.Outcome == inbox.DeliverySent && !r.Attempted():
		return false
	}

	return r.At >= other.At
}

// recordOf reads an event of history.Outcome.
func recordOf(e history.Event) (r inbox.Record) {
	_ = json.Unmarshal([]byte(e.Detail), &r) // fallback has written it
	r.Channel = e.Ref
	return r
}

// step takes the furthest that a message has got: an attempt, a decision, a digest, or the plan.
func (t *trail) step(name string, now func() channelFacts) Step {
	note, noted := t.notes[name]
	receivers := map[string]Step{}
	for receiver, r := range t.records[name] {
		s := attempted(r.Delivery)
		final := noted && note.Why != delivery.Queued && note.Why != delivery.QuietHours
		if s.State == Skipped && final || s.State == Pending && noted && note.At.UnixMilli() > r.At {
			s = t.noted(name, note, now)
		}
		s.address = r.Address
		s.response = serviceWords(r.Delivery)
		receivers[receiver] = t.foresee(name, s, now)
	}
	closes := time.UnixMilli(t.digests[name].Closes)
	switch {
	case len(receivers) > 0:
		return combine(name, receivers)
	case noted:
		return t.foresee(name, t.noted(name, note, now), now)
	case !t.digests[name].Hour.IsZero():
		return t.foresee(name, t.inScheduledDigest(closes, now()), now)
	case t.digests[name].Closes != 0:
		return t.foresee(name, step(Pending, closes, "digest", "It is in a digest via %s, which is due at %s.", name, clock(closes)), now)
	}
	p := t.plan.on(name)
	s := step(Pending, p.due, "planned", "The fallback is due at %s, unless the notification is %s by then.", clock(p.due), p.Unless)

	schedule := ""
	if name == recipients.Email {
		schedule = now().scheduleFor(t.JSON, p.urgency)
	}

	switch {
	case schedule == recipients.Daily || schedule == recipients.Weekly:
		s = t.beforeScheduledDigest(s, schedule, now())
	case schedule == "" && p.Digest > 0:
		s.Detail += " It then waits for a digest, for up to " + p.Digest.String() + "."
	}

	return t.foresee(name, s, now)
}

func (t *trail) noted(name string, note history.Event, now func() channelFacts) Step {
	// A read position or an ack also passes the ids of what is gone, and a fallback looks at those first.
	met := slices.Contains([]string{notify.FallbackRead, notify.FallbackSeen, notify.FallbackAcked}, note.Why)
	if met && t.gone != "" && !t.goneAt.IsZero() && !t.Read && note.At.After(t.goneAt) {
		note.Why, note.Detail = delivery.Removed, ""
	}

	switch note.Why {
	case delivery.GivenUp:
		return givenUp(note.At, "")
	case delivery.Queued:
		return queued(note.At)
	case delivery.QuietHours:
		if end := now().quietUntil; !end.IsZero() {
			return step(Pending, end, note.Why, "It is postponed by the user's quiet hours, until at least %s.", clock(end))
		}
		return step(Pending, time.Time{}, delivery.Queued, "It was postponed by the user's quiet hours. They have ended as far as is known, so it waits for its turn.")
	case delivery.Removed:
		if skips[string(t.gone)] != "" {
			return skipped(name, note.At, string(t.gone), "")
		}
	}
	return skipped(name, note.At, note.Why, delivery.Party(note.Detail))
}

// foresee adds to a pending step what its next check will decide, as things are now.
func (t *trail) foresee(name string, s Step, now func() channelFacts) Step {
	if s.State != Pending {
		return s
	}
	ch := now()
	facts := ch.about(t.JSON, t.plan.on(name).urgency)
	facts.Gone = t.gone != ""
	facts.Met, facts.Visibly = t.Meets(cmp.Or(t.plan.on(name).Unless, notify.FallbackRead)) // reading meets every condition
	switch d := delivery.Decide(facts); {
	case d.Action == delivery.Skip && (d.Reason == facts.Met || facts.Gone || facts.Unserved): // the user cannot change these
		return t.noted(name, history.Event{Why: d.Reason, Detail: string(d.By)}, now)
	case ch.pause != "" && s.Reason == delivery.Queued:
		s.Reason, s.Detail = "paused", s.Detail+" The channel is paused: "+strings.TrimSuffix(ch.pause, ".")+"."
	case d.Reason == delivery.NoReceiver:
		s.Detail += " " + wordingOf(name).none + ", so nothing can be sent unless that changes."
		s.foreseen = d.Reason
	case d.Action == delivery.Skip:
		s.Detail += " Unless something changes, it will be skipped, because " + d.Forecast() + "."
		s.foreseen, s.by = d.Reason, d.By
	case d.Action == delivery.Wait && s.Reason != d.Reason && s.At != nil && d.Until.UnixMilli() > *s.At:
		s.Detail += " Unless it is urgent, it then waits for the end of the user's quiet hours."
	}
	return s
}

// channelFacts say how a channel stands for a user now. What cannot be read is left zero.
type channelFacts struct {
	delivery.Facts        // those that hold for any notification
	pause          string // why it is paused
	quietUntil     time.Time
	retention      time.Duration
	contact        recipients.Contact
	stored         *recipients.Choice
	fetched        *recipients.Preferences // may be nil
}

// about returns the facts of a notification, except those of its receipt.
func (c channelFacts) about(frame string, urgency notify.Urgency) delivery.Facts {
	f := c.Facts
	labels := notify.LabelsOf(frame)
	f.Frame, f.Kind, f.Urgency = frame, labels.Kind, urgency
	f.Stored = c.stored.WishesFor(labels, f.Channel.Name, urgency)
	f.Suppressed = c.stored.Suppressed(c.contact, f.Kind, f.Channel.Name)
	if c.fetched != nil {
		f.Fetched = c.fetched.Wishes(f.Kind, urgency, c.stored.Now())
	}
	return f
}

func (e *Explainer) channelFacts(ctx context.Context, f *facts, name string) channelFacts {
	c, known := f.channels[name]
	if known {
		return c
	}

	c = channelFacts{Facts: delivery.Facts{Channel: specOf(name), UserID: f.userID}, contact: f.contact, stored: &f.choice}
	c.retention = e.Broker.Boxes().Retention()
	if i := slices.IndexFunc(e.Channels, func(ch delivery.Channel) bool { return ch.Spec().Name == name }); i < 0 {
		within, cancel := context.WithTimeout(ctx, search)
		defer cancel()
		served, err := delivery.Served(within, e.Redis, e.Keys, name)
		c.Unserved = !served && err == nil
	} else if addressed, ok := e.Channels[i].(delivery.Addressed); ok {
		has, err := addressed.HasReceiver(ctx, f.userID)
		c.NoReceiver = !has && err == nil
	}
	if e.Paused != nil {
		c.pause = e.Paused(ctx, name)
	}
	c.quietUntil = f.choice.QuietUntil(f.choice.Now())
	if c.fetched = f.fetched(); c.fetched != nil && c.fetched.QuietUntil(f.choice.Now()).After(c.quietUntil) {
		c.quietUntil = c.fetched.QuietUntil(f.choice.Now())
	}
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
