package explain

import (
	"cmp"
	"context"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/publishing/broadcast"
	"herald/internal/publishing/schedule"
)

// firstID is the lowest id with 13 digits. Ids are times in Unix ms, so a lower one is mistyped.
const firstID notify.ID = 1e12

// missing explains a notification that the user's log does not have, and adds to t what is left of it.
func (e *Explainer) missing(ctx context.Context, f *facts, a Answer, t *trail) (Answer, error) {
	if a.ID < firstID {
		t.gone = Cause(delivery.Removed)
		return a.because(NeverPublished, "No notification has this id: ids have 13 digits."), nil
	}
	a.At, a.Broadcast = time.UnixMilli(int64(a.ID)), f.copies[a.ID]
	a = a.labelled(storedLabelsOf(f.journal, a.ID).Labels)
	absent, err := e.Broker.Boxes().Absence(ctx, f.userID, a.ID)
	if err != nil {
		return Answer{}, err
	}
	t.pruned = absent.Pruned
	switch t.gone = Cause(delivery.Removed); absent.Why {
	case inbox.Trimmed:
		return f.trimmed(a, t, "Newer notifications have pushed it out of the user's history, which keeps a limited number. "+
			"It may have been recalled or replaced before then."), nil
	case inbox.Unlisted:
		return f.trimmed(a, t, "Newer ones have pushed it out. Of notifications that are only emailed, a user keeps "+
			"HERALD_LOG_LENGTH pending ones, and the last 100 others."), nil
	case inbox.Outlived:
		return a.because(TooOld, "It is older than %s.", e.retention()), nil
	case inbox.Evicted:
		return a.evicted("It"), nil
	case inbox.Expired, inbox.Recalled, inbox.Replaced:
	default:
		return e.unknown(ctx, f, a, absent), nil
	}
	t.goneAt = absent.At

	var unsure bool
	if t.Notification, unsure, err = e.Broker.Boxes().Remains(ctx, f.userID, a.ID, absent.At); err != nil {
		return Answer{}, err
	}
	if notify.NoBell(absent.Frame) { // acks cover ranges of ids
		t.Notification = inbox.Notification{Deliveries: t.Deliveries}
		unsure = false
	}
	if absent.Frame != "" {
		a = f.describe(a, parseFrame(absent.Frame))
	}
	if a = f.received(a, t.Notification); a.Cause == "" && unsure {
		a = a.noting("Whether a device got it before then is no longer known.")
	}
	var fate broadcast.Fate
	if a.Broadcast != "" && e.Broadcasts != nil {
		if fate, err = e.Broadcasts.Fate(ctx, a.Broadcast, f.userID); err != nil {
			return Answer{}, err
		}
		a = a.labelled(cmp.Or(a.labels(), labelsOf(fate)))
		a.Title = cmp.Or(a.Title, shortTitle(fate.Title))
	}
	if absent.Why == inbox.Expired {
		t.gone = Expired
		return expired(a, absent.At, fate.Everyone), nil
	}
	if a = a.noting(a.Text); absent.Why == inbox.Recalled {
		t.gone = Recalled
		return recalled(a, absent.At, fate), nil
	}

	fromGroup, err := e.wasRecalledFromGroup(ctx, f, a.ID, absent.By)
	if err != nil {
		return Answer{}, err
	}
	if fromGroup {
		t.gone = Recalled
		t.forecasts = nil

		return a.because(Recalled, "A backend recalled it from its group."), nil
	}

	if origin := f.groups[absent.By].Plans.Origin; origin <= a.ID { // wasRecalledFromGroup has read it
		a.Group = origin
	}

	t.gone = Replaced
	t.lastGoneAt = f.lastGoneAt[absent.By]

	if event := t.event(); event != nil && !event.Gone { // its group holds it, and judges it by itself
		a = f.describe(a, parseFrame(event.JSON))
		deliveries := t.Deliveries
		t.Notification, t.gone, t.pruned = event.Notification, "", false
		t.Deliveries = deliveries
	} else if event != nil && !event.Withdrawn {
		t.gone = Expired
	} else if a.Group != 0 { // its entry is about later events now
		t.forecasts = nil
	}

	if a.labels() == (notify.Labels{}) {
		thing, err := e.groupResource(ctx, f, absent.By, maxReplacements)
		if err != nil {
			return Answer{}, err
		}
		a.Workspace, a.About = thing.Workspace, thing.About
	}

	if item := f.groups[absent.By].ID; a.Group != 0 && item != absent.By {
		a = a.because(Replaced, "The newer notification %d of the same group replaced it at %s. The group's item is now %d.", absent.By, clock(absent.At), item)
		a.Advice = ownGroupKey

		return a, nil
	}

	return e.replaced(ctx, a, absent)
}

