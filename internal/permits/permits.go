// Package permits lets a busy node admit requests without asking Redis. On a Cluster one shard has a
// subject's window, and would otherwise see every request of all nodes. The node reserves small blocks
// of permits in the background, spends them, and returns the rest. Whatever its blocks do not cover asks
// Redis as usual. Redis's side is limiter/ledger.lua.
//
// # No window admits more than the limit
//
// A permit counts from before it is spent until at least a window afterwards:
//
//	node                              Redis
//	0 ms: reads its clock, sends
//	                                  3 ms: counts the block, which ends at 508 ms
//	5 ms: begins to spend
//	500 ms: stops, then sends
//	how many it has spent             503 ms: drops the block, counts those until 503 ms + window
//	or it crashes                     counts the whole block until 508 ms + window
//
// No clocks are compared. The node's began first, so a slow request, a slow reply or a suspended process
// only shorten the time to spend. The other races:
//   - The reply to a reservation is lost. The node chose the block's id, and returns it as unspent.
//     If that overtakes the reservation, the block counts like that of a crashed node.
//   - The reply to a return is lost. The node sends it again, and Redis ignores an id that it lacks.
//   - A request meets a return. Both hold account.mu, and a block is gone before its count is read.
//   - Redis is down or full. The node spends what it has, then each request asks and fails open.
//   - A failover loses the last writes. It loses blocks as it loses admitted requests.
//
// # At most 1% of the limit is held back
//
// Redis grants a block only while all blocks of the window, those of crashed nodes included, stay within
// 0.5% of the limit. At any moment two things count that an exact window would not count: the blocks of
// that moment, and permits that were spent more than a window ago but returned later. The latter were in
// the blocks of one window ago, so each of the two is at most 0.5%.
//
// # Other nodes
//
// A node reserves only while all others have this mechanism and the same limit (Options.Agreed). One that
// starts later with a limit too small for blocks still counts the existing blocks, as an ordinary entry
// at the time of their last change. Returning them makes that exact. If their node crashes just then, or the
// ledger is buried too deep, they may leave the window one life early, which admits at most 0.5% more, once.
// Only an entry in the future could prevent that, and such a node would take it for a step of the clock.
//
// # What clients see
//
// A node reserves for an API key with at least 200 requests a second and a limit of 10,000 or more, and
// stops once 90% of the limit is used. While blocks are in use, X-RateLimit-Remaining and the reset
// time are up to half a second old, and Retry-After can be longer than necessary. Programs that use
// package limiter themselves reserve nothing.
package permits

import (
	"context"
	"crypto/rand"
	"sync"
	"time"

	"herald/internal/base/recent"
	"herald/internal/base/wakeup"
)

// MinLimit is the lowest limit of which blocks are reserved.
const MinLimit = 10_000

// Attach makes Ask of a *limiter.Limiter spend permits, and returns their Pool, or nil if the limit is
// below MinLimit. Call it before the limiter is used, and do not use its Lua or AllowEach afterwards.
// Package limiter sets it.
var Attach func(limiter any, o Options) *Pool

// Options configures a Pool.
type Options struct {
	// Agreed reports whether blocks may be reserved. It is called at most once in two lives, and only
	// while a subject is busy. Required.
	Agreed func(ctx context.Context) bool
	// Life is how long a block can be spent. It must be shorter than the window. Default 500 ms.
	Life time.Duration
}

// Order is what a node sends to a window.
type Order struct {
	Returns []Return
	ID      string // of the new block
	Want    int    // the most permits of the new block; 0: none
}

// Return gives a block back.
type Return struct {
	ID    string
	Spent int
}

// State describes a window, for the headers of a response.
type State struct {
	Clock     time.Time     // Redis's
	Remaining int           // cost that could still be admitted
	Reset     time.Duration // until the oldest entry leaves
}

// Exchange sends an order to the window with this key, once and with a timeout. It returns the permits of
// the new block, 0 if Redis grants none, and the state afterwards.
type Exchange func(key string, o Order) (granted int, s State, err error)

