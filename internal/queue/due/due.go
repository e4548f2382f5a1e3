// Package due runs the queues whose work is stored in Redis: it wakes a node when something is due,
// and runs what the node claims (Runner).
//
// What is due is in zsets by time, one for each shard, which the owner of a Runner names and
// changes. A node looks at a shard when something of its own is due there, and the first of the
// living nodes for a shard looks when anything is. That one reads the times when it is told
// (Look), and every minute. So a schedule in which nothing is due costs nearly nothing.
//
// A node tells the others when it adds work to an empty queue. The second living node for a shard
// checks it half a second after the first.
//
// Six kinds of queue share Runner, which handles wake-ups, concurrency, leases, retries and shutdown. Each
// keeps its own storage format, the first four in 16 shards and the others in one.
//
//   - Schedule. The publish script removes an entry from the user's hash in the step that publishes it, so
//     publishing, cancelling and a second node exclude each other.
//   - Delayed (fallbacks, expiry checks, session checks, Expo's receipts). Entries with the same delay share a
//     list, which is therefore sorted. The publish script adds a notification's fallback. On a Cluster the list is
//     in another slot, so the fallback is planned first and the publish confirms it.
//   - Outbox (webhooks). A node claims a user's queue by moving its due time to the end of a lease, so a crashed
//     node's claim expires by itself.
//   - Badges. One entry for each user whose iPhone shows a badge. The inbox's scripts find that badge in the state
//     that they read anyway, and report a lower count, which brings the entry forward.
//     internal/channel/mobile/badges writes out the races with messages. A badge waits behind queued messages, and
//     is sent again if it overlaps with one. A message waits up to 5 s for a badge of 0 that is being sent.
//   - Delivery (one per channel). Messages wait here for the channel's rate or the end of its pause, by urgency
//     and in turns. An entry only refers to its message, which is checked and built when its turn comes.
//   - Broadcast jobs. A node leases a job and runs it in steps.
//
// With HERALD_SENDING=paused, the runners of the outbox, the badges and delivery claim nothing
// (Options.Paused), and no message bypasses its queue. POST /sending/pause does the same, except for webhooks
// that are not fallbacks (Options.Held).
package due

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

// Shards is the number of parts of a schedule, and so of nodes that can work at the same time. It
// is not an option because all nodes must agree on it.
const Shards = 16

const (
	retryPause = time.Second // after a failure, at most Options.Recheck
	// near is how far ahead every node watches what it has noted. By then the nodes whose turn it
	// is know of it.
	near = 10 * time.Second
	// secondAfter is how long after the first node the second one looks, in case the first died.
	secondAfter = 500 * time.Millisecond
	// overdue is how late entries must be for a node to look out of turn.
	overdue = secondAfter / 2
)

// Options configures a Runner. The zero value works for a single node.
type Options struct {
	Shards  int           // how many of the shards the queue uses; default Shards
	Budget  time.Duration // time limit of one call to Redis; default 400 ms
	Recheck time.Duration // maximum pause between two looks at all shards; default 1 min
	Pending time.Duration // the same while something is in them; default Recheck
	Distant time.Duration // the same while nothing in them is due within ten seconds; default Pending
	Late    string        // log line when Redis fails; default "what is due is delayed"
	Log     *slog.Logger  // default: discarded
	Clock   *redisx.Clock // learns Redis's time; optional

	// Turn returns this node's place among those that look at a shard; default: always 0.
	Turn func(shard int) int

	// SecondKey names a further zset of each shard, in the same slot, that Claim also takes from; optional.
	SecondKey func(shard int) string

	// Paused makes the runner claim nothing, so that all jobs are left to other nodes. It still counts them.
	Paused bool
	// Held reports that the runner must claim nothing for now, and begin no further step of a job. It is asked again
	// every second. Optional, and only with Concurrent.
	Held func() bool
	// WhilePaused is, with Paused or Held, called instead of Claim for a shard that has due jobs; optional.
	WhilePaused func(ctx context.Context, shard int) error

	// Concurrent is the number of jobs that run at the same time. With 0, the jobs of one Redis server
	// run one after another.
	Concurrent int
	Claims     int        // most jobs that one Claim is asked for; default Share, or else MaxClaims
	Limit      func() int // a limit below Concurrent that changes over time; optional
	// Share is how many jobs one shard may start before the other shards that wait for slots have their turn. By
	// default, a free slot goes to the shard that has asked last.
	Share int
	// Slow is the time after which Job.Work no longer counts for Concurrent, so that other jobs do not
	// wait for it. At most slowPerSlot times Concurrent jobs are exempt. Default: never.
	Slow        time.Duration
	Lease       time.Duration // how long a claim lasts; required if a job is a Renewer
	OutagePause time.Duration // between two attempts of Persist; default 1 s

	// Batch lets the jobs of Concurrent share their writes; optional.
	Batch *redisx.Batch
}