// trimmed explains a notification of which the log has no trace. Only the journal knows whether it was recalled before.
func (f *facts) trimmed(a Answer, t *trail, why string) Answer {
	for _, event := range f.journal {
		if event.What == wasRecalled && event.ID == a.ID {
			t.gone = Recalled
			t.goneAt = event.At

			return recalled(a, event.At, broadcast.Fate{})
		}
	}

	return a.because(Trimmed, "%s", why)
}

const ownGroupKey = "Use another group key for events that need an item of their own."

func expired(a Answer, at time.Time, announcement bool) Answer {
	switch {
	case a.Cause != "": // the user had it in time
		a.Advice = ""
		return a.noting("It left the inbox at " + clock(at) + ", as planned.")
	case announcement:
		return a.because(AnnouncementEnded, "The user got a copy at %s, when connecting or loading the inbox. The announcement ended at %s, and no ack from before then is known.", clock(a.At), clock(at))
	}
	return a.because(Expired, "Its ttl ended at %s, and clients that come later do not get it.", clock(at))
}

func recalled(a Answer, at time.Time, fate broadcast.Fate) Answer {
	switch {
	case fate.Recalled:
		return a.because(Recalled, "A backend recalled the broadcast, and the user's copy is gone since %s.", clock(at))
	case len(fate.Topics) > 0 && !fate.Member:
		return a.because(Recalled, "It was recalled at %s. The user was removed from %s, or the topic was deleted.", clock(at), topicsOf(fate))
	}
	return a.because(Recalled, "A backend recalled it at %s.", clock(at))
}

// replaced explains a notification that a newer one has replaced. Only the newer frame tells whether they
// shared a group or a collapse key.
func (e *Explainer) replaced(ctx context.Context, a Answer, absent inbox.Absence) (Answer, error) {
	newer, found, err := e.Broker.Boxes().Notification(ctx, a.UserID, absent.By)
	if err != nil {
		return Answer{}, err
	}
	series, err := e.seriesOf(ctx, a.UserID, newer.JSON, a.ID)
	if err != nil {
		return Answer{}, err
	}
	if series != nil {
		a = a.noting("Both have the same fallback, so a message that was still waiting kept its time, and has the newer text.")
	}
	switch frame := parseFrame(newer.JSON); {
	case !found:
		a = a.because(Replaced, "The newer notification %d with the same group or collapse key replaced it at %s, and is gone too.", absent.By, clock(absent.At))
		a.Advice = "Explain the user without an id to see the newest notifications."
	case frame.Group != nil:
		a = a.because(Replaced, "The newer notification %d of the same group replaced it at %s, and counts it among its %d events.", absent.By, clock(absent.At), frame.Group.Count)
		a.Advice = ownGroupKey
	default:
		a = a.because(Replaced, "The newer notification %d with the same collapse key replaced it at %s.", absent.By, clock(absent.At))
	}
	return a, nil
}

// erasedAfter returns the newest erasure of the user after a time, if a node remembers one.
func (f *facts) erasedAfter(at time.Time) (history.Event, bool) {
	for _, event := range f.events() {
		if event.What == history.Erased && event.At.After(at) {
			return event, true
		}
	}
	return history.Event{}, false
}

// search is how long to look for the user who has a notification.
const search = 2 * time.Second

// unknown explains an id that the user's log never had, as far as Redis knows.
func (e *Explainer) unknown(ctx context.Context, f *facts, a Answer, absent inbox.Absence) Answer {
	if a.At.After(time.Now().Add(nearby)) {
		a.planned = true
		return a.because(NeverPublished, "No notification has this id yet: ids are times, and this one is in the future.")
	}
	if event, ok := f.erasedAfter(a.At); ok {
		return a.because(Erased, "All data of the user was erased at %s.", clock(event.At))
	}
	within, cancel := context.WithTimeout(ctx, search)
	defer cancel()
	owners, complete := e.Broker.Boxes().Owners(within, a.ID, 3)
	if len(owners) > 0 {
		return a.because(OtherUser, "It was published to another user: %s.", strings.Join(owners, ", "))
	}
	if event, ok := f.unsent(a.At); ok {
		return f.explainUnsent(event)
	}
	restarted := e.restartedSince(ctx, a, absent)
	if restarted && e.SawLoss != nil && e.SawLoss() && a.At.After(e.started) {
		return a.because(DataLost, "This gateway has seen Redis lose data since that time, and Redis has nothing of the user from before.")
	}
	a = a.because(NeverPublished, "Redis has no trace of this id for the user. It would have none either if the user was erased since.")
	if !complete {
		a.Text += " There was no time to look at all other users."
	}
	if restarted {
		a = a.noting("Redis was started after that time. If the id is right, check with gateway doctor whether Redis keeps its data.")
	}
	return a
}

