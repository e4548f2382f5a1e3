package bodies

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"herald/internal/channel/email/emailcontent"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/operate/explain"
	"herald/internal/publishing/broadcast"
	"herald/internal/publishing/schedule"
	"herald/internal/redis/box"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
)

const (
	// minGrowth is the minimum number of bodies that a node stores between two routine sweeps.
	minGrowth = 500
	// retryDelay is the wait after a sweep has failed, or could not start because another node was sweeping.
	retryDelay = 10 * time.Second
	// makeRoomTime is how long other ways of freeing memory wait for a sweep, in addition to its SettleTime.
	makeRoomTime = 10 * time.Second
)

// Sweeper deletes the bodies that are no longer needed. All of its exported fields are required. It is safe for concurrent use.
type Sweeper struct {
	Emails     *emailcontent.Store
	Inbox      *inbox.Boxes
	Schedule   *schedule.Scheduler
	Broadcasts *broadcast.Broadcasts
	Sending    *sendcontrol.Store
	Journal    *explain.Journal
	Janitor    *janitor.Janitor
	Locked     func(kind string) bool // reports whether a kind's email is locked
	Log        *slog.Logger
	Timeout    time.Duration // the nodes' timeout for a call to Redis
	IsCommand  bool          // the Sweeper runs in a command-line tool, which may lack the kinds file

	// Resends returns, for each user, the notifications whose emails wait to be resent.
	Resends func(ctx context.Context, userIDs []string) (map[string][]notify.ID, error)

	fileLimit atomic.Int64 // the last result of FileLimit
}

// FileLimit implements emailcontent.Options.FileLimit. If a Redis primary does not respond, it returns its last result.
func (s *Sweeper) FileLimit(ctx context.Context) (limit int64) {
	primaries, err := s.Janitor.Primaries(ctx)
	if err != nil {
		return s.fileLimit.Load()
	}

	for _, p := range primaries {
		m := p.Memory(ctx)
		if m.Used == 0 || m.Limit == box.NoMemory {
			return s.fileLimit.Load()
		}

		limit += cmp.Or(m.Limit, m.System) / 100 * janitor.FilesPercent
	}
	s.fileLimit.Store(limit)

	return limit
}

// Run sweeps whenever an operator has discarded pending messages, whenever this node has increased the number of
// stored bodies by a quarter, and whenever a request has found the room for large files full. It returns when ctx ends.
func (s *Sweeper) Run(ctx context.Context) {
	var sweptDiscards, sweptAdded, sweptFull int64
	growth := int64(minGrowth)

	for redisx.Sleep(ctx, time.Second) {
		added, foundFull := s.Emails.Added(), s.Emails.FoundFull()
		discards, newest := s.Sending.Cached().DiscardSum()

		// Ignore an old discard, because the nodes that were running at the time have already swept after it.
		if sweptDiscards == 0 && time.Since(newest) > time.Hour {
			sweptDiscards = discards
		}
		if discards == sweptDiscards && foundFull == sweptFull && added-sweptAdded < growth {
			continue
		}

		began := time.Now()
		left, err := s.sweepExclusively(ctx, time.Time{})
		if err != nil {
			redisx.Sleep(ctx, retryDelay)
			continue
		}

		sweptDiscards = discards
		sweptAdded = added
		sweptFull = foundFull
		growth = max(minGrowth, left/4)

		redisx.Sleep(ctx, min(time.Minute, 3*(time.Since(began)-SettleTime(s.Timeout))))
	}
}

// MakeRoom sweeps for a short time, to free memory quickly. If another sweep is running, MakeRoom waits for it to end,
// but gives up when its own time is over.
func (s *Sweeper) MakeRoom(ctx context.Context) {
	deadline := time.Now().Add(SettleTime(s.Timeout) + makeRoomTime)

	for time.Now().Before(deadline) {
		_, err := s.sweepExclusively(ctx, deadline)
		if !errors.Is(err, janitor.ErrTaken) || !redisx.Sleep(ctx, time.Second/4) {
			return
		}
	}
}

// sweepExclusively sweeps while holding a lease that excludes other nodes, and returns how many bodies are left.
// deadline may be zero.
func (s *Sweeper) sweepExclusively(ctx context.Context, deadline time.Time) (left int64, _ error) {
	err := s.Janitor.Exclusively(ctx, "bodies", func(ctx context.Context) error {
		seen, freed, err := s.run(ctx, &sweep{deadline: deadline})
		left = seen.Count - freed.Count

		if freed.Count > 0 {
			s.Log.Info("deleted email bodies that no email needs any more", "count", freed.Count, "size", redisinfo.Bytes(freed.Bytes))
		}
		if err != nil && ctx.Err() == nil {
			s.Log.Warn("cannot check which email bodies are still needed; will retry", "error", err)
		}

		return err
	})

	return left, err
}

// Sweep deletes the bodies that no email needs. With dryRun, it only counts them.
func (s *Sweeper) Sweep(ctx context.Context, dryRun bool) (freed Amount, err error) {
	_, freed, err = s.run(ctx, &sweep{dryRun: dryRun})

	return freed, err
}

func (s *Sweeper) run(ctx context.Context, pass *sweep) (seen, freed Amount, _ error) {
	discards, err := s.Sending.Refresh(ctx)
	if err != nil {
		return seen, freed, err
	}

	primaries, err := s.Janitor.Primaries(ctx)
	if err != nil {
		return seen, freed, err
	}

	pass.began, _ = s.Janitor.Now(ctx) // after an error, no notification counts as old
	pass.Sweeper = s
	pass.discards = discards
	pass.lowMemory = slices.ContainsFunc(primaries, func(p janitor.Primary) bool { return p.IsShort(ctx) })
	err = pass.run(ctx)

	return pass.seen, pass.freed, err
}
