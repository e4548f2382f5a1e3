package due

import (
	"cmp"
	"context"
	"log/slog"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/base/retry"
	"herald/internal/redis/redisx"
)

const (
	// MaxClaims is the largest number of jobs that a Claim is asked for, unless Options.Claims is set.
	MaxClaims = 64
	// Grace is how long jobs may continue after the context of Run has ended, unless its cause is a Drain.
	Grace = time.Second

	slowPerSlot = 8                     // see Options.Slow
	fullPause   = 10 * time.Millisecond // before another attempt to claim, while all slots are taken

	// contendedFor is much longer than fullPause, so that it bridges a slow claim.
	contendedFor = 500 * time.Millisecond
)

// Drain is a cause with which to end the context of Run. It lets the jobs under way continue until then, or for
// Grace if that is longer.
type Drain struct{ Until time.Time }

func (Drain) Error() string { return "draining" }

// Claim takes a lease on at most that many due jobs of a shard. more is true if others may be due. It
// must call Runner.Note with the time of what follows. After an error it is called again. With
// Options.Concurrent, a nil Job stands for one that it has done itself.
//
// ctx ends when the runner has claimed all that it will in this visit of the shard, so a job must not
// use it for its work.
type Claim func(ctx context.Context, shard, most int) (jobs []Job, more bool, err error)

// Job is work that this node has claimed. The runner calls Next and Work in turn. The job ends when Next
// reports false or fails, or with Release. Their context ends Grace after that of Run, or with a Drain.
type Job interface {
	// Next stores what the last Work has done, if there was one, and reports whether there is more to do.
	Next(ctx context.Context) (more bool, err error)
	// Work does one step.
	Work(ctx context.Context) error
	// Release hands the rest back, so that any node can claim it at once. It follows an error of Work,
	// and replaces Work when the runner stops or is held.
	Release(ctx context.Context)
}

// Renewer is a Job whose steps may take longer than Options.Lease.
type Renewer interface {
	// Renew extends the lease. It is called three times per lease while Work runs, and never at the
	// same time as another method.
	Renew(ctx context.Context)
}

// Runner claims the jobs of a queue when they are due, and runs them. It knows nothing of how they are
// stored. It is safe for concurrent use.
type Runner struct {
	// Static after construction.
	watch
	claim Claim
	slots chan struct{} // holds a token for each job that counts for Options.Concurrent; never closed
	slow  chan struct{} // the same for jobs that have given up their slot

	// Set by Run.
	stopping <-chan struct{}
	working  context.Context // of all jobs

	jobs     sync.WaitGroup
	stopped  atomic.Bool
	wasFull  atomic.Bool
	starved  atomic.Uint32   // a bit for each shard that waits for a slot
	resumed  atomic.Uint32   // the shard that resume has chosen last
	lacked   atomic.Int64    // when a shard last found all slots taken, Unix ms
	failures redisx.Throttle // of log lines
}

// New returns a Runner for the zsets that key names, whose scores are Unix ms.
func New(rdb redisx.Commands, key func(shard int) string, claim Claim, o Options) *Runner {
	return newRunner(redisx.Clustered(rdb), claim, o, func(ctx context.Context, shards []int) ([]string, error) {
		keys := make([]string, len(shards))
		for i, shard := range shards {
			keys[i] = key(shard)
		}
		if o.SecondKey == nil {
			return peekScript.Run(ctx, rdb, keys).StringSlice()
		}
		for _, shard := range shards {
			keys = append(keys, o.SecondKey(shard))
		}
		v, err := peekScript.Run(ctx, rdb, keys).StringSlice()
		return combine(v), err
	})
}

// combine turns the reply of peek.lua for two zsets of each shard into that for one.
func combine(v []string) []string {
	half := len(v) / 4 * 2
	number := func(i int) float64 { n, _ := strconv.ParseFloat(v[i], 64); return n }
	for i := 1; i < half; i += 2 {
		first, second := number(i), number(i+half)
		if first == 0 || second > 0 && number(i+half+1) < number(i+1) {
			v[i+1] = v[i+half+1]
		}
		v[i] = strconv.Itoa(int(first + second))
	}
	return v[:len(v)-half]
}

