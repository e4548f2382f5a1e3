package explain

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/recipients"
)

// trail is what Redis has about the fallback of one notification.
type trail struct {
	inbox.Notification
	id         notify.ID
	gone       Cause                              // why the notification is gone; "": it is there
	goneAt     time.Time                          // zero if that is not known
	lastGoneAt time.Time                          // with Replaced: when the last of its replacements has gone; zero if it has not
	pruned     bool                               // its receipt may have been removed, because the log has nothing older
	forecasts  map[string]sendpolicy.Forecast     // by channel, if a queue or a window has it
	notes      map[string]history.Event           // by channel, the newest decision for all of its receivers
	records    map[string]map[string]inbox.Record // by channel and receiver, the newest
	group      *inbox.Group                       // that holds it, if any; may be nil
	resends    map[string]resend                  // by channel
}

// channels returns what became of a notification's fallback, and the channels for which that is no longer known.
func (e *Explainer) channels(ctx context.Context, f *facts, t *trail) (_ *Steps, forgotten []string, err error) {
	t.readJournal(f.journal)

	names := slices.Concat(slices.Collect(maps.Keys(t.forecasts)), slices.Collect(maps.Keys(t.notes)), slices.Collect(maps.Keys(t.records)))
	slices.Sort(names)

	steps := Steps{}
	for _, name := range slices.Compact(names) {
		if t.forgotten(name) {
			forgotten = append(forgotten, name)
			continue
		}

		if t.onlyCountedByGroup(name) {
			continue
		}

		c := e.channelFacts(ctx, f, name)
		receivers := t.progress(name, c)
		if t.isLeftoverFromHeading(name, combine(name, receivers)) {
			if own := t.noted(name, t.notes[name], c); t.notes[name].Why != "" && own.State != Pending {
				steps[name] = own
			}

			continue
		}

		for receiver, s := range receivers {
			fc, known := t.forecasts[name]
			if s.State == Pending && !known {
				fc, err = e.forecastStored(ctx, f, t, name)
			}
			if err != nil {
				return nil, nil, err
			}

			receivers[receiver] = t.withForecast(name, s, fc, c)
		}

		steps[name] = t.resends[name].describe(name, combine(name, receivers))
	}

	return &steps, forgotten, nil
}

// onlyCountedByGroup reports whether the notification's group still exists, but has forgotten this step of it.
func (t *trail) onlyCountedByGroup(name string) bool {
	isLost := t.notes[name].Detail == string(sendpolicy.ByGroup) || t.forecasts[name].By == sendpolicy.ByGroup

	return isLost && t.gone == Replaced && t.lastGoneAt.IsZero() && len(t.records[name]) == 0
}

// forgotten reports whether a message was waiting, and the record of its end may have been removed.
func (t *trail) forgotten(name string) bool {
	why := t.notes[name].Why
	_, pending := t.forecasts[name]

	return t.pruned && (why == delivery.Queued || why == delivery.QuietHours) && len(t.Deliveries)+len(t.records[name]) == 0 && !pending
}

