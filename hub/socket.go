package hub

import (
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/notify"
)

// Framing encodes frames for one kind of transport, WebSocket or SSE. It is a
// comparable value that all sockets of that kind share. The bytes it returns are
// shared too and must not be modified.
type Framing interface {
	Transport() string // name of the transport, for Options.OnWritten
	Encode(notify.Frame) []byte
	Ping() []byte
	// Goodbye returns the bye frame and what closes the stream after it.
	// retryAfterMs 0 is left out.
	Goodbye(code notify.CloseCode, retryAfterMs int) []byte
	// AnswersClose reports whether the peer answers a goodbye. Then the connection
	// stays open for the answer, at most Options.CloseWithin.
	AnswersClose() bool
	// AnswersPing reports whether a live peer answers each ping. Then a peer from
	// which no byte came for 2.5 ping intervals is closed as dead.
	AnswersPing() bool
	// Persistent reports whether a connection should last until a goodbye. Then a close
	// without one counts as notify.CloseAbnormal.
	Persistent() bool
}

// Transport writes one socket's bytes. The hub never calls Write concurrently.
type Transport interface {
	// Write writes what the kernel takes without blocking, perhaps nothing. n < len(p)
	// with a nil error means that the kernel's buffer is full.
	Write(p []byte) (n int, err error)
	// Drain calls step on another goroutine, now and whenever the connection
	// becomes writable, until step returns true. step writes with the function it
	// is given, which like Write does not block, and fails when the connection has
	// failed. The hub does not call Write before step has returned true.
	Drain(step func(write func(p []byte) (n int, err error)) (done bool))
	// CloseWrite sends FIN behind what was written; the peer may still send.
	CloseWrite()
	// Close closes the connection at once, without flushing. It may be called more than once.
	Close()
}

// Socket is one client's connection on any transport. Its methods are safe for
// concurrent use unless they say otherwise.
type Socket struct {
	// Static after construction.
	UserID  string
	Session string // the session's handle; "" if authenticated otherwise
	Data    any    // for the server's use
	hub     *Hub
	framing Framing
	out     Transport

	// Guarded by its shard's mutex until Join, static afterwards.
	user *user

	// Guarded by user.mu, except that last belongs to the resuming goroutine
	// until the socket is live.
	live    bool
	greeted bool
	missed  bool // a change without a place in the log came, or may have been missed, since Greet or Target, before it was live
	cut     bool // has left, is revoked or replaced: is sent nothing announced later
	settled bool // is live, or was: last belongs to user.mu for good
	Resumed bool // static after Join: the client named the last notification that it had
	Quiet   bool // static after Join: the client wants notifications in quiet hours too

	lacksRead bool // may not have been sent user.read
	last      notify.ID
	first     notify.ID // the lowest id that it can have been sent; 0 before Greet

	mu     sync.Mutex
	state  state  // guarded by mu
	final  finish // guarded by mu: what follows the goodbye
	corked bool   // guarded by mu: the queue waits for Uncork
	why    reason // guarded by mu: of its end
	opened uint32 // static: Unix ms without the higher bits; no connection lives for 49 days
	queue  *queue // guarded by mu: nil while it is empty

	// Owned by the wheel's goroutine, written before the socket is scheduled.
	timer  timer
	pingAt int64 // Unix ns

	heard   atomic.Int64 // Unix ns of the last byte from the peer
	expires atomic.Int64 // Unix ns when the credentials run out; 0: never
	due     atomic.Int64 // Unix ns when SetDeadline's deadline is over; 0: none
	closeBy atomic.Int64 // Unix ns when a closing socket is ended; 0: not closing
}

type state uint8

const (
	open    state = iota
	closing       // our goodbye is queued or sent: nothing is added to it
	ended
)

// finish is what follows a goodbye once it is written.
type finish uint8

const (
	awaitAnswer finish = iota // the peer's answer, or Options.CloseWithin
	sendFIN                   // FIN; what the peer still sends is read for Options.CloseWithin
	endNow                    // the connection's end
)

