package login

import (
	"sync"
	"time"

	"herald/internal/base/capacity"
)

// newLogins measures whether the login lookups that clients cause have to wait, because the number of concurrent
// requests to the app is limited. It ignores suspect callers (those over the connection rate limit), because they
// deliberately get only a small share of those requests. It is safe for concurrent use.
type newLogins struct {
	mu           sync.Mutex
	waiting      int
	done, failed uint64

	// The fields arrived and drained describe the period since the method sample was last called. The field sampled is
	// the time of that call.
	arrived int
	drained bool // at some moment, no lookup was waiting
	sampled time.Time
}

func isNewLogin(from Caller) bool { return from != Caller{} && !from.Suspect }

// wait counts a lookup as waiting until end is called.
func (n *newLogins) wait(from Caller) (end func()) {
	if !isNewLogin(from) {
		return func() {}
	}

	n.mu.Lock()
	defer n.mu.Unlock()

	n.arrived++
	n.waiting++

	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()

		n.waiting--
		n.drained = n.drained || n.waiting == 0
	}
}

// finish counts a finished request to the app.
func (n *newLogins) finish(from Caller, o outcome) {
	if !isNewLogin(from) {
		return
	}

	n.mu.Lock()
	defer n.mu.Unlock()

	if o == failed {
		n.failed++
	} else {
		n.done++
	}
}

// SampleNewLogins is the capacity.Pool.Sample function for the lookups that clients' requests cause.
func (c *Checker) SampleNewLogins() capacity.Sample { return c.turns.newLogins.sample() }

func (n *newLogins) sample() capacity.Sample {
	n.mu.Lock()
	defer n.mu.Unlock()

	s := capacity.Sample{Done: n.done, Failed: n.failed}
	if n.waiting > 0 && !n.drained {
		s.Limit = capacity.Slots

		// To keep up, the node must serve the arriving lookups, and also the waiting ones before they time out.
		elapsed := max(time.Since(n.sampled), time.Second)
		s.Wanted = float64(n.arrived)/elapsed.Seconds() + float64(n.waiting)/timeout.Seconds()
	}

	n.arrived = 0
	n.drained = false
	n.sampled = time.Now()

	return s
}