// sort sets notes and records. The receipt is written at once and the journal lasts longer, so it reads both.
func (t *trail) sort(journal []history.Event, id notify.ID) {
	t.notes, t.records = map[string]history.Event{}, map[string]map[string]inbox.Record{}
	t.resends = resendsOf(journal, id)
	for _, d := range t.Deliveries {
		switch forAll := d.Subscription == "*" || d.Subscription == "" && d.Channel == notify.ViaWebhook; {
		case d.Detail == sendpolicy.ForEarlierEvents:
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

// progress returns by receiver the furthest that a message has got: an attempt, a decision, or what it waits for.
func (t *trail) progress(name string, now channelFacts) map[string]Step {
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
		receivers[receiver] = s
	}

	if len(receivers) == 0 && noted {
		receivers[""] = t.noted(name, note, now)
	} else if len(receivers) == 0 {
		receivers[""] = waitingStep(name, t.forecasts[name], now)
	}

	return receivers
}

func (t *trail) noted(name string, note history.Event, now channelFacts) Step {
	// A read position or an ack also passes the ids of what is gone, and a fallback looks at those first.
	met := slices.Contains([]string{notify.FallbackRead, notify.FallbackSeen, notify.FallbackAcked}, note.Why)
	if met && t.gone != "" && !t.goneAt.IsZero() && !t.Read && note.At.After(t.goneAt) {
		note.Why, note.Detail = delivery.Removed, ""

		if note.At.Before(t.lastGoneAt) { // unless a group still held it, which is no longer known
			note.Why = sendpolicy.Cancelled
		}
	}

	switch note.Why {
	case delivery.GivenUp:
		return givenUp(note.At, "")
	case delivery.Queued:
		return queued(note.At)
	case delivery.QuietHours:
		if !now.quietUntil.IsZero() {
			return postponed(now.quietUntil)
		}
		return step(Pending, time.Time{}, delivery.Queued, "It was postponed by the user's quiet hours. They have ended as far as is known, so it waits for its turn.")
	case delivery.Removed:
		withItsGroup := t.gone == Replaced && !t.lastGoneAt.IsZero() // perhaps
		if skips[string(t.gone)] != "" && !withItsGroup {
			return skipped(name, note.At, string(t.gone), "")
		}
	}
	return skipped(name, note.At, note.Why, delivery.Party(note.Detail))
}

// channelFacts say how a channel stands for a user now. What cannot be read is left zero.
type channelFacts struct {
	unserved    bool
	noReceiver  bool
	appIsDown   bool   // it does not return the user's preferences
	hasReceiver bool   // the channel has said so
	pause       string // why it is paused
	trouble     delivery.Trouble
	quietUntil  time.Time
	pausedUntil time.Time
	now         time.Time      // by Redis's clock
	zone        *time.Location // of the user's digests
}

func (e *Explainer) channelFacts(ctx context.Context, f *facts, name string) channelFacts {
	c, known := f.channels[name]
	if known {
		return c
	}

	recipient := e.factLoader(f).FetchRecipient(ctx, f.userID)
	recipient.Choice = &f.choice
	recipient.Contact = f.contact
	e.factLoader(f).LoadZone(ctx, f.userID, recipient)

	c = channelFacts{now: f.choice.Now(), zone: recipient.Zone(), pausedUntil: f.choice.PausedUntil}
	if i := slices.IndexFunc(e.Channels, func(ch delivery.Channel) bool { return ch.Spec().Name == name }); i < 0 {
		within, cancel := context.WithTimeout(ctx, search)
		defer cancel()
		served, err := delivery.Served(within, e.Redis, e.Keys, name)
		c.unserved = !served && err == nil
		if served && delivery.Orphaned(within, e.Redis, e.Keys, name) {
			c.pause = "no running gateway has the channel configured"
		}
	} else if addressed, ok := e.Channels[i].(delivery.Addressed); ok {
		has, err := addressed.HasReceiver(ctx, f.userID)
		c.noReceiver = !has && err == nil
		c.hasReceiver = has && err == nil
	}
	if name == notify.ViaWebPush && e.Browsers != nil { // its channel finds out only by sending
		browsers, err := e.Browsers(ctx, f.userID)
		c.noReceiver = browsers == 0 && err == nil
	}
	if e.Trouble != nil {
		c.trouble = e.Trouble(ctx, name)
	}
	if spec := via.Of(name); c.trouble.Paused && !spec.Several && !spec.Queued { // the receipts of the others tell
		c.pause = cmp.Or(c.pause, c.trouble.Words)
	}
	c.quietUntil = recipient.QuietUntil()
	c.appIsDown = recipient.FetchError != nil
	f.channels[name] = c
	return c
}

func (e *Explainer) fetchPreferences(ctx context.Context, userID string) (recipients.Preferences, error) {
	if e.Preferences == nil {
		return recipients.Preferences{}, errors.New("HERALD_RECIPIENTS_URL is not set")
	}

	return e.Preferences(ctx, userID)
}

// fetched returns the current preferences from HERALD_RECIPIENTS_URL, nil if they are not available.
func (f *facts) fetched() *recipients.Preferences {
	p, err := f.askApp()
	if err != nil {
		return nil
	}

	return &p
}

// fetch is sendpolicy.FactLoader.Fetch.
func (f *facts) fetch(context.Context, string) (recipients.Preferences, error) { return f.askApp() }
