package hub

import (
	"context"
	"sync"
	"time"

	"herald/internal/notify"
)

// A frame is written at once if the socket's queue is empty; otherwise it is appended. A queue
// waits until the transport is writable (Transport.Drain), or, if it is corked, until Uncork.

// queue is what waits for the transport, or for Uncork. Only a socket whose queue is not empty has
// one: most sockets are idle, and their memory counts. Guarded by Socket.mu.
type queue struct {
	frames [][]byte      // the first may be partly written
	bytes  int           // in frames
	single [1][]byte     // memory of frames while there is only one
	moved  int64         // Unix ns when the queue began, or bytes last left it
	room   chan struct{} // created by awaitRoom, closed when the queue has room or the socket has ended
	sample *sample       // what OnWritten gets when it has left the queue; nil: none

	drained chan struct{} // created by AwaitDrain, closed when the queue is dropped
}

// size returns the bytes that wait. q may be nil.
func (q *queue) size() int {
	if q == nil {
		return 0
	}

	return q.bytes
}

var queues = sync.Pool{New: func() any { return new(queue) }}

// beginQueueLocked makes p the whole queue.
func (s *Socket) beginQueueLocked(p []byte, now int64) {
	if s.queue == nil {
		s.queue = queues.Get().(*queue)
	}
	q := s.queue
	q.single[0] = p
	q.frames, q.moved, q.bytes = q.single[:], now, len(p)
}

// dropQueueLocked releases the queue's memory. What waits for room must have been signalled.
func (s *Socket) dropQueueLocked() {
	if s.queue != nil {
		if s.queue.drained != nil {
			close(s.queue.drained)
		}
		*s.queue = queue{}
		queues.Put(s.queue)
		s.queue = nil
	}
}

// Send sends one frame to this socket alone. It never blocks.
func (s *Socket) Send(event string, frame []byte) {
	s.send(s.framing.Encode(notify.Frame{Event: event, JSON: string(frame)}))
}

// SendRaw sends bytes that are framed already, such as a WebSocket pong. It never
// blocks.
func (s *Socket) SendRaw(p []byte) { s.send(p) }

// send writes p at once if the queue is empty, or else queues it. If the queue would
// exceed Options.QueueBytes or maxQueued, it closes the socket with 4102: a slow
// consumer delays no other, and resumes later. p is shared and never modified.
func (s *Socket) send(p []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sendLocked(p)
}

// sendCorked is send, except that it corks a socket with an empty queue; c may be nil.
func (s *Socket) sendCorked(c *Cork, p []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c == nil || s.queue.size() > 0 || s.state != open {
		before := s.queue.size()
		s.sendLocked(p)
		if c != nil && s.queue.size()/corkBytes > before/corkBytes {
			c.backlog = true
		}
		return
	}
	s.corkLocked(p, c.addLocked(s))
}

// corkLocked makes p the whole queue, written by Uncork.
func (s *Socket) corkLocked(p []byte, now int64) {
	s.beginQueueLocked(p, now)
	s.corked = true
}

func (s *Socket) sendLocked(p []byte) {
	if s.corked && s.queue.size()+len(p) > min(corkBytes, s.hub.o.QueueBytes) {
		s.uncorkLocked(s.out.Write)
	}
	switch {
	case s.state != open:
	case s.queue.size() > 0 && (s.queue.size()+len(p) > s.hub.o.QueueBytes || len(s.queue.frames) >= maxQueued):
		s.closeLocked(notify.CloseTooSlow, 0)
	default:
		s.writeLocked(p)
	}
}

// Cork queues p, the first bytes of the connection. Uncork writes them together with
// what is sent until then. p is never modified.
func (s *Socket) Cork(p []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.corkLocked(p, time.Now().UnixNano())
}

// gather is send, except that p may wait for Uncork, or until more than flushBytes are
// gathered.
func (s *Socket) gather(p []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.corked && s.queue.size()+len(p) > min(flushBytes, s.hub.o.QueueBytes) {
		s.uncorkLocked(s.out.Write)
	}
	switch {
	case s.corked && s.state == open && len(s.queue.frames) < maxQueued:
		s.writeLocked(p) // it only queues; sendLocked would write at corkBytes
	case s.queue.size() > 0 || s.state != open:
		s.sendLocked(p)
	default:
		s.corkLocked(p, time.Now().UnixNano())
	}
}

