package stream

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"herald/internal/inbox"
	"herald/internal/notify"
)

const (
	maxAcks     = 128         // pending disjoint ranges of one client
	maxPosted   = 4           // with more pending, they would wait too long if each were gathered
	ackPatience = time.Minute // how long acks are retried once their client has left
)

// pendingAcks are a client's acks that Redis does not have yet. An ack frame gets no response, so only
// the gateway can retry it. An ack that must wait or be retried has a goroutine of its own, so that it
// delays no other frame.
type pendingAcks struct {
	mu      sync.Mutex
	running bool         // guarded by mu
	list    []notify.Ack // guarded by mu
}

// add queues an ack, merged with those that it touches. start is true if the caller must call postAcks.
func (p *pendingAcks) add(ack notify.Ack) (start bool, err error) {
	if ack.UpTo <= ack.After {
		return false, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.list = slices.DeleteFunc(p.list, func(other notify.Ack) bool {
		touches := other.Hidden == ack.Hidden && other.After <= ack.UpTo && ack.After <= other.UpTo
		if touches {
			ack.After, ack.UpTo = min(ack.After, other.After), max(ack.UpTo, other.UpTo)
		}
		return touches
	})
	if len(p.list) >= maxAcks {
		return false, errors.New("ack rejected: too many at once")
	}
	p.list = append(p.list, ack)
	start, p.running = !p.running, true
	return start, nil
}

// take removes the oldest ack. If there is none, storeAcks must return.
func (p *pendingAcks) take() (ack notify.Ack, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running = len(p.list) > 0; p.running {
		ack, p.list = p.list[0], p.list[1:]
	}
	return ack, p.running
}

// takeToPost removes the oldest ack if it ends at or before an id, and few are pending. If there is none,
// idle is true and postAcks must return.
func (p *pendingAcks) takeToPost(delivered notify.ID) (ack notify.Ack, ok, idle bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running = len(p.list) > 0; !p.running || len(p.list) > maxPosted || p.list[0].UpTo > delivered {
		return ack, false, !p.running
	}
	ack = p.list[0]
	p.list = slices.Delete(p.list, 0, 1)
	return ack, true, false
}

// putBack undoes takeToPost.
func (p *pendingAcks) putBack(ack notify.Ack) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.list = slices.Insert(p.list, 0, ack)
}

// noWait makes Options.Turn return at once.
var noWait = func() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}()

// postAcks stores the pending acks, and never waits. It posts the usual ack, which acknowledges what this
// connection has delivered, and leaves anything else to storeAcks.
func (st *stream) postAcks(p *pendingAcks) {
	view := st.sock.View()
	ack, ok, idle := p.takeToPost(view.Position)
	if idle {
		return
	}
	if !ok || view.Code == notify.CloseRevoked || st.s.o.Turn(noWait, st.sock.UserID) {
		if ok {
			p.putBack(ack)
		}
		st.storeAcksLater(p)
		return
	}
	st.s.open.add()
	st.s.Boxes.PostAck(st.sock.UserID, inbox.Device(st.sock.Session), ack, func(err error) {
		defer st.s.open.done()
		if err != nil {
			p.putBack(ack)
			st.storeAcksLater(p)
			return
		}
		st.postAcks(p)
	})
}

func (st *stream) storeAcksLater(p *pendingAcks) { st.background(func() { st.storeAcks(p) }) }

func (st *stream) storeAcks(p *pendingAcks) {
	connected := time.Now()
	wanted := func() bool {
		if !st.sock.Ended() {
			connected = time.Now()
		}
		return time.Since(connected) < ackPatience
	}
	for {
		ack, ok := p.take()
		if !ok || !st.turn() || !st.retryWhile(wanted, func() error { return st.acknowledge(ack) }) {
			return
		}
	}
}

func (st *stream) acknowledge(ack notify.Ack) error {
	_, err := st.s.Boxes.AcknowledgeRange(st.s.ctx, st.sock.UserID, inbox.Device(st.sock.Session), ack)
	return err
}
