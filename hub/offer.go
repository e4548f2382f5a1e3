package hub

import (
	"context"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/notify"
)

// Frames are frames that are offered to many sockets as one piece. They are encoded once for each transport. One
// goroutine uses them at a time.
type Frames struct {
	List    []notify.Frame
	encoded encodings
}

// Offer sends frames that a newer one can replace, such as live updates, at the latest when Uncork is called. It returns
// false, and sends nothing, if the socket has a backlog or its user is paused. So these frames never make a client a slow
// consumer, and its notifications wait behind few of them. Frames for a socket that is closed or revoked count as sent.
func (c *Cork) Offer(s *Socket, frames *Frames) (sent bool) {
	if s.user == nil { // its join was rejected
		return true
	}

	s.user.mu.Lock()
	cut, paused := s.cut, s.user.pause != 0
	s.user.mu.Unlock()

	if cut || paused {
		return cut
	}

	p := frames.encoded.of(s.framing, frames.List)

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.queue.size()+len(p) > corkBytes {
		s.uncorkLocked(s.out.Write)
	}

	switch waiting := s.queue.size(); {
	case s.state != open:
	case waiting == 0:
		s.corkLocked(p, c.addLocked(s))
	case waiting > min(corkBytes, s.hub.o.QueueBytes/4):
		return false
	default:
		s.writeLocked(p)
	}

	return true
}

// AwaitDrain returns when the socket's queue is empty and its user is not paused, or when ctx ends.
func (s *Socket) AwaitDrain(ctx context.Context) {
	for _, wait := range []func() <-chan struct{}{s.unpaused, s.queueDrained} {
		if done := wait(); done != nil {
			wakeup.Next(ctx, done)
		}
	}
}

// unpaused returns a channel that is closed when the socket's user can be sent frames again, or nil if the user is not
// paused.
func (s *Socket) unpaused() <-chan struct{} {
	u := s.user

	u.mu.Lock()
	defer u.mu.Unlock()

	if u.pause == 0 {
		return nil
	}

	reached := make(chan struct{})
	f := s.hub.fanoutLocked(u)
	f.waiting = append(f.waiting, work{kind: mark, reached: reached})

	return reached
}

// queueDrained returns a channel that is closed when the socket's queue is empty, or nil if it is empty now.
func (s *Socket) queueDrained() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.queue.size() == 0 {
		return nil
	}

	if s.queue.drained == nil {
		s.queue.drained = make(chan struct{})
	}

	return s.queue.drained
}

// RequireReconnect closes an event stream after the time for which a WebSocket may be silent. A proxy takes its pings even
// if the browser has vanished, so only a new request shows that the browser is alive. Only the first call counts.
func (s *Socket) RequireReconnect() {
	if s.framing.Persistent() && !s.framing.AnswersPing() && s.due.Load() == 0 {
		s.SetDeadline(time.Now().Add(s.patience()))
	}
}

// Transport returns the name of the socket's transport.
func (s *Socket) Transport() string { return s.framing.Transport() }
