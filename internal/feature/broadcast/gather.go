package broadcast

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
)

// GatherHold is for how long nothing leaves the common slot after Gather.
const GatherHold = 24 * time.Hour

// Gather moves all broadcasts back to the common slot, where release 0.8.0 looks for them, and returns how many there
// were. Nodes may run meanwhile. It fails with redisx.ErrUnavailable, and is safe to retry.
func (b *Broadcasts) Gather(ctx context.Context) (moved int, _ error) {
	if err := b.holdMoves(ctx); err != nil {
		return 0, err
	}

	// The later passes copy again, in case a shard has crashed meanwhile. A scan can miss a key whose slot is moving, so
	// the last one must find nothing.
	moved, err := b.eachSpread(ctx, b.copyBack)
	if moved > 0 && err == nil {
		redisx.Sleep(ctx, copySettles)
	}

	for left := 1; left > 0 && err == nil; {
		left, err = b.eachSpread(ctx, b.moveBack)
	}
	if err != nil {
		return 0, redisx.Unavailable("gather broadcasts", err)
	}

	return moved, nil
}

// eachSpread calls f for the broadcasts that have keys in their own slots, and returns about how many records it has
// found.
func (b *Broadcasts) eachSpread(ctx context.Context, f func(ctx context.Context, id string) error) (found int, _ error) {
	o := janitor.Options{Budget: b.o.Budget, Pause: scanPause}

	err := janitor.Scan(ctx, b.rdb, ownFamily.Key(b.o.Keys, "*", "*"), o, func(keys []string) error {
		ids, records := b.idsInOwnSlots(keys)
		if len(ids) == 0 {
			return nil
		}
		found += records

		if err := moveEach(ctx, ids, f); err != nil {
			return err
		}

		return b.listFinished(ctx, ids) // a node of 0.8.0 unlists those that it cannot find
	})

	return found, err
}

func (b *Broadcasts) holdMoves(ctx context.Context) error {
	within, cancel := b.budget(ctx)
	defer cancel()

	if err := redisx.Insist(within, b.rdb, redisx.SetAndRenew(within, b.rdb, b.gatheredKey(), 1, GatherHold)); err != nil {
		return redisx.Unavailable("gather broadcasts", err)
	}

	return b.broker.AwaitReplicas(ctx, Slot())
}

// idsInOwnSlots returns the broadcasts whose own places have a record or pages among some keys, and how many records
// that are.
func (b *Broadcasts) idsInOwnSlots(keys []string) (ids []string, records int) {
	for _, key := range keys {
		record, isPages := strings.CutSuffix(key, ":pages")
		id := record[strings.LastIndexByte(record, ':')+1:]
		if !ValidID(id) || record != b.own(id).record() {
			continue
		}

		ids = append(ids, id)
		if !isPages {
			records++
		}
	}

	slices.Sort(ids)

	return slices.Compact(ids), records
}

// copyBack copies a broadcast from its own slot to the common one.
func (b *Broadcasts) copyBack(ctx context.Context, id string) error {
	for {
		_, err := b.transfer(ctx, transfer{from: b.own(id), to: b.common(id), keepsRecord: true})
		if !errors.Is(err, errOvertaken) {
			return err
		}
	}
}

// moveBack is copyBack that then deletes the broadcast from its own slot.
func (b *Broadcasts) moveBack(ctx context.Context, id string) error {
	if err := b.copyBack(ctx, id); err != nil {
		return err
	}
	if err := b.broker.AwaitReplicas(ctx, Slot()); err != nil {
		return err
	}

	from := b.own(id)

	ctx, cancel := b.budget(ctx)
	defer cancel()

	return b.rdb.Del(ctx, from.record(), from.pages(), from.moving()).Err()
}
