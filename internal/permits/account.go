package permits

import (
	"slices"
	"sync"
	"time"

	"herald/internal/base/wakeup"
)

const (
	// busy is the number of requests within one life from which blocks pay.
	busy = 100
	// maxBlocks of an account: one is being spent, and the next is ready while the first is replaced.
	maxBlocks = 2
	// blocksPerLife sizes a block. Even the one that waits is used up after half of its life.
	blocksPerLife = 4
)

// block is a number of permits that Redis counts as admitted.
type block struct {
	id             string
	permits, spent int
	sent           time.Time // before the reservation
}

// left returns how long the block can still be spent. The monotonic clock runs while the process is stopped,
// but not while its machine sleeps. So the wall clock may shorten a life, though never extend it.
func (b *block) left(now time.Time, life time.Duration) time.Duration {
	if b.spent == b.permits {
		return 0
	}
	return life - max(now.Sub(b.sent), now.Round(0).Sub(b.sent.Round(0)))
}

// demand is what was asked of an account in one life.
type demand struct{ requests, cost int }

// account is what this node has of one window.
type account struct {
	// Static after construction.
	pool *Pool
	key  string
	wake chan struct{} // holds a token when a block is used up; never closed

	// Guarded by mu. The clock is read under it, so that waiting for it cannot extend a block's life.
	mu                sync.Mutex
	current, previous demand
	since             time.Time // when current began
	asked             time.Time // the last request
	blocks            []block   // oldest first
	returns           []Return  // that Redis has not confirmed
	unconfirmed       bool      // the last exchange failed
	paused            time.Time // no block is reserved before
	state             State     // of the last exchange; Remaining lacks all blocks
	heard             time.Time // when state arrived
	tended            bool      // Pool.tend runs
}

func (a *account) take(n int) (_ State, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now, life := a.pool.now(), a.pool.o.Life
	a.measureLocked(now, n)
	if !a.tended && a.wantLocked(now) > 0 {
		a.tended = true
		a.pool.start(a)
	}
	have := 0
	for _, b := range a.blocks {
		if b.left(now, life) > 0 {
			have += b.permits - b.spent
		}
	}
	if have < n {
		return State{}, false
	}
	a.spendLocked(now, n)
	age := now.Sub(a.heard)
	return State{Clock: a.state.Clock.Add(age), Remaining: a.state.Remaining + have - n, Reset: max(a.state.Reset-age, time.Millisecond)}, true
}

// ready reports whether a block can be spent.
func (a *account) ready() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := a.pool.now()
	return slices.ContainsFunc(a.blocks, func(b block) bool { return b.left(now, a.pool.o.Life) > 0 })
}

func (a *account) spendLocked(now time.Time, n int) {
	for i := range a.blocks {
		b := &a.blocks[i]
		if b.left(now, a.pool.o.Life) <= 0 {
			continue
		}
		part := min(n, b.permits-b.spent)
		if b.spent, n = b.spent+part, n-part; b.spent == b.permits {
			wakeup.Send(a.wake)
		}
	}
}

func (a *account) measureLocked(now time.Time, cost int) {
	if age, life := now.Sub(a.since), a.pool.o.Life; age >= life {
		if a.previous = a.current; age >= 2*life {
			a.previous = demand{}
		}
		a.current, a.since = demand{}, now
		a.pool.accounts.Set(a.key, a) // it is in use
	}
	a.current.requests++
	a.current.cost += cost
	a.asked = now
}

// want returns the size of the block to reserve now, or 0.
func (a *account) want() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.wantLocked(a.pool.now())
}

func (a *account) wantLocked(now time.Time) int {
	quiet := max(a.current.requests, a.previous.requests) < busy || now.Sub(a.asked) > a.pool.o.Life/blocksPerLife
	if quiet || len(a.blocks) >= maxBlocks || a.unconfirmed || now.Before(a.paused) {
		return 0
	}
	return max(a.current.cost, a.previous.cost) / blocksPerLife
}

// retire ends the blocks that cannot be spent any more, or all, and returns what Redis has yet to learn.
func (a *account) retire(all bool) []Return {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := a.pool.now()
	a.blocks = slices.DeleteFunc(a.blocks, func(b block) bool {
		over := all || b.left(now, a.pool.o.Life) <= 0
		if over {
			a.returns = append(a.returns, Return{b.id, b.spent})
		}
		return over
	})
	return a.returns
}

// received records that Redis has the returns, and the block unless it is empty.
func (a *account) received(b block, s State) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.returns, a.unconfirmed, a.state, a.heard = nil, false, s, a.pool.now()
	if b.permits > 0 {
		a.blocks = append(a.blocks, b)
	}
}

// failed records an order that Redis may or may not have run. Nothing more is reserved until the returns
// are confirmed, so their list stays short.
func (a *account) failed(o Order) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.unconfirmed = true; o.Want > 0 {
		a.returns = append(a.returns, Return{ID: o.ID})
	}
}

func (a *account) refused() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.paused = a.pool.now().Add(a.pool.pause())
}

// rest returns the time until the next step. If the account is idle, its next busy request has it tended again.
func (a *account) rest() (wait time.Duration, idle bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := a.pool.now()
	switch {
	case a.wantLocked(now) > 0:
		return 0, false
	case len(a.blocks) == 0:
		a.tended = false
		return 0, true
	}
	return a.blocks[0].left(now, a.pool.o.Life), false
}
