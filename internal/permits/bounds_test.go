package permits_test

import (
	"context"
	"errors"
	"flag"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/permits"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
	"herald/limiter"
)

var (
	seed   = flag.Uint64("seed", 1, "of TestBothBoundsHold")
	rounds = flag.Int("rounds", 10, "of TestBothBoundsHold")
)

// The clocks move in ticks that are long enough for a stall of the test not to matter.
const (
	tick   = time.Minute
	life   = 4 * tick
	window = 10 * tick
	limit  = permits.MinLimit
	budget = 30 * time.Second
)

func agreed(context.Context) bool { return true }

type node struct {
	*limiter.Limiter
	pool *permits.Pool
}

type admission struct {
	at   time.Time
	cost int
}

// world is some nodes and a Redis whose clocks move together. It knows what was really admitted, and when.
type world struct {
	*testing.T
	faults, mixed bool // nodes crash and messages get lost; a node without a pool runs too

	random   *rand.Rand
	rdb      *redis.Client
	clock    *redistest.Clock
	ahead    time.Duration
	read     time.Time // the last time that a node has read
	key      string
	nodes    [3]node
	admitted []admission
	local    int
}

func newWorld(t *testing.T, faults, mixed bool) *world {
	server, clock := redistest.StartWithClock(t)
	w := &world{T: t, faults: faults, mixed: mixed, random: rand.New(rand.NewPCG(*seed, 0)), clock: clock}
	w.rdb = redis.NewClient(redisx.Configure(&redis.Options{Addr: server.Addr}, budget))
	t.Cleanup(func() { _ = w.rdb.Close() })
	for i := range w.nodes {
		w.restart(i)
	}
	return w
}

func (w *world) newLimiter() *limiter.Limiter {
	return limiter.New(w.rdb, "publish", limiter.Limit{N: limit, Per: window}, limiter.Options{Budget: budget})
}

func (w *world) restart(i int) {
	l := w.newLimiter()
	pool := permits.Attach(l, permits.Options{Agreed: agreed, Life: life})
	pool.ByHand(w.now, w.network)
	w.nodes[i], w.key = node{l, pool}, l.Key("shop")
}

func (w *world) now() time.Time {
	w.read = time.Now().Round(0).Add(w.ahead)
	return w.read
}

func (w *world) pass(d time.Duration) {
	w.ahead += d
	w.clock.Set(w.ahead)
}

func (w *world) fault(oneIn int) bool { return w.faults && w.random.IntN(oneIn) == 0 }

func (w *world) network(exchange permits.Exchange) permits.Exchange {
	lost := errors.New("lost")
	return func(key string, o permits.Order) (int, permits.State, error) {
		if w.fault(12) {
			return 0, permits.State{}, lost
		}
		granted, state, err := exchange(key, o)
		if redisx.Full(err) {
			return 0, permits.State{}, err
		} else if err != nil {
			w.Fatal(err)
		}
		if w.fault(12) { // the node is suspended before it reads the reply
			w.pass(2 * tick)
		}
		if w.fault(8) {
			return 0, permits.State{}, lost
		}
		return granted, state, nil
	}
}

// within returns the cost that was admitted in the window that ends at a time.
func (w *world) within(end time.Time) (cost int) {
	for _, a := range w.admitted {
		if end.Sub(a.at) < window {
			cost += a.cost
		}
	}
	return cost
}

func (w *world) admit(at time.Time, cost int) {
	w.admitted = append(w.admitted, admission{at, cost})
	most := limit
	if w.mixed && w.faults { // its script cannot count a crashed node's blocks for longer than a window
		most += limit / 200
	}
	if n := w.within(at); n > most {
		w.Fatalf("after %v a window has admitted %d", w.ahead, n)
	}
}

func (w *world) take(n node, requests int) {
	for range requests {
		cost := 1 + w.random.IntN(3)
		if _, ok := n.pool.Take(w.key, cost); ok {
			w.local += cost
			w.admit(w.read, cost)
		}
	}
}

// ask asks Redis, with either script, and returns what remains.
func (w *world) ask(withoutPool bool, cost int) int {
	l := w.nodes[0].Limiter
	if withoutPool {
		l = w.newLimiter()
	}

	d := l.Allow(w.Context(), "shop", cost)
	if d.FailedOpen {
		w.Fatal("the script failed")
	}
	if d.Allowed {
		w.admit(d.Now, cost)
	}
	if back := limit - d.Remaining - w.within(d.Now); back > limit/100 {
		w.Fatalf("after %v, %d are held back", w.ahead, back)
	}
	return d.Remaining
}

