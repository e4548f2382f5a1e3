package stream

import (
	"encoding/json"
	"errors"
	"sync/atomic"
	"time"

	"herald/hub"
	"herald/internal/base/failpoint"
	"herald/internal/base/random"
	"herald/internal/inbox"
	"herald/internal/notify"
)

// stream is one client's connection, whatever its transport.
type stream struct {
	// Static once served.
	s    *Streams
	sock *hub.Socket

	expires atomic.Int64  // Unix ns of the last known expiry of the credentials; 0: never
	key     atomic.Uint64 // the auth.KeyHash of the token that last proved the client

	loggedIn uint32 // static: see Streams.loggedIn
	ticketed uint32 // owned by the hub's wheel: Unix s when the client got its last ticket; 0: with hello

	requests atomic.Pointer[requests] // allocated with the first request or invalid frame, or for Admission.Cookies
}

func (st *stream) base() *stream { return st }

// join adds the socket to the hub and sends hello; reading begins afterwards. A refused
// join is answered with its close code. If Redis does not answer, the client is refused too:
// it never waits for hello on a connection that looks open.
//
// The socket joins, then the broker subscribes to the user's messages, then the state is read:
// what is announced from then on is either in the pages that catchUp reads or noticed by GoLive.
func (st *stream) join(a Admission, r receiver) {
	if st.sock.IsVisitor() || a.Raw {
		st.joinToWatch(a, r)
	} else if failpoint.On(failpoint.ReadBeforeJoin) {
		st.readThenJoin(a, r)
	} else if st.enter(a, r) {
		state, err := st.subscribe(a.UserID)
		st.greet(a, state, err, r)
	}
}

// enter adds the socket to the hub. It returns false if that refuses it.
func (st *stream) enter(a Admission, r receiver) bool {
	if err := st.s.Hub.Join(st.sock, a.CheckedAt); err != nil {
		code, retryMs := closeCodeOf(err)
		r.refuse(code, retryMs)
		return false
	}
	st.setExpiry(a.Expires)
	st.key.Store(uint64(a.Key))
	if st.s.removed.since(a.Key, a.CheckedAt) {
		r.refuse(notify.CloseExpired, 0)
		return false
	}
	if (st.s.polled != nil || a.ByTicket) && a.Session != "" && a.Cookies == "" {
		st.s.checks.add(st.sock) // its session may have ended before the socket could be found
	}
	return true
}

// greet sends hello, or refuses the client if err says that its state could not be read.
func (st *stream) greet(a Admission, state inbox.State, err error, r receiver) {
	if err != nil {
		if st.s.unavailable.Allow() {
			st.s.o.Log.Warn("rejected a stream", "error", err)
		}
		r.unavailable()
		return
	}
	st.hello(a, state, r)
}

func (st *stream) subscribe(userID string) (inbox.State, error) {
	if err := st.s.Bus.Follow(st.s.ctx, userID); err != nil {
		return inbox.State{}, err
	}
	st.s.o.Contact(st.s.ctx, userID)
	return st.s.Boxes.State(st.s.ctx, userID)
}

// hello sends the hello frame and goes live, at once or after reading the log in
// the background.
func (st *stream) hello(a Admission, state inbox.State, r receiver) {
	from := state.Last
	if a.Resuming {
		from = a.Resume
	}
	early := st.sock.Greet(st.helloFrame(state, a.Ticket), from)
	if len(a.Watches) > 0 {
		st.s.Watches.Open(st.s.ctx, st.sock, a.Watches)
	}
	if from > state.Last {
		st.sock.SendGap(state.Last) // the log has lost what the client has seen
	}
	since := a.changesSince(state)
	behind := st.sock.Last() < state.Last || state.Changed >= since || early
	if behind || !st.goLive(state.Last) {
		st.background(func() {
			if early {
				st.sendRead(state.Read)
			}
			st.countResume(a, st.catchUp(r, since))
		})
		return
	}
	st.countResume(a, 0)
	r.live()
}

