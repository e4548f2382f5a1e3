package stream

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"herald/internal/notify"
)

// posting is a node whose posted acks are pending until the test finishes them.
type posting struct {
	*stalled
	posted []notify.Ack // guarded by mu
	done   func(error)  // guarded by mu: of the pending one
}

// connectPosting returns a client that has got the notifications 1 to 3.
func connectPosting(n *node) (*posting, *client) {
	p := &posting{stalled: stall(n, 0)}
	n.streams.Boxes = p
	c := n.connect(Admission{})
	c.expect("hello 0")
	for range 3 {
		n.publish()
		c.next()
	}
	return p, c
}

func (p *posting) PostAck(_, _ string, ack notify.Ack, done func(error)) {
	p.set(func() { p.posted, p.done = append(p.posted, ack), done })
}

func (p *posting) finish(err error) {
	var done func(error)
	p.set(func() { done, p.done = p.done, nil })
	if done == nil {
		p.t.Fatal("no posted ack is pending")
	}
	done(err)
	synctest.Wait()
}

// check compares the acks that were posted, and those that a goroutine has stored.
func (p *posting) check(posted, stored []notify.Ack) {
	p.t.Helper()
	p.set(func() {
		if !slices.Equal(p.posted, posted) || !slices.Equal(p.acks, stored) {
			p.t.Errorf("posted %+v and stored %+v, want %+v and %+v", p.posted, p.acks, posted, stored)
		}
	})
}

func (c *client) ack(after, upTo int) {
	c.send(`{"type":"ack","after":%d,"upTo":%d}`, after, upTo)
	synctest.Wait()
}

func TestAcksBehindAPostedOneAreMerged(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		p, c := connectPosting(n)
		for id := range 3 {
			c.ack(id, id+1)
		}
		p.finish(nil)
		p.finish(nil)
		p.check([]notify.Ack{{UpTo: 1}, {After: 1, UpTo: 3}}, nil)
	})
}

// It would cover what is published while it is gathered.
func TestAnAckBeyondWhatWasDeliveredIsNotPosted(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		p, c := connectPosting(n)
		c.ack(0, 4)
		p.check(nil, []notify.Ack{{UpTo: 4}})
	})
}

func TestAPostedAckThatFailsIsRetriedFirst(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		p, c := connectPosting(n)
		c.ack(0, 1)
		c.ack(2, 3)
		p.finish(errDown)
		p.check([]notify.Ack{{UpTo: 1}}, []notify.Ack{{UpTo: 1}, {After: 2, UpTo: 3}})
	})
}

func TestAnAckOverTheLimitWaitsForItsTurn(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		turn := make(chan struct{})
		n.streams.o.Turn = func(ctx context.Context, _ string) bool {
			select {
			case <-turn:
			case <-ctx.Done():
			}
			return true
		}
		p, c := connectPosting(n)
		c.ack(0, 1)
		c.send(`{"type":"ping"}`)
		c.expect("pong")
		p.check(nil, nil)
		close(turn)
		synctest.Wait()
		p.check(nil, []notify.Ack{{UpTo: 1}})
	})
}

func TestARevokedClientPostsNoAck(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		p, c := connectPosting(n)
		c.ack(0, 1)
		c.ack(1, 2)
		n.hub.RevokeAll(testUser)
		p.finish(nil)
		p.check([]notify.Ack{{UpTo: 1}}, nil)
		c.expect("bye 4002", "close 4002")
	})
}

func TestCloseWaitsForPostedAcks(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		p, c := connectPosting(n)
		c.ack(0, 1)
		c.ack(2, 3)
		_ = c.conn.Close()
		for range 2 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if n.streams.Close(ctx) == nil {
				t.Error("closed while an ack is pending")
			}
			cancel()
			p.finish(nil)
		}
		p.check([]notify.Ack{{UpTo: 1}, {After: 2, UpTo: 3}}, nil)
	})
}