// restartedSince reports whether Redis has started since a notification was published, without the user's data.
func (e *Explainer) restartedSince(ctx context.Context, a Answer, absent inbox.Absence) bool {
	if e.RedisStarted == nil {
		return false
	}
	started := e.RedisStarted(ctx)
	kept := absent.Oldest != 0 && time.UnixMilli(int64(absent.Oldest)).Before(started)
	return a.At.Before(started) && !kept
}

// unsent returns the event, nearest to a time, of a notification that was not stored for the user.
func (f *facts) unsent(at time.Time) (nearest history.Event, ok bool) {
	for _, e := range f.events() {
		distance := e.At.Sub(at).Abs()
		if isUnsent(e) && distance <= nearby && (!ok || distance < nearest.At.Sub(at).Abs()) {
			nearest, ok = e, true
		}
	}
	return nearest, ok
}

func isUnsent(e history.Event) bool {
	return e.What == history.Denied || e.What == history.Failed || e.What == history.Skipped && e.Ref == "" // else Broadcasts.Notes has it
}

// explainUnsent explains a notification that was not stored, and so has no id.
func (f *facts) explainUnsent(e history.Event) Answer {
	a := Answer{UserID: f.userID, At: e.At}.labelled(e.Labels())
	switch {
	case e.What == history.Cancelled && strings.HasPrefix(e.Why, history.MovedTo):
		due, _, _ := schedule.ParseID(e.Ref)
		newDue, _, _ := schedule.ParseID(strings.TrimPrefix(e.Why, history.MovedTo))
		a = a.because(Replaced,
			"It was scheduled for %s. At %s, a request with the same scheduleKey replaced it, and moved it to %s.",
			clock(due), clock(e.At), clock(newDue))
		a.Advice = "" // the usual advice is about collapse keys

		return a
	case e.What == history.Cancelled:
		due, _, _ := schedule.ParseID(e.Ref)
		return a.because(Cancelled, "It was scheduled for %s, and cancelled at %s.", clock(due), clock(e.At))
	case e.What == history.Denied:
		return a.because(RateLimited, "It was not published: the rate limit refused the publisher %s at %s.", e.Ref, clock(e.At))
	case e.What == history.Failed && e.Why == history.Full:
		return a.because(Refused, "It was not published: at %s Redis was out of memory or disk space, and the publisher %s got 503.", clock(e.At), e.Ref)
	case e.What == history.Failed && e.Why != "":
		return a.because(Refused, "It was not published: at %s more was published than Redis could take, and the publisher %s got 503 overloaded.", clock(e.At), e.Ref)
	case e.What == history.Failed:
		return a.because(Refused, "It was not published: Redis did not respond at %s, and the publisher %s got 503.", clock(e.At), e.Ref)
	case e.What == history.Due && e.Why == "":
		return a.because(Ephemeral, "It was announced at %s and never stored, because it was ephemeral: only the pages that were open then got it.", clock(e.At))
	case e.Why == notify.SkipQuiet.String():
		return a.because(QuietHours, "It was not delivered at %s, because of the user's quiet hours or pause. It was ephemeral, so it was not stored.", clock(e.At))
	}
	return a.muted("It was not delivered", e)
}

// muted explains a mute at the publish. The event has no party if release 0.4.0 has written it, or if it is zero.
func (a Answer) muted(what string, e history.Event) Answer {
	_, by, _ := strings.Cut(e.Why, " by ")
	a.mutedBy = delivery.Party(by)
	if by == "" && a.About != "" {
		return a.because(Muted, "%s at %s, because its kind or the resource that it is about was muted.", what, clock(a.At))
	}

	return a.because(Muted, "%s at %s, because %s.", what, clock(a.At), delivery.Decision{Reason: delivery.Muted, By: a.mutedBy}.Because())
}