// Pool has this node's blocks of one limit. It is safe for concurrent use.
type Pool struct {
	// Static after construction.
	exchange Exchange
	o        Options
	now      func() time.Time
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc

	accounts recent.Map[string, *account] // by key; a forgotten account still returns its blocks

	mu      sync.Mutex // orders the start of a goroutine and Close
	tending sync.WaitGroup

	agreement struct {
		sync.Mutex
		holds bool
		until time.Time
	}
}

// maxAccounts bounds the memory for subjects that are not busy.
const maxAccounts = 10_000

// New returns a pool without blocks. Close it.
func New(exchange Exchange, o Options) *Pool {
	if o.Life <= 0 {
		o.Life = 500 * time.Millisecond
	}
	p := &Pool{exchange: exchange, o: o, now: time.Now}
	p.accounts.Life, p.accounts.Most = 100*o.Life, maxAccounts
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// Counted is how long Redis must assume that a block is spent: 1% more than its life, because two
// clocks never run at quite the same rate.
func (p *Pool) Counted() time.Duration { return p.o.Life + p.o.Life/100 }

// pause is the time between attempts after a refusal or a failure.
func (p *Pool) pause() time.Duration { return 2 * p.o.Life }

// Take spends n permits of a window, all or none, and never waits for Redis. If ok is false the caller
// must ask Redis. The state is an estimate from the last exchange. A nil Pool has no permits.
func (p *Pool) Take(key string, n int) (_ State, ok bool) {
	if p == nil || n <= 0 {
		return State{}, false
	}
	a, known := p.accounts.Get(key)
	if !known {
		a = &account{pool: p, key: key, wake: make(chan struct{}, 1)}
		p.accounts.Set(key, a)
	}
	return a.take(n)
}

// TakeOne is Take of one permit, for a caller that passes the request to Take if this fails. A failure
// therefore does not count as demand.
func (p *Pool) TakeOne(key string) (_ State, ok bool) {
	if a, known := p.accounts.Get(key); known && a.ready() {
		return a.take(1)
	}
	return State{}, false
}

// Close returns all blocks, with one attempt for each window.
func (p *Pool) Close() {
	p.mu.Lock()
	p.cancel()
	p.mu.Unlock()
	p.tending.Wait()
}

// start tends an account until it is idle or the pool is closed. Close waits for that. Each account has
// its own goroutine, so a shard that is down delays no other.
func (p *Pool) start(a *account) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx.Err() == nil {
		p.tending.Go(func() { p.tend(a) })
	}
}

func (p *Pool) tend(a *account) {
	for p.ctx.Err() == nil {
		wait, wake := p.pause(), (<-chan struct{})(nil)
		if p.step(a) == nil {
			var idle bool
			if wait, idle = a.rest(); idle {
				return
			}
			wake = a.wake
		}
		wakeup.Wait(p.ctx, wait, wake)
	}
	if returns := a.retire(true); len(returns) > 0 {
		_, _, _ = p.exchange(a.key, Order{Returns: returns}) // or they count like those of a crashed node
	}
}

// step returns the blocks that are used up or too old, and reserves one if it is needed, in one call.
func (p *Pool) step(a *account) error {
	o := Order{Returns: a.retire(false), Want: a.want()}
	if o.Want > 0 && !p.agreed() {
		a.refused()
		o.Want = 0
	}
	if o.Want > 0 {
		o.ID = rand.Text()[:12]
	} else if len(o.Returns) == 0 {
		return nil
	}
	sent := p.now()
	granted, state, err := p.exchange(a.key, o)
	if err != nil {
		a.failed(o)
		return err
	}
	a.received(block{id: o.ID, permits: granted, sent: sent}, state)
	if o.Want > 0 && granted == 0 {
		a.refused()
	}
	return nil
}

func (p *Pool) agreed() bool {
	p.agreement.Lock()
	defer p.agreement.Unlock()
	if now := p.now(); !now.Before(p.agreement.until) {
		p.agreement.holds, p.agreement.until = p.o.Agreed(p.ctx), now.Add(p.pause())
	}
	return p.agreement.holds
}
