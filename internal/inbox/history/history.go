// Package history remembers what recently went wrong for users on this node: why connections
// closed, which connects were refused, and which notifications were not delivered. It keeps the
// newest events of all users together in memory, so a node needs at most five megabytes for them. It
// keeps no user ids, only their hashes.
package history

import (
	"context"
	"hash/maphash"
	"slices"
	"strings"
	"sync"
	"time"

	"herald/internal/notify"
)

// What says what has happened.
type What string

// Events of connections.
const (
	Closed  What = "closed"  // a connection has ended; Why is a close code, Lost or Dead
	Refused What = "refused" // a connect was refused; Why is the error's code
)

// Events of notifications.
const (
	Denied    What = "denied"    // the publisher's limit refused it; Ref is the publisher
	Failed    What = "failed"    // Redis did not take it, and the publisher got 503
	Skipped   What = "skipped"   // the recipient does not want it; Why is recipients.Store.WhySkipped, Ref its broadcast if any
	Quiet     What = "quiet"     // stored as ID in quiet hours, and not announced
	Due       What = "due"       // the scheduled notification Ref was stored as ID; 0: it was not stored
	Cancelled What = "cancelled" // the scheduled notification Ref was cancelled
	Erased    What = "erased"    // all data of the user was removed
)

// MovedTo begins the reason of Cancelled if a newer scheduled notification with the same scheduleKey took its place. The
// newer one's ID follows. Release 0.12.0 shows such an event as a cancellation.
const MovedTo = "moved to "

// Reasons of Closed that are no close codes.
const (
	Lost = "lost" // the connection ended without a goodbye
	Dead = "dead" // the client was silent for too long, or took no byte
)

// Reasons of Failed. There is none if Redis did not respond.
const (
	Overloaded = "overloaded" // the publish was not sent to Redis
	Full       = "full"       // Redis was at its maxmemory
)

// Two reasons of Refused. The others are the codes of the API's errors.
const (
	TokenExpired = "token_expired"
	LoggedOut    = "logged_out"
)

// Event is one thing that has happened to a user. Fields that do not apply are zero.
type Event struct {
	At     time.Time `json:"at"`
	UserID string    `json:"-"` // for Add; empty in what Of returns
	What   What      `json:"what"`
	Why    string    `json:"why,omitempty"`
	ID     notify.ID `json:"id,omitempty"`   // Closed: the client was sent everything up to here
	Ref    string    `json:"ref,omitempty"`  // id of a scheduled notification, or name of the publisher
	Kind   string    `json:"kind,omitempty"` // of a notification that was skipped
	Detail string    `json:"-"`              // of Channel and Outcome

	// Like Kind.
	Workspace string `json:"workspace,omitempty"`
	About     string `json:"about,omitempty"`
	EventRef  string `json:"eventRef,omitempty"` // the notification's ref

	// Of Closed.
	Opened  time.Time `json:"opened,omitzero"`
	Session string    `json:"session,omitempty"` // handle of the session; "" for a token
	Via     string    `json:"via,omitempty"`     // how the client was connected
	Resumed bool      `json:"resumed,omitempty"` // the client said what it had when it connected
	First   notify.ID `json:"first,omitempty"`   // the client was sent nothing before this id

	Times int `json:"times,omitempty"` // how often it has happened in a row, if more than once

	Message *Message `json:"-"` // of Channel and Outcome, if the message has several notifications

	Resent  bool `json:"-"` // the Outcome comes from a resend
	NoHurry bool `json:"-"` // Log.Keep may wait for further events before it writes
}

// Labelled returns the event with the labels of its notification.
func (e Event) Labelled(l notify.Labels) Event {
	e.Kind, e.Workspace = l.Kind, l.Workspace
	e.About, e.EventRef = l.About, l.Ref

	return e
}

// Labels returns those of the event's notification.
func (e Event) Labels() notify.Labels {
	return notify.Labels{Kind: e.Kind, Workspace: e.Workspace, About: e.About, Ref: e.EventRef}
}

// lasts reports whether an event is for Log.Keep. A skipped copy of a broadcast has a record already, and a
// rejected publish must not add to the load on Redis.
func (e Event) lasts() bool {
	return e.What == Channel || e.What == Outcome || e.What == Repaired || e.What == Taken || e.What == Due || e.What == Cancelled || e.What == FailedOpen || e.What == Skipped && e.Ref == ""
}

// most is how many events of each kind are remembered.
const most = 4096

