// Package explain builds a user's timeline: what became of each notification, in the inbox and on each channel, and
// why. It reads that from Redis: the log and its receipts, the queue of fallbacks, the notes of broadcasts, and a
// journal of the decisions that leave no other trace. The nodes add the user's connections and rejected publishes.
package explain

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"herald/hub"
	"herald/internal/base/input"
	"herald/internal/channel/email/bounces"
	"herald/internal/channel/email/emailcontent"
	"herald/internal/channel/push"
	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/membership"
	"herald/internal/notify"
	"herald/internal/publishing/broadcast"
	"herald/internal/publishing/broker"
	"herald/internal/publishing/schedule"
	"herald/internal/recipients"
	"herald/internal/recipients/topics"
	"herald/internal/recipients/workspaces"
	"herald/internal/redis/redisx"
)

// Deps are what an Explainer asks. Those marked optional may be nil.
type Deps struct {
	Broker   *broker.Broker
	Schedule *schedule.Scheduler
	Hub      *hub.Hub
	History  *history.Log
	Journal  *Journal
	Redis    redisx.Commands
	Keys     redisx.Keyspace

	Broadcasts *broadcast.Broadcasts   // optional
	Digests    *digests.Store          // optional
	Emails     *emailcontent.Store     // optional
	Topics     *topics.Store           // optional
	Bounces    *bounces.Store          // optional
	Workspaces *workspaces.Store       // optional
	Sending    *sendcontrol.Store      // optional
	Flood      *sendcontrol.FloodLimit // optional

	Kept         func() time.Duration // see sendpolicy.FactLoader
	LogLength    func() int           // likewise
	QuietSummary bool                 // likewise

	Channels []delivery.Channel // those of this node
	Email    bool               // this node sends e-mail

	KindLabel func(kind string) string // its name for people, or ""; optional

	Transport func(hub.Framing) string // how a client with that framing is connected
	Problem   func() string            // why this node is not ready; "": it is
	// Ask asks all nodes. Each must answer Question with Explainer.Answer.
	Ask func(ctx context.Context, question string, args []byte) []membership.Answer

	SawLoss       func() bool                                                              // this node has found Redis empty or set back; optional
	RedisStarted  func(ctx context.Context) time.Time                                      // no later than it returns; zero: unknown; optional
	Browsers      func(ctx context.Context, userID string) (n int, _ error)                // that take push messages; optional
	Phones        func(ctx context.Context, userID string) ([]push.Subscription, error)    // optional
	Subscriptions func(ctx context.Context, userID string) ([]push.Subscription, error)    // of browsers; optional
	Trouble       func(ctx context.Context, channel string) delivery.Trouble               // what a node reports about a channel; optional
	Sessions      func(ctx context.Context, userID string) (n int, _ error)                // live ones; optional
	Preferences   func(ctx context.Context, userID string) (recipients.Preferences, error) // optional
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
	At     time.Time `json:"at,omitzero"` // when it was published or refused, or is scheduled for

	Workspace string `json:"workspace,omitempty"`
	About     string `json:"about,omitempty"`
	Ref       string `json:"ref,omitempty"`
	Broadcast string `json:"broadcast,omitempty"` // of which it is a copy

	WorkspaceName string    `json:"workspaceName,omitempty"` // if it is registered
	Group         notify.ID `json:"group,omitempty"`         // the same for all events of a group
	GroupCount    int       `json:"groupCount,omitempty"`    // of the events that a group's item stands for

	Cause  Cause  `json:"cause"`
	Text   string `json:"text"`             // the cause in a sentence
	Advice string `json:"advice,omitempty"` // what to do
	Also   string `json:"also,omitempty"`   // Note, and Channels in sentences
	Note   string `json:"note,omitempty"`   // what else is known, or not known

	// The same in support's words, without HTTP.
	PlainText   string `json:"plainText,omitempty"`
	PlainAdvice string `json:"plainAdvice,omitempty"`
	PlainNote   string `json:"plainNote,omitempty"`

	Title       string `json:"title,omitempty"` // only with permission
	SentAt      int64  `json:"sentAt"`          // At in Unix ms; 0 if it is not known, or At is only a plan
	DeliveredAt *int64 `json:"deliveredAt"`     // of the first ack; null without one, or if the time is not known
	ReadAt      *int64 `json:"readAt"`          // null if it is unread, or if the time is not known
	Channels    *Steps `json:"channels"`        // those of its fallback; a pointer keeps Answer comparable

	Attachments *[]Attachment `json:"attachments,omitempty"` // of its email, while they are stored
	emailID     string

	frame    string    // as stored, or ""
	resendAs notify.ID // see trail.resendAs
	shows    notify.ID // the earlier event that a group's item shows since its own was recalled

	stored  bool           // the log has it
	planned bool           // At is when it is or was to be published
	mutedBy delivery.Party // with Muted, if it is recorded

	fallbackForgotten bool // Note says that the records of its fallback are gone
	readByBackend     bool
	filesGone         bool // its email was turned off, and its attachments are no longer stored
}

