package delivery

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/queue/delayed"
	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
	"herald/limiter"
)

// LongestWait is how long a message may wait for its turn. It outlasts a provider's daily quota, and a
// weekend on which nobody corrects a password.
const LongestWait = 7 * 24 * time.Hour

const (
	defaultConcurrent = 1024
	mostDirect        = 128         // calls of Send beyond which messages go through the queue
	pendingLook       = time.Second // between two checks of a queue that has entries
)

// Rank orders the messages of a queue, from 0 to doubtedRank. Within a rank the flows take turns (take.lua).
type Rank int

const (
	firstOrdinaryRank Rank = 2 // those before it are urgent

	lastRank = 5
	// doubtedRank is for a message whose refusal is doubted, so that all others are tried first.
	doubtedRank = lastRank + 1
)

// RankOf puts urgent messages first, then direct ones, then the copies of broadcasts. Scheduled digests count as such
// copies.
func RankOf(u notify.Urgency, broadcast bool) Rank {
	direct, copied := firstOrdinaryRank, Rank(4)
	switch u {
	case notify.UrgencyHigh:
		direct, copied = 0, 1
	case notify.UrgencyLow:
		direct, copied = 3, lastRank
	}
	if broadcast {
		return copied
	}
	return direct
}

// RankOfFew is RankOf for a broadcast to few users, such as a comment to its watchers. Unless it is urgent, it ranks
// with the direct messages.
func RankOfFew(u notify.Urgency) Rank {
	return RankOf(u, u == notify.UrgencyHigh)
}

// Item is an entry of a queue. Its text only refers to a message, which is made when its turn has come.
type Item struct {
	delayed.Entry
	Rank Rank
	Lane Partition
	Flow *Source // for Add; nil if it is not known

	// Ready is the time of its place in its flow, in Unix ms, if it could not have gone before. Default: Added.
	Ready int64
}

// Handle checks whether an item is still needed, and sends it with Turn.Send. What it returns replaces
// the item. It is called for many items at once, and must return soon after ctx ends.
type Handle func(ctx context.Context, t *Turn) []delayed.Next

// QueueOptions configures a Queue. The zero value works for a single node.
type QueueOptions struct {
	Keys    redisx.Keyspace
	Budget  time.Duration // timeout of one call to Redis; default 400 ms
	Log     *slog.Logger  // default: discarded
	Added   func()        // makes the other nodes call Look, without blocking; optional
	Changed func()        // see GateOptions
	While   delayed.While // optional
	Paused  bool          // this node advertises the channel and queues its messages, but sends none
	Held    func() bool   // reports that this is so for now; optional
}

// Queue holds the messages of one channel that cannot be sent at once, until their turns come. Any
// node adds to it, and only nodes that have the channel take from it, as fast as its Limits and pauses
// allow. It is safe for concurrent use.
type Queue struct {
	// Static after construction.
	rdb     redisx.Commands
	spec    via.Spec
	channel Channel // nil if this node cannot send
	limited bool    // every message goes through the queue
	handle  Handle
	o       QueueOptions
	lease   time.Duration
	slots   int // messages that are sent at the same time
	rate    *limiter.Limiter
	runner  *due.Runner
	lost    chan struct{} // holds a token after DataLost; never closed
	wake    chan struct{} // holds a token after requestWake; never closed
	gate    *Gate

	backlog   [NumPartitions]atomic.Bool // see HasBacklog
	sending   atomic.Int64               // calls of Channel.Send
	uncounted atomic.Int64               // turns that the rate does not know of yet
	drained   atomic.Bool                // the backlog has ended since the last sample
	rateWait  atomic.Int64               // until when the rate last kept this node from claiming, Unix ms
	resumes   atomic.Int64               // calls of Resume
	ours      sync.Map                   // member → *Turn, of those that this node has claimed
	elsewhere elsewhere
	rotations [NumPartitions]rotation

	reviewedUpTo [NumPartitions]int64 // owned by Review
}

