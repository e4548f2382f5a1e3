package login

import (
	"cmp"
	"context"
	"errors"
	"sync"
)

// The bounds:
//
//   - concurrent lookups per node: HERALD_AUTH_CONCURRENCY; half of that for one address or for open connections; an
//     eighth for all addresses over HERALD_CONNECT_LIMIT; each share is at least one
//   - queued lookups, beyond which requests get 503: 4,096 per node and 1,024 per address, or four times and once
//     HERALD_AUTH_CONCURRENCY if that is more
//   - cached results: 256 per user; "not logged in" for 2 s, at most the TTL

// Caller is who causes a lookup. Each has a share of the requests to the app, so that made-up cookies
// from one address do not delay other users. The zero value is the checks of open connections.
type Caller struct {
	Address string // of the client (limiter.Subject)
	Suspect bool   // the address is over HERALD_CONNECT_LIMIT; all such addresses have one small share
}

// The default and the maximum of Options.Concurrency.
const (
	DefaultConcurrency = allTurns
	MaxConcurrency     = 4096
)

// Limits of one node by default.
const (
	allTurns     = 32 // concurrent requests to the app
	callerTurns  = 16
	suspectTurns = 4

	allQueued    = 4096 // lookups that wait or run
	callerQueued = 1024
)

var errBusy = errors.New("timed out in the queue for the app")

// turns bounds the requests to the app.
type turns struct {
	size int           // of all; default allTurns
	all  chan struct{} // holds a token for each request; never closed

	newLogins newLogins

	mu     sync.Mutex
	queued int               // guarded by mu
	shares map[Caller]*share // guarded by mu; only those with queued lookups
}

type share struct {
	running chan struct{} // as turns.all
	queued  int           // guarded by turns.mu
}

func (t *turns) init() {
	t.size = cmp.Or(t.size, allTurns)
	t.all = make(chan struct{}, t.size)
	t.shares = map[Caller]*share{}
}

// scaled returns the size of a share that has n turns by default.
func (t *turns) scaled(n int) int { return max(n*t.size/allTurns, 1) }

// Share returns how many requests to the app the checks of open connections, or one address, may make at a time.
func (c *Checker) Share() int { return c.turns.scaled(callerTurns) }

// take waits for a turn, at most for timeout. After success the caller must call leave.
func (t *turns) take(ctx context.Context, from Caller) (leave func(), _ error) {
	if from.Suspect {
		from.Address = ""
	}

	endWait := t.newLogins.wait(from)
	defer endWait()

	s := t.join(from)
	if s == nil {
		return nil, errBusy
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if put(ctx, s.running) {
		if put(ctx, t.all) {
			return func() { <-t.all; <-s.running; t.part(from, s) }, nil
		}
		<-s.running
	}
	t.part(from, s)
	return nil, errBusy
}

func put(ctx context.Context, tokens chan<- struct{}) bool {
	select {
	case tokens <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// join returns nil if too many lookups are queued.
func (t *turns) join(from Caller) *share {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.shares[from]
	switch {
	case t.queued == max(allQueued, 4*t.size), s != nil && s.queued == max(callerQueued, t.size):
		return nil
	case s == nil && from.Suspect:
		s = &share{running: make(chan struct{}, t.scaled(suspectTurns))}
	case s == nil:
		s = &share{running: make(chan struct{}, t.scaled(callerTurns))}
	}
	t.shares[from] = s
	t.queued++
	s.queued++
	return s
}

func (t *turns) part(from Caller, s *share) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.queued--
	if s.queued--; s.queued == 0 {
		delete(t.shares, from)
	}
}
