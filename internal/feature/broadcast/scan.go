package broadcast

import (
	"context"
	"strings"

	"herald/internal/redis/redisx"
)

// scanStep is how many keys a step of a jobScan looks at.
const scanStep = 1000

// jobScan finds the records in the common slot. It starts again when that slot has moved to another server.
type jobScan struct {
	server string // see redisx.Shard
	cursor uint64
	done   bool
}

// isDone reports whether there are no more steps. Call it before each.
func (s *jobScan) isDone(ctx context.Context, b *Broadcasts) bool {
	if server := redisx.Shard(ctx, b.rdb, b.dueKey()); server != s.server {
		*s = jobScan{server: server}
	}

	return s.done
}

// step passes the next ids to f, if there are any. After an error it can be repeated.
func (s *jobScan) step(ctx context.Context, b *Broadcasts, f func(ids []string) error) error {
	within, cancel := b.budget(ctx)
	defer cancel()

	pattern := b.jobKey(strings.Repeat("?", idLength))
	keys, cursor, err := redisx.Primary(within, b.rdb, b.dueKey()).Scan(within, s.cursor, pattern, scanStep).Result()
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
