package rebalance

import (
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// The simulation has the delays of a real fleet. Each node decides and sends its heartbeat at its own moment of a
// round, knows the others only through those heartbeats, and clients return after one to two seconds.

const (
	tick          = 250 * time.Millisecond
	ticksPerRound = int(round / tick)
	connectRate   = 1000 // the default of HERALD_CONNECT_RATE
)

// balancer returns the node for a client that was last connected to from.
type balancer func(f *fleet, from int) int

var balancers = map[string]balancer{
	"round robin": func(f *fleet, _ int) int {
		f.turn++
		return f.turn % len(f.counts)
	},
	"least connections": func(f *fleet, _ int) int { return slices.Index(f.counts, slices.Min(f.counts)) },
	"random":            func(f *fleet, _ int) int { return f.random.IntN(len(f.counts)) },
}

func sticky(_ *fleet, from int) int { return from }

type simulatedNode struct {
	plan            plan
	decides, beats  int // ticks of a round
	stored          int // the connections in Redis; -1 before the first heartbeat
	view            loads
	closes, elapsed int  // of this round
	off             bool // it lacks the setting
}

type fleet struct {
	random  *rand.Rand
	route   balancer
	counts  []int
	nodes   []*simulatedNode
	returns map[int][]int // by tick: the nodes that the clients come from
	now     int
	turn    int

	moved     int
	maxIntake int // of one node in a second
	intake    []int
}

func newFleet(seed uint64, route balancer, counts []int) *fleet {
	f := &fleet{random: rand.New(rand.NewPCG(seed, 0)), route: route, returns: map[int][]int{}}
	for _, n := range counts {
		f.add(n)
	}

	return f
}

func (f *fleet) add(connections int) {
	f.nodes = append(f.nodes, &simulatedNode{
		plan:    newPlan(fmt.Sprint(len(f.nodes)), connectRate),
		decides: f.random.IntN(ticksPerRound),
		beats:   f.random.IntN(ticksPerRound),
		stored:  -1,
		view:    loads{},
	})
	f.counts = append(f.counts, connections)
	f.intake = append(f.intake, 0)
}

func (f *fleet) run(d time.Duration) {
	for range d / tick {
		f.now++

		for _, from := range f.returns[f.now] {
			to := f.route(f, from)
			f.counts[to]++
			f.intake[to]++
		}
		delete(f.returns, f.now)

		if f.now%int(time.Second/tick) == 0 {
			f.maxIntake = max(f.maxIntake, slices.Max(f.intake))
			clear(f.intake)
		}

		for i := range f.nodes {
			f.step(i)
		}
	}
}

func (f *fleet) step(i int) {
	n := f.nodes[i]

	if f.now%ticksPerRound == n.beats {
		n.stored = f.counts[i]
		for _, other := range f.nodes {
			if other.stored >= 0 {
				n.view[other.plan.self] = other.stored
			}
		}
	}

	if f.now%ticksPerRound == n.decides && !n.off {
		l := maps.Clone(n.view)
		l[n.plan.self] = f.counts[i]

		bystanders := loads{}
		for _, other := range f.nodes {
			if count, known := l[other.plan.self]; known && other.off {
				bystanders[other.plan.self] = count
				delete(l, other.plan.self)
			}
		}

		n.plan, n.closes = n.plan.next(l, bystanders)
		n.elapsed = 0
	}

	due := n.closes*(n.elapsed+1)/ticksPerRound - n.closes*n.elapsed/ticksPerRound
	n.elapsed++

	for range due {
		at := f.now + 4 + f.random.IntN(5)
		f.returns[at] = append(f.returns[at], i)
		f.counts[i]--
		f.moved++
	}
}

// even is the promise of HERALD_REBALANCE.
func (f *fleet) even() bool {
	mean := float64(sum(f.counts)) / float64(len(f.counts))

	return !slices.ContainsFunc(f.counts, func(n int) bool {
		return math.Abs(float64(n)-mean) > max(mean/5, 25)
	})
}

func (f *fleet) stalled() bool {
	return slices.ContainsFunc(f.nodes, func(n *simulatedNode) bool { return n.plan.stalled() })
}

func sum(counts []int) (total int) {
	for _, n := range counts {
		total += n
	}

	return total
}

// nodesOf returns the counts of full nodes with that many connections each, and of empty ones.
func nodesOf(full, each, empty int) []int {
	return append(slices.Repeat([]int{each}, full), make([]int, empty)...)
}

var unevenFleets = map[string][]int{
	"3 of 80 and 1 empty":      nodesOf(3, 80, 1),
	"1 of 240 and 1 empty":     nodesOf(1, 240, 1),
	"1 of 240 and 3 empty":     nodesOf(1, 240, 3),
	"1 of 2,000 and 1 empty":   nodesOf(1, 2000, 1),
	"9 of 30 and 1 empty":      nodesOf(9, 30, 1),
	"9 of 150 and 1 empty":     nodesOf(9, 150, 1),
	"29 of 200 and 1 empty":    nodesOf(29, 200, 1),
	"3 of 33,333 and 1 empty":  nodesOf(3, 33_333, 1),
	"9 of 11,111 and 1 empty":  nodesOf(9, 11_111, 1),
	"1 of 100,000 and 1 empty": nodesOf(1, 100_000, 1),
	"1 of 100,000 and 9 empty": nodesOf(1, 100_000, 9),
	"39 of 25,000 and 1 empty": nodesOf(39, 25_000, 1),
	"after a rolling restart":  {1500, 1100, 400, 0},
	"one node above the rest":  {1300, 1000, 1000, 1000, 1000, 1000},
}

var seeds = flag.Int("rebalance.seeds", 4, "simulated runs of each small fleet")

// seedsFor gives small fleets more seeds, because chance matters more there.
func seedsFor(counts []int) uint64 { return uint64(1 + *seeds*240/sum(counts)) }

func TestNodesAreEvenWithinTwoMinutesAndThenRest(t *testing.T) {
	for name, counts := range unevenFleets {
		for routing, route := range balancers {
			t.Run(name+", "+routing, func(t *testing.T) {
				var slowest time.Duration
				var moved, intake int

				for seed := range seedsFor(counts) {
					f := newFleet(seed, route, counts)

					for elapsed := time.Second; elapsed <= 3*time.Minute; elapsed += time.Second {
						f.run(time.Second)
						if !f.even() {
							slowest = max(slowest, elapsed)
						}
					}

					before := f.moved
					f.run(time.Minute)
					if f.moved != before || f.stalled() {
						t.Errorf("seed %d: %d more moves after three minutes; stalled: %t", seed, f.moved-before, f.stalled())
					}

					moved = max(moved, f.moved)
					intake = max(intake, f.maxIntake)
				}

				t.Logf("even after %v, with %d moves of %d, at most %d a second to one node", slowest, moved, sum(counts), intake)

				if slowest >= 2*time.Minute {
					t.Errorf("still uneven after %v", slowest)
				}
				if moved > 2*sum(counts) {
					t.Errorf("%d moves of %d clients", moved, sum(counts))
				}
				if intake > connectRate {
					t.Errorf("a node got %d connects in a second, and rejects those over %d", intake, connectRate)
				}
			})
		}
	}
}

func TestNodesWithinToleranceMoveNobody(t *testing.T) {
	for _, counts := range [][]int{{0}, {5000}, {0, 0}, {50, 0}, {30, 30, 30, 0}, {1200, 1000, 800}} {
		f := newFleet(1, balancers["round robin"], counts)
		for i, n := range f.nodes {
			n.stored = counts[i]
		}

		f.run(5 * time.Minute)
		if f.moved != 0 {
			t.Errorf("%v: %d moves", counts, f.moved)
		}
	}
}

func TestClientsThatArriveEvenlyAreNotMoved(t *testing.T) {
	for _, before := range []int{0, 300} { // a proxy's restart first ends all connections
		for _, perTick := range []int{3, 15, 150} {
			for seed := range uint64(50) {
				f := newFleet(seed, balancers["least connections"], nodesOf(3, before, 0))
				f.run(time.Minute)
				clear(f.counts)

				for range 15 * time.Second / tick {
					for range perTick {
						f.counts[f.route(f, 0)]++
					}
					f.run(tick)
				}
				f.run(time.Minute)

				if f.moved != 0 || f.stalled() {
					t.Errorf("%d before, then %v, seed %d: %d moves; stalled: %t", before, f.counts, seed, f.moved, f.stalled())
				}
			}
		}
	}
}

func TestNodesBackOffBehindAStickyBalancer(t *testing.T) {
	for _, name := range []string{"3 of 80 and 1 empty", "9 of 11,111 and 1 empty", "one node above the rest"} {
		counts := unevenFleets[name]

		for seed := range seedsFor(counts) {
			f := newFleet(seed, sticky, counts)

			f.run(2 * time.Minute)
			if !f.stalled() {
				t.Errorf("%s, seed %d: no node reports a stall after %d moves", name, seed, f.moved)
			}
			first := f.moved
			if first > max(sum(counts)/4, 40*len(counts)) {
				t.Errorf("%s, seed %d: %d moves in two minutes", name, seed, first)
			}

			f.run(28 * time.Minute)
			before := f.moved

			f.run(30 * time.Minute)
			if f.moved != before {
				t.Errorf("%s, seed %d: %d moves in the second half hour", name, seed, f.moved-before)
			}

			if seed == 0 {
				t.Logf("%s: %d moves in two minutes, %d in an hour, of %d", name, first, f.moved, sum(counts))
			}
		}
	}
}

func TestNodesRecoverWhenTheBalancerIsNoLongerSticky(t *testing.T) {
	f := newFleet(1, sticky, nodesOf(3, 800, 1))
	f.run(time.Minute)

	f.route = balancers["round robin"]
	f.run(2 * time.Minute)

	if !f.even() || f.stalled() {
		t.Errorf("connections %v; stalled: %t", f.counts, f.stalled())
	}
}

func TestNewNodeEndsALongBackoff(t *testing.T) {
	f := newFleet(1, sticky, nodesOf(3, 800, 1))
	f.run(30 * time.Minute)

	f.route = balancers["round robin"]
	f.add(0)
	f.run(2 * time.Minute)

	if !f.even() {
		t.Errorf("connections %v", f.counts)
	}
}

func TestAnyFourNodesBecomeEven(t *testing.T) {
	for routing, route := range balancers {
		for seed := range uint64(100) {
			random := rand.New(rand.NewPCG(seed, 1))
			counts := []int{random.IntN(2400), random.IntN(2400), random.IntN(2400), random.IntN(2400)}

			f := newFleet(seed, route, counts)
			f.run(2 * time.Minute)

			if !f.even() {
				t.Errorf("%s, seed %d: %v became %v", routing, seed, counts, f.counts)
			}
		}
	}
}

// grow runs the fleet while each node gets a new client in every second.
func (f *fleet) grow(d time.Duration) {
	for range d / time.Second {
		for i := range f.counts {
			f.counts[i]++
		}
		f.run(time.Second)
	}
}

func TestNewClientsDoNotHideAStickyBalancer(t *testing.T) {
	counts := []int{3400, 1400, 1400, 1400}

	steady := newFleet(1, sticky, counts)
	steady.run(30 * time.Minute)

	growing := newFleet(1, sticky, counts)
	growing.grow(30 * time.Minute)

	if growing.moved > 2*steady.moved || !growing.stalled() {
		t.Errorf("%d moves, against %d without new clients; stalled: %t", growing.moved, steady.moved, growing.stalled())
	}
}

func TestNodesBecomeEvenWhileNewClientsArrive(t *testing.T) {
	for routing, route := range balancers {
		f := newFleet(1, route, nodesOf(3, 800, 1))
		f.grow(2 * time.Minute)

		if !f.even() {
			t.Errorf("%s: connections %v", routing, f.counts)
		}
	}
}

// canaries send a tenth of the clients to the last of three nodes.
var canaries = map[string]balancer{
	"round robin": func(f *fleet, _ int) int {
		f.turn++
		if f.turn%10 == 0 {
			return 2
		}

		return (f.turn + f.turn/10) % 2
	},
	"random": func(f *fleet, _ int) int { return f.random.IntN(20) / 9 },
}

func TestCanaryKeepsAboutItsWeight(t *testing.T) {
	for routing, route := range canaries {
		runs := 5 * *seeds
		var onCanary, moved int

		for seed := range uint64(runs) {
			f := newFleet(seed, route, []int{540, 540, 120})

			f.run(5 * time.Minute)
			if !f.stalled() {
				t.Errorf("%s, seed %d: no stall with %v after %d moves", routing, seed, f.counts, f.moved)
			}
			onCanary += f.counts[2]
			moved += f.moved

			f.route = balancers[routing] // as Advice says
			f.run(6 * time.Minute)
			if !f.even() || f.stalled() {
				t.Errorf("%s, seed %d: %v with equal weights; stalled: %t", routing, seed, f.counts, f.stalled())
			}
		}

		// A random balancer can look fair for a trial or two.
		t.Logf("%s: on average the canary has %d clients after %d moves", routing, onCanary/runs, moved/runs)
		if onCanary/runs > 150 || moved/runs > 300 {
			t.Errorf("%s: want at most 150 clients and 300 moves", routing)
		}
	}
}

func TestCanaryWithoutTheSettingMovesNobody(t *testing.T) {
	f := newFleet(1, canaries["round robin"], []int{540, 540, 120})
	f.nodes[2].off = true // as docs/tuning.md says

	f.run(5 * time.Minute)
	if f.moved != 0 || f.stalled() {
		t.Errorf("%d moves; stalled: %t", f.moved, f.stalled())
	}
}

func TestNodeWithoutTheSettingIsNotFilled(t *testing.T) {
	for routing, route := range balancers {
		for seed := range uint64(5 * *seeds) {
			f := newFleet(seed, route, nodesOf(3, 120, 1))
			f.nodes[0].off = true

			f.run(30 * time.Minute)
			helps := routing == "least connections"
			if f.counts[0] > 145 || f.stalled() == helps || (helps && f.counts[3] < 55) {
				t.Errorf("%s, seed %d: %v after %d moves; stalled: %t", routing, seed, f.counts, f.moved, f.stalled())
			}
			if seed == 0 {
				t.Logf("%s: %v after %d moves", routing, f.counts, f.moved)
			}

			f.nodes[0].off = false // as Advice says
			f.run(2 * time.Minute)
			if !f.even() || f.stalled() {
				t.Errorf("%s, seed %d: %v with the setting on all; stalled: %t", routing, seed, f.counts, f.stalled())
			}
		}
	}
}

func TestNodesBackOffWhenAReceiverHasBecomeTheFullest(t *testing.T) {
	oneToThreeToNone := func(f *fleet, _ int) int {
		f.turn++
		return min(f.turn%4, 1)
	}

	f := newFleet(1, oneToThreeToNone, []int{1200, 0, 0})
	f.run(30 * time.Minute)
	before := f.moved

	f.run(30 * time.Minute)
	if f.moved != before || !f.stalled() {
		t.Errorf("%v after %d moves in the second half hour; stalled: %t", f.counts, f.moved-before, f.stalled())
	}
}

func TestBystanderThatGrowsDuringABackoffStopsNothing(t *testing.T) {
	f := newFleet(1, sticky, nodesOf(3, 600, 1))
	f.nodes[0].off = true
	f.run(time.Minute)

	f.counts[0] += 100
	f.route = balancers["least connections"]
	f.run(2 * time.Minute)

	if f.counts[3] < 320 || f.stalled() {
		t.Errorf("connections %v; stalled: %t", f.counts, f.stalled())
	}
}