func newRunner(clustered bool, claim Claim, o Options, read func(context.Context, []int) ([]string, error)) *Runner {
	o.Shards = cmp.Or(o.Shards, Shards)
	o.Budget = cmp.Or(o.Budget, 400*time.Millisecond)
	o.Recheck = cmp.Or(o.Recheck, time.Minute)
	o.Pending = cmp.Or(o.Pending, o.Recheck)
	o.Distant = cmp.Or(o.Distant, o.Pending)
	o.Claims = cmp.Or(o.Claims, o.Share, MaxClaims)
	o.OutagePause = cmp.Or(o.OutagePause, time.Second)
	o.Late = cmp.Or(o.Late, "scheduled work is delayed")
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	o.Clock = cmp.Or(o.Clock, redisx.NewClock())
	if o.Turn == nil {
		o.Turn = func(int) int { return 0 }
	}
	if o.Limit == nil {
		o.Limit = func() int { return o.Concurrent }
	}
	r := &Runner{claim: claim, slots: make(chan struct{}, o.Concurrent), slow: make(chan struct{}, slowPerSlot*o.Concurrent)}
	r.o, r.read, r.drain = o, read, r.startJobs
	if o.Concurrent == 0 {
		r.drain = r.runJobs
	}
	if o.Paused {
		r.drain = r.skipJobs
	}
	r.divide(clustered)
	return r
}

// Run runs jobs until ctx ends, and returns when all have ended. While Redis is down it retries every second.
func (r *Runner) Run(ctx context.Context) {
	working, abort := context.WithCancel(context.WithoutCancel(ctx))
	defer abort()
	r.stopping, r.working = ctx.Done(), working
	defer context.AfterFunc(ctx, func() {
		drain, _ := context.Cause(ctx).(Drain)
		redisx.Sleep(working, max(Grace, time.Until(drain.Until)))
		abort()
	})()
	r.stopped.Store(false)
	r.run(ctx)
	r.stopped.Store(true)
	r.jobs.Wait()
}

// Stopped reports whether Run claims no more, so that new work is for other nodes.
func (r *Runner) Stopped() bool { return r.o.Paused || r.stopped.Load() }

func (r *Runner) held() bool { return r.o.Held != nil && r.o.Held() }

// skipJobs leaves the due jobs of a shard unclaimed.
func (r *Runner) skipJobs(ctx context.Context, shard int) error {
	if r.o.WhilePaused == nil {
		return nil
	}
	return r.o.WhilePaused(ctx, shard)
}

// runJobs runs the due jobs of a shard in the caller's goroutine.
func (r *Runner) runJobs(ctx context.Context, shard int) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	ctx, cancel := context.WithCancel(ctx)
	jobs, more, err := r.claim(ctx, shard, 1)
	cancel()
	for _, j := range jobs { // they hold no slot, as if they were slow
		err = cmp.Or(err, r.work(r.working, j, &r.slow))
	}
	if more && err == nil {
		r.Visit(shard, time.Now())
	}
	return err
}

// startJobs starts as many due jobs of a shard as there are free slots.
func (r *Runner) startJobs(ctx context.Context, shard int) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if r.o.Share > 0 {
		defer r.resume() // the next shard gets the slots that this one has left
	}
	for n := 0; n < cmp.Or(r.o.Share, r.o.Concurrent); {
		if r.held() {
			r.Visit(shard, time.Now().Add(retryPause))
			return r.skipJobs(ctx, shard)
		}

		if r.o.Limit()-len(r.slots) < MaxClaims { // jobs that are about to end make room for a larger claim
			r.o.Batch.AwaitIdle(ctx)
		}

		guard := &r.of[shard].guard
		if guard.mustRead() {
			break
		}

		room := r.reserve()
		if room == 0 {
			r.lacked.Store(time.Now().UnixMilli())
			r.awaitSlot(shard)
			return nil
		}

		sent := time.Now()
		jobs, more, err := r.claim(ctx, shard, room)
		if len(jobs) > 0 { // without any, it may not have asked Redis
			guard.noteClaim(sent)
		}

		for range room - len(jobs) {
			<-r.slots
		}
		for _, j := range jobs {
			if j == nil {
				<-r.slots
				continue
			}
			working, leave := r.o.Batch.Join(r.working)
			r.jobs.Go(func() { // Run waits for it
				defer leave() // after its slot is free

				slot := r.slots
				defer func() {
					if r.Full() {
						r.wasFull.Store(true)
					}
					<-slot
					r.resume()
				}()
				if err := r.work(working, j, &slot); err != nil {
					r.warn(r.working, err)
					r.Visit(shard, time.Now().Add(retryPause))
				}
			})
		}
		if n += len(jobs); err != nil || !more {
			return err
		}
	}
	if r.o.Share > 0 {
		r.awaitSlot(shard)
		return nil
	}
	r.Visit(shard, time.Now()) // after the other shards
	return nil
}

// awaitSlot makes the runner return to a shard as soon as there is a slot for it.
func (r *Runner) awaitSlot(shard int) {
	if r.o.Share > 0 {
		r.starved.Or(1 << shard)
	} else {
		r.starved.Store(1 << shard)
	}

	r.Visit(shard, time.Now().Add(fullPause))
}