// NewSocket returns a socket that writes to out. It can be closed at once; it gets
// messages and pings, and expires, once it has joined. session is the handle of the
// session that authenticated it, "" if none.
func (h *Hub) NewSocket(userID, session string, w Framing, out Transport) *Socket {
	s := &Socket{UserID: userID, Session: session, hub: h, framing: w, out: out}
	now := time.Now()
	s.opened = uint32(now.UnixMilli())
	s.heard.Store(now.UnixNano())
	s.pingAt = now.Add(s.pingEvery()).UnixNano()
	return s
}

// Heard records that a byte came from the peer, which is therefore alive.
func (s *Socket) Heard() { s.heard.Store(time.Now().UnixNano()) }

// SetExpiry sets when the credentials expire; the zero time means never.
func (s *Socket) SetExpiry(t time.Time) {
	if t.IsZero() {
		s.expires.Store(0)
		return
	}
	s.expires.Store(t.UnixNano())
	s.hub.wheel.schedule(s, time.Now()) // the tick works out what comes first
}

// expiry returns what SetExpiry set.
func (s *Socket) expiry() time.Time {
	if ns := s.expires.Load(); ns != 0 {
		return time.Unix(0, ns)
	}
	return time.Time{}
}

// SetDeadline closes the connection at t, without a goodbye, unless another deadline
// is set before. The zero time means none.
func (s *Socket) SetDeadline(t time.Time) {
	if t.IsZero() {
		s.due.Store(0)
		return
	}
	s.due.Store(t.UnixNano())
	s.hub.wheel.schedule(s, t)
}

// Close sends a goodbye with code, and closes the connection when the peer has
// answered or Options.CloseWithin has passed. It never blocks; only the first call
// counts. retryAfterMs 0 is left out of the bye frame.
func (s *Socket) Close(code notify.CloseCode, retryAfterMs int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.state == open {
		s.closeLocked(code, retryAfterMs)
	}
}

// Fail is Close for a peer that broke the protocol: FIN follows the goodbye at once
// (RFC 6455, 7.1.7). The connection stays readable until the peer closes it or
// Options.CloseWithin has passed, because closing it with unread bytes resets it, and
// the goodbye would be lost.
func (s *Socket) Fail(code notify.CloseCode) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.state == open {
		s.final = sendFIN
		s.closeLocked(code, 0)
	}
}

func (s *Socket) closeLocked(code notify.CloseCode, retryAfterMs int) {
	s.countCloseLocked(code)
	if q := s.queue; code == notify.CloseTooSlow && q != nil && len(q.frames) > 1 {
		// A frame whose first byte is written must be completed; the client
		// resumes the others.
		q.frames = q.frames[:1:1]
		q.bytes = len(q.frames[0])
		q.sample = nil
	}
	s.sayGoodbyeLocked(s.framing.Goodbye(code, retryAfterMs))
}

// AnswerClose sends the answer to the peer's close frame behind what is queued, and
// then closes the connection. A peer that takes nothing gets Options.CloseWithin.
func (s *Socket) AnswerClose(code notify.CloseCode, frame []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.final = endNow
	switch s.state {
	case closing: // the peer answers our goodbye
		if s.queue.size() == 0 {
			s.finishLocked()
		}
	case open:
		s.countCloseLocked(code)
		s.sayGoodbyeLocked(frame)
	}
}

func (s *Socket) countCloseLocked(code notify.CloseCode) {
	s.why = s.hub.stats.close(code)
}

func (s *Socket) sayGoodbyeLocked(goodbye []byte) {
	s.state = closing
	s.closeBy.Store(time.Now().Add(s.hub.o.CloseWithin).UnixNano())
	s.hub.wheel.schedule(s, time.Now().Add(s.hub.o.CloseWithin))
	s.writeLocked(goodbye)
	s.signalRoomLocked()
	if s.queue.size() == 0 {
		s.finishLocked()
	}
}

// finishLocked does what follows the goodbye, if it is written.
func (s *Socket) finishLocked() {
	switch {
	case s.state != closing:
	case s.final == endNow || !s.framing.AnswersClose():
		s.endLocked()
	case s.final == sendFIN:
		s.out.CloseWrite()
	}
}

