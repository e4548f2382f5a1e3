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

	pattern := ownFamily.Key(b.o.Keys, "*", "*")
	o := janitor.Options{Budget: b.o.Budget, Pause: scanPause}

	// A scan can miss a key whose slot is moving, so the last one must find nothing.
	for found := true; found; {
		found = false

		err := janitor.Scan(ctx, b.rdb, pattern, o, func(keys []string) error {
			ids, records := b.idsInOwnSlots(keys)
			found = found || len(ids) > 0

			if err := moveEach(ctx, ids, b.moveBack); err != nil {
				return err
			}
			moved += records

			return nil
		})
		if err != nil {
			return moved, redisx.Unavailable("gather broadcasts", err)
		}
	}

	return moved, nil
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

// moveBack moves a broadcast from its own slot to the common one.
func (b *Broadcasts) moveBack(ctx context.Context, id string) error {
	t := transfer{from: b.own(id), to: b.common(id), keepsRecord: true}

	_, err := b.transfer(ctx, t)
	for errors.Is(err, errOvertaken) {
		_, err = b.transfer(ctx, t)
	}
	if err != nil {
		return err
	}
	if err := b.awaitReplicasOf(ctx, t.to); err != nil {
		return err
	}

	ctx, cancel := b.budget(ctx)
	defer cancel()

	return b.rdb.Del(ctx, t.from.record(), t.from.pages(), t.from.moving()).Err()
}
