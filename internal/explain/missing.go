package explain

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"herald/internal/history"
	"herald/internal/inbox"
	"herald/notify"
)

// missing explains a notification that the user's log does not have.
func (e *Explainer) missing(ctx context.Context, f facts, id notify.ID) (Answer, error) {
	a := Answer{UserID: f.userID, ID: id, At: time.UnixMilli(int64(id))}
	absent, err := e.Broker.Boxes().Absence(ctx, f.userID, id)
	if err != nil {
		return Answer{}, err
	}
	switch absent.Why {
	case inbox.Expired:
		return a.because(Expired, "Its ttl ended at %s, and clients that come later do not get it.", clock(absent.At)), nil
	case inbox.Trimmed:
		return a.because(Trimmed, "Newer notifications have pushed it out of the user's log, which keeps a limited number."), nil
	case inbox.Outlived:
		return a.because(TooOld, "It is older than the log keeps notifications."), nil
	case inbox.Recalled:
		return a.because(Recalled, "A backend recalled it at %s.", clock(absent.At)), nil
	case inbox.Replaced:
		return e.replaced(ctx, a, absent)
	}
	return e.unknown(ctx, f, a, absent), nil
}

// replaced explains a notification that a newer one has replaced. Only the newer frame tells whether they
// shared a group or a collapse key.
func (e *Explainer) replaced(ctx context.Context, a Answer, absent inbox.Absence) (Answer, error) {
	newer, found, err := e.Broker.Boxes().Notification(ctx, a.UserID, absent.By)
	if err != nil {
		return Answer{}, err
	}
	var frame struct{ Group *struct{ Count int } }
	switch {
	case !found || json.Unmarshal([]byte(newer.JSON), &frame) != nil:
		a = a.because(Replaced, "The newer notification %d with the same group or collapse key replaced it at %s, and is gone too.", absent.By, clock(absent.At))
		a.Advice = "Explain the user without an id to see the newest notifications."
	case frame.Group != nil:
		a = a.because(Replaced, "The newer notification %d of the same group replaced it at %s, and counts it among its %d events.", absent.By, clock(absent.At), frame.Group.Count)
		a.Advice = "Use another group key for events that need an item of their own."
	default:
		a = a.because(Replaced, "The newer notification %d with the same collapse key replaced it at %s.", absent.By, clock(absent.At))
	}
	return a, nil
}

// erasedAfter returns the newest erasure of the user after a time, if a node remembers one.
func (f facts) erasedAfter(at time.Time) (history.Event, bool) {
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
func (e *Explainer) unknown(ctx context.Context, f facts, a Answer, absent inbox.Absence) Answer {
	if a.At.After(time.Now().Add(nearby)) {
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
	if e.lost(ctx, a, absent) {
		return a.because(DataLost, "Redis was started after that time, and has nothing of the user from before: it has lost its data.")
	}
	a = a.because(NeverPublished, "Redis has no trace of this id for the user.")
	if !complete {
		a.Text += " There was no time to look at all other users."
	}
	return a
}

// lost reports whether Redis has started since a notification was published, without the user's data.
func (e *Explainer) lost(ctx context.Context, a Answer, absent inbox.Absence) bool {
	if e.RedisStarted == nil {
		return false
	}
	started := e.RedisStarted(ctx)
	kept := absent.Oldest != 0 && time.UnixMilli(int64(absent.Oldest)).Before(started)
	return a.At.Before(started) && !kept
}

// unsent returns the event, nearest to a time, of a notification that was not stored for the user.
func (f facts) unsent(at time.Time) (nearest history.Event, ok bool) {
	for _, e := range f.events() {
		distance := e.At.Sub(at).Abs()
		if isUnsent(e) && distance <= nearby && (!ok || distance < nearest.At.Sub(at).Abs()) {
			nearest, ok = e, true
		}
	}
	return nearest, ok
}

func isUnsent(e history.Event) bool {
	return e.What == history.Denied || e.What == history.Failed || e.What == history.Skipped
}

// explainUnsent explains a notification that was not stored, and so has no id.
func (f facts) explainUnsent(e history.Event) Answer {
	a := Answer{UserID: f.userID, At: e.At}
	switch {
	case e.What == history.Denied:
		return a.because(RateLimited, "It was not published: the rate limit refused the publisher %s at %s.", e.Ref, clock(e.At))
	case e.What == history.Failed && e.Why != "":
		return a.because(Refused, "It was not published: at %s more was published than Redis could take, and the publisher %s got 503 overloaded.", clock(e.At), e.Ref)
	case e.What == history.Failed:
		return a.because(Refused, "It was not published: Redis did not answer at %s, and the publisher %s got 503.", clock(e.At), e.Ref)
	case e.What == history.Due && e.Why == "":
		return a.because(Ephemeral, "It was announced at %s and never stored, because it was ephemeral: only the pages that were open then got it.", clock(e.At))
	case e.Why == notify.SkipQuiet.String():
		return a.because(QuietHours, "It was not delivered at %s, because of the user's quiet hours. It was ephemeral, so it was not stored.", clock(e.At))
	}
	a.Kind = e.Kind
	return a.because(Muted, "It was not delivered at %s: the user has muted notifications of this kind.", clock(e.At))
}
