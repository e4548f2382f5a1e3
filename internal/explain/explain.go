// Package explain says why a user did not get a notification, and what to do about it. It reads the
// user's log, and asks every node for the user's connections and for what recently went wrong with
// them. Its answer is one cause, in a plain sentence.
package explain

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"herald/broker"
	"herald/hub"
	"herald/internal/broadcast"
	"herald/internal/delivery"
	"herald/internal/history"
	"herald/internal/inbox"
	"herald/internal/inbox/digests"
	"herald/internal/input"
	"herald/internal/membership"
	"herald/internal/recipients"
	"herald/internal/redisx"
	"herald/internal/schedule"
	"herald/notify"
)

// Deps are what an Explainer asks. Those marked optional may be nil.
type Deps struct {
	Broker   *broker.Broker
	Schedule *schedule.Scheduler
	Hub      *hub.Hub
	History  *history.Log

	Broadcasts *broadcast.Broadcasts // optional
	Digests    *digests.Store        // optional
	Channels   []delivery.Channel    // those of this node
	Email      bool                  // this node sends e-mail

	Transport func(hub.Framing) string // how a client with that framing is connected
	Problem   func() string            // why this node is not ready; "": it is
	// Ask asks all nodes. Each must answer Question with Explainer.Answer.
	Ask func(ctx context.Context, question string, args []byte) []membership.Answer

	RedisStarted func(ctx context.Context) time.Time                                      // no later than it returns; zero: unknown; optional
	Browsers     func(ctx context.Context, userID string) (n int, _ error)                // that take push messages; optional
	Sessions     func(ctx context.Context, userID string) (n int, _ error)                // live ones; optional
	Preferences  func(ctx context.Context, userID string) (recipients.Preferences, error) // optional
}

// Explainer answers questions about users. It is safe for concurrent use.
type Explainer struct {
	Deps
	started time.Time
}

// New returns an Explainer.
func New(d Deps) *Explainer { return &Explainer{Deps: d, started: time.Now()} }

// Answer says what became of one notification.
type Answer struct {
	UserID string    `json:"userId"`
	ID     notify.ID `json:"id,omitempty"` // absent if it was never stored
	Kind   string    `json:"kind,omitempty"`
	At     time.Time `json:"at,omitzero"` // when it was published, or refused

	Broadcast string `json:"broadcast,omitempty"` // of which it is a copy

	Cause  Cause  `json:"cause"`
	Text   string `json:"text"`             // the cause in a sentence
	Advice string `json:"advice,omitempty"` // what to do
	Also   string `json:"also,omitempty"`   // whether preferences were missing, and what became of the fallback

	Title       string          `json:"title,omitempty"` // only with permission
	SentAt      int64           `json:"sentAt"`          // At in Unix ms; 0 if it is not known
	DeliveredAt *int64          `json:"deliveredAt"`     // of the first ack; null without one, or if the time is not known
	ReadAt      *int64          `json:"readAt"`          // null if it is unread, or if the time is not known
	Channels    map[string]Step `json:"channels"`        // those of its fallback
}

// because sets the cause, its sentence and the advice.
func (a Answer) because(c Cause, format string, args ...any) Answer {
	a.Cause, a.Text, a.Advice = c, fmt.Sprintf(format, args...), advice[c]
	return a
}

// ErrReference refuses a text that names no notification.
var ErrReference = errors.New("must be the id of a notification, a scheduled one or a broadcast, or a time with a zone such as 2026-01-31T09:30:00Z")

// Explain says why the user did not get a notification, or that the user has it. reference is its
// id, the id of a scheduled one or of a broadcast, or about when it was published (RFC 3339). The only
// error is ErrReference.
func (e *Explainer) Explain(ctx context.Context, userID, reference string) (Answer, error) {
	var a Answer
	f := e.ask(ctx, userID)
	at, owner, scheduled := schedule.ParseID(reference)
	id, err := notify.ParseID(reference)
	when, noTime := input.Time(reference)
	switch {
	case e.Broadcasts != nil && broadcast.ValidID(reference):
		a, err = e.broadcast(ctx, f, reference)
	case scheduled:
		a, err = e.scheduled(ctx, f, reference, at, owner)
	case err == nil:
		a, err = e.notification(ctx, f, id)
	case noTime == nil:
		a, err = e.around(ctx, f, when)
	default:
		return Answer{}, ErrReference
	}
	if err != nil {
		a = Answer{UserID: userID}.because(RedisDown, "Redis does not answer, so users get nothing new, and publishers get 503: %v.", cause(err))
	}
	return a, nil
}

