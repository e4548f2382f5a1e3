package addresses

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/retry"
	"herald/internal/base/wakeup"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
)

// After either of these events, the index is incomplete until a new scan has run from start to end:
//
//   - A node starts. Anything may have happened while no node was running, such as an upgrade or a restore.
//   - Redis loses data, or an entry cannot be written.

const (
	pollEvery = 15 * time.Second
	minPause  = 250 * time.Millisecond // the shortest time between two checks of the index's state

	// The wait between two scans is the duration of the last scan times one of these factors. periodicFactor is the
	// normal one, and fullRedisFactor applies after a scan has failed because Redis is full.
	periodicFactor  = 500
	fullRedisFactor = 10

	minInterval = time.Minute // the limits on the time between periodic scans
	maxInterval = 24 * time.Hour

	stepUsers = 200
)

var failureBackoff = retry.Backoff{Initial: time.Second, Max: 15 * time.Second}

// ScannerOptions configures a Scanner. All fields are required.
type ScannerOptions struct {
	// Janitor limits the speed of a scan, and keeps two nodes from scanning at once.
	Janitor *janitor.Janitor
	Log     *slog.Logger
}

// Scanner searches an Index, and keeps it complete.
type Scanner struct {
	// Static after construction.
	index *Index
	o     ScannerOptions

	// Owned by Run.
	took time.Duration // how long this node's last scan took, even if it failed
}

// NewScanner returns a Scanner. The index is incomplete until Run has scanned.
func NewScanner(index *Index, o ScannerOptions) *Scanner {
	index.MarkIncomplete()

	return &Scanner{index: index, o: o}
}

// Run scans the contacts whenever the index is incomplete or a periodic scan is due, until ctx ends.
func (s *Scanner) Run(ctx context.Context) {
	failures := 0

	for ctx.Err() == nil {
		err := s.scanIfNeeded(ctx)

		switch {
		case err == nil:
			failures = 0
			s.awaitWake(ctx)
		// Another node is scanning. If that scan began before this node marked the index as incomplete, another scan
		// will be needed, so check again soon.
		case errors.Is(err, janitor.ErrTaken):
			redisx.Sleep(ctx, time.Second)
		// We are connected to a replica. Each write that it rejects makes the client reconnect, so retry rarely.
		case redis.IsReadOnlyError(err):
			redisx.Sleep(ctx, failureBackoff.Max)
		case redisx.Full(err):
			s.o.Log.Debug("the index of addresses is incomplete until Redis has room", "error", err)
			redisx.Sleep(ctx, max(5*time.Second, fullRedisFactor*s.took))
		default:
			failures++
			s.o.Log.Debug("cannot scan the contacts, will retry", "error", err) // an outage is reported elsewhere
			redisx.Sleep(ctx, failureBackoff.Delay(failures))
		}
	}
}

func (s *Scanner) awaitWake(ctx context.Context) {
	redisx.Sleep(ctx, minPause)

	wakeup.Wait(ctx, pollEvery, s.index.wake)
}

func (s *Scanner) scanIfNeeded(ctx context.Context) error {
	if err := s.index.recordInvalidations(ctx); err != nil {
		return err
	}

	state, err := s.index.state(ctx)
	if err != nil {
		return err
	}

	if state.scanned && !state.due {
		return nil
	}

	return s.o.Janitor.Exclusively(ctx, "addresses", s.scan)
}

// scan removes stale entries and then adds missing ones. Removing comes first because it also works when Redis is full.
func (s *Scanner) scan(ctx context.Context) error {
	began := time.Now()
	defer func() { s.took = time.Since(began) }()

	epochs, err := s.index.beginScan(ctx)
	if err != nil {
		return err
	}

	for shard := range shards {
		if err := s.clean(ctx, s.index.shardKey(shard)); err != nil {
			return err
		}
	}

	if err := s.o.Janitor.ScanUsers(ctx, s.index.contacts, func(userIDs []string) error { return s.step(ctx, userIDs) }); err != nil {
		return err
	}

	interval := min(max(minInterval, periodicFactor*time.Since(began)), maxInterval)

	return s.index.endScan(ctx, epochs, time.Now().Add(interval))
}

// clean removes a shard's entries for users who no longer have a contact.
func (s *Scanner) clean(ctx context.Context, key string) error {
	for cursor := uint64(0); ; {
		round, cancel := context.WithTimeout(ctx, s.index.budget)
		pairs, next, err := redisx.ZScan(round, s.index.rdb, key, cursor, "", stepUsers)
		cancel()
		if err != nil {
			return redisx.Unavailable("scan the index of addresses", err)
		}

		var userIDs []string
		for pair := range slices.Chunk(pairs, 2) {
			userIDs = append(userIDs, pair[0])
		}

		addresses, err := s.index.addressesOf(ctx, userIDs)
		if err != nil {
			return err
		}

		var gone []string
		for i, address := range addresses {
			if address == "" {
				gone = append(gone, userIDs[i])
			}
		}

		if err := s.step(ctx, gone); err != nil || next == 0 {
			return err
		}

		cursor = next
		redisx.Sleep(ctx, s.o.Janitor.Pause())
	}
}

// step corrects the index entries of the given users, and then sleeps for as long as that took. So the scan slows down
// when Redis is busy.
func (s *Scanner) step(ctx context.Context, userIDs []string) error {
	if len(userIDs) == 0 {
		return nil
	}
	if err := s.o.Janitor.Yield(ctx); err != nil {
		return err
	}

	began := time.Now()
	if err := s.index.reconcile(ctx, userIDs); err != nil {
		return err
	}

	redisx.Sleep(ctx, time.Since(began))

	return nil
}
