package stream

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"herald/auth"
	"herald/internal/inbox"
	"herald/internal/notify"
)

// maxInvalid is how many invalid frames close a connection.
const maxInvalid = 10

// message handles one message from the client. It never waits for Redis: requests are handled in the
// background. ping is true if the client must get a pong. code is what the connection must be closed
// with, 0 if it stays open. flush sends the pongs that the caller holds back, so that an error frame
// does not overtake them.
func (st *stream) message(text bool, data []byte, flush func()) (ping bool, code notify.CloseCode) {
	switch {
	case !text:
		return false, notify.CloseUnsupported
	case !utf8.Valid(data):
		return false, notify.CloseNotUTF8
	}
	f, err := notify.ParseClientFrame(data)
	switch {
	case err != nil:
		flush()
		st.reject(err)
	case f.Kind == notify.ClientPing:
		return true, 0
	case f.Kind == notify.ClientWatch:
		st.s.Watches.Watch(st.sock, f.Watch)
	case f.Kind == notify.ClientUnwatch:
		st.s.Watches.Unwatch(st.sock, f.Watch.Thing)
	case st.sock.IsVisitor():
		flush()
		st.reject(errors.New("a visitor can send only watch, unwatch and ping"))
	default:
		st.request(f)
	}
	return false, 0
}

// reject answers an invalid frame, and closes the connection after too many.
func (st *stream) reject(err error) {
	st.sock.Send("error", notify.ErrorFrame(err.Error()))
	if st.ensureRequests().invalid.Add(1) >= maxInvalid {
		st.sock.Close(notify.CloseMisuse, 0)
	}
}

// requests are client frames that may take a round trip. One goroutine handles them in order of
// their kinds. Positions that arrive meanwhile are coalesced: only the furthest of a kind counts.
type requests struct {
	mu      sync.Mutex
	running bool // guarded by mu
	waiting work // guarded by mu

	acks    pendingAcks
	invalid atomic.Int32 // invalid frames from the client

	cookies string // static: Admission.Cookies, here so that other streams stay small
}

type work struct {
	upTo   map[notify.ClientKind]notify.ID // of ClientRead and ClientSeen
	marks  []pendingMark                   // at most maxMarks
	tokens []string                        // at most maxTokens
}

// pendingMark is a state frame. If a read frame came before it, that must run first: it would undo a mark
// as unread.
type pendingMark struct {
	notify.MarkRequest
	readBefore notify.ID // 0: none
}

// How much of one client may wait.
const (
	maxTokens = maxInvalid
	maxMarks  = 100
)

func (st *stream) ensureRequests() *requests {
	if st.requests.Load() == nil {
		st.requests.CompareAndSwap(nil, &requests{})
	}

	return st.requests.Load()
}

// request queues f, and starts the work on its queue unless that is under way.
func (st *stream) request(f notify.ClientFrame) {
	q := st.ensureRequests()
	var start bool
	var err error
	if f.Kind == notify.ClientAck {
		if start, err = q.acks.add(notify.Ack{After: f.After, UpTo: f.UpTo, Hidden: f.Hidden}); start {
			st.postAcks(&q.acks)
		}
	} else if start, err = q.add(f); start {
		st.background(func() { st.handle(q) })
	}
	if err != nil {
		st.reject(err)
	}
}

// add queues f. start is true if the caller must start handle.
func (q *requests) add(f notify.ClientFrame) (start bool, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	w := &q.waiting
	switch {
	case f.Kind == notify.ClientToken && len(w.tokens) == maxTokens:
		return false, errors.New("token rejected: too many at once")
	case f.Kind == notify.ClientToken:
		w.tokens = append(w.tokens, f.Token)
	case f.Kind == notify.ClientState && len(w.marks) == maxMarks:
		return false, errors.New("state rejected: too many at once")
	case f.Kind == notify.ClientState:
		w.marks = append(w.marks, pendingMark{f.Marks, w.upTo[notify.ClientRead]})
		delete(w.upTo, notify.ClientRead)
	default:
		if w.upTo == nil {
			w.upTo = map[notify.ClientKind]notify.ID{}
		}
		w.upTo[f.Kind] = max(w.upTo[f.Kind], f.UpTo)
	}
	start = !q.running
	q.running = true
	return start, nil
}

// take empties the queue. If it was empty, handle must return.
func (q *requests) take() (w work, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	w, q.waiting = q.waiting, work{}
	q.running = len(w.upTo)+len(w.marks)+len(w.tokens) > 0
	return w, q.running
}

