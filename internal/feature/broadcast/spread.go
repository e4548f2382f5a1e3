package broadcast

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"herald/internal/redis/redisx"
)

// On a Redis Cluster, finished broadcasts leave the common slot, whose shard would otherwise fill up long before the
// others. Each job that ends is noted in leavingKey, from which any node moves it. What earlier releases or a single
// server have stored is found by a scan.
//
// Release 0.8.0 looks only in the common slot, so nothing moves while one of its nodes runs, and Gather undoes it.
// While a shard is down or full, the broadcasts that belong there stay where they are.

// SpreadAbility is that of a node which finds a broadcast outside the common slot.
const SpreadAbility = "spread1"

const (
	// A node looks for finished broadcasts every spreadEvery while it works on jobs, and otherwise every spreadIdle.
	spreadEvery = time.Second
	spreadIdle  = 10 * time.Second

	moveLease       = 30 * time.Second // after which a move is tried again
	movesPerClaim   = 256
	concurrentMoves = 16

	scanPause = 2 * time.Millisecond
)

// spreader is a node's part in that. It is owned by spreadFinished.
type spreader struct {
	b       *Broadcasts
	scan    jobScan
	allowed bool // at the last check
}

// spreadFinished moves finished broadcasts until ctx ends.
func (b *Broadcasts) spreadFinished(ctx context.Context) {
	s := spreader{b: b}

	var last time.Time
	for !b.broker.Single() && redisx.Sleep(ctx, spreadEvery) {
		if !b.stepped.Swap(false) && time.Since(last) < spreadIdle {
			continue
		}
		last = time.Now()

		if err := s.spread(ctx); err != nil {
			b.warn(ctx, "finished broadcasts stay on one shard; trying again", err)
		}
	}
}

// spread moves what is due, and what the rest of the scan finds.
func (s *spreader) spread(ctx context.Context) error {
	for {
		if err := s.checkAllowed(ctx); err != nil || !s.allowed {
			return err
		}

		more, err := s.b.moveDue(ctx)
		if err != nil {
			return err
		}
		if more {
			continue
		}

		found, err := s.scanOn(ctx)
		if err != nil || !found {
			return err
		}
	}
}

// checkAllowed sets allowed. Broadcasts that end while it is false may not be noted, so the scan starts again.
func (s *spreader) checkAllowed(ctx context.Context) error {
	b := s.b

	within, cancel := b.budget(ctx)
	defer cancel()

	gathered, err := b.rdb.Exists(within, b.gatheredKey()).Result()
	if err != nil {
		return redisx.Unavailable("spread broadcasts", err)
	}

	updated, err := b.nodes.CheckAllHave(ctx, SpreadAbility)
	if err != nil {
		return err
	}
	if s.allowed && !updated && gathered == 0 {
		b.o.Log.Warn("a node of an older release has started, and cannot find, edit or recall finished broadcasts: " +
			`stop it, or run "gateway gather" with this release`)
	}

	s.allowed = updated && gathered == 0
	if !s.allowed {
		s.scan = jobScan{}
	}

	return nil
}

// scanOn continues the scan until it has found some broadcasts, and plans their moves. It reports false at its end.
func (s *spreader) scanOn(ctx context.Context) (found bool, _ error) {
	for !s.scan.isDone(ctx, s.b) && !found && redisx.Sleep(ctx, scanPause) {
		err := s.scan.step(ctx, s.b, func(ids []string) error {
			found = true
			_ = s.b.listFinished(ctx, ids) // adopt will not find them later; a full Redis must not stop the moves

			return s.b.planMoves(ctx, ids, 0)
		})
		if err != nil {
			return false, redisx.Unavailable("find finished broadcasts", err)
		}
	}

	return found, nil
}

// planMoves adds broadcasts to leavingKey, from a time in Unix ms. It works in a full Redis.
func (b *Broadcasts) planMoves(ctx context.Context, ids []string, at int64) error {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	members := make([]redis.Z, len(ids))
	for i, id := range ids {
		members[i] = redis.Z{Score: float64(at), Member: id}
	}

	if err := redisx.Insist(ctx, b.rdb, b.rdb.ZAddNX(ctx, b.leavingKey(), members...)); err != nil {
		return redisx.Unavailable("spread broadcasts", err)
	}

	return nil
}

// moveDue moves some broadcasts of leavingKey, and reports whether more are due. One that fails holds up no other.
func (b *Broadcasts) moveDue(ctx context.Context) (more bool, _ error) {
	_, reply, err := b.eval(ctx, claimScript, []string{b.leavingKey()}, movesPerClaim, moveLease.Milliseconds())
	if err != nil {
		return false, err
	}

	ids := reply[1:]
	err = b.Yielding(ctx, func() error { return moveEach(ctx, ids, b.moveOut) })
	if err != nil && !errors.Is(err, errOvertaken) {
		b.warn(ctx, "finished broadcasts stay on one shard; trying again", err)
	}

	return len(ids) == movesPerClaim, nil
}

// moveEach calls move for all ids, and returns the first error.
func moveEach(ctx context.Context, ids []string, move func(ctx context.Context, id string) error) error {
	var all errgroup.Group
	all.SetLimit(concurrentMoves)

	for _, id := range ids {
		all.Go(func() error {
			if err := move(ctx, id); err != nil {
				return fmt.Errorf("broadcast %s: %w", id, err)
			}

			return nil
		})
	}

	return all.Wait()
}
