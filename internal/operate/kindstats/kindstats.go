// Package kindstats counts, for each kind, how many notifications users read, get by email and turn off. It serves GET
// /stats/kinds. It reads the stored history on demand and writes nothing, so it costs a publish nothing, and works when
// Redis is full. Read kindstats.go first.
//
// A tally is the result of one pass over the stored history. The same tally serves requests for every period and
// workspace, and a node computes only one at a time, so requests with different parameters cause no extra work. A tally
// contains no user IDs, and stays in the node's memory.
package kindstats

import (
	"context"
	"errors"
	"sync"
	"time"

	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/recipients"
	"herald/internal/recipients/workspaces"
	"herald/internal/redis/redisx"
)

const (
	// A finished tally is reused for reuseFactor times as long as it took to compute, but at most for maxAge. So a
	// small deployment, whose tally is quick, gets current figures. In a large one, even constant requests keep Redis
	// busy for only a small share of the time.
	reuseFactor = 100
	maxAge      = 5 * time.Minute

	tallyTimeout = 4 * time.Minute
	maxWait      = 20 * time.Second // how long a request waits; less than a proxy's usual timeout
)

// ErrPending means that counting is still in progress, and a later request will get the result.
var ErrPending = errors.New("the figures are still being counted")

// Deps holds the stores and callbacks that a Counter uses. All are required.
type Deps struct {
	Redis  redisx.Commands
	Keys   redisx.Keyspace
	Budget time.Duration // timeout of one call to Redis

	Boxes       *inbox.Boxes
	Preferences *recipients.Store
	Workspaces  *workspaces.Store

	// Label returns a kind's display name, or "".
	Label func(kind string) string
	// Journal returns the events that record what became of a user's notifications and messages, newest first.
	Journal func(ctx context.Context, userID string) ([]history.Event, error)
	// Yielding calls step, and then pauses if the node is busy with publishes.
	Yielding func(ctx context.Context, step func() error) error
}

// Counter computes and caches the statistics. It is safe for concurrent use.
type Counter struct {
	// Static after construction.
	take    func(context.Context) (*tally, error)
	ctx     context.Context // canceled by Close
	cancel  context.CancelFunc
	workers sync.WaitGroup

	mu      sync.Mutex
	current *tallyRun // guarded by mu; nil if no tally is running or reusable
}

// tallyRun is a tally that is in progress, or its result.
type tallyRun struct {
	done  chan struct{} // closed when the other fields are set
	tally *tally
	err   error
}

// New returns a Counter. The caller must close it.
func New(d Deps) *Counter { return newCounter(d.takeTally) }

func newCounter(take func(context.Context) (*tally, error)) *Counter {
	ctx, cancel := context.WithCancel(context.Background())

	return &Counter{take: take, ctx: ctx, cancel: cancel}
}

// Close cancels a running tally, and waits for it to stop.
func (c *Counter) Close() {
	c.mu.Lock()
	c.cancel()
	c.mu.Unlock()

	c.workers.Wait()
}

// Report returns the statistics for a query. It fails with ErrPending or redisx.ErrUnavailable.
func (c *Counter) Report(ctx context.Context, q Query) (Report, error) {
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()

	a := c.join()
	if a == nil {
		return Report{}, ErrPending
	}

	select {
	case <-a.done:
	case <-ctx.Done():
		return Report{}, ErrPending
	}
	if a.err != nil {
		return Report{}, a.err
	}

	return a.tally.report(q), nil
}

// join returns the tally that is in progress or can still be reused. If there is none, it starts one. It returns nil
// after Close.
func (c *Counter) join() *tallyRun {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.current == nil && c.ctx.Err() == nil {
		a := &tallyRun{done: make(chan struct{})}
		c.current = a
		c.workers.Go(func() { c.run(a) }) // the goroutine ends when the result is too old, or at Close
	}

	return c.current
}

func (c *Counter) run(a *tallyRun) {
	ctx, cancel := context.WithTimeout(c.ctx, tallyTimeout)
	defer cancel()

	began := time.Now()
	a.tally, a.err = c.take(ctx)
	took := time.Since(began)

	if a.err != nil && !errors.Is(a.err, redisx.ErrUnavailable) {
		a.err = redisx.Unavailable("count by kind", a.err)
	}

	// Forget a quick failure at once, so that the next request starts a new tally. A slow failure is kept for a while,
	// because requests have timed out with ErrPending, and their callers will come back for the result.
	if a.err != nil && took < maxWait {
		c.forget()
		close(a.done)

		return
	}
	close(a.done)

	keep := min(reuseFactor*took, maxAge-took)
	if a.err != nil {
		keep = maxWait
	}
	redisx.Sleep(c.ctx, keep)
	c.forget()
}

func (c *Counter) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.current = nil
}