// Ended reports whether the connection is closed.
func (s *Socket) Ended() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state == ended
}

// endDead is End for a peer that is gone.
func (s *Socket) endDead() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.state == open { // any other close is counted already
		s.hub.stats.dead.Add(1)
		s.why = peerDead
	}
	s.endLocked()
}

// End closes the connection at once, without a goodbye.
func (s *Socket) End() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endLocked()
}

// endLocked closes the transport. Its reader gets an error and calls Leave.
func (s *Socket) endLocked() {
	if s.state == ended {
		return
	}
	if s.state == open && s.why != peerDead && s.framing.Persistent() {
		s.hub.stats.close(notify.CloseAbnormal) // why stays 0: there was no goodbye
	}
	s.state = ended
	s.signalRoomLocked()
	s.dropQueueLocked()
	s.hub.wheel.cancel(s)
	s.out.Close()
}

// tick does what is due on s and returns the time of its next tick; the zero time
// means never. It runs on the wheel's goroutine.
func (s *Socket) tick(now time.Time) time.Time {
	if by := s.closeBy.Load(); by != 0 {
		if at := time.Unix(0, by); now.Before(at) {
			return at
		}
		s.End()
		return time.Time{}
	}
	if s.isDead(now.Add(-s.patience())) {
		s.endDead()
		return time.Time{}
	}
	if due := s.due.Load(); due != 0 && now.UnixNano() >= due {
		s.End()
		return time.Time{}
	}
	if expires := s.expiry(); !expires.IsZero() && !now.Before(expires) {
		s.expire()
	}
	if now.UnixNano() >= s.pingAt {
		s.pingAt = now.Add(s.pingEvery()).UnixNano()
		s.ping()
		if !s.framing.AnswersPing() {
			s.heard.Store(now.UnixNano()) // it never sends anything, and TCP closes it if the peer is gone
		}
	}
	return s.nextTick()
}

func (s *Socket) ping() {
	if s.hub.o.OnPing == nil {
		s.send(s.framing.Ping())
		return
	}
	s.gather(s.framing.Ping())
	s.hub.o.OnPing(s)
	s.Uncork()
}

// isDead reports that since the given time no byte came from a peer that answers pings,
// or that the peer took no byte of a non-empty queue.
func (s *Socket) isDead(since time.Time) bool {
	if s.framing.AnswersPing() && !since.Before(time.Unix(0, s.heard.Load())) {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.queue.size() > 0 && since.UnixNano() >= s.queue.moved
}

// nextTick is the earliest of the next ping, the moment from which the peer
// counts as dead, the expiry and the deadline. closeBy is looked at last: a close
// that comes after this has scheduled itself.
func (s *Socket) nextTick() time.Time {
	next := s.pingAt
	if s.framing.AnswersPing() {
		next = min(next, s.heard.Load()+int64(s.patience()))
	}
	for _, at := range []int64{s.expires.Load(), s.due.Load()} {
		if at != 0 {
			next = min(next, at)
		}
	}
	if by := s.closeBy.Load(); by != 0 {
		next = by
	}
	return time.Unix(0, next)
}

// patience is how long a peer may be silent, or take no byte of its queue.
func (s *Socket) patience() time.Duration { return 2*s.hub.o.Ping + s.hub.o.Ping/2 }

// pingEvery is the ping interval. A peer that does not answer pings gets one at least
// every maxHeartbeat, because only a failed write shows that it is gone.
func (s *Socket) pingEvery() time.Duration {
	if s.framing.AnswersPing() {
		return s.hub.o.Ping
	}
	return min(s.hub.o.Ping, maxHeartbeat)
}

// maxHeartbeat is the longest interval of pings on an event stream.
const maxHeartbeat = 20 * time.Second

// expire reports the expiry once: OnExpiry sets a new one or closes the socket.
func (s *Socket) expire() {
	s.expires.Store(0)
	if s.hub.o.OnExpiry != nil {
		s.hub.o.OnExpiry(s)
		return
	}
	s.Close(notify.CloseExpired, 0)
}
