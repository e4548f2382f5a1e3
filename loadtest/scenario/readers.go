//go:build linux

package scenario

import (
	"bytes"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"herald/internal/notify"
	"herald/loadtest/clients"
	"herald/loadtest/wire"
)

// readers are the clients of Traffic. delivered and responded run on the loops' threads.
type readers struct {
	ack       bool
	readEvery uint32

	marked, confirmed atomic.Int64 // state frames, sent and received
	recalled          atomic.Int64 // recall frames
	rejected          atomic.Int64 // error frames

	mu     sync.Mutex
	latest [8]ack // a ring indexed by acks; guarded by mu
	acks   int    // guarded by mu
}

// ack names a notification that a client has acknowledged.
type ack struct {
	user int
	id   notify.ID
}

func (r *readers) delivered(s *clients.Socket, stamp wire.Stamp) {
	if !r.ack {
		return
	}
	var buf [96]byte
	frame := strconv.AppendInt(append(buf[:0], `{"type":"ack","upTo":`...), int64(s.Last), 10)
	frame = strconv.AppendInt(append(frame, `,"after":`...), int64(s.Prev), 10)
	s.SendText(append(frame, '}'))
	if r.readEvery > 0 && stamp.Number%r.readEvery == 0 {
		r.marked.Add(1)
		frame = strconv.AppendInt(append(buf[:0], `{"type":"state","id":`...), int64(s.Last), 10)
		s.SendText(append(frame, `,"read":true}`...))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.latest[r.acks%len(r.latest)] = ack{s.User, s.Last}
	r.acks++
}

// latestAcks returns the acks that the gateways are likely to store last.
func (r *readers) latestAcks() []ack {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.latest[:min(r.acks, len(r.latest))])
}

func (r *readers) responded(frame []byte) {
	switch {
	case bytes.HasPrefix(frame, []byte(`{"type":"state"`)):
		r.confirmed.Add(1)
	case bytes.HasPrefix(frame, []byte(`{"type":"recall"`)):
		r.recalled.Add(1)
	case bytes.HasPrefix(frame, []byte(`{"type":"error"`)):
		r.rejected.Add(1)
	}
}
