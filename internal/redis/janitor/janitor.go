// Package janitor removes dead keys from Redis: once a day (Janitor), and whenever memory has to be freed
// (Reclaimer). One node scans the users' keys in small steps and passes the user ids to chores, which the
// packages that own the keys provide.
//
// A run removes orphaned session handles, stale presence, old timeline events, and notifications beyond
// the retention or the length, also in a full Redis. Idempotency keys and scheduled notifications stay
// until their time.
//
// Only the daily run can be turned off. Without a quorum of the lock servers it retries every minute.
// Other runs start when a lower retention or length takes effect, and once more within ten minutes; and
// on a primary that reaches 80% of maxmemory, and again when it is full. While those free less than 1%,
// the pause between them doubles from 30 seconds to an hour.
package janitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

// Removed counts what was removed, by kind.
type Removed map[string]int

// Chore removes the dead keys of some users, at most 100 per call. It must never remove what has
// come back to life: it runs during normal operation and, if a lock was lost, concurrently with
// another janitor.
type Chore func(ctx context.Context, userIDs []string) (Removed, error)

// OncePerDay calls fn unless the job was completed today on any node, and reports whether it
// called it. After an error of fn the job is not completed. fn's context ends when another
// node may start the job.
type OncePerDay func(ctx context.Context, fn func(ctx context.Context) error) (bool, error)

// Options configures a Janitor. The zero value works.
type Options struct {
	At     time.Duration   // time of day, UTC, after which it runs; default midnight
	Check  time.Duration   // between two checks whether it is due; default 1 min
	Pause  time.Duration   // between steps, to leave Redis free for others; default 5 ms
	Step   int             // approximate keys per step; default 200
	Budget time.Duration   // time limit of a step's SCAN; default 400 ms
	Keys   redisx.Keyspace // names of the keys
	Log    *slog.Logger    // default: discarded

	// Yield is called before each step that changes data, and may delay it. Optional.
	Yield func(context.Context) error
}

// Janitor runs its chores once a day.
type Janitor struct {
	// Static after construction.
	rdb    redisx.Commands
	perDay OncePerDay
	chores []Chore
	o      Options

	mu    sync.Mutex
	stats Stats // guarded by mu
}

// Stats holds counters since New, on this node.
type Stats struct {
	Runs     uint64            // completed runs
	Failures uint64            // failed runs, and failed checks whether a run is due
	Removed  map[string]uint64 // by kind, including failed runs
}

func (o Options) withDefaults() Options {
	if o.Check <= 0 {
		o.Check = time.Minute
	}
	if o.Pause <= 0 {
		o.Pause = 5 * time.Millisecond
	}
	if o.Step <= 0 {
		o.Step = 200
	}
	if o.Budget <= 0 {
		o.Budget = 400 * time.Millisecond
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Yield == nil {
		o.Yield = func(context.Context) error { return nil }
	}
	return o
}

// New returns a janitor. Call Run to start it. rdb must not retry and must obey contexts.
func New(rdb redisx.Commands, perDay OncePerDay, chores []Chore, o Options) *Janitor {
	o = o.withDefaults()
	return &Janitor{rdb: rdb, perDay: perDay, chores: chores, o: o, stats: Stats{Removed: map[string]uint64{}}}
}

// Run runs the chores once a day after Options.At, until ctx ends. It retries every
// Options.Check until one node has succeeded, also while Redis is down.
func (j *Janitor) Run(ctx context.Context) {
	wakeup.Every(ctx, j.o.Check, func() {
		if Due(time.Now(), j.o.At) {
			j.try(ctx)
		}
	})
}

// Due reports whether now is past the time of day at, UTC. This node's clock only decides
// when to try; Redis's clock decides which day it is.
func Due(now time.Time, at time.Duration) bool {
	now = now.UTC()
	return now.Sub(now.Truncate(24*time.Hour)) >= at
}

func (j *Janitor) try(ctx context.Context) {
	ran, err := j.perDay(ctx, j.clean)
	if !ran && redisx.Full(err) { // a full Redis rejects the lock
		today := time.Now().UTC().Format(time.DateOnly)
		err = j.withLease(ctx, today, 24*time.Hour, j.clean)
	}

	if err != nil && !errors.Is(err, ErrTaken) && ctx.Err() == nil {
		j.mu.Lock()
		j.stats.Failures++
		j.mu.Unlock()
		j.o.Log.Warn("janitor will try again", "in", j.o.Check, "error", err)
	}
}

// clean scans all users' keys once, and logs and counts what it removed, also after an
// error.
func (j *Janitor) clean(ctx context.Context) error {
	attrs, rejected, err := j.walk(ctx, func(page func([]string) error) error {
		return Scan(ctx, j.rdb, j.o.Keys.UserKeys(), j.o, page)
	})
	if err != nil {
		j.o.Log.Warn("janitor stopped before the end", append(attrs, "error", err)...)
		return err
	}

	j.mu.Lock()
	j.stats.Runs++
	j.mu.Unlock()

	j.logEnd("janitor", rejected, attrs)
	return nil
}

func (j *Janitor) logEnd(subject string, rejected int, attrs []any) {
	if rejected > 0 {
		j.o.Log.Warn(subject+" left some steps to its next run, because Redis is full", append(attrs, "steps", rejected)...)
		return
	}

	j.o.Log.Info(subject+" is done", attrs...)
}

// walk runs the chores on the users whose keys scan finds, and counts what they remove. It returns attributes
// for the log, also after an error, and how many calls a full Redis has rejected.
func (j *Janitor) walk(ctx context.Context, scan func(page func(keys []string) error) error) (attrs []any, rejected int, _ error) {
	began := time.Now()
	removed := Removed{}
	seen := userSet{}

	err := scan(func(keys []string) error {
		n, err := j.chore(ctx, seen.add(j.o.Keys, keys), removed)
		rejected += n
		return err
	})

	j.mu.Lock()
	defer j.mu.Unlock()

	attrs = []any{"users", len(seen), "took", time.Since(began).Round(time.Millisecond)}
	for kind, n := range removed {
		attrs = append(attrs, kind, n)
		j.stats.Removed[kind] += uint64(n)
	}

	return attrs, rejected, err
}

// choreUsers is the maximum number of users in one call of a Chore.
const choreUsers = 100

func (j *Janitor) chore(ctx context.Context, ids []string, removed Removed) (rejected int, _ error) {
	for some := range slices.Chunk(ids, choreUsers) {
		if err := j.o.Yield(ctx); err != nil {
			return rejected, err
		}

		for _, chore := range j.chores {
			r, err := chore(ctx, some)
			for kind, n := range r {
				removed[kind] += n
			}

			switch {
			case redisx.Full(err): // a chore that needs memory must not stop those that free it
				rejected++
			case err != nil:
				return rejected, fmt.Errorf("janitor: %w", err)
			}
		}
	}

	return rejected, nil
}

// userSet holds the users that a scan has found. A user's keys are spread over many pages.
type userSet map[string]struct{}

// add adds the owners of keys, and returns those that are new.
func (s userSet) add(space redisx.Keyspace, keys []string) []string {
	var added []string

	for _, key := range keys {
		id, _, ok := space.CutUserKey(key)
		_, seen := s[id]
		if ok && !seen {
			s[id] = struct{}{}
			added = append(added, id)
		}
	}

	return added
}

// Stats returns the counters.
func (j *Janitor) Stats() Stats {
	j.mu.Lock()
	defer j.mu.Unlock()
	s := j.stats
	s.Removed = make(map[string]uint64, len(j.stats.Removed))
	maps.Copy(s.Removed, j.stats.Removed)
	return s
}