// cause returns what Redis has said.
func cause(err error) error {
	if list, ok := err.(interface{ Unwrap() []error }); ok && errors.Is(err, redisx.ErrUnavailable) {
		return list.Unwrap()[len(list.Unwrap())-1]
	}
	return err
}

// notification explains the one with an id.
func (e *Explainer) notification(ctx context.Context, f facts, id notify.ID) (Answer, error) {
	n, found, err := e.Broker.Boxes().Notification(ctx, f.userID, id)
	switch {
	case err != nil:
		return Answer{}, err
	case !found:
		return e.missing(ctx, f, id)
	}
	return e.stored(ctx, f, id, n), nil
}

// stored explains a notification that the user's log has.
func (e *Explainer) stored(ctx context.Context, f facts, id notify.ID, n inbox.Notification) Answer {
	var frame struct {
		Kind      string `json:"kind"`
		TS        int64  `json:"ts"`
		Broadcast string `json:"broadcast"`
	}
	_ = json.Unmarshal([]byte(n.JSON), &frame) // it is ours
	a := Answer{UserID: f.userID, ID: id, Kind: frame.Kind, At: time.UnixMilli(frame.TS), Broadcast: frame.Broadcast, Also: f.failedOpen(id)}
	switch {
	case n.Archived:
		return a.because(Archived, "The user has archived it%s.", f.receipt(a, n.Acknowledged()))
	case n.Read:
		return a.because(Read, "It was read on one of the user's devices%s.", f.receipt(a, n.Acknowledged()))
	case len(n.Acknowledged()) > 0:
		return a.because(Delivered, "It was delivered%s.", f.receipt(a, n.Acknowledged()))
	}
	a = e.undelivered(ctx, f, a)
	a.Also = strings.TrimSpace(a.Also + " " + f.fallback(id))
	a.Also = strings.TrimSpace(a.Also + " " + e.unmailed(ctx, f, id, n))
	a.Also = strings.TrimSpace(a.Also + " " + unreachedDevice(n))
	a.Also = strings.TrimSpace(a.Also + " " + e.digests(ctx, f.userID, id))
	return a
}

// around explains what was published nearest to a time, within a minute.
func (e *Explainer) around(ctx context.Context, f facts, at time.Time) (Answer, error) {
	page, err := e.Broker.Boxes().After(ctx, f.userID, notify.ID(at.Add(-nearby).UnixMilli()), inbox.MaxPage, pageBytes)
	if err != nil {
		return Answer{}, err
	}
	distance := func(t time.Time) time.Duration { return t.Sub(at).Abs() }
	nearest, best := notify.ID(0), nearby
	for _, m := range page.Entries {
		if d := distance(time.UnixMilli(int64(m.ID))); d <= best {
			nearest, best = m.ID, d
		}
	}
	if event, ok := f.unsent(at); ok && distance(event.At) < best {
		return f.explainUnsent(event), nil
	}
	if nearest != 0 {
		return e.notification(ctx, f, nearest)
	}
	return Answer{UserID: f.userID}.because(NeverPublished, "Nothing was published for the user within a minute of %s.", clock(at)), nil
}

// nearby is how far a notification may be from the time in a question.
const nearby = time.Minute

// pageBytes bounds the frames that are read of a log.
const pageBytes = 256 << 10

// scheduled explains a notification for later.
func (e *Explainer) scheduled(ctx context.Context, f facts, id string, at time.Time, owner string) (Answer, error) {
	a := Answer{UserID: f.userID, At: at}
	if owner != f.userID {
		return a.because(OtherUser, "It is scheduled for another user: %s.", owner), nil
	}
	there, err := e.Schedule.Has(ctx, id)
	if err != nil {
		return Answer{}, err
	}
	if there {
		return a.because(Scheduled, "It is scheduled, and due at %s.", clock(at)), nil
	}
	events := f.events()
	i := slices.IndexFunc(events, func(e history.Event) bool { return e.Ref == id })
	switch {
	case i >= 0 && events[i].What == history.Cancelled:
		return a.because(Cancelled, "It was scheduled for %s, and cancelled at %s.", clock(at), clock(events[i].At)), nil
	case i >= 0 && events[i].ID != 0:
		return e.notification(ctx, f, events[i].ID)
	case i >= 0:
		return f.explainUnsent(events[i]), nil
	case at.After(time.Now()):
		return a.because(Cancelled, "It was scheduled for %s, and is no longer there: it was cancelled.", clock(at)), nil
	}
	return e.around(ctx, f, at)
}

// clock returns a time for people, with the day if it is another one.
func clock(t time.Time) string {
	if t = t.UTC(); t.Format(time.DateOnly) == time.Now().UTC().Format(time.DateOnly) {
		return t.Format("15:04:05 UTC")
	}
	return t.Format("2 January, 15:04:05 UTC")
}
