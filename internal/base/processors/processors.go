// Package processors makes Go use as many processors as the load needs, and no more.
//
// Go's scheduler wakes an idle thread whenever there may be work for it. A gateway has very short
// work: it reads, asks Redis, and writes. So most of these threads find nothing, and they take time
// from Redis if it runs on the same machine.
//
// With one processor a notification waits for every handshake that began before it. So a gateway uses
// at least two while it delivers notifications and many clients arrive.
package processors

import (
	"context"
	"runtime"
	"time"

	"herald/internal/base/system"
	"herald/internal/base/wakeup"
)

const (
	// interval is the time between two looks at the load.
	interval = 100 * time.Millisecond
	// settled is for how many looks the load must be low before the number falls.
	settled = 20
	// full is the load of each processor, from 0 to 1, at which more are used.
	full = 0.9
	// enough is the greatest load that each of half as many may expect.
	enough = 0.8
	// manyArrivals is how many arrivals between two looks delay about one notification in a hundred.
	manyArrivals = 3
	// contendedLooks is how many looks between two decisions must find contention before Run uses two processors.
	contendedLooks = 3
)

// most is how many processors Go would use by itself: those that the machine and the container's
// CPU limit allow, or what the environment variable GOMAXPROCS says.
var most = runtime.GOMAXPROCS(0)

// Most returns how many processors this process may use.
func Most() int { return most }

// Traffic counts what a gateway has served since its start.
type Traffic struct {
	Delivered uint64 // notifications
	Arrivals  uint64 // connections and requests of clients
}

// contendedSince reports whether notifications have competed with many arrivals.
func (t Traffic) contendedSince(before Traffic) bool {
	return t.Delivered > before.Delivered && t.Arrivals-before.Arrivals >= manyArrivals
}

// Run sets runtime.GOMAXPROCS to what the load needs until ctx ends: one at least, and at most as many
// as when the program started. More are used within a tenth of a second, and fewer after two seconds.
// Run calls traffic ten times a second.
func Run(ctx context.Context, traffic func() Traffic) {
	if most == 1 {
		return
	}
	defer runtime.GOMAXPROCS(most)
	tick := time.NewTicker(interval)
	defer tick.Stop()
	c := count{most: most, now: most}
	at, used, served := time.Now(), Used(), traffic()
	for wakeup.Next(ctx, tick.C) {
		nowAt, nowUsed, nowServed := time.Now(), Used(), traffic()
		if c.look(float64(nowUsed-used)/float64(nowAt.Sub(at)), nowServed.contendedSince(served)) {
			runtime.GOMAXPROCS(c.now)
		}
		at, used, served = nowAt, nowUsed, nowServed
	}
}

// count is the number of processors in use.
type count struct {
	most, now int
	looks     int     // since now changed, or since the last decision
	sum       float64 // of the loads of these looks
	contended int     // how many of these looks found contention
}

// look changes now if the load asks for it. The load is the processor time that was used in a second
// since the last look, in seconds.
func (c *count) look(load float64, contended bool) (changed bool) {
	c.looks++
	c.sum += load
	if contended {
		c.contended++
	}
	before, least := c.now, 1
	if c.contended >= contendedLooks {
		least = 2
	}
	switch half := max((c.now+1)/2, least); {
	case load > full*float64(c.now) || c.now < least:
		c.now = min(2*c.now, c.most)
	case c.looks < settled:
		return false
	case c.sum/float64(c.looks) < enough*float64(half):
		c.now = half
	}
	c.looks, c.sum, c.contended = 0, 0, 0
	return c.now != before
}

// Used returns the processor time that this process has used.
func Used() time.Duration { return system.CPUTime() }