// changesSince returns when the client may first have missed a change of a notification. state is
// the one in hello. A client that has the position has every older change. A poll that does not say
// which changes it has would get them again and again.
func (a Admission) changesSince(state inbox.State) notify.ID {
	switch {
	case !a.Resuming || a.Resume > state.Last || a.Changed == 0 && !a.until.IsZero():
		return state.Changed + 1
	case a.Changed != 0:
		return a.Changed
	}
	return max(a.Resume, 1)
}

// countResume counts the stream if it has resumed, with entries of the log.
func (st *stream) countResume(a Admission, entries int) {
	if a.Resuming && a.until.IsZero() {
		st.s.resumes.Observe(entries)
	}
}

// sendRead sends the counts, and the read position if it is not as hello said: it may have moved after
// the state in hello was read.
func (st *stream) sendRead(hello notify.ID) {
	before := st.sock.Changes()
	state, ok := st.state()
	if !ok {
		return
	}
	upTo := state.Read
	if !st.sock.NeedsRead(upTo) && upTo == hello && state.Changed != 0 {
		upTo = 0 // what was marked as unread stays so
	}
	st.sendCounts(before, state, upTo)
}

// background runs f in a goroutine, because the reader of the connection must not wait.
func (st *stream) background(f func()) {
	st.s.open.run(func() {
		defer func() {
			if v := recover(); v != nil {
				st.s.o.Panicked("stream", v)
				st.sock.Close(notify.CloseOverloaded, 1000)
			}
		}()
		f()
	})
}

func closeCodeOf(err error) (code notify.CloseCode, retryAfterMs int) {
	switch {
	case errors.Is(err, hub.ErrTooMany):
		return notify.CloseTooManyConns, 0
	case errors.Is(err, hub.ErrRevoked):
		return notify.CloseRevoked, 0
	case errors.Is(err, hub.ErrDraining):
		return notify.CloseDraining, RetryMs(time.Second)
	}
	return notify.CloseOverloaded, RetryMs(5 * time.Second)
}

// refuse says goodbye to a client that could not join.
func (st *stream) refuse(code notify.CloseCode, retryMs int) { st.sock.Close(code, retryMs) }

// replayed and live implement receiver for streams that go on.
func (st *stream) replayed() bool { return false }
func (st *stream) live()          {}

// End implements transport.Receiver.
func (st *stream) End() {
	st.s.Hub.Leave(st.sock)
	if st.s.Watches != nil {
		st.s.Watches.Leave(st.sock)
	}
	st.s.remember(st.sock)
	st.s.open.done()
}

// helloFeatures tells clients which optional fields an ack frame may have, and that they can watch live resources.
var helloFeatures = append([]string{"ack.after", "ack.hidden"}, liveFeatures...)

func (st *stream) helloFrame(state inbox.State, ticket string) []byte {
	h := struct {
		notify.Hello
		Oldest    notify.ID `json:"oldest,omitempty"`
		ExpiresIn int64     `json:"expiresIn,omitempty"`
		Room      int       `json:"room"`
		Retention int64     `json:"retention,omitempty"`
		Features  []string  `json:"features,omitempty"`

		PausedUntil time.Time `json:"pausedUntil,omitzero"`
	}{Oldest: state.Oldest, ExpiresIn: state.ExpiresIn.Milliseconds(), Room: state.Room, Retention: state.Retention.Milliseconds()}
	h.Hello = notify.Hello{
		Type: "hello", UserID: st.sock.UserID, ConnectionID: random.Hex(12),
		Last: state.Last, Read: state.Read, Unread: state.Unread, Unseen: state.Unseen, Changed: state.Changed, Ping: int(st.s.o.Ping / time.Second),
		Ticket: ticket,
	}
	h.Features = helloFeatures
	h.PausedUntil = state.PausedUntil
	frame, _ := json.Marshal(h) // strings and integers: cannot fail
	return frame
}

func (st *stream) setExpiry(t time.Time) {
	if !t.IsZero() {
		st.expires.Store(t.UnixNano())
	}
	st.sock.SetExpiry(t)
}

// expiry is the last known expiry. The socket's own is reset when it is due.
func (st *stream) expiry() time.Time { return time.Unix(0, st.expires.Load()) }