// NewQueue returns the queue of a channel. ch is nil if this node has not configured it. Call Run to send.
func NewQueue(rdb redisx.Commands, spec via.Spec, ch Channel, handle Handle, o QueueOptions) *Queue {
	o.Budget = cmp.Or(o.Budget, delayed.DefaultBudget)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	q := &Queue{rdb: rdb, spec: spec, channel: ch, handle: handle, o: o, lease: max(2*time.Second, 5*o.Budget), lost: make(chan struct{}, 1)}
	q.wake = make(chan struct{}, 1)
	q.gate = NewGate(GateOptions{Name: spec.Name, Log: o.Log, Changed: o.Changed, TroubleTTL: TroubleLasts})
	var limits Limits
	if l, ok := ch.(Limited); ok {
		limits = l.Limits()
	}
	if q.limited = limits != (Limits{}); spec.Queued { // keeps a user's messages in order
		limits.Concurrent = 1
	}
	concurrent := cmp.Or(limits.Concurrent, defaultConcurrent)
	q.slots = concurrent
	q.rate = limiter.New(rdb, via.KeyName(spec.Name), limits.Rate, limiter.Options{Keys: o.Keys, Log: o.Log, Budget: o.Budget, InMemory: limits.RateInMemory})
	q.runner = due.New(rdb, func(lane int) string { return q.itemsKey(Partition(lane)) }, q.claim, due.Options{
		Shards: int(NumPartitions), Concurrent: concurrent, Limit: func() int { return q.gate.concurrency(concurrent) },
		Lease: q.lease, OutagePause: 20 * time.Millisecond, Budget: o.Budget, Pending: pendingLook,
		Paused: o.Paused, Held: o.Held, Log: o.Log, Late: "messages via " + spec.Name + " are delayed",
		Batch: redisx.NewBatch(rdb, o.Budget),
	})
	return q
}

// Run sends until ctx ends. It returns at once if this node lacks the channel.
func (q *Queue) Run(ctx context.Context) {
	if q.channel == nil {
		return
	}
	var tending sync.WaitGroup
	defer tending.Wait()
	tending.Go(func() { q.tend(ctx) })
	tending.Go(func() { q.wakeOnRequest(ctx) })
	if channel, ok := q.channel.(Reconnector); ok {
		tending.Go(func() { q.watchForRecovery(ctx, channel) })
	}
	q.runner.Run(ctx)
	if q.Len() > 0 || q.HasBacklog() { // the others may not know of what is left
		q.signal()
	}
}

// Look makes Run check for what other nodes have added. It never blocks.
func (q *Queue) Look() { q.runner.Look() }

// Len returns how many items the queue had at the last check, 0 if this node lacks the channel.
func (q *Queue) Len() int64 { return q.runner.Pending() }

// Free reports whether a message may bypass the queue with Send, because it would overtake none and
// exceed no limit.
func (q *Queue) Free() bool {
	if q.channel == nil || q.paused() {
		return false
	}
	if q.spec.Queued {
		return true
	}
	return !q.limited && !q.HasBacklog() && q.gate.state() == closed && q.sending.Load() < mostDirect
}

// Stopped reports whether the operator or a failing service has paused the channel.
func (q *Queue) Stopped() bool { return q.paused() || q.gate.state() != closed }

// paused reports whether the operator has stopped the sending.
func (q *Queue) paused() bool { return q.o.Paused || (q.o.Held != nil && q.o.Held()) }

// HasReceiver reports false if the channel knows that a user has no receiver (Addressed).
func (q *Queue) HasReceiver(ctx context.Context, userID string) (bool, error) {
	if ch, ok := q.channel.(Addressed); ok {
		return ch.HasReceiver(ctx, userID)
	}
	return true, nil
}