// Uncork writes what Socket.Cork, gather or a Cork has queued.
func (s *Socket) Uncork() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.uncorkLocked(s.out.Write)
}

func (s *Socket) uncorkLocked(write func([]byte) (int, error)) {
	if !s.corked {
		return
	}
	s.corked = false
	if !s.flushLocked(write) {
		s.out.Drain(s.flush)
	}
}

// maxQueued bounds the frames in a queue, however small: each costs a slice header.
const maxQueued = 4096

// writeLocked writes or queues p.
func (s *Socket) writeLocked(p []byte) {
	if q := s.queue; s.queue.size() > 0 {
		q.frames = append(q.frames, p)
		q.single[0] = nil // frames has moved to larger memory
		q.bytes += len(p)
		return
	}
	n, err := s.out.Write(p)
	if err != nil {
		s.endLocked()
		return
	}
	if n < len(p) {
		s.beginQueueLocked(p[n:], time.Now().UnixNano())
		s.out.Drain(s.flush)
	}
}

// flushBytes bounds the bytes of queued frames that are copied into one write.
const flushBytes = 64 << 10

var flushBuffers = sync.Pool{New: func() any { b := make([]byte, 0, flushBytes); return &b }}

// flush writes the queue, many frames in one write. It returns true when the queue is
// empty or the socket closed.
func (s *Socket) flush(write func([]byte) (int, error)) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.flushLocked(write)
}

func (s *Socket) flushLocked(write func([]byte) (int, error)) bool {
	for s.queue.size() > 0 && s.state != ended {
		n, all, err := s.writeHeadLocked(write)
		if err != nil {
			s.endLocked()
			return true
		}
		if n > 0 {
			s.consumeLocked(n)
		}
		if !all {
			if n > 0 {
				s.queue.moved = time.Now().UnixNano()
			}
			return false
		}
	}
	s.dropQueueLocked()
	s.finishLocked()
	return true
}

// writeHeadLocked writes the head of the queue: a large frame as it is, small ones
// copied together. all is false if the kernel took only a part.
func (s *Socket) writeHeadLocked(write func([]byte) (int, error)) (n int, all bool, err error) {
	p := s.queue.frames[0]
	if len(s.queue.frames) > 1 && len(p) < flushBytes {
		buf := flushBuffers.Get().(*[]byte)
		defer flushBuffers.Put(buf)
		p = s.appendQueueLocked((*buf)[:0])
	}
	n, err = write(p)
	return n, n == len(p), err
}

// appendQueueLocked appends frames of the queue to buf, up to flushBytes.
func (s *Socket) appendQueueLocked(buf []byte) []byte {
	for _, p := range s.queue.frames {
		if len(buf)+len(p) > flushBytes {
			break
		}
		buf = append(buf, p...)
	}
	return buf
}

func (s *Socket) consumeLocked(n int) {
	q := s.queue
	q.bytes -= n
	s.signalRoomLocked()
	if q.sample != nil {
		q.written(s.hub, n)
	}
	for n > 0 && n >= len(q.frames[0]) {
		n -= len(q.frames[0])
		q.frames[0] = nil
		q.frames = q.frames[1:]
	}
	if n > 0 {
		q.frames[0] = q.frames[0][n:]
	}
}

// awaitRoom waits until the queue is at most half full. It returns false if the
// socket is closing or closed, or ctx ends first.
func (s *Socket) awaitRoom(ctx context.Context) bool {
	for {
		room, isOpen := s.hasRoom()
		if room == nil {
			return isOpen
		}
		select {
		case <-room:
		case <-ctx.Done():
			return false
		}
	}
}

// hasRoom returns a channel to wait for while the queue is more than half full, or
// nil if it isn't or the socket isn't open.
func (s *Socket) hasRoom() (wait <-chan struct{}, isOpen bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.queue.size() > s.hub.o.QueueBytes/2 {
		s.uncorkLocked(s.out.Write) // the caller, which would uncork it, is about to wait
	}
	if s.state != open || s.queue.size() <= s.hub.o.QueueBytes/2 {
		return nil, s.state == open
	}
	if s.queue.room == nil {
		s.queue.room = make(chan struct{})
	}
	return s.queue.room, true
}

func (s *Socket) signalRoomLocked() {
	if q := s.queue; q != nil && q.room != nil && (s.state != open || s.queue.size() <= s.hub.o.QueueBytes/2) {
		close(q.room)
		q.room = nil
	}
}
