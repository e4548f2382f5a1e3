package stream

import (
	"context"
	"fmt"
	"testing"

	"github.com/alicebob/miniredis/v2"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/brokertest"
)

// slowBroker runs the real scripts. Another device can act while one of their responses is on its way.
type slowBroker struct {
	*inbox.Boxes
	broker    *broker.Broker
	n         *node
	meanwhile chan func() // the next call of Changes or Apply runs one before it returns; never closed
}

func newSlowBroker(t *testing.T) *slowBroker {
	rdb := brokertest.Client(t, miniredis.RunT(t).Addr())
	scripts := broker.New(rdb, broker.Options{Budget: brokertest.Patience})
	b := &slowBroker{scripts.Boxes(), scripts, newNode(t), make(chan func(), 1)}
	b.n.streams.Boxes = b
	return b
}

func (b *slowBroker) Changes(ctx context.Context, userID string, had, since notify.ID) (inbox.Changes, error) {
	defer b.delay()
	return b.Boxes.Changes(ctx, userID, had, since)
}

func (b *slowBroker) Apply(ctx context.Context, c inbox.Change) (inbox.State, error) {
	defer b.delay()
	return b.Boxes.Apply(ctx, c)
}

func (b *slowBroker) delay() {
	select {
	case f := <-b.meanwhile:
		f()
	default:
	}
}

// publish stores a notification without announcing it.
func (b *slowBroker) publish(message string) notify.ID {
	return brokertest.Publish[broker.Idempotency, broker.Receipt](b.n.t, b.broker, brokertest.Draft(testUser, message))[0].ID
}

// readUpTo and mark are requests of another device.
func (b *slowBroker) readUpTo(id notify.ID) {
	state, err := b.Boxes.Apply(context.Background(), inbox.Change{UserID: testUser, Device: "other", Kind: inbox.ReadUpTo, UpTo: id})
	if err != nil {
		b.n.t.Error(err)
	}
	b.n.announce(notify.Frame{Event: "read", JSON: string(state.ReadFrame(id))})
}

func (b *slowBroker) mark(id notify.ID, read, archived bool) {
	m := notify.MarkRequest{IDs: []notify.ID{id}, Read: &read, Archived: &archived}
	if _, err := b.Boxes.Apply(context.Background(), inbox.Change{UserID: testUser, Device: "other", Kind: inbox.MarkEach, Marks: m}); err != nil {
		b.n.t.Error(err)
	}
	b.n.announce(notify.Frame{Event: "state", JSON: fmt.Sprintf(`{"type":"state","id":%d,"read":%t,"archived":%t}`, id, read, archived)})
}

// The correction precedes newer notifications, so that it survives a cut connection.
func TestAResumeCorrectsAStateThatTheReadPositionHasOvertaken(t *testing.T) {
	for name, archived := range map[string]bool{"archived": true, "unread again": false} {
		t.Run(name, func(t *testing.T) {
			b := newSlowBroker(t)
			id := b.publish("1")
			b.mark(id, true, false)
			b.mark(id, false, archived)
			b.meanwhile <- func() {
				b.readUpTo(id)
				b.publish("2")
			}
			c := b.n.connect(Admission{Resume: id, Resuming: true})
			c.expect(fmt.Sprint("hello ", id), "read", "state read=false", "state read=true", "2")
		})
	}
}

// A read frame makes everything up to its id read, even if it only responds to a request that changed nothing.
func TestAMarkThatOvertakesAResponseIsSentAgain(t *testing.T) {
	b := newSlowBroker(t)
	id := b.publish("1")
	b.readUpTo(id)
	c := b.n.connect(Admission{})
	c.expect(fmt.Sprint("hello ", id))
	b.meanwhile <- func() { b.mark(id, false, false) }
	c.send(`{"type":"read","upTo":%d}`, id)
	c.expect("state read=false", "read", "read")
	c.send(`{"type":"seen","upTo":0}`) // its response follows all frames of the first request
	c.expect("state read=false", "read")
}
