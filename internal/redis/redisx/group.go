package redisx

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"
)

// Group implements group commit (DeWitt et al., SIGMOD 1984): concurrent callers of Do
// share round trips. Up to four calls go alone, at once. Further items queue, and go together
// as one batch; without Blocked at most one batch is in flight, so the queue keeps its order. The busier
// it gets, the more a batch holds. Callers of Do send batches themselves; only Post and Flush
// start goroutines. The zero value is not usable: set the fields, then do not change them.
//
// A caller whose context ends while its item is queued withdraws the item and gets the
// context's error; the item is never sent. Once the item is in flight, cancelling has no
// effect: the caller gets the answer, or context.DeadlineExceeded when its own deadline
// passes. Each batch is sent by the caller with the latest deadline, so no deadline of
// another caller ends it early.
//
// With MaxWait a Group refuses what it cannot send in time, before it is sent. With Patient
// a caller never gives up on an item that was sent.
//
// Post and Flush are for event loops, which cannot wait (post.go).
type Group[T any] struct {
	MaxItems  int         // of one batch
	MaxWeight int         // of one batch of more than one item, in the unit of Weight; 0: no limit
	Weight    func(T) int // required with MaxWeight

	// MaxWait is how long an item may be queued; then its caller withdraws it and gets
	// ErrOverloaded. Do refuses an item at once with an OverloadError if it would wait half as long,
	// judged by the last batches, or while the oldest one has waited half as long. 0: no limit.
	MaxWait time.Duration
	// Blocked returns how long a call of Send may now spend in WAIT, while Redis is free for other work. If that is
	// above 0, batches overlap (ideal.go), and MaxWait grows by twice as much. Optional.
	Blocked func() time.Duration
	// Gather makes a caller let other goroutines that are ready add their items before it sends. All that
	// is queued then goes as one batch, and up to four calls are in flight.
	Gather bool
	// Ideal is the number of items at which a batch's fixed cost stops mattering (ideal.go). 0: a batch
	// takes all that fits, at once.
	Ideal int
	// Alone is how many calls may be in flight before items queue; default 4. Use 1 if a call costs Redis
	// much more than an item does.
	Alone int
	// Patient callers wait until Send returns, whatever their deadlines. Send must limit its
	// time itself.
	Patient bool

	// Send sends items and stores each answer where its caller finds it. The slice is
	// valid until Send returns. ctx ends at the sender's deadline; for a batch it is not
	// cancelled. If Send panics, each of its callers gets an error instead.
	Send func(ctx context.Context, items []T)

	mu     sync.Mutex
	calls  int          // guarded by mu: calls of Send in flight
	busy   int          // guarded by mu: how many of them send what was queued
	timed  bool         // guarded by mu: expire will be called
	queue  []*queued[T] // guarded by mu
	weight int          // guarded by mu: of queue
	pace   pace         // guarded by mu: of such batches
	wanted int          // guarded by mu: the next batch lingers until so many are queued; 0: it does not
	linger *time.Timer  // guarded by mu: ends that; nil until first used
	pool   sync.Pool    // of *queued[T] without references
}

// maxAlone is how many calls are in flight while each item still goes alone.
const maxAlone = 4

// queued is one caller of Do.
type queued[T any] struct {
	// Static while queued.
	ctx    context.Context
	item   T
	weight int // at most MaxWeight

	since time.Time     // guarded by Group.mu: when it was queued, with MaxWait; after a pause of this process, that pause's end
	timer *time.Timer   // of MaxWait; nil until first used
	turn  chan struct{} // never closed; one send: answered, or to send batch
	batch []*queued[T]  // guarded by Group.mu until turn: what to send, this caller's item included
	began time.Time     // written before turn: when the batch left the queue; zero if the item went alone
	items []T           // memory for Send
	err   error         // written before turn

	answered func(err error, last bool) // of Post; nil: a caller of Do waits for turn
}

// Do sends item, alone or in a batch. After nil the answer is where Send stored it.
// After an error the item was withdrawn or has no answer in time; then the caller must
// not touch it again, because Send may still use it. A Patient Group returns an error only
// if the item was withdrawn, or Send panicked.
func (g *Group[T]) Do(ctx context.Context, item T) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	q := g.queued(ctx, item)
	if g.enter(q) == waits {
		if g.Gather {
			runtime.Gosched()
			g.Flush()
		}
		if left, err := g.await(q); left {
			return err // a sender may still hold q
		}
	}
	if len(q.batch) > 0 {
		g.begin(g.send(q))
	}
	err := q.err
	g.recycle(q)
	return err
}

