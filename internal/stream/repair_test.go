package stream

import (
	"errors"
	"fmt"
	"sync"
	"testing"

	"herald/hub"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
)

// slowHub lets a test act between the steps of a repair.
type slowHub struct {
	*hub.Hub
	beforeBackfill, afterRepair func()
}

func (h slowHub) Backfill(userID string, entries []notify.Frame) {
	h.beforeBackfill()
	h.Hub.Backfill(userID, entries)
}

func (h slowHub) Repaired(userID string, target, newest notify.ID) bool {
	done := h.Hub.Repaired(userID, target, newest)
	if done {
		h.afterRepair()
	}
	return done
}

// resubscribe repairs testUser as a node does whose subscription is back.
func (b *slowBroker) resubscribe(local broker.Local) {
	r := broker.NewRepairer(b.broker, local)
	r.Missed([]string{testUser})
	var running sync.WaitGroup
	running.Go(func() { r.Run(b.n.t.Context()) })
	b.n.t.Cleanup(running.Wait)
}

// recall removes a notification without announcing that.
func (b *slowBroker) recall(id notify.ID) {
	if _, err := b.Boxes.Recall(b.n.t.Context(), testUser, id); err != nil {
		b.n.t.Error(err)
	}
}

// connectLive returns once a new client is live at the newest id.
func (b *slowBroker) connectLive(newest notify.ID) *client {
	c := b.n.connect(Admission{})
	c.send(`{"type":"ping"}`)
	c.expect(fmt.Sprint("hello ", newest), "pong")
	return c
}

// expectUpTo expects a read frame with this position.
func expectUpTo(c *client, want notify.ID) {
	c.t.Helper()
	head := fmt.Sprintf(`{"type":"read","upTo":%d,`, want)
	if got, err := c.r.Peek(2 + len(head)); err != nil || string(got[2:]) != head {
		c.t.Errorf("got %q, %v, want %s", got, err, head)
	}
	c.expect("read")
}

// A client that read the log while its node heard nothing has more than the user's other clients there.
func TestARepairTellsAClientThatIsAheadWhatHasChanged(t *testing.T) {
	b := newSlowBroker(t)
	behind := b.connectLive(b.publish("1"))
	id := b.publish("2")
	ahead := b.connectLive(id)
	b.recall(id)
	b.publish("3")
	b.resubscribe(b.n.hub)
	behind.expect("missed")
	ahead.expect("missed", "read", fmt.Sprint("recall ", id))
	for _, c := range []*client{behind, ahead} {
		for got := c.next(); got != "3"; got = c.next() {
			if got != "read" && got != fmt.Sprint("recall ", id) {
				t.Fatalf("got %s, want the third notification", got)
			}
		}
	}
}

// The correction precedes newer notifications, so that it survives a cut connection.
func TestARepairRepeatsARecallThatHasOvertakenIt(t *testing.T) {
	b := newSlowBroker(t)
	c := b.connectLive(b.publish("1"))
	id := b.publish("2")
	b.n.hub.HoldBack(nil)
	b.n.announce(notify.Frame{Event: "notification", ID: id})
	b.resubscribe(slowHub{
		Hub: b.n.hub,
		beforeBackfill: sync.OnceFunc(func() {
			b.recall(id)
			b.n.announce(notify.Frame{Event: "recall", JSON: fmt.Sprintf(`{"type":"recall","id":%d}`, id)})
		}),
		afterRepair: func() {
			b.n.announce(notify.Frame{Event: "notification", ID: b.publish("3"), Prev: id, JSON: `{"type":"notification","message":3}`})
		},
	})
	c.expect("missed", fmt.Sprint("recall ", id), "2", fmt.Sprint("recall ", id), "3")
}

// The next hello would have the read position too, but would make the notification read again.
func TestAResumeSendsAReadPositionThatItsNodeHasNotHeard(t *testing.T) {
	b := newSlowBroker(t)
	id, no := b.publish("1"), false
	b.mark(id, true, false)
	b.meanwhile <- func() {
		_, errRead := b.Boxes.Apply(t.Context(), inbox.Change{UserID: testUser, Device: "other", Kind: inbox.ReadUpTo, UpTo: id})
		_, errMark := b.Boxes.Apply(t.Context(), inbox.Change{UserID: testUser, Device: "other", Kind: inbox.MarkEach, Marks: notify.MarkRequest{IDs: []notify.ID{id}, Read: &no}})
		if err := errors.Join(errRead, errMark); err != nil {
			t.Error(err)
		}
		b.publish("2")
		b.n.hub.HoldBack(nil)
	}
	c := b.n.connect(Admission{Resume: id, Resuming: true})
	c.expect(fmt.Sprint("hello ", id), "state read=true")
	expectUpTo(c, id)
	c.expect("state read=false", "2")
}

// A read frame makes everything up to its id read. If the connection were cut behind a second one, the client
// would keep a notification as read that the user has marked as unread since.
func TestARepairSendsTheReadPositionOnlyToWhoeverLacksIt(t *testing.T) {
	t.Run("announced", func(t *testing.T) {
		b := newSlowBroker(t)
		id := b.publish("1")
		c := b.connectLive(id)
		b.readUpTo(id)
		expectUpTo(c, id)
		b.resubscribe(b.n.hub)
		c.expect("missed")
		expectUpTo(c, 0)
	})
	t.Run("in hello or in a repair", func(t *testing.T) {
		b := newSlowBroker(t)
		id := b.publish("1")
		early := b.connectLive(id)
		if _, err := b.Apply(t.Context(), inbox.Change{UserID: testUser, Device: "other", Kind: inbox.ReadUpTo, UpTo: id}); err != nil {
			t.Fatal(err)
		}
		late := b.connectLive(id)
		b.resubscribe(b.n.hub)
		early.expect("missed")
		expectUpTo(early, id)
		late.expect("missed")
		expectUpTo(late, 0)
		b.resubscribe(b.n.hub)
		early.expect("missed")
		expectUpTo(early, 0)
	})
}
