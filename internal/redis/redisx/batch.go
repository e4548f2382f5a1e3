package redisx

import (
	"context"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/wakeup"
)

// Batch lets concurrent jobs share the round trips of their writes. With appendfsync always, each round trip that
// writes costs a sync to disk, during which Redis serves nobody. A Batch knows which jobs are about to write (a Group
// does not), and holds a job's write until every other job has reached its next write. So jobs that began together move
// in step, although each is written as sequential code.
//
// A job calls Join to get a context. When the job runs a script or calls Pipelined with that context, the Client hands
// the call to the Batch. Each call returns only after Redis has responded, so a job's writes keep their order. Reads
// should bypass the Batch; see Unbatched.
//
// It is safe for concurrent use. A nil Batch holds nothing back.
type Batch struct {
	// Static after construction.
	server Commands
	budget time.Duration

	mu        sync.Mutex
	held      []*heldWrite  // guarded by mu
	timer     *time.Timer   // guarded by mu; sends the held writes after the delay
	roundTrip time.Duration // guarded by mu; a moving average
	running   int           // guarded by mu; the number of jobs that are expected to write soon
	writing   int           // guarded by mu; the number of writes that are held or in flight
	idle      chan struct{} // guarded by mu; closed when running and writing are 0; nil until AwaitIdle needs it
}

const (
	minBatchDelay = 10 * time.Millisecond
	maxBatchDelay = 50 * time.Millisecond
)

// delayLocked returns how long a write may be held, which is also how long the Batch waits for a job's next write. A
// job that takes longer is probably waiting for a mail server or push service. The slower the disk is, the more it pays
// to wait.
func (b *Batch) delayLocked() time.Duration {
	return min(max(minBatchDelay, 4*b.roundTrip), maxBatchDelay, b.budget/6)
}

// member is one job in a Batch. Its fields are guarded by Batch.mu.
type member struct {
	batch   *Batch
	timer   *time.Timer // sets running to false if the job does not write within delayLocked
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

// NewBatch returns a Batch for writes whose timeout is budget. It returns nil for a Cluster, where a server that is
// down would delay the writes to the others.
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

// Join adds a job to the Batch, and returns the job's context. The job must call leave when it ends.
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

// Unbatched returns a context whose calls bypass any Batch. Use it for reads, which need no sync.
func Unbatched(ctx context.Context) context.Context {
	if ctx.Value(memberKey{}) == nil {
		return ctx
	}

	return context.WithValue(ctx, memberKey{}, nil)
}

// AwaitIdle waits until no write is outstanding, and every job has either ended or taken so long that the Batch no
// longer waits for it. It gives up after four times the longest time that a write may be held.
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

	wakeup.Wait(ctx, timeout, idle)
}

// memberOf returns the job that ctx belongs to, or nil if ctx has not joined a Batch for this server. It also returns
// nil if ctx has no deadline, because a held write cannot be canceled and only a deadline limits its wait.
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

// pause makes the Batch stop waiting for the job, either until after its next write or permanently.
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

// write holds the commands until the Batch sends them, and leaves a reply or an error in each.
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

// advanceLocked sends the held writes if no more are expected, and wakes AwaitIdle if all jobs are done.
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
	// This goroutine does not leak: it ends no later than the last of the writes' deadlines. Each job stays blocked
	// until the goroutine has finished that job's write.
	go b.send(b.held)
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
