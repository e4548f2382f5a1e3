package broadcast

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"herald/internal/base/recent"
	"herald/internal/redis/redisx"
)

// On a Redis Cluster, finished broadcasts move out of the common slot, whose shard would otherwise fill up long before
// the others. Each job that ends is added to leavingKey, and any node can then move it. Broadcasts that an earlier
// release or a single server has stored are found by a scan.
//
// While a shard is down or full, the broadcasts that would move to it stay in the common slot.

const (
	// A node looks for finished broadcasts every spreadEvery while it works on jobs, and otherwise every spreadIdle.
	spreadEvery = time.Second
	spreadIdle  = 10 * time.Second

	moveLease       = 30 * time.Second // a move is tried again after this time
	movesPerClaim   = 256
	concurrentMoves = 16

	// shardPause is how long nothing is moved to a shard after a failure there.
	shardPause = 5 * time.Second

	scanPause = 2 * time.Millisecond
)

// spreader is one node's state for moving finished broadcasts. Only spreadFinished uses it.
type spreader struct {
	b       *Broadcasts
	scan    jobScan
	next    time.Time // when to look for finished broadcasts next, unless a job runs before then
	settles time.Time // when the most recently copied broadcast can be deleted from the common slot

	failing recent.Map[string, bool] // the shards that have failed recently
}

// spreadFinished moves finished broadcasts until ctx ends.
func (b *Broadcasts) spreadFinished(ctx context.Context) {
	s := &spreader{b: b}
	s.failing.Life = shardPause

	for !b.broker.Single() && redisx.Sleep(ctx, spreadEvery) {
		now := time.Now()
		if !b.stepped.Swap(false) && now.Before(s.next) {
			continue
		}

		if err := s.spread(ctx); err != nil {
			b.warn(ctx, spreadWarning, err)
		}

		s.next = now
		if now.After(s.settles) {
			s.next = now.Add(spreadIdle)
		}
	}
}

const spreadWarning = "finished broadcasts stay on one shard; trying again"

// spread moves finished broadcasts to their own slots. It first moves those that are due in leavingKey. It then
// continues scanning the common slot for broadcasts that are not in leavingKey, and moves those too.
func (s *spreader) spread(ctx context.Context) error {
	for {
		more, err := s.moveDue(ctx)
		if err != nil {
			return err
		}
		if more {
			continue
		}

		found, err := s.continueScan(ctx)
		if err != nil || !found {
			return err
		}
	}
}

// continueScan scans the common slot until it has found some broadcasts, and schedules their moves. It returns false at
// the end of the scan.
func (s *spreader) continueScan(ctx context.Context) (found bool, _ error) {
	for !s.scan.isDone(ctx, s.b) && !found && redisx.Sleep(ctx, scanPause) {
		err := s.scan.step(ctx, s.b, func(ids []string) error {
			found = true
			// Add the broadcasts to the list of finished broadcasts now. The method adopt also adds missing broadcasts
			// to that list, but it scans only the common slot, which these are about to leave. Ignore errors, so that a
			// full Redis does not stop the moves.
			_ = s.b.listFinished(ctx, ids)

			return s.b.planMoves(ctx, ids, 0, false)
		})
		if err != nil {
			return false, redisx.Unavailable("find finished broadcasts", err)
		}
	}

	return found, nil
}

// planMoves adds broadcasts to leavingKey, to be moved at the given time in Unix ms. With replace, it also changes the
// time of broadcasts that are already there. It works when Redis is full.
func (b *Broadcasts) planMoves(ctx context.Context, ids []string, at int64, replace bool) error {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	members := make([]redis.Z, len(ids))
	for i, id := range ids {
		members[i] = redis.Z{Score: float64(at), Member: id}
	}

	cmds, _ := redisx.Pipelined(ctx, b.rdb, func(p redisx.Pipeline) error { // Insist checks the errors below
		p.ZAddArgs(ctx, b.leavingKey(), redis.ZAddArgs{NX: !replace, Members: members})
		redisx.Renew(ctx, p, b.leavingKey(), b.retention()+time.Hour)
		return nil
	})
	err := redisx.Insist(ctx, b.rdb, cmds...)

	return redisx.Wrap("spread broadcasts", err)
}

// moveDue moves a batch of the due broadcasts in leavingKey, and reports whether more are due. A broadcast whose move
// fails keeps its lease, and is retried when that ends.
func (s *spreader) moveDue(ctx context.Context) (more bool, _ error) {
	b := s.b

	_, reply, err := b.eval(ctx, claimScript, []string{b.leavingKey()}, movesPerClaim, moveLease.Milliseconds())
	if err != nil {
		return false, err
	}
	ids := reply[1:]

	var mu sync.Mutex
	var copied []string // guarded by mu

	err = b.Yielding(ctx, func() error {
		return moveEach(ctx, ids, func(ctx context.Context, id string) error {
			isCopied, err := s.moveUnlessFailing(ctx, id)
			if isCopied {
				mu.Lock()
				defer mu.Unlock()

				copied = append(copied, id)
			}

			return err
		})
	})
	if err != nil {
		b.warn(ctx, spreadWarning, err)
	}

	if len(copied) > 0 {
		if err := b.planMoves(ctx, copied, b.now()+copySettles.Milliseconds(), true); err != nil {
			return false, err
		}
		s.settles = time.Now().Add(copySettles + spreadEvery)
	}

	return len(ids) == movesPerClaim, nil
}

// moveUnlessFailing calls moveOut, unless the destination shard has failed recently. So an unresponsive shard does not
// hold up the moves to the others.
func (s *spreader) moveUnlessFailing(ctx context.Context, id string) (copied bool, _ error) {
	shard := redisx.Shard(ctx, s.b.rdb, s.b.own(id).record())
	if _, isFailing := s.failing.Get(shard); isFailing {
		return false, nil
	}

	copied, err := s.b.moveOut(ctx, id)
	if errors.Is(err, errChangedDuringMove) {
		return false, nil
	}
	if err != nil && !redisx.Rejected(err) {
		s.failing.Set(shard, true)
	}

	return copied, err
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