// Log remembers events. Connections cannot push out events of notifications, nor these the
// others. It is safe for concurrent use. The zero value is ready to use; a nil Log remembers
// nothing.
type Log struct {
	// Keep gets the events that must outlast a restart, and Erased. Only for Erased may it block. Set it before
	// the first event; nil: nothing keeps them.
	Keep func(Event)
	// Kept returns the events of a user that Keep has stored, on any node. It is set together with Keep, or is nil.
	Kept func(ctx context.Context, userID string) ([]Event, error)

	connections, notifications, erasures ring
}

type ring struct {
	mu     sync.Mutex
	events []entry   // guarded by mu; it grows up to most
	next   int       // guarded by mu: where the next event goes once events is full
	since  time.Time // guarded by mu: time of the newest event that is forgotten
}

// entry is an event without its user id. An erased one has only its time.
type entry struct {
	user uint64 // hash of the user id
	Event
}

// seed differs in each process, so a hash means nothing outside of it.
var seed = maphash.MakeSeed()

func hash(userID string) uint64 { return maphash.String(seed, userID) }

// Add remembers an event. A zero At is now.
func (l *Log) Add(e Event) {
	if l == nil {
		return
	}
	if e.At.IsZero() {
		e.At = time.Now()
	}
	if l.Keep != nil && e.lasts() {
		l.Keep(e)
	}
	kept := entry{hash(e.UserID), e}
	kept.UserID = ""
	switch e.What {
	case Channel, Outcome: // there are too many
	case Repaired: // the journal has it
	case Taken: // its ID names no notification
	case Closed:
		if !l.erasures.after(kept.user, e.Opened) {
			l.connections.add(kept)
		}
	case Refused:
		l.connections.add(kept)
	default:
		l.notifications.add(kept)
	}
}

// Erase forgets all events of a user, and remembers only that the user was erased. Connections
// that are still open then leave no event when they close.
func (l *Log) Erase(userID string) {
	if l == nil {
		return
	}
	if l.Keep != nil {
		l.Keep(Event{At: time.Now(), UserID: userID, What: Erased})
	}
	user := hash(userID)
	l.erasures.add(entry{user, Event{At: time.Now(), What: Erased}})
	l.connections.erase(user)
	l.notifications.erase(user)
}

// after reports whether the ring has an event of the user after a time.
func (r *ring) after(user uint64, t time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if last := r.lastLocked(); last == nil || !last.At.After(t) {
		return false // as for nearly every connection
	}
	return slices.ContainsFunc(r.events, func(e entry) bool { return e.user == user && e.At.After(t) })
}

func (r *ring) erase(user uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, e := range r.events {
		if e.user == user {
			r.events[i] = entry{Event: Event{At: e.At}}
		}
	}
}

func (r *ring) add(e entry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if last := r.lastLocked(); last != nil && last.repeats(e) {
		last.At, last.Times = e.At, max(last.Times, 1)+1
		return
	}
	e.Ref, e.Kind = strings.Clone(e.Ref), strings.Clone(e.Kind) // they may be parts of a whole request
	e.Workspace, e.About = strings.Clone(e.Workspace), strings.Clone(e.About)
	e.EventRef = strings.Clone(e.EventRef)
	if len(r.events) < most {
		r.events = append(r.events, e)
		return
	}
	r.since, r.events[r.next] = r.events[r.next].At, e
	r.next = (r.next + 1) % most
}

func (r *ring) lastLocked() *entry {
	if len(r.events) == 0 {
		return nil
	}
	return &r.events[(r.next+len(r.events)-1)%len(r.events)]
}

// repeats reports whether e is the same refusal once more.
func (last *entry) repeats(e entry) bool {
	return e.What != Closed && e.ID == 0 && last.user == e.user && last.What == e.What && last.Why == e.Why && last.Ref == e.Ref && last.Labels() == e.Labels()
}

// Of returns the user's events, oldest first, and since when none of them is forgotten: zero if
// that is as long as the node runs.
func (l *Log) Of(userID string) (events []Event, since time.Time) {
	if l == nil {
		return nil, time.Time{}
	}
	user := hash(userID)
	for _, r := range []*ring{&l.connections, &l.notifications, &l.erasures} {
		r.mu.Lock()
		for _, e := range r.events {
			if e.user == user {
				events = append(events, e.Event)
			}
		}
		if r.since.After(since) {
			since = r.since
		}
		r.mu.Unlock()
	}
	slices.SortStableFunc(events, func(a, b Event) int { return a.At.Compare(b.At) })
	return events, since
}
