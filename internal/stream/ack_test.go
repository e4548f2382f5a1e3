package stream

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"herald/internal/inbox"
	"herald/internal/notify"
)

// stalled is a node whose Redis takes no acks before a time, and is slow to mark.
type stalled struct {
	*node
	until time.Time
	acks  []notify.Ack
	calls []inbox.Change
}

func stall(n *node, d time.Duration) *stalled {
	s := &stalled{node: n, until: time.Now().Add(d)}
	n.streams.Boxes = s
	return s
}

func (s *stalled) AcknowledgeRange(_ context.Context, _, _ string, ack notify.Ack) (notify.ID, error) {
	if time.Now().Before(s.until) {
		return 0, errors.New("timeout")
	}
	s.set(func() { s.acks = append(s.acks, ack) })
	return ack.UpTo, nil
}

func (s *stalled) Apply(_ context.Context, c inbox.Change) (inbox.State, error) {
	time.Sleep(time.Until(s.until))
	s.set(func() { s.calls = append(s.calls, c) })
	return inbox.State{Moved: true}, nil
}

func TestAcksOutlastAStallAndTheirConnection(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		s := stall(n, 10*time.Second)
		c := n.connect(Admission{})
		c.expect("hello 0")
		for _, fields := range []string{`"upTo":1`, `"after":3,"upTo":4`, `"after":4,"upTo":5`, `"after":5,"upTo":6,"hidden":true`, `"after":8,"upTo":9`} {
			c.send(`{"type":"ack",%s}`, fields)
			synctest.Wait()
		}
		_ = c.conn.Close()
		time.Sleep(15 * time.Second)
		want := []notify.Ack{{UpTo: 1}, {After: 3, UpTo: 5}, {After: 5, UpTo: 6, Hidden: true}, {After: 8, UpTo: 9}}
		n.set(func() {
			if !slices.Equal(s.acks, want) {
				t.Errorf("stored %+v, want %+v", s.acks, want)
			}
		})
	})
}

func TestReadAndStateFramesKeepTheirOrder(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		s := stall(n, time.Second)
		c := n.connect(Admission{})
		c.expect("hello 0")
		for _, frame := range []string{`{"type":"read","upTo":1}`, `{"type":"read","upTo":2}`, `{"type":"state","id":2,"read":false}`} {
			c.send("%s", frame)
			synctest.Wait()
		}
		time.Sleep(2 * time.Second)
		n.set(func() {
			want := []inbox.Change{{Kind: inbox.ReadUpTo}, {Kind: inbox.ReadUpTo}, {Kind: inbox.MarkEach}}
			if !slices.EqualFunc(s.calls, want, func(a, b inbox.Change) bool { return a.Kind == b.Kind }) {
				t.Errorf("%+v, want the kinds of %+v", s.calls, want)
			}
		})
	})
}
