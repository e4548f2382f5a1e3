package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"herald/internal/testing/redistest"
)

// size is the amount of load and faults in a run.
type size struct {
	nodes      int
	users      int
	devices    int           // of each user
	many       bool          // connections: they come one after the other, and most are idle
	pause      time.Duration // of a device before a reconnect, on average; doubled by failures
	publishers int
	pace       time.Duration // between the publishes of one publisher, on average
	after      time.Duration // how long publishing continues after the faults
	patience   time.Duration // timeout for what must happen
	long       bool
	doubled    int // how often the length of faults is doubled
}

var (
	shortSize = size{nodes: 2, users: 4, devices: 3, publishers: 3, pace: 45 * time.Millisecond, after: 300 * time.Millisecond, patience: time.Minute}
	longSize  = size{nodes: 3, users: 24, devices: 4, publishers: 8, pace: 15 * time.Millisecond, after: 3 * time.Second, patience: 30 * time.Second, long: true}
)

// startPatience is the timeout for what must happen before the first fault.
const startPatience = 2 * time.Minute

// run is one running scenario. Only the test's goroutine calls its methods.
type run struct {
	*cluster
	scenario scenario
	size     size
	r        *rand.Rand
	load     *load
	devices  []*device
	faults   int           // so far
	dayBegan time.Duration // of a soak, by the history
}

// perform runs a scenario from an empty Redis to the last resume and returns the history.
func perform(t testing.TB, s scenario, program string, z size) recording {
	t.Helper()
	return prepare(t, s, program, z).perform()
}

// prepare starts the servers of a scenario, which is not begun.
func prepare(t testing.TB, s scenario, program string, z size) *run {
	t.Helper()
	if s.crowd {
		z.users, z.devices = max(2, z.users/8), z.devices*3
	}
	r := &run{scenario: s, size: z, r: chance(s.number(), 0)}
	r.cluster = startCluster(t, newHistory(), program, z.nodes, s)
	r.plan(s.number())
	return r
}

func (r *run) perform() recording {
	r.t.Helper()
	s := r.scenario
	watching, stopWatching := context.WithCancel(context.Background())
	var watchers sync.WaitGroup
	for _, n := range r.nodes {
		watchers.Go(func() { n.watchReadiness(watching) })
	}
	defer watchers.Wait()
	defer stopWatching()
	for _, d := range r.devices {
		d.start()
		if r.size.many {
			time.Sleep(time.Millisecond)
		}
	}
	defer r.stopDevices()
	if r.publishDuring(s.number(), r.strikeUntilStruck) {
		r.settle()
		r.resumeAll()
	}
	for _, e := range r.logs(r.load.users) {
		r.h.add(e)
	}
	r.stopDevices()
	stopWatching()
	watchers.Wait()
	p := s.promise
	p.Parts, p.Untimed = r.load.parts, !r.size.long
	if p.Ghosts != anyNumber {
		p.Ghosts *= r.size.publishers
	}
	return recording{Scenario: s.name, Seed: seed, Promise: p, events: r.h.all()}
}

// plan creates the users and their devices, spread over the nodes. Every third device uses
// SSE.
func (r *run) plan(number uint64) {
	r.load = &load{pace: r.size.pace, keyless: r.scenario.keyless, parts: r.kind == redistest.Sharded, keys: r.keys}
	for u := range r.size.users {
		user := fmt.Sprintf("user-%02d", u)
		r.load.users = append(r.load.users, user)
		for i := range r.size.devices {
			actor := uint64(1000 + u*r.size.devices + i)
			d := newDevice(fmt.Sprintf("%s/%d", user, i), user, r.h, r.doors(), (u+i)%r.size.nodes, chance(number, actor))
			d.sse, d.polls, d.keys = i%3 == 2, r.scenario.polls && i%4 == 3, r.keys
			d.pause = r.size.pause
			r.devices = append(r.devices, d)
		}
	}
	r.load.loud.Store(int64(r.size.users))
}

func (r *run) stopDevices() {
	for _, d := range r.devices {
		d.stop()
	}
}

// publishDuring runs publishers while faults runs, and for some time before and after. It
// reports whether the run got that far.
func (r *run) publishDuring(number uint64, faults func()) bool {
	stop, stopPublishers := context.WithCancel(context.Background())
	giveUp, abandon := context.WithCancel(context.Background())
	var publishers sync.WaitGroup
	for i := range r.size.publishers {
		p := newPublisher(fmt.Sprintf("%d", i), r.fronts(), r.load, r.h, chance(number, uint64(1+i)))
		publishers.Go(func() { p.run(stop, giveUp) })
	}
	defer publishers.Wait()
	defer stopPublishers()
	defer abandon() // first: a fault that ends the test leaves them without Redis
	if !r.awaitFor(startPatience, "everybody has heard something", func(d *device) bool {
		at := d.standing()
		return at.heard > 0 || r.size.many && at.open
	}) {
		r.t.Errorf("%s: not even before the faults has everybody heard something", r.scenario.name)
		return false
	}
	faults()
	time.Sleep(r.size.after)
	stopPublishers()
	time.AfterFunc(r.size.patience, abandon)
	publishers.Wait()
	return true
}