func (g *Group[T]) queued(ctx context.Context, item T) *queued[T] {
	q, _ := g.pool.Get().(*queued[T])
	if q == nil {
		q = &queued[T]{turn: make(chan struct{}, 1)}
	}
	q.ctx, q.item = ctx, item
	if g.MaxWeight > 0 {
		q.weight = min(g.Weight(item), g.MaxWeight)
	}
	return q
}

// recycle keeps q's memory for a later call.
func (g *Group[T]) recycle(q *queued[T]) {
	if q.timer != nil {
		q.timer.Stop()
	}
	clear(q.batch)
	clear(q.items)
	*q = queued[T]{turn: q.turn, timer: q.timer, batch: q.batch[:0], items: q.items[:0]}
	g.pool.Put(q)
}

// Queued returns how many items wait to be sent.
func (g *Group[T]) Queued() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.queue)
}

// place is what enter does with an item.
type place uint8

const (
	alone place = iota
	waits
	refused
)

// enter queues q, unless q may go alone or would wait too long.
func (g *Group[T]) enter(q *queued[T]) place {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.calls < cmp.Or(g.Alone, maxAlone) && g.busy == 0 && !g.Gather && g.wanted == 0 {
		g.calls++
		q.batch = append(q.batch, q)
		return alone
	}
	at := g.queueLocked(q)
	if g.wanted > 0 || g.overlapsLocked() { // q may be the one that the batch has waited for
		g.begin(g.startLocked())
	}
	return at
}

// queueLocked queues q, unless it would wait too long. Then q.err says when to try again.
func (g *Group[T]) queueLocked(q *queued[T]) place {
	if g.MaxWait > 0 {
		q.since = time.Now()
		g.forgivePauseLocked(q.since)
		limit := g.maxWait() / 2
		stuck := len(g.queue) > 0 && q.since.Sub(g.queue[0].since) > limit
		if wait := g.pace.wait(g.batchesLocked()); stuck || wait > limit {
			q.err = g.pace.refuse(q.since, wait, max(1/float64(g.MaxItems), g.share(q.weight)))
			return refused
		}
	}
	g.queue, g.weight = append(g.queue, q), g.weight+q.weight
	return waits
}

// maxWait allows for a blocked batch ahead of an item. It counts twice, because queueLocked allows half of the result.
func (g *Group[T]) maxWait() time.Duration {
	if g.Blocked == nil {
		return g.MaxWait
	}
	return g.MaxWait + 2*g.Blocked()
}

// batchesLocked returns how many batches the queue fills.
func (g *Group[T]) batchesLocked() float64 {
	return max(float64(len(g.queue))/float64(g.MaxItems), g.share(g.weight))
}

func (g *Group[T]) share(weight int) float64 { return float64(weight) / float64(max(1, g.MaxWeight)) }

// forgivePauseLocked lets the queued items wait anew if this process was paused, because Redis may
// have answered meanwhile. They show it: while the process runs, none is queued for so long.
func (g *Group[T]) forgivePauseLocked(now time.Time) {
	if len(g.queue) == 0 || now.Sub(g.queue[0].since) <= g.maxWait()*5/4 {
		return
	}
	for _, q := range g.queue {
		q.since = now
	}
}

// timeLeft returns how much longer q may be queued.
func (g *Group[T]) timeLeft(q *queued[T]) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := time.Now()
	g.forgivePauseLocked(now)
	return g.maxWait() - now.Sub(q.since)
}

// await waits for q's turn; left reports that q's caller gives up with err.
func (g *Group[T]) await(q *queued[T]) (left bool, err error) {
	for late := g.after(q, g.MaxWait); err == nil; {
		select {
		case <-q.turn:
			return false, nil
		case <-q.ctx.Done():
			err = q.ctx.Err()
		case <-late:
			if left := g.timeLeft(q); left > 0 {
				late = g.after(q, left)
			} else {
				err = ErrOverloaded
			}
		}
	}
	withdrawn, sends := g.withdraw(q)
	if withdrawn {
		return true, err
	}
	if sends || g.Patient {
		<-q.turn
		return false, nil
	}
	ctx, cancel := uncancelled(q.ctx)
	defer cancel()
	select {
	case <-q.turn:
		return false, nil
	case <-ctx.Done():
		return true, ctx.Err()
	}
}