// ErrNotNow means that a message was not tried, because of a pause or the rate.
var ErrNotNow = errors.New("the channel is not accepting messages")

// ErrBeingEdited is returned by a Channel if an edit has reached a message's body, but not yet its notification. The
// message must be decided again soon. That is no failure, and takes nothing from the channel's rate.
var ErrBeingEdited = errors.New("the message is being edited")

// Send makes one attempt, and pauses the channel if an outcome asks for that. It fails with ErrNotNow, or
// as Channel.Send does.
func (q *Queue) Send(ctx context.Context, m Message) ([]Outcome, error) {
	return q.send(ctx, m, func() {})
}

// send calls counted as soon as the rate has decided.
func (q *Queue) send(ctx context.Context, m Message, counted func()) ([]Outcome, error) {
	if q.paused() || q.gate.Admit() > 0 {
		return nil, ErrNotNow
	}
	defer q.gate.Abandon() // if there is no outcome

	decision := q.rate.Allow(ctx, rateSubject, 1)
	counted()
	if !decision.Allowed {
		return nil, ErrNotNow
	}

	q.sending.Add(1)
	defer q.sending.Add(-1)

	m.queue = q
	outcomes, err := q.channel.Send(ctx, m)
	if errors.Is(err, ErrBeingEdited) {
		_ = q.rate.Revoke(ctx, rateSubject, 1, decision) // at worst, the attempt stays counted
	}

	before := q.gate.state()
	id := m.EventID()
	for i, o := range outcomes {
		o.source = m.Source
		o.doubtedSince = m.doubtedSince
		outcomes[i] = q.gate.Observe(m.UserID, id+o.Receiver, o)

		if s, ok := q.channel.(Suppressor); ok && outcomes[i].DeadAddress {
			s.Suppress(ctx, m.UserID, outcomes[i])
		}
	}
	if before == closed && q.gate.state() != closed {
		q.signal() // another node may be able to send
	}

	return outcomes, err
}

// awaitRate returns when the rate has admitted one more attempt. It fails if ctx ends, or the operator pauses.
func (q *Queue) awaitRate(ctx context.Context) error {
	q.uncounted.Add(1) // so that this node claims no other item for it
	defer q.uncounted.Add(-1)

	for !q.paused() {
		decision := q.rate.Allow(ctx, rateSubject, 1)
		if decision.Allowed {
			return nil
		}

		if !redisx.Sleep(ctx, min(decision.RetryAfter, pendingLook)) {
			return ctx.Err()
		}
	}

	return ErrNotNow
}

// rateSubject is the only one of a channel's limiter. It is part of a key that all nodes share.
const rateSubject = "all"

func (q *Queue) signal() {
	if q.o.Added != nil {
		q.o.Added()
	}
}

// claim is a due.Claim. It takes no more than the rate admits now, so that an item is chosen, and checked,
// just before it is sent. An item that turns out to be needless uses none of the rate.
func (q *Queue) claim(ctx context.Context, shard, most int) (jobs []due.Job, more bool, _ error) {
	if wait := q.gate.pauseLeft(); wait > 0 {
		q.runner.Visit(shard, time.Now().Add(wait))
		return nil, false, nil
	}
	if !q.rate.Limit().Off() {
		promised := int(q.uncounted.Load())
		d := q.rate.Allow(ctx, rateSubject, 0)
		if most = min(most, d.Remaining-promised); most <= 0 {
			next := time.Now().Add(cmp.Or(d.ResetAfter, pendingLook))
			q.rateWait.Store(next.UnixMilli())
			q.runner.Visit(shard, next) // or when a turn ends
			return nil, false, nil
		}
	}

	if Partition(shard) == ResendPartition {
		if urgent := q.urgentWaiting(ctx); urgent > 0 {
			jobs, _, err := q.take(ctx, MainPartition, min(most, urgent))
			return jobs, true, err
		}
	}

	return q.take(ctx, Partition(shard), most)
}