// mostRepeats bounds the repetitions of faults that have no effect.
const mostRepeats = 4

// strikeUntilStruck repeats the faults, twice as long, until they show. On a busy machine few
// publishes meet a short fault. The checker judges all rounds.
func (r *run) strikeUntilStruck() {
	for r.strikeAll(); r.scenario.struck != nil && !r.scenario.struck(r); r.strikeAll() {
		if r.size.doubled == mostRepeats {
			r.t.Errorf("seed %d: this was not the disaster it should have been", seed)
			return
		}
		r.size.doubled++
		r.t.Logf("%s: the faults had no effect; repetition %d", r.scenario.name, r.size.doubled)
	}
}

// soFar measures the run while it goes on.
func (r *run) soFar() row {
	logs := r.logs(r.load.users) // first, so that the history has the publish of each entry
	l := newLedger(append(r.h.all(), logs...), r.scenario.promise)
	l.check()
	return l.measure(r.scenario.name)
}

// strikeAll injects a fault and waits until every recipient has received a notification
// since. That time is the recovery.
func (r *run) strikeAll() {
	r.scenario.faults(r)
	if r.size.many {
		return
	}
	before := map[*device]int{}
	for _, d := range r.devices {
		before[d] = d.standing().heard
	}
	loud := map[string]bool{}
	for _, user := range r.load.users[:r.load.loud.Load()] {
		loud[user] = true
	}
	r.await("everybody has heard something since the fault", func(d *device) bool {
		return !loud[d.user] || d.standing().heard > before[d]
	})
}

// settle waits until every open stream is up to date, at most for patience. The checker
// decides whether it is.
func (r *run) settle() {
	if r.load.later > 0 {
		r.awaitDue()
	}
	newest := r.newest(r.load.users)
	r.mark(settled, "everybody is up to date", func(d *device) bool { return d.standing().upToDate(newest[d.user]) })
}

// mark adds an event at a moment at which ok holds for all devices and the nodes are ready, or when
// patience has run out. A busy machine may close one stream while the test waits for the next. Then the
// event is added again, and the checker takes the last one.
func (r *run) mark(k kind, what string, ok func(*device) bool) {
	for deadline := time.Now().Add(r.size.patience); ; {
		reached := r.await(what, ok)
		r.awaitReadiness()
		streams, calm := r.calm(ok)
		r.h.add(event{Kind: k})
		after, still := r.calm(ok)
		if calm && still && slices.Equal(streams, after) || !reached || time.Now().After(deadline) {
			return
		}
	}
}

// calm returns the stream of each device, and whether ok holds for all and the nodes are ready.
func (r *run) calm(ok func(*device) bool) (streams []int, calm bool) {
	calm = !slices.ContainsFunc(r.nodes, func(n *node) bool { return n.recorded.Load() != 200 })
	for _, d := range r.devices {
		streams, calm = append(streams, d.standing().stream), calm && ok(d)
	}
	return streams, calm
}

// awaitDue waits until nothing that was promised for later waits in Redis, at most for patience.
func (r *run) awaitDue() {
	for deadline := time.Now().Add(r.size.patience); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		waiting := 0
		for _, pattern := range []string{"schedule:*:due", "fallback:*", "outbox:*:due"} {
			waiting += len(r.admin.Keys(context.Background(), pattern).Val())
		}
		if waiting == 0 {
			return
		}
	}
	r.t.Logf("%s: waited in vain until everything promised has come", r.scenario.name)
}

// resumeAll makes every device reconnect once more.
func (r *run) resumeAll() {
	newest := r.newest(r.load.users)
	before := map[*device]int{}
	for _, d := range r.devices {
		before[d] = d.standing().stream
		d.drop(0, r.anyEnd())
	}
	r.mark(resumed, "everybody has resumed", func(d *device) bool {
		at := d.standing()
		return at.stream != before[d] && at.upToDate(newest[d.user])
	})
}

// anyEnd returns one of the ways in which a client disconnects.
func (r *run) anyEnd() func(wire) {
	if r.r.IntN(2) == 0 {
		return wire.leave
	}
	return wire.abort
}

// await waits until ok holds for all devices, at most for patience.
func (r *run) await(what string, ok func(*device) bool) bool {
	return r.awaitFor(r.size.patience, what, ok)
}

func (r *run) awaitFor(patience time.Duration, what string, ok func(*device) bool) bool {
	deadline := time.Now().Add(patience)
	for _, d := range r.devices {
		for !ok(d) {
			if time.Now().After(deadline) {
				r.size.patience /= 3 // the run has failed already: later waits may be shorter
				r.t.Logf("%s: waited in vain until %s; %s stands at %+v", r.scenario.name, what, d.name, d.standing())
				return false
			}
			time.Sleep(2 * time.Millisecond)
		}
	}
	return true
}

// awaitReadiness waits until the nodes are ready and the history says so, at most for patience.
func (r *run) awaitReadiness() {
	deadline := time.Now().Add(r.size.patience)
	for _, n := range r.nodes {
		for (n.gateway.Load().Ready() != 200 || n.recorded.Load() != 200) && time.Now().Before(deadline) {
			time.Sleep(readinessEvery)
		}
	}
}
