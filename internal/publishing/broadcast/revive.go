package broadcast

import (
	"context"
	"time"

	"herald/internal/redis/redisx"
)

// An unfinished job can be missing from dueKey: Kvrocks may crash between a step's ZREM and ZADD, and release
// 0.3.0 lost jobs while their slot migrated. Nothing would claim such a job again, and all later ones of its
// topics would wait for it.

const (
	reviveEvery = 30 * time.Second
	// revived is how many begun and scheduled jobs are checked. A lost one is older than all that were not.
	revived = 16
)

// reviveJobs makes such jobs due again, at once and then regularly until ctx ends.
func (b *Broadcasts) reviveJobs(ctx context.Context) {
	for pause := time.Duration(0); redisx.Sleep(ctx, pause); {
		if pause = reviveEvery; b.revive(ctx) != nil { // the runner reports a Redis that is down
			pause = b.o.Lease
		}
	}
}

func (b *Broadcasts) revive(ctx context.Context) error {
	ids, err := b.oldest(ctx, revived)
	for _, id := range ids {
		verdict, _, err := b.eval(ctx, reviveScript, b.keysOf(id), id)
		if err != nil {
			return err
		}
		if verdict == "revived" {
			b.o.Log.Warn("a broadcast was stuck, and continues", "broadcast", id)
			b.wake(time.Now())
		}
	}
	return err
}
