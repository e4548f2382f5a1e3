package broadcast

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Redis serves nobody else while a script runs, so copies go in small steps, and a node has the weight of only
// stepsInFlight in flight for all its jobs. A direct publish waits for about that long.
const (
	copyWeight = 4 << 10 // of a copy with an empty message; also the most memory that Redis takes for it
	stepWeight = 64 * copyWeight

	// With one, Redis would idle while the gateway reads a reply and prepares the next step.
	stepsInFlight = 2

	// A step during which this many direct publishes arrive is followed by a pause of restFactor times its
	// length, so jobs take at most a third of a busy node's Redis time. They must come at most busyGap
	// apart on average, or any stall would make light traffic look busy.
	busyGap    = time.Millisecond
	busyFrom   = 8
	restFactor = 3*stepsInFlight - 1
	maxRest    = 100 * time.Millisecond
)

// stepSize returns how many copies of a draft make a step.
func stepSize(d *notify.Draft) int { return max(1, stepWeight/(copyWeight+len(d.Message))) }

// overlapped calls step for 0 to n-1, stepsInFlight at a time, and begins no more after an error. It returns
// how many succeeded before the first that failed, and that one's error.
func overlapped(n int, step func(i int) error) (done int, _ error) {
	errs := make([]error, n)
	var next atomic.Int64
	var lanes sync.WaitGroup
	for range min(n, stepsInFlight) {
		lanes.Go(func() {
			for i := int(next.Add(1) - 1); i < n; i = int(next.Add(1) - 1) {
				if errs[i] = step(i); errs[i] != nil {
					next.Store(int64(n))
				}
			}
		})
	}
	lanes.Wait()
	for i, err := range errs {
		if err != nil {
			return i, err
		}
	}
	return n, nil
}

// paced calls step, which stores the first n of left messages of a size, when it is its turn. Unless size is 0
// it fails with errMemory while there is no room for all of them, so what cannot fit leaves the room to others.
func (b *Broadcasts) paced(ctx context.Context, n int, left int64, size int, step func() error) error {
	weight := int64(min(stepWeight, n*(copyWeight+size)))
	if err := b.steps.Acquire(ctx, weight); err != nil {
		return err
	}
	defer b.steps.Release(weight)
	if size > 0 && !b.hasRoom(ctx, weight, memoryFor(left, size), left <= int64(n)) {
		return errMemory
	}
	return b.Yielding(ctx, step)
}

// Yielding calls a step of bulk work, and then pauses if this node was busy with direct publishes meanwhile.
func (b *Broadcasts) Yielding(ctx context.Context, step func() error) error {
	began, direct := time.Now(), b.publisher.Direct()
	err := step()
	if took := time.Since(began); b.publisher.Direct()-direct >= max(busyFrom, uint64(took/busyGap)) {
		redisx.Sleep(ctx, min(restFactor*took, maxRest))
	}
	return err
}
