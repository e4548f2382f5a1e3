package pubsub

import (
	"context"
	"fmt"
	"sync"
	"time"

	"herald/internal/notify"
)

// A caller who waits for an ack may be on another node than the device that sends it. So the nodes exchange hints on
// one channel:
//
//	waiting <node> <id> <id> <user>     a caller on that node waits for this notification
//	acked <node> <after> <upTo> <user>  that node has stored an ack for which another node waits
//	subscribed <node> 0 0 ""            that node may have missed hints, so all callers repeat theirs
//
// A hint only makes a caller read the acks in Redis. The caller also reads them after pauses that double, because a
// hint can be lost, and release 0.12.0 sends none.
const (
	ackChannel = "herald:acks"

	hintWaiting    = "waiting"
	hintAcked      = "acked"
	hintSubscribed = "subscribed"

	// MaxAckWait is the longest that a caller may wait for an ack.
	MaxAckWait = 30 * time.Second

	firstAckPause  = 10 * time.Millisecond
	failedAckPause = 250 * time.Millisecond // the longest pause after a read has failed
)

// ackWaits has the callers of all nodes who wait for an ack.
type ackWaits struct {
	mu     sync.Mutex
	byUser map[string]map[*ackWait]bool // guarded by mu
}

type ackWait struct {
	id   notify.ID
	wake signal // nil if the caller is on another node
}

func (w *ackWaits) add(userID string, wait *ackWait) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.byUser[userID] == nil {
		w.byUser[userID] = map[*ackWait]bool{}
	}

	w.byUser[userID][wait] = true
}

func (w *ackWaits) remove(userID string, wait *ackWait) {
	w.mu.Lock()
	defer w.mu.Unlock()

	delete(w.byUser[userID], wait)

	if len(w.byUser[userID]) == 0 {
		delete(w.byUser, userID)
	}
}

// wake wakes this node's callers who wait for one of the acknowledged notifications. It forgets such callers of other
// nodes, and reports whether there were any.
func (w *ackWaits) wake(userID string, after, upTo notify.ID) (elsewhere bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for wait := range w.byUser[userID] {
		switch {
		case wait.id <= after || wait.id > upTo:
		case wait.wake != nil:
			wait.wake.raise()
		default:
			elsewhere = true
			delete(w.byUser[userID], wait)
		}
	}

	return elsewhere
}

func (w *ackWaits) wakeAll() {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, waits := range w.byUser {
		for wait := range waits {
			wait.wake.raise() // does nothing for a nil channel
		}
	}
}

// AwaitAck reports whether a device of the user acknowledges a notification within the given time, which must not exceed
// MaxAckWait. acknowledged reads that from Redis.
func (b *Bus) AwaitAck(ctx context.Context, userID string, id notify.ID, within time.Duration, acknowledged func() (bool, error)) bool {
	wait := &ackWait{id: id, wake: make(signal, 1)}
	b.acks.add(userID, wait)
	defer b.acks.remove(userID, wait)

	deadline := time.Now().Add(within)
	pause := firstAckPause

	for woken := true; ; {
		next := pause
		if woken {
			// One early read finds an ack that was stored before the hint arrived.
			b.sendHint(ctx, hintWaiting, userID, id, id)
			next = min(pause, failedAckPause)
		} else {
			pause *= 2
			next = pause
		}

		select {
		case <-ctx.Done():
			return false
		case <-wait.wake:
			woken = true
		case <-time.After(min(next, time.Until(deadline))):
			woken = false
		}

		late := !time.Now().Before(deadline)

		done, err := acknowledged()
		if done || late {
			return done
		}

		if err != nil {
			pause = min(pause, failedAckPause/2)
		}
	}
}

// Acked must be called when this node has stored an ack for the notifications after one ID and up to another. It never
// blocks.
func (b *Bus) Acked(userID string, after, upTo notify.ID) {
	if b.acks.wake(userID, after, upTo) {
		go b.sendHint(context.Background(), hintAcked, userID, after, upTo) // ends within Options.Budget
	}
}

func (b *Bus) sendHint(ctx context.Context, kind, userID string, first, second notify.ID) {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	b.rdb.Publish(ctx, b.o.Keys.Channel(ackChannel), fmt.Sprintf("%s %s %d %d %q", kind, b.o.Node, first, second, userID))
}

// hearHint handles a message on ackChannel.
func (b *Bus) hearHint(payload string) {
	var kind, node, userID string
	var first, second int64

	_, err := fmt.Sscanf(payload, "%s %s %d %d %q", &kind, &node, &first, &second, &userID)
	if err != nil {
		return
	}

	switch {
	case kind == hintSubscribed:
		b.acks.wakeAll()
	case kind == hintAcked:
		b.acks.wake(userID, notify.ID(first), notify.ID(second))
	case kind == hintWaiting && node != b.o.Node:
		wait := &ackWait{id: notify.ID(first)}
		b.acks.add(userID, wait)
		time.AfterFunc(MaxAckWait, func() { b.acks.remove(userID, wait) })
	}
}