// resume gives the free slots to the next shard that waits for one. The shards take turns.
func (r *Runner) resume() {
	if r.starved.Load() == 0 {
		return
	}

	if len(r.slots) >= r.o.Limit() {
		r.lacked.Store(time.Now().UnixMilli())
		return
	}

	last := int(r.resumed.Load())

	for i := range r.o.Shards {
		shard := (last + 1 + i) % r.o.Shards
		bit := uint32(1) << shard

		if r.starved.And(^bit)&bit != 0 {
			r.resumed.Store(uint32(shard))
			r.Visit(shard, time.Now())

			return
		}
	}
}

// Contended reports whether jobs may be waiting, because a shard has recently found all slots taken.
func (r *Runner) Contended() bool {
	return time.Since(time.UnixMilli(r.lacked.Load())) < contendedFor
}

// reserve takes up to Options.Claims slots without waiting.
func (r *Runner) reserve() (n int) {
	for most := min(r.o.Claims, r.o.Limit()-len(r.slots)); n < most; n++ {
		select {
		case r.slots <- struct{}{}:
		default:
			return n
		}
	}
	return n
}

// Full reports whether all slots are taken, so that other jobs may be waiting.
func (r *Runner) Full() bool { return len(r.slots) == cap(r.slots) }

// WasFull reports whether all slots have been taken at any time since the last call. Full alone is false in the moment
// between the end of a job and the next claim, however many jobs wait.
func (r *Runner) WasFull() bool { return r.wasFull.Swap(false) || r.Full() }

// work runs a job to its end. slot points to the channel that holds the job's token.
func (r *Runner) work(ctx context.Context, j Job, slot *chan struct{}) error {
	for {
		if more, err := j.Next(ctx); err != nil || !more {
			return err
		}
		select {
		case <-r.stopping:
			j.Release(ctx)
			return nil
		default:
		}

		// Ask after Next, which may have reconnected to a Redis that has gone back.
		if r.held() {
			j.Release(ctx)
			return nil
		}

		if err := r.step(ctx, j, slot); err != nil {
			j.Release(ctx)
			return err
		}
	}
}

// step calls Work. Meanwhile it renews the lease, and frees the slot of a slow job.
func (r *Runner) step(ctx context.Context, j Job, slot *chan struct{}) error {
	var renew, late <-chan time.Time
	renewer, ok := j.(Renewer)
	if ok {
		renew = time.After(r.o.Lease / renewalsPerLease)
	}
	if r.o.Slow > 0 && *slot == r.slots {
		late = time.After(r.o.Slow)
	}
	done := make(chan error, 1)
	go func() { done <- j.Work(ctx) }() // step waits for it
	var slow chan struct{}
	for {
		select {
		case err := <-done:
			return err
		case <-renew:
			renew = time.After(r.renew(renewer))
		case <-late:
			slow = r.slow
		case slow <- struct{}{}:
			<-*slot
			*slot, slow = r.slow, nil
		}
	}
}

// renew extends a job's lease, and returns the time until the next renewal. After a timeout there is no pause, so
// that the lease is renewed as soon as a stall ends.
func (r *Runner) renew(j Renewer) time.Duration {
	began := time.Now()
	j.Renew(r.working)

	took := time.Since(began)
	if took >= r.o.Budget {
		r.noteFailure()

		return 0
	}

	return r.o.Lease/renewalsPerLease - took
}

// Persist calls try until it succeeds, and fails only if ctx ends. A job uses it to store a result that
// must survive an outage of Redis, because the work would otherwise be repeated.
func (r *Runner) Persist(ctx context.Context, try func() error) error {
	for ctx.Err() == nil {
		err := try()
		if err == nil {
			return nil
		}
		r.noteFailure()
		r.warn(ctx, err)
		redisx.Sleep(ctx, r.o.OutagePause)
	}
	return ctx.Err()
}

func (r *Runner) warn(ctx context.Context, err error) {
	if ctx.Err() == nil && r.failures.Allow() {
		r.o.Log.Warn(r.o.Late, "error", err)
	}
}

// Backoff returns the pause before the next attempt after a number of earlier failures: between half of
// first·2^failures and all of it, and no more than most. If the receiver has asked for a pause, it is up
// to a tenth longer than that instead.
func Backoff(first, most time.Duration, failures int, asked time.Duration) time.Duration {
	if asked > 0 {
		return asked + rand.N(asked/10+1)
	}

	d := retry.Backoff{Initial: first, Max: most}.Delay(failures + 1)
	return d/2 + rand.N(d/2+1)
}
