package box

import (
	"cmp"
	"context"
	"io"
	"strconv"
	"strings"
	"time"

	"herald/internal/base/retry"
	"herald/internal/redis/redisx"
)

// The compactor makes the Redis server rewrite its data files when disk space is tight, and after users have been
// erased (see erasures.go).
//
// Limit: Compacting needs room for the remaining data beside the old files. Without that room it waits, and logs a
// warning. If the room is barely enough, publishes get 503 while it runs.

// To compact its files, the server writes a snapshot beside them, and then replaces the manifest. A crash at any point
// leaves either the old files or the new ones. But if the disk fills up during the rewrite, the server exits. So
// whenever a snapshot might not fit, the server's automatic rewriting is turned off, and the compactor measures the
// snapshot's size first.

const (
	// erasureDelay is how long the rewrite after a user's erasure is put off, so that one rewrite can cover many
	// erasures. It is only half a day, which leaves the other half for retries if the rewrite fails.
	erasureDelay = 12 * time.Hour
	// firstRoundTimeout is how long startup waits for the compactor's first round. A compaction that takes longer
	// continues in the background.
	firstRoundTimeout = time.Second

	autoRewrite = "auto-aof-rewrite-percentage"
)

// compactBackoff spaces out the retries of a failed rewrite, and repeated measurements of the snapshot's size.
var compactBackoff = retry.Backoff{Initial: 2 * time.Second, Max: time.Hour}

// attempts counts consecutive measurements or failed rewrites, and holds the earliest time for the next attempt.
type attempts struct {
	count int
	next  time.Time
}

func (a *attempts) due() bool { return !time.Now().Before(a.next) }

func (a *attempts) add() {
	a.count++
	a.next = time.Now().Add(compactBackoff.Delay(a.count))
}

// compactor decides when the child Redis process rewrites its files. It runs in its own goroutine. So of the embedded
// watcher's fields, it may use only those that never change, and the atomic field cramped.
type compactor struct {
	*watcher
	erasures erasureSearch

	// cleanAt is the last time, by the Redis server's clock, at which the data files contained no commands that erase a
	// user. It is zero if the files already contained such commands when the compactor started.
	cleanAt time.Time
	erased  bool // the files contained an erasure in the previous round

	percentage string // the value of autoRewrite that was last set

	measurements attempts
	measured     sample    // the sample at the last measurement
	restUntil    time.Time // no measurement is made before this time, whatever changes
	nextWarning  time.Time
}

// sample holds the disk and memory figures that the compactor can read cheaply in every round, without measuring the
// size of a snapshot.
type sample struct {
	disk
	memory uint64
	now    time.Time // by the server's clock
	busy   bool      // the server is writing a snapshot
}

// tight reports whether a snapshot might not fit on the disk. It estimates the snapshot's size as the server's memory
// use or the size of the current files, whichever is smaller, because a snapshot rarely exceeds either.
func (s sample) tight() bool { return s.tightFor(min(s.memory, s.data)) }

// differsFrom reports whether it is worth measuring the snapshot's size again, because memory use or free disk space
// differs enough from the earlier sample.
func (s sample) differsFrom(last sample) bool {
	shrunk := s.memory < last.memory-last.memory/16
	freed := s.free > last.free+s.reserve()/4
	filled := s.free < last.free-last.free/4

	return shrunk || freed || filled || s.low() != last.low()
}

// startCompactor runs a compactor until stop is called. stop waits for it to end.
func (w *watcher) startCompactor(ctx context.Context) (stop func()) {
	c := &compactor{watcher: w, erasures: erasureSearch{dir: w.lock.Dir}}
	ctx, cancel := context.WithCancel(ctx)
	begun := make(chan struct{})
	ended := make(chan struct{})

	go func() { // the function stop ends this goroutine, and waits for it
		defer close(ended)

		c.round(ctx)
		close(begun)

		for w.child.lives(ctx, watchEvery) {
			c.round(ctx)
		}
	}()

	select {
	case <-begun:
	case <-time.After(firstRoundTimeout):
	}

	return func() {
		cancel()
		<-ended
	}
}

// round compacts the files if that is due. After a failure, a later round tries again.
func (c *compactor) round(ctx context.Context) {
	if c.files.check() != Ready {
		return
	}

	s, err := c.sample()
	if err != nil {
		return
	}

	c.allowAutoRewrite(!s.tight())
	forErasure := c.erasureDue(s.now)

	switch {
	case s.busy || !c.compactions.due():
	case s.tight():
		c.compactIfItFits(ctx, s, forErasure)
	case forErasure:
		c.compact(ctx, forErasure)
	}
}

