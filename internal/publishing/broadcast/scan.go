package broadcast

import (
	"context"
	"strings"

	"herald/internal/redis/redisx"
)

// scanStep is how many keys one step of a jobScan examines.
const scanStep = 1000

// jobScan is a Redis SCAN for the broadcast records in the slot that all jobs share. It starts again if that slot moves
// to another server.
type jobScan struct {
	server string // the address of the Cluster primary that is being scanned; "" for a single server
	cursor uint64
	done   bool
}

// isDone reports whether the scan is complete. Call it before each step.
func (s *jobScan) isDone(ctx context.Context, b *Broadcasts) bool {
	if server := redisx.Shard(ctx, b.rdb, b.dueKey()); server != s.server {
		*s = jobScan{server: server}
	}

	return s.done
}

// step passes the next batch of IDs to f, if there are any. After an error, it is safe to repeat.
func (s *jobScan) step(ctx context.Context, b *Broadcasts, f func(ids []string) error) error {
	within, cancel := b.budget(ctx)
	defer cancel()

	pattern := b.jobKey(strings.Repeat("?", idLength))
	keys, cursor, err := redisx.Scan(within, redisx.Primary(within, b.rdb, b.dueKey()), s.cursor, pattern, scanStep)
	if err != nil {
		return err
	}

	ids := make([]string, len(keys))
	for i, key := range keys {
		ids[i] = key[len(key)-idLength:]
	}
	if len(ids) > 0 {
		if err := f(ids); err != nil {
			return err
		}
	}

	s.cursor, s.done = cursor, cursor == 0

	return nil
}