func (st *stream) handle(q *requests) {
	device := inbox.Device(st.sock.Session)
	first := true // only the first change may wait for a batch: the others have already waited for the first
	change := func(name string, c inbox.Change) {
		c.UserID, c.Device, c.OnlyCounts, c.NoHurry = st.sock.UserID, device, true, first
		st.change(name, c)
		first = false
	}
	for {
		w, ok := q.take()
		if !ok {
			return
		}
		for _, token := range w.tokens {
			if !st.turn() {
				return
			}
			if err := st.extend(token); err != nil {
				st.reject(err)
			}
		}
		for _, m := range w.marks {
			if !st.turn() {
				return
			}
			if m.readBefore != 0 {
				change("read", inbox.Change{Kind: inbox.ReadUpTo, UpTo: m.readBefore})
			}
			change("state", inbox.Change{Kind: inbox.MarkEach, Marks: m.MarkRequest})
		}
		if len(w.upTo) > 0 && !st.turn() {
			return
		}
		if upTo, ok := w.upTo[notify.ClientSeen]; ok {
			change("seen", inbox.Change{Kind: inbox.SeenUpTo, UpTo: upTo})
		}
		if upTo, ok := w.upTo[notify.ClientRead]; ok {
			change("read", inbox.Change{Kind: inbox.ReadUpTo, UpTo: upTo})
		}
	}
}

// turn waits while the user sends too much. What arrives meanwhile is coalesced. It returns false if the
// client has left by then, so that clients who come and go leave no work behind. It is also false after a
// revocation, although the client may still send: an erased user must get no new data.
func (st *stream) turn() bool {
	waited := st.s.o.Turn(st.s.ctx, st.sock.UserID)
	return st.sock.View().Code != notify.CloseRevoked && (!waited || !st.sock.Ended())
}

// change changes the user's inbox. All of the user's connections, this one included, get the
// news through Redis. If nothing changed, only this client gets a response. That has the read position,
// or only what this change has read if an earlier notification may be marked as unread.
func (st *stream) change(name string, c inbox.Change) {
	before := st.sock.Changes()
	state, err := st.s.Boxes.Apply(st.s.ctx, c)
	switch {
	case err != nil:
		st.sock.Send("error", notify.ErrorFrame(name+" was not stored: Redis is not available"))
	case !state.Moved:
		var upTo notify.ID
		if state.Changed == 0 {
			upTo = state.Read
		} else if c.Kind == inbox.ReadUpTo {
			upTo = min(c.UpTo, state.Read)
		}
		st.sendCounts(before, state, upTo)
		if upTo != 0 {
			st.resendMarks(before, upTo, state.Changed+1)
		}
	}
}

// resendMarks follows a response that said that all up to an id is read. If a change has overtaken the
// response, it sends the marks since a time again, because one may have made a notification unread. before
// is as in sendCounts.
func (st *stream) resendMarks(before int, upTo, since notify.ID) {
	for st.sock.Changes() != before && st.turn() {
		before = st.sock.Changes()
		c, ok := st.changes(upTo, since)
		if c.Lost {
			st.sock.Close(notify.CloseOverloaded, RetryMs(time.Second)) // a resume can send a gap
		}
		if !ok || len(c.Frames) == 0 {
			return
		}
		for _, f := range c.Frames {
			if f.Event == "state" {
				st.sock.Send(f.Event, []byte(f.JSON))
			}
		}
		since = c.Last + 1
	}
}

// extend takes a fresh JWT of the same user. A connection that a session
// authenticated lives as long as its session, whatever token it shows.
func (st *stream) extend(token string) error {
	began := time.Now()
	p, err := st.s.Tokens.Verify(st.s.ctx, token)
	switch {
	case err != nil:
		return errors.New("token rejected: " + auth.Detail(err))
	case p.UserID != st.sock.UserID:
		return errors.New("token rejected: it belongs to another user")
	case st.sock.Session != "":
		return errors.New("token rejected: this connection lives as long as its session")
	}
	if err := st.checkRenewal(p); errors.Is(err, auth.ErrCredentials) {
		return errors.New("token rejected: " + auth.Detail(err))
	}
	// The expiry belongs to the key. Otherwise the token of a key that is later removed could keep the connection open.
	if p.Expires.After(st.expiry()) || st.key.Load() != uint64(p.Key) {
		st.setExpiry(p.Expires)
	}
	st.key.Store(uint64(p.Key))
	if st.s.removed.since(p.Key, began) {
		st.sock.Close(notify.CloseExpired, 0)
	}
	return nil
}