// after returns a channel that receives after d; nil without MaxWait.
func (g *Group[T]) after(q *queued[T], d time.Duration) <-chan time.Time {
	switch {
	case g.MaxWait == 0:
		return nil
	case q.timer == nil:
		q.timer = time.NewTimer(d)
	default:
		q.timer.Reset(d)
	}
	return q.timer.C
}

// withdraw takes q out of the queue. If q is in flight instead, sends reports whether
// its caller has to send the batch.
func (g *Group[T]) withdraw(q *queued[T]) (withdrawn, sends bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if i := slices.Index(g.queue, q); i >= 0 {
		g.queue, g.weight = slices.Delete(g.queue, i, i+1), g.weight-q.weight
		return true, false
	}
	return false, len(q.batch) > 0
}

// send sends q's batch, lets the next batch go, and wakes the other callers. It returns that batch's
// sender if it was posted.
func (g *Group[T]) send(q *queued[T]) (posted *queued[T]) {
	err := g.call(q)
	posted = g.next(q)
	g.wake(q, err)
	return posted
}

// call calls Send with q's batch.
func (g *Group[T]) call(q *queued[T]) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("the Redis client panicked: %v", v)
		}
	}()
	ctx := q.ctx
	if len(q.batch) > 1 {
		var cancel context.CancelFunc
		ctx, cancel = uncancelled(ctx)
		defer cancel()
	}
	for _, other := range q.batch {
		q.items = append(q.items, other.item)
	}
	g.Send(ctx, q.items)
	return nil
}

// wake wakes the callers of Do whose items are in q's batch, then answers the items of Post.
func (g *Group[T]) wake(q *queued[T], err error) {
	posted := q.batch[:0]
	for _, other := range q.batch {
		if other.answered != nil {
			posted = append(posted, other)
		} else if other.err = err; other != q {
			other.turn <- struct{}{}
		}
	}
	for i, other := range posted {
		if other.answered(err, i == len(posted)-1); other != q {
			g.recycle(other)
		}
	}
}

// next ends q's call of Send, and starts the next one. It returns the sender of that if it was posted.
func (g *Group[T]) next(q *queued[T]) (posted *queued[T]) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.calls--
	if !q.began.IsZero() {
		g.busy--
		g.pace.sent(time.Since(q.began))
		g.lingerLocked(len(q.batch))
	}
	return g.startLocked()
}

// startLocked gives what is queued a sender unless it has one. It returns the sender if it was posted:
// then no caller waits who could send, and begin must be called.
func (g *Group[T]) startLocked() (posted *queued[T]) {
	full := g.busy > 0 && !g.overlapsLocked()
	if g.Gather {
		full = g.calls >= maxAlone
	}
	if full || len(g.queue) < max(1, g.wanted) {
		return nil
	}
	g.stopLingeringLocked()
	n, weight := g.batchLocked()
	sender := latest(g.queue[:n])
	sender.batch = append(sender.batch, g.queue[:n]...)
	sender.began = time.Now()
	g.queue, g.weight = slices.Delete(g.queue, 0, n), g.weight-weight
	g.calls++
	g.busy++
	if sender.answered != nil {
		return sender
	}
	sender.turn <- struct{}{}
	return nil
}

// batchLocked returns how many items the next batch takes off the queue, and their weight.
func (g *Group[T]) batchLocked() (n, weight int) {
	most := g.mostLocked()
	for _, q := range g.queue {
		if n == most || n > 0 && weight+q.weight > g.MaxWeight {
			break
		}
		n, weight = n+1, weight+q.weight
	}
	return n, weight
}

// latest returns the caller with the latest deadline, of equal ones the last: its
// answer is due no earlier than any other's.
func latest[T any](batch []*queued[T]) *queued[T] {
	var sender *queued[T]
	var until time.Time
	for _, q := range slices.Backward(batch) {
		d, ok := q.ctx.Deadline()
		if !ok {
			return q
		}
		if sender == nil || d.After(until) {
			sender, until = q, d
		}
	}
	return sender
}

// uncancelled returns a context that ends only at ctx's deadline.
func uncancelled(ctx context.Context) (context.Context, context.CancelFunc) {
	d, ok := ctx.Deadline()
	ctx = context.WithoutCancel(ctx)
	if !ok {
		return ctx, func() {}
	}
	return context.WithDeadline(ctx, d)
}