func (c *compactor) sample() (sample, error) {
	info, err := ask(c.Address, "INFO", "server", "memory", "persistence")
	if err != nil {
		return sample{}, err
	}

	micros, err := strconv.ParseInt(redisx.InfoField(info, "server_time_usec"), 10, 64)
	if err != nil {
		return sample{}, err
	}
	memory, err := strconv.ParseUint(redisx.InfoField(info, "used_memory"), 10, 64)
	if err != nil {
		return sample{}, err
	}

	busy := redisx.InfoField(info, "aof_rewrite_in_progress") != "0" || redisx.InfoField(info, "rdb_bgsave_in_progress") != "0"
	return sample{disk: c.disk(), memory: memory, now: time.UnixMicro(micros), busy: busy}, nil
}

func (c *compactor) allowAutoRewrite(allowed bool) {
	value := "0"
	if allowed {
		value = cmp.Or(c.overrides.value(autoRewrite), "100")
	}
	if value == c.percentage {
		return
	}

	if _, err := ask(c.Address, "CONFIG", "SET", autoRewrite, value); err == nil {
		c.percentage = value
	}
}

// erasureDue reports whether the files must be rewritten now, because they contain the erasure of a user and
// erasureDelay has passed.
func (c *compactor) erasureDue(now time.Time) bool {
	erased, err := c.erasures.any()
	if err != nil {
		// A file can vanish during the search if a rewrite has just ended. The next round searches again.
		return false
	}

	if erased && !c.erased {
		c.lock.removeAbandonedData()

		if copies := c.lock.keptCopies(); copies != nil {
			c.log.Warn("erased users stay in earlier copies of the data", "copies", strings.Join(copies, ", "),
				"advice", "delete the copies once you no longer need them")
		}
	}

	c.erased = erased
	if !erased {
		c.cleanAt = now
		return false
	}

	return now.Sub(c.cleanAt).Abs() >= erasureDelay // Abs, because the clock may have been set back
}

func (c *compactor) compactIfItFits(ctx context.Context, s sample, forErasure bool) {
	if !forErasure && !s.gainsFrom(0) {
		return
	}

	if s.differsFrom(c.measured) {
		c.measurements = attempts{}
	}
	if !c.measurements.due() || time.Now().Before(c.restUntil) {
		return
	}

	snapshot, err := c.measure(ctx)
	c.measured = s
	c.measurements.add()
	if err != nil {
		c.log.Debug("cannot measure the data", "error", err)
		return
	}

	space := c.disk()
	written := space.data - min(s.data, space.data) // the bytes written since the snapshot
	needed := space.roomFor(snapshot + written)

	switch {
	case !forErasure && !space.gainsFrom(snapshot):
	case space.free < needed:
		c.warnOfRoom(space, needed, forErasure)
	default:
		c.cramped.Store(space.free < needed+space.minFree())
		c.compact(ctx, forErasure)
		c.cramped.Store(false)
	}
}

// measure returns the exact size of a snapshot, by streaming one from the server and discarding it, which needs no disk
// space. Snapshots are compressed, so their size cannot be estimated well. measure also sets c.restUntil, so that
// measuring takes at most a fifth of the time.
func (c *compactor) measure(ctx context.Context) (uint64, error) {
	began := time.Now()
	defer func() { c.restUntil = time.Now().Add(max(time.Second, 4*time.Since(began))) }()

	snapshot, err := c.Snapshot(ctx)
	if err != nil {
		return 0, err
	}
	defer snapshot.Close()

	size, err := io.Copy(io.Discard, snapshot)
	return uint64(size), err
}

func (c *compactor) warnOfRoom(space disk, needed uint64, forErasure bool) {
	if time.Now().Before(c.nextWarning) {
		return
	}
	c.nextWarning = time.Now().Add(spaceWarnEvery)

	message := "there is no room to compact the data's files"
	if forErasure {
		message += ", so erased users stay in them"
	}
	c.log.Warn(message, "needed", mebibytes(needed), "disk", space.String(), "advice", LowDiskAdvice)
}

func (c *compactor) compact(ctx context.Context, forErasure bool) {
	began, err := c.sample()
	if err != nil {
		return
	}

	reason := "the disk is low"
	if forErasure {
		reason = "users were erased"
	}
	c.log.Info("compacting the data's files", "reason", reason, "size", mebibytes(began.data))

	if err := c.rewrite(ctx); err != nil {
		c.compactions.add()
		if ctx.Err() == nil {
			c.log.Warn("the data's files were not compacted, which will be tried again", "error", err, "disk", c.disk().String())
		}
		return
	}

	c.compactions = attempts{}
	c.cleanAt = began.now
	c.log.Info("compacted the data's files", "size", mebibytes(c.lock.size()))
}