// because sets the cause, its sentence and the advice.
func (a Answer) because(c Cause, format string, args ...any) Answer {
	a.Cause, a.Text, a.Advice = c, fmt.Sprintf(format, args...), advice[c]
	return a
}

// ErrReference refuses a text that names no notification.
var ErrReference = errors.New("must be the id of a notification, a scheduled one or a broadcast, or a time such as 2026-01-31 09:30:00, which is UTC unless it has a zone")

// parseTime also reads the times that explanations show: UTC is the default zone, and today the default date.
func parseTime(text string) (t time.Time, err error) {
	today := time.Now().UTC().Format(time.DateOnly) + " "
	for _, full := range []string{text, text + " UTC", today + text, today + text + " UTC"} {
		if t, err = input.Time(full); err == nil {
			break
		}
	}
	return t, err
}

func (e *Explainer) isReference(reference string) bool {
	_, _, scheduled := schedule.ParseID(reference)
	_, noID := notify.ParseID(reference)
	_, noTime := parseTime(reference)
	return scheduled || noID == nil || noTime == nil || e.Broadcasts != nil && broadcast.ValidID(reference)
}

// Explain is One for a user and a reference.
func (e *Explainer) Explain(ctx context.Context, userID, reference string) (Answer, error) {
	return e.One(ctx, Query{UserID: userID, Reference: reference})
}

// One returns the notification that a Query's Reference names. The only error is ErrReference.
func (e *Explainer) One(ctx context.Context, q Query) (Answer, error) {
	if q.Reference == "" {
		return Answer{}, ErrReference
	}
	t, err := e.timeline(ctx, e.ask(ctx, q.UserID), q)
	switch {
	case len(t.Notifications) > 0:
		return t.Notifications[0], nil
	case errors.Is(err, ErrReference):
		return Answer{}, err
	}
	return Answer{UserID: q.UserID}.because(RedisDown, "Redis does not respond, so users get nothing new, and publishers get 503: %v.", cause(err)).finished(), nil
}

// referenced explains the notification of a reference that isReference accepts.
func (e *Explainer) referenced(ctx context.Context, f *facts, reference string) (Answer, error) {
	if e.Broadcasts != nil && broadcast.ValidID(reference) {
		return e.broadcast(ctx, f, reference)
	}
	if at, owner, ok := schedule.ParseID(reference); ok {
		return e.scheduled(ctx, f, reference, at, owner)
	}
	if id, err := notify.ParseID(reference); err == nil {
		return e.event(ctx, f, id)
	}
	when, _ := parseTime(reference)
	return e.around(ctx, f, when)
}

// cause returns what Redis has said.
func cause(err error) error {
	if list, ok := err.(interface{ Unwrap() []error }); ok && errors.Is(err, redisx.ErrUnavailable) {
		err = list.Unwrap()[len(list.Unwrap())-1]
	}
	if dial, ok := errors.AsType[*net.OpError](err); ok { // redisx calls a failed dial a rejection
		return dial
	}
	return err
}