// watch calls drain for the shards in which something is due. After an error it calls it again.
type watch struct {
	// Static after construction.
	read  func(ctx context.Context, shards []int) ([]string, error) // returns the reply of peek.lua
	drain func(ctx context.Context, shard int) error
	o     Options
	parts []*part
	of    [Shards]*part // by shard

	pending [Shards]atomic.Int64
}

// part looks at some shards: one part has all shards of a single server. On a Redis Cluster each
// shard has its own, so that none waits for a server that is down.
type part struct {
	*watch
	shards []int
	wake   chan struct{} // capacity 1; never closed
	guard  stallGuard

	mu    sync.Mutex
	next  map[int]time.Time // guarded by mu: when to look at a shard; by this node's monotonic clock
	check time.Time         // guarded by mu: when to read the state of all shards
	first time.Time         // guarded by mu: when the first entry was due at the last read; zero without one
}

func (w *watch) divide(clustered bool) {
	for shard := range w.o.Shards {
		if clustered || shard == 0 {
			w.parts = append(w.parts, &part{
				watch: w, wake: make(chan struct{}, 1), guard: stallGuard{lease: w.o.Lease, poll: w.o.Pending}, next: map[int]time.Time{},
			})
		}
		p := w.parts[len(w.parts)-1]
		p.shards = append(p.shards, shard)
		w.of[shard] = p
	}
}

// run looks at the shards until ctx ends. While Redis is down it retries every second.
func (w *watch) run(ctx context.Context) {
	var others sync.WaitGroup
	defer others.Wait()
	for _, p := range w.parts[1:] {
		others.Go(func() { p.run(ctx) })
	}
	w.parts[0].run(ctx)
}

// Look makes Run read the times of all shards soon, because another node has changed them. It
// never blocks.
func (w *watch) Look() {
	for _, p := range w.parts {
		p.checkAgain()
		wakeup.Send(p.wake)
	}
}

// Pending returns how many entries the shards had when they were last read.
func (w *watch) Pending() (n int64) {
	for i := range w.pending {
		n += w.pending[i].Load()
	}
	return n
}

// FirstDue returns when the first entry is due, as the shards were last read. It is zero if they were empty.
func (w *watch) FirstDue() (first time.Time) {
	for _, p := range w.parts {
		p.mu.Lock()
		if !p.first.IsZero() && (first.IsZero() || p.first.Before(first)) {
			first = p.first
		}
		p.mu.Unlock()
	}

	return first
}

// Note records when something in a shard is due that this node has put there or come upon. The
// other nodes must be told (Look).
func (w *watch) Note(shard int, at time.Time) {
	if time.Until(at) > near {
		w.noteInTurn(shard, at)
		return
	}
	w.Visit(shard, at)
}

// noteInTurn is Note for what concerns only the nodes whose turn it is.
func (w *watch) noteInTurn(shard int, at time.Time) {
	switch w.o.Turn(shard) {
	case 0:
		w.Visit(shard, at)
	case 1:
		w.Visit(shard, at.Add(secondAfter))
	}
}

// Visit makes this node look at a shard at a time, unless it will earlier.
func (w *watch) Visit(shard int, at time.Time) {
	if p := w.of[shard]; p.set(shard, at) {
		wakeup.Send(p.wake)
	}
}

// set reports whether at is sooner than what was set before.
func (p *part) set(shard int, at time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	next, ok := p.next[shard]
	if ok && !at.Before(next) {
		return false
	}
	p.next[shard] = at
	return true
}

