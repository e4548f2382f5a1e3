// Package reclaim returns memory to the operating system after a burst of work.
//
// Go collects garbage when the heap has doubled. After thousands of connects up to half of the heap
// is garbage. If the connections are idle then, no collection follows for minutes, and the memory
// stays resident even after it.
package reclaim

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"herald/internal/base/wakeup"
)

// interval is the time between two looks at the heap. A look takes microseconds.
const interval = time.Second

// Run returns free memory each time the program becomes quiet, until ctx ends.
func Run(ctx context.Context) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	h, kept := look(), uint64(0) // kept: free bytes that Go did not return the last time
	for wakeup.Next(ctx, tick.C) {
		before := h
		if h = look(); h.quietSince(before) && h.worthReturning(kept) {
			debug.FreeOSMemory()
			h = look()
			kept = h.free
		}
	}
}

// heap describes Go's heap, in bytes.
type heap struct {
	allocated uint64 // since the program has started
	live      uint64 // found by the last collection
	free      uint64 // what the heap has grown by since then, mostly garbage, and free memory that is still resident
}

func look() heap {
	s := [...]metrics.Sample{
		{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/heap/free:bytes"},
	}
	metrics.Read(s[:])
	live, objects, free := s[1].Value.Uint64(), s[2].Value.Uint64(), s[3].Value.Uint64()
	return heap{allocated: s[0].Value.Uint64(), live: live, free: max(objects, live) - live + free}
}

// A return collects garbage, which takes time in proportion to the live heap. With these limits it
// happens at most every 64 seconds while the program allocates steadily.
const (
	quietPart = 256 // a quiet program allocates at most this part of the live heap between two looks
	worthPart = 4   // at least this part of the live heap must have become free
)

func (h heap) quietSince(before heap) bool { return h.allocated-before.allocated <= h.live/quietPart }

func (h heap) worthReturning(kept uint64) bool { return h.free > kept+h.live/worthPart }
