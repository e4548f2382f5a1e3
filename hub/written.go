package hub

import (
	"strings"
	"sync"

	"herald/internal/notify"
)

// Written is a notification that was written to a socket.
type Written struct {
	Transport   string // Framing.Transport of the socket
	PublishedAt int64  // Unix ms, by Redis's clock
	TraceParent string // W3C Trace Context; "" if none
}

// sampleEvery is how many notifications are sent for each one that Options.OnWritten gets. The gateway
// needs 0.25 µs to count one (BenchmarkWritten in internal/server/admin), and 7 µs or more to deliver one. So
// counting each would cost 3 %, and one of 16 costs less than half a percent.
const sampleEvery = 16

// sample is a notification that waits in a socket's queue.
type sample struct {
	Written
	left int // bytes to write until the notification is written
}

var samples = sync.Pool{New: func() any { return new(sample) }}

// countDelivered counts n messages × sockets, and reports whether one of them is a sample.
func (h *Hub) countDelivered(n int) bool {
	total := h.stats.delivered.Add(uint64(n))
	return h.o.OnWritten != nil && (total-1)/sampleEvery != (total-uint64(n)-1)/sampleEvery
}

// sampleSent reports m, which s was just sent, when s has written it. While an earlier one waits, it
// does nothing.
func (s *Socket) sampleSent(m notify.Frame) {
	ts, ok := notify.PublishedAt(m.JSON)
	if !ok {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.state != open || s.queue != nil && s.queue.sample != nil {
		return
	}
	w := Written{s.framing.Transport(), ts, strings.Clone(notify.TraceParentOf(m.JSON))}
	if s.queue.size() == 0 {
		s.hub.o.OnWritten(w)
		return
	}
	s.queue.sample = samples.Get().(*sample)
	*s.queue.sample = sample{w, s.queue.size()}
}

// written reports the sample if the n bytes that were written are its last.
func (q *queue) written(h *Hub, n int) {
	if q.sample.left -= n; q.sample.left > 0 {
		return
	}
	h.o.OnWritten(q.sample.Written)
	samples.Put(q.sample)
	q.sample = nil
}
