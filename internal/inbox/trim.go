package inbox

import (
	"context"
	"slices"
	"strconv"
	"sync"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// The publish script trims a user's log itself only if all entries are known to have the same source (workspace and
// kind). Otherwise the entries must be read to choose which to keep, which could block Redis if a script did it. So the
// script only reports that the log is too long (internal/publishing/broker/length.lua), and the publishing node scans the log, with the
// help of its index. If that node dies first, a later publish reports the log again.

const (
	concurrentScans = 4
	trimStep        = 500 // how many entries one script run removes
)

// scans tracks the scans that are running on this node.
type scans struct {
	slots    chan struct{} // holds a token for each scan that is reading
	running  sync.Map      // user ID → chan struct{}, which is closed when the scan ends
	failures redisx.Throttle
}

// StartTrim trims a log in the background, unless that is already happening. It returns a channel that is closed when
// the trim ends.
func (b *Boxes) StartTrim(userID string) <-chan struct{} {
	done := make(chan struct{})
	if earlier, running := b.scans.running.LoadOrStore(userID, done); running {
		return earlier.(chan struct{})
	}

	go func() { // needs no context, because each of its calls to Redis has a timeout
		defer close(done)

		again, err := b.trimOnce(context.Background(), userID)
		b.scans.running.Delete(userID)

		if err != nil && b.scans.failures.Allow() {
			b.o.Log.Warn("a full inbox stays longer until a later notification", "error", err)
		}
		if again {
			b.StartTrim(userID)
		}
	}()

	return done
}

// Trim removes the entries that exceed the length limit of a user's log, except for those that Spared keeps. If new
// notifications make the log too long again meanwhile, trimming continues in the background.
func (b *Boxes) Trim(ctx context.Context, userID string) error {
	again, err := b.trimOnce(ctx, userID)
	if err != nil {
		return redisx.Unavailable("trim a history", err)
	}
	if again {
		b.StartTrim(userID)
	}

	return nil
}

// trimOnce scans and trims a log. It reports whether publishes have made the log too long again in the meantime.
func (b *Boxes) trimOnce(ctx context.Context, userID string) (again bool, _ error) {
	b.scans.slots <- struct{}{}
	defer func() { <-b.scans.slots }()

	log, err := b.scan(ctx, userID)
	if err != nil {
		return false, err
	}

	length := b.currentLimits().LogLength
	kept, excess := log.divide(length)
	op := &operation{b: b, userID: userID, since: log.changed}

	for ids := range slices.Chunk(excess, trimStep) {
		op.marks.IDs = ids
		op.from = op.upTo + 1
		op.upTo = ids[len(ids)-1]
		op.passed = idsBetween(slices.Concat(kept, log.emailOnly), op.from, op.upTo)

		if _, err := b.runTrim(ctx, b.scripts.trim, op); err != nil {
			return false, err
		}
	}

	dropped, pending := log.excessEmailOnly(length)
	for ids := range slices.Chunk(dropped, trimStep) {
		op.marks.IDs = ids

		if _, err := b.runTrim(ctx, b.scripts.drop, op); err != nil {
			return false, err
		}
	}

	limit := min(nextScan(len(kept), length), len(kept)+max(length-pending, length/10))

	op.upTo = log.last
	op.value = strconv.Itoa(limit + len(log.emailOnly) - len(dropped))
	if len(log.emailOnly) == 0 {
		op.flow, err = b.onlySource(ctx, userID, kept)
		if err != nil {
			return false, err
		}
	}

	if op.flow == "" { // otherwise publishes trim the log themselves from now on
		b.prepareReaders(ctx, userID, log, slices.Concat(excess, dropped))
	}

	return b.runTrim(ctx, b.scripts.replan, op)
}

// prepareReaders stores the index for the next scan, and counts again for the next badge. Both do that work themselves
// if it fails here.
func (b *Boxes) prepareReaders(ctx context.Context, userID string, log scannedLog, removed []notify.ID) {
	slices.Sort(removed)
	log.index.entries = slices.DeleteFunc(log.index.entries, func(e indexEntry) bool {
		_, found := slices.BinarySearch(removed, e.id)

		return found
	})
	b.storeIndex(ctx, userID, log.index)

	if log.counted && len(removed) > 0 {
		_, _ = b.recountSources(ctx, userID)
	}
}

func (b *Boxes) runTrim(ctx context.Context, script *redisx.Script, op *operation) (bool, error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	return redisx.Run(ctx, b.writes, script, nil, op).Bool()
}