func (p *part) run(ctx context.Context) {
	failing := false
	for ctx.Err() == nil {
		err := p.round(ctx)
		pause := p.untilNext()
		if err != nil && ctx.Err() == nil {
			if !failing {
				p.o.Log.Warn(p.o.Late, "error", err)
			}
			pause = min(retryPause, p.o.Recheck)
		}
		failing = err != nil
		wakeup.Wait(ctx, pause, p.wake)
	}
}

func (p *part) untilNext() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	first := p.check
	for _, at := range p.next {
		if at.Before(first) {
			first = at
		}
	}
	return time.Until(first)
}

// round drains what is due, after it has read the state of all shards if it is time to.
func (p *part) round(ctx context.Context) (failed error) {
	now := time.Now()
	p.mu.Lock()
	check := !p.check.After(now) || p.guard.mustRead()
	if check {
		p.check = now.Add(p.o.Recheck)
	}
	p.mu.Unlock()
	if check {
		firstDue, err := p.peek(ctx)
		if err != nil {
			p.guard.noteFailure()
			p.checkAgain()
			return err
		}
		if p.Pending() > 0 { // then nobody is told of further entries, also not of those in other parts
			p.checkAllBy(now.Add(p.pollInterval(firstDue)))
		}
	}

	wait := p.guard.waitLeft()
	for _, shard := range p.due() {
		if wait > 0 {
			p.set(shard, time.Now().Add(wait))
			continue
		}

		if err := p.drain(ctx, shard); err != nil {
			p.guard.noteFailure()
			p.set(shard, time.Now()) // without a signal: the next round comes after a pause
			failed = err
		}
	}
	return failed
}

// pollInterval returns the pause between two reads while the queue has entries. firstDue is zero if this part has none.
func (p *part) pollInterval(firstDue time.Time) time.Duration {
	if firstDue.IsZero() || time.Until(firstDue) > near {
		return p.o.Distant
	}

	return p.o.Pending
}

func (p *part) checkAgain() { p.checkBy(time.Time{}) }

// checkBy reports whether at is sooner than the check that was planned.
func (p *part) checkBy(at time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	sooner := at.Before(p.check)
	if sooner {
		p.check = at
	}
	return sooner
}

func (w *watch) checkAllBy(at time.Time) {
	for _, p := range w.parts {
		if p.checkBy(at) && len(w.parts) > 1 {
			wakeup.Send(p.wake)
		}
	}
}

// due returns the shards to look at, and forgets their times. A random order lets several nodes
// share the shards.
func (p *part) due() (list []int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	for shard, at := range p.next {
		if !at.After(now) {
			list = append(list, shard)
			delete(p.next, shard)
		}
	}
	rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

// peek reads when the first entry of each shard is due, and returns the earliest time; zero if they are empty.
func (p *part) peek(ctx context.Context) (firstDue time.Time, _ error) {
	ctx, cancel := context.WithTimeout(ctx, p.o.Budget)
	defer cancel()
	began := time.Now()
	v, err := p.read(ctx, p.shards)
	if err == nil && len(v) != 1+2*len(p.shards) {
		err = fmt.Errorf("unexpected reply of %d parts", len(v))
	}
	if err != nil {
		return time.Time{}, fmt.Errorf("read what is due: %w", err)
	}
	now, err := strconv.ParseInt(v[0], 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("read what is due: %w", err)
	}
	p.o.Clock.Learn(now, began)

	for i, shard := range p.shards {
		n, err := strconv.ParseInt(v[1+2*i], 10, 64)
		if err != nil {
			return time.Time{}, fmt.Errorf("read what is due: %w", err)
		}
		p.pending[shard].Store(n)

		at, ok := Time(v[2+2*i], now)
		if ok && (firstDue.IsZero() || at.Before(firstDue)) {
			firstDue = at
		}

		switch {
		case !ok:
		case time.Since(at) > overdue: // the nodes whose turn it is have died
			p.Visit(shard, at)
		default:
			p.noteInTurn(shard, at)
		}
	}

	p.guard.noteRead(firstDue)

	p.mu.Lock()
	p.first = firstDue
	p.mu.Unlock()

	return firstDue, nil
}

// Time converts a score to a time of this node's clock, which is at Redis's time now, Unix ms.
func Time(score string, now int64) (at time.Time, ok bool) {
	ms, err := strconv.ParseFloat(score, 64)
	return time.Now().Add(time.Duration(int64(ms)-now) * time.Millisecond), err == nil
}
