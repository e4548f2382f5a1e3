package redisx

import (
	"context"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// Batch lets concurrent jobs share the round trips of their writes. With appendfsync always, each round trip that
// writes costs a sync of the disk, and Redis serves nobody meanwhile. Unlike a Group, a Batch knows who else is about
// to write: it holds a job's write until every other job has come to its next one. Jobs that began together thus move
// in step, and each is still written as sequential code.
//
// A Client passes it the scripts and Pipelined calls whose context comes from Join. Each returns only after Redis has
// responded, so a job's writes keep their order. Reads should bypass it; see Unbatched.
//
// It is safe for concurrent use. A nil Batch holds nothing.
type Batch struct {
	// Static after construction.
	server Commands
	budget time.Duration

	mu        sync.Mutex
	held      []*heldWrite  // guarded by mu
	timer     *time.Timer   // guarded by mu: sends held after the delay
	roundTrip time.Duration // guarded by mu: a moving average
	running   int           // guarded by mu: members that are expected to write soon
	writing   int           // guarded by mu: writes that are held or in flight
	idle      chan struct{} // guarded by mu: closed when both counts are 0; nil if nobody waits for that
}

const (
	minBatchDelay = 10 * time.Millisecond
	maxBatchDelay = 50 * time.Millisecond
)

// delayLocked returns how long a write may be held, and how long a job is waited for. A job that takes longer is
// probably waiting for a mail server or push service. The slower the disk, the more waiting is worth.
func (b *Batch) delayLocked() time.Duration {
	return min(max(minBatchDelay, 4*b.roundTrip), maxBatchDelay, b.budget/6)
}

// member is one job. Its fields are guarded by Batch.mu.
type member struct {
	batch   *Batch
	timer   *time.Timer // ends running after the delay
	running bool
	left    bool
}

type memberKey struct{}

type heldWrite struct {
	member   *member
	cmds     []redis.Cmder
	deadline time.Time
	done     chan struct{} // closed when the commands have their replies or errors
}

// NewBatch returns a Batch for writes with a timeout of budget. It returns nil for a Cluster, where a server that is
// down would delay the others' writes.
//
//go:noinline
func NewBatch(rdb Commands, budget time.Duration) *Batch {
	if c, ok := rdb.(*Client); ok {
		rdb = c.UniversalClient
	}
	if _, single := rdb.(*redis.Client); !single {
		return nil
	}

	return &Batch{server: rdb, budget: budget}
}

// Join returns the context for a job, which must call leave when it ends.
func (b *Batch) Join(ctx context.Context) (_ context.Context, leave func()) {
	if b == nil {
		return ctx, func() {}
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	m := &member{batch: b}
	m.timer = time.AfterFunc(b.delayLocked(), func() { m.pause(false) })
	m.setRunningLocked(true)

	return context.WithValue(ctx, memberKey{}, m), func() { m.pause(true) }
}

// Unbatched returns a context whose calls no Batch holds. It is for reads, which need no sync.
func Unbatched(ctx context.Context) context.Context {
	if ctx.Value(memberKey{}) == nil {
		return ctx
	}

	return context.WithValue(ctx, memberKey{}, nil)
}

// AwaitIdle waits, for at most four delays, until all jobs have ended or are no longer waited for.
func (b *Batch) AwaitIdle(ctx context.Context) {
	if b == nil {
		return
	}

	b.mu.Lock()
	if b.idle == nil {
		b.idle = make(chan struct{})
	}
	idle := b.idle
	timeout := 4 * b.delayLocked()
	b.advanceLocked()
	b.mu.Unlock()

	select {
	case <-idle:
	case <-time.After(timeout):
	case <-ctx.Done():
	}
}

// memberOf returns the job of a context if its Batch is for that server, and otherwise nil. A held write cannot be
// cancelled, so it needs a deadline.
func memberOf(ctx context.Context, server Commands) *member {
	m, _ := ctx.Value(memberKey{}).(*member)
	if m == nil || m.batch.server != server || ctx.Err() != nil {
		return nil
	}
	if _, ok := ctx.Deadline(); !ok {
		return nil
	}

	return m
}

// pause stops waiting for the job until after its next write, or for good.
func (m *member) pause(forGood bool) {
	m.batch.mu.Lock()
	defer m.batch.mu.Unlock()

	m.left = m.left || forGood
	m.setRunningLocked(false)
	m.batch.advanceLocked()
}

func (m *member) setRunningLocked(running bool) {
	if running == m.running {
		return
	}

	m.running = running
	if running {
		m.batch.running++
		m.timer.Reset(m.batch.delayLocked())
	} else {
		m.batch.running--
		m.timer.Stop()
	}
}

// write leaves a reply or an error in each command.
func (m *member) write(ctx context.Context, cmds ...redis.Cmder) {
	w := &heldWrite{member: m, cmds: cmds, done: make(chan struct{})}
	w.deadline, _ = ctx.Deadline()

	m.batch.hold(w)
	<-w.done
}

func (b *Batch) hold(w *heldWrite) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if len(b.held) == 0 {
		b.timer = time.AfterFunc(b.delayLocked(), b.flush)
	}
	b.held = append(b.held, w)
	b.writing++

	w.member.setRunningLocked(false)
	b.advanceLocked()
}

// advanceLocked ends the waits that nothing would add to.
func (b *Batch) advanceLocked() {
	allHeld := b.running == 0 && b.writing == len(b.held)
	if allHeld || len(b.held) >= maxScripts {
		b.flushLocked()
	}

	if b.running == 0 && b.writing == 0 && b.idle != nil {
		close(b.idle)
		b.idle = nil
	}
}

func (b *Batch) flush() {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.flushLocked()
}

func (b *Batch) flushLocked() {
	if len(b.held) == 0 {
		return
	}

	b.timer.Stop()
	go b.send(b.held) // ends by the writes' last deadline; their callers wait for it
	b.held = nil
}

func (b *Batch) send(writes []*heldWrite) {
	var cmds []redis.Cmder
	var deadline time.Time
	for _, w := range writes {
		cmds = append(cmds, w.cmds...)
		if w.deadline.After(deadline) {
			deadline = w.deadline
		}
	}

	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()

	began := time.Now()
	sendMerged(ctx, b.server, cmds)

	b.mu.Lock()
	defer b.mu.Unlock()

	for _, w := range writes {
		w.member.setRunningLocked(!w.member.left)
		close(w.done)
	}
	b.writing -= len(writes)
	b.roundTrip += (time.Since(began) - b.roundTrip) / 8
	b.advanceLocked()
}
