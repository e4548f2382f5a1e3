package schedule

import (
	"sync/atomic"
	"time"

	"herald/internal/base/histogram"
)

// Stats holds this node's counters, and the number of entries in Redis at its last poll.
type Stats struct {
	Pending   int64
	Added     uint64
	Cancelled uint64
	Delivered uint64
	Failed    uint64                          // deliveries that failed and were postponed
	TakenBack uint64                          // entries of AddPending that were removed without their commit
	Late      histogram.Counts[time.Duration] // delays of what was delivered
}

type counts struct {
	added, cancelled, delivered, failed, takenBack atomic.Uint64
	late                                           *histogram.Histogram[time.Duration]
}

// lateBounds are the buckets of Stats.Late.
var lateBounds = []time.Duration{
	50 * time.Millisecond, 100 * time.Millisecond, 250 * time.Millisecond, 500 * time.Millisecond,
	time.Second, 2500 * time.Millisecond, 5 * time.Second, 30 * time.Second,
}

// Stats returns the counters without contacting Redis.
func (s *Scheduler) Stats() Stats {
	c := &s.counts
	return Stats{
		Pending: s.runner.Pending(),
		Added:   c.added.Load(), Cancelled: c.cancelled.Load(),
		Delivered: c.delivered.Load(), Failed: c.failed.Load(), TakenBack: c.takenBack.Load(), Late: c.late.Counts(),
	}
}