// around explains what was published nearest to a time, within a minute.
func (e *Explainer) around(ctx context.Context, f *facts, at time.Time) (Answer, error) {
	page, err := e.Broker.Boxes().After(ctx, f.userID, notify.ID(at.Add(-nearby).UnixMilli()), inbox.MaxPage, pageBytes)
	if err != nil {
		return Answer{}, err
	}
	ids, err := e.Broker.Boxes().Removed(ctx, f.userID)
	if err != nil {
		return Answer{}, err
	}
	for _, m := range page.Entries {
		ids = append(ids, m.ID)
	}
	distance := func(t time.Time) time.Duration { return t.Sub(at).Abs() }
	nearest, best := notify.ID(0), nearby
	for _, id := range ids {
		if d := distance(time.UnixMilli(int64(id))); d <= best {
			nearest, best = id, d
		}
	}
	if event, ok := f.unsent(at); ok && distance(event.At) < best {
		return f.explainUnsent(event), nil
	}
	if nearest != 0 {
		return e.notification(ctx, f, nearest)
	}
	if event, ok := f.erasedAfter(at); ok {
		return Answer{UserID: f.userID}.because(Erased, "All data of the user was erased at %s, including anything from %s.", clock(event.At), clock(at)), nil
	}
	return e.nothingAround(ctx, f.userID, at)
}

// traceless names the publishes that a user's timeline cannot show.
const traceless = "Ephemeral notifications leave no trace, nor do broadcasts to topics that left the user out. " +
	"A notification may also have been trimmed, erased, rejected before a restart, or sent to another spelling of the user id."

// nearby is how far a notification may be from the time in a question.
const nearby = time.Minute

// pageBytes bounds the frames that are read of a log.
const pageBytes = 256 << 10

// scheduled explains a notification for later.
func (e *Explainer) scheduled(ctx context.Context, f *facts, id string, at time.Time, owner string) (Answer, error) {
	a := Answer{UserID: f.userID, At: at, planned: true}
	if owner != f.userID {
		return a.because(OtherUser, "It is scheduled for another user: %s.", owner), nil
	}
	there, err := e.Schedule.Has(ctx, id)
	if err != nil {
		return Answer{}, err
	}
	if there {
		return e.withDraft(ctx, f, e.stillScheduled(a, at), id)
	}
	events := f.events()
	i := slices.IndexFunc(events, func(e history.Event) bool { return e.Ref == id })
	switch {
	case i >= 0 && events[i].ID != 0:
		return e.notification(ctx, f, events[i].ID)
	case i >= 0:
		return f.explainUnsent(events[i]), nil
	case at.After(time.Now()):
		return a.because(Cancelled, "It was scheduled for %s, and is no longer there: it was cancelled or moved.", clock(at)), nil
	}
	return e.around(ctx, f, at)
}

// withDraft adds the labels of a scheduled notification that is among the user's next ones, and what mutes it.
func (e *Explainer) withDraft(ctx context.Context, f *facts, a Answer, id string) (Answer, error) {
	later, _, err := e.Schedule.List(ctx, f.userID, "", searchedScheduled)
	if err != nil {
		return Answer{}, err
	}

	for _, s := range later {
		if s.ID == id {
			a = a.labelled(s.Draft.Labels())
			a.emailID = s.Draft.EmailID
		}
	}

	if err := e.readChoice(ctx, f, a.labels()); err != nil {
		return Answer{}, err
	}
	if by := f.wishes(a.labels(), recipients.Inbox).Muted; by != "" {
		skip := delivery.Decision{Reason: delivery.Muted, By: by}
		a = a.noting("Unless something changes, it will be skipped, because " + skip.Forecast() + ".")
		a.Advice = e.unmuting(f, a.labels())
	}

	return a, nil
}

const searchedScheduled = 100

// clock returns a time for people, with the day if it is another one.
func clock(t time.Time) string {
	if t = t.UTC(); t.Format(time.DateOnly) == time.Now().UTC().Format(time.DateOnly) {
		return t.Format("15:04:05 UTC")
	}
	return t.Format(time.DateTime + " UTC")
}
