package fallback

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/notify/via"
	"herald/internal/queue/delayed"
)

// A fallback that is due is checked, and then sent at once on each channel that is free. On any other channel
// it goes into the channel's queue (delivery.Queue), as an entry of the same form that names only that channel.
// When its turn has come it is handled again from the start, so every check is repeated just before it is sent.

// channel is a registered channel, whether or not this node has it.
type channel struct {
	via.Spec
	queue  *delivery.Queue
	here   bool           // this node has configured it
	oldest *atomic.Int64  // Survey.Oldest at the last check, a time.Duration
	turn   *delivery.Turn // set in the copy that handles an item of the queue

	discards chan struct{} // wakes reviewQueue after a discard; capacity 1
}

// inLine reports whether the channel gets a user's messages in order (delayed.Entry.Await). It must not depend on
// a pause, because an entry that has left its line cannot return.
func (ch *channel) inLine() bool { return ch.Queued && ch.here }

func anyInLine(list []*channel) bool { return slices.ContainsFunc(list, (*channel).inLine) }

// Only a channel's queue knows for how long the attempts at a message have failed, as opposed to the time in which no
// node ran. So whatever is overdue goes there, and is given up there.
const (
	maxFailingTime = digests.MaxFailingTime
	maxDirectDelay = 10 * time.Minute
)

// takes reports whether a message can be sent now, without going into the queue.
func (ch *channel) takes(overdue time.Duration) bool {
	return ch.turn != nil || (ch.queue.Free() && (ch.Queued || overdue < maxDirectDelay))
}

// givesUp reports whether it is too late for a message.
func (ch *channel) givesUp(overdue time.Duration) bool {
	return overdue >= delivery.LongestWait || (ch.turn != nil && ch.turn.Failing > maxFailingTime)
}

// failingTime returns the time with which the delay between a message's attempts grows.
func (ch *channel) failingTime(overdue time.Duration) time.Duration {
	if ch.turn != nil {
		return ch.turn.Failing
	}

	return overdue
}

func (ch *channel) Send(ctx context.Context, m delivery.Message) ([]delivery.Outcome, error) {
	if ch.turn != nil {
		return ch.turn.Send(ctx, m)
	}
	return ch.queue.Send(ctx, m)
}

// handleTurn is the delivery.Handle of a channel.
func (f *Fallback) handleTurn(ctx context.Context, ch channel, t *delivery.Turn) []delayed.Next {
	ch.turn = t
	_, t.MayRecur = sendpolicy.ParseTimer(t.Entry) // each new member of an open window adds its timer

	if t.Lane == delivery.ResendPartition {
		return f.handleResend(ctx, t.Entry, &ch)
	}
	return f.handleOn(ctx, t.Entry, []*channel{&ch})
}

// DataLost must be called when Redis has lost its data. It never blocks.
func (f *Fallback) DataLost() {
	for _, ch := range f.channels {
		ch.queue.DataLost()
	}
}

// Resume makes each paused channel of this node probe its service now, unless that could lock an account. It never
// blocks.
func (f *Fallback) Resume() {
	for _, ch := range f.channels {
		ch.queue.Resume()
	}
}

// Backlog returns how many messages the queue of each of this node's channels had at the last check.
func (f *Fallback) Backlog() map[string]int64 {
	lengths := map[string]int64{}
	for _, ch := range f.channels {
		if ch.here {
			lengths[ch.Name] = ch.queue.Len()
		}
	}
	return lengths
}
