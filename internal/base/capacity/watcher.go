package capacity

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"herald/internal/base/wakeup"
)

const (
	interval = time.Second

	// Window is how long a pool must be the bottleneck before that is reported.
	Window = windowSamples * interval

	windowSamples  = 10
	lastingSamples = 7 // a reported limit stays reported while this many of a window's samples show it

	busyCPU = 0.9 // the CPU usage above which more slots would not help
)

// Watcher finds the capacity limits that a node's pools have reached. Set its fields before Run.
type Watcher struct {
	Pools []Pool
	// Ready returns false while something else holds up all pools, such as an outage of Redis.
	Ready func() bool
	// CPU returns the CPU time that the process has used, divided by the number of cores that it can use.
	CPU func() time.Duration
	// Nodes returns the number of nodes. It is optional.
	Nodes func() int
	// Changed is called when a limit is reached or no longer reached. While a limit lasts, it is also called once per
	// Window with the new figures.
	Changed func(before, now []ReachedLimit)

	reached atomic.Pointer[[]ReachedLimit]
}

// Reached returns the limits that are currently reached. The caller must not modify the slice. It is safe for
// concurrent use.
func (w *Watcher) Reached() []ReachedLimit {
	if list := w.reached.Load(); list != nil {
		return *list
	}

	return nil
}

// Run watches until ctx ends.
func (w *Watcher) Run(ctx context.Context) {
	histories := make([]history, len(w.Pools))
	var published time.Time

	wakeup.Every(ctx, interval, func() {
		before := w.Reached()
		now := w.sample(histories)

		changed := !slices.EqualFunc(before, now, ReachedLimit.Same)
		outdated := time.Since(published) >= Window && !slices.Equal(before, now)
		if changed || outdated {
			w.reached.Store(&now)
			w.Changed(before, now)
			published = time.Now()
		}
	})
}

// Same reports whether two limits are the same, apart from their figures.
func (c ReachedLimit) Same(other ReachedLimit) bool {
	return c.Pool == other.Pool && c.Limit == other.Limit
}

// sample adds a sample to each pool's history, and returns the limits that are reached.
func (w *Watcher) sample(histories []history) []ReachedLimit {
	ready := w.Ready()
	cpu := w.CPU()

	nodes := 1
	if w.Nodes != nil {
		nodes = w.Nodes()
	}

	suggested := map[string]int{} // pools that share a setting get the same suggestion
	var found []ReachedLimit

	for i, pool := range w.Pools {
		sample := pool.Sample()
		if !ready {
			sample.Limit = ""
		}

		h := &histories[i]
		h.add(timedSample{sample, time.Now(), cpu})

		limit := h.judge(pool, nodes)
		h.reached = limit.Limit
		suggested[limit.Setting] = max(suggested[limit.Setting], limit.Suggested)
		found = append(found, limit)
	}

	for i, limit := range found {
		if limit.Limit == Slots && limit.Advice == "" {
			found[i].Suggested = suggested[limit.Setting]
			found[i].Advice = w.Pools[i].advice(found[i].Suggested)
		}
	}

	return slices.DeleteFunc(found, func(c ReachedLimit) bool { return c.Limit == "" })
}

// history holds a pool's samples from the last Window. It also holds the sample before them, as the baseline for the
// running totals.
type history struct {
	samples []timedSample
	reached Limit // the limit that was reached at the last sample
}

type timedSample struct {
	Sample
	at  time.Time
	cpu time.Duration
}

func (h *history) add(s timedSample) {
	h.samples = append(h.samples, s)
	if len(h.samples) > windowSamples+1 {
		h.samples = slices.Delete(h.samples, 0, 1)
	}
}

// lasts reports whether enough samples in the window show the given limit for it to be reported. It also returns the
// mean Sample.Wanted of those samples.
func (h *history) lasts(limit Limit) (wanted float64, ok bool) {
	n := 0
	for _, s := range h.samples[1:] {
		if s.Limit == limit {
			n++
			wanted += s.Wanted
		}
	}

	needed := windowSamples
	if h.reached == limit {
		needed = lastingSamples
	}

	return wanted / float64(max(n, 1)), n >= needed
}

// judge returns the limit that the pool has reached, or the zero value.
func (h *history) judge(p Pool, nodes int) ReachedLimit {
	if _, ok := h.lasts(Rate); ok {
		return p.reachedRate()
	}

	wanted, ok := h.lasts(Slots)
	if !ok {
		return ReachedLimit{}
	}

	first := h.samples[0]
	last := h.samples[len(h.samples)-1]
	done := last.Done - first.Done
	failed := last.Failed - first.Failed
	// The service that the pool calls is hanging or failing, so more slots would not help.
	if done < uint64(p.Slots) || failed > done {
		return ReachedLimit{}
	}

	elapsed := last.at.Sub(first.at).Seconds()
	rate := float64(done) / elapsed
	if wanted > 0 && rate >= wanted { // the pool is only working off a burst
		return ReachedLimit{}
	}

	if p.Shared {
		wanted /= float64(nodes)
	}
	// If the nodes share the work and this node already does its share, then other nodes do less than theirs. The rate
	// that this node would need is then unknown, which a wanted rate of 0 expresses.
	if rate >= wanted {
		wanted = 0
	}

	if (last.cpu - first.cpu).Seconds() > busyCPU*elapsed {
		return p.cpuLimit(rate, wanted)
	}

	return p.slotsLimit(rate, wanted)
}