// run lets some ticks pass. The nodes are busy, or spend slowly. A greedy client takes all that is free.
func (w *world) run(ticks int, busy, greedy bool) {
	for range ticks {
		for i, n := range w.nodes {
			if busy && w.random.IntN(2) == 0 {
				w.take(n, 100)
			}
			if !w.fault(4) {
				n.pool.Step(w.key)
			}
			w.take(n, w.random.IntN(4))
			if w.fault(16) {
				w.restart(i)
			}

			withoutPool := w.mixed && w.random.IntN(2) == 0
			if greedy {
				w.ask(withoutPool, w.ask(withoutPool, 0))
			} else if busy {
				w.ask(withoutPool, w.random.IntN(20))
			}
		}
		w.pass(tick)
	}
}

// spendLateAndCrash is the worst case: blocks that are spent as late as the nodes allow, and never returned.
func (w *world) spendLateAndCrash() {
	w.pass(window + life)
	for _, n := range w.nodes {
		w.take(n, 100)
		n.pool.Step(w.key)
	}
	w.pass(life + time.Duration(w.random.IntN(4)-2)*tick)
	for i, n := range w.nodes {
		w.take(n, 30)
		w.restart(i)
	}
}

// TestBothBoundsHold: no window admits more than the limit, and at most 1% of it is held back. The nodes
// go on reserving beside the script without a ledger, as they do until they notice its node.
func TestBothBoundsHold(t *testing.T) {
	for name, c := range map[string]struct{ faults, mixed bool }{
		"faults": {true, false}, "mixed": {false, true}, "mixed with faults": {true, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, c.faults, c.mixed)
			for range *rounds {
				w.run(2+w.random.IntN(10), true, false)
				w.run(w.random.IntN(12), false, false)
				if w.fault(2) {
					w.spendLateAndCrash()
				}
				w.run(14, w.random.IntN(2) == 0, true)
				w.pass(time.Duration(w.random.IntN(2)) * window)
			}
			if w.local < 20**rounds {
				t.Errorf("only %d permits were spent", w.local)
			}
		})
	}
}

// reserve makes the first node reserve a block of 25.
func (w *world) reserve() {
	for range 100 {
		w.nodes[0].pool.Take(w.key, 1)
	}
	w.nodes[0].pool.Step(w.key)
}

func (w *world) counts(when string, want int) {
	w.Helper()
	if d := w.nodes[1].Allow(w.Context(), "shop", 0); limit-d.Remaining != want || d.FailedOpen {
		w.Errorf("%s the window counts %d, want %d (failed open: %t)", when, limit-d.Remaining, want, d.FailedOpen)
	}
}

func TestWhatABlockCounts(t *testing.T) {
	w := newWorld(t, false, false)
	first := w.nodes[0]
	w.reserve()
	if d := first.Ask(t.Context(), "shop", 10); !d.Allowed || d.Remaining != limit-10 || d.ResetAfter < window-tick || d.Now.Sub(w.now()).Abs() > tick {
		t.Errorf("from a block: %+v", d)
	}
	w.counts("with a block", 25)
	w.pass(life)
	w.rdb.ConfigSet(t.Context(), "maxmemory", "1")
	first.pool.Step(w.key)
	w.counts("while Redis is full", 25)
	w.rdb.ConfigSet(t.Context(), "maxmemory", "0")
	first.pool.Step(w.key)
	w.counts("after its return", 10)

	w.pass(window)
	w.reserve()
	w.clock.Set(w.ahead - time.Hour)
	w.counts("after the clock has stepped back", 25)
	w.clock.Set(w.ahead - time.Hour + window + life - tick)
	w.counts("almost a window after the life of a block that was not returned", 25)
	w.clock.Set(w.ahead - time.Hour + window + life + tick)
	w.counts("after that window", 0)
}

func TestNothingIsReservedNearOrOfASmallLimit(t *testing.T) {
	w := newWorld(t, false, false)
	w.ask(false, limit*9/10)
	w.reserve()
	w.counts("near the limit", limit*9/10)
	small := limiter.New(w.rdb, "publish", limiter.Limit{N: limit - 1, Per: window}, limiter.Options{})
	if permits.Attach(small, permits.Options{Agreed: agreed}) != nil {
		t.Error("a small limit has a pool")
	}
}
