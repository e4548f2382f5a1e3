package broker

import (
	"context"
	"crypto/sha256"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
)

// The values of Broker.inherited, which say whether the Cluster has inherited records (see inherited.go).
const (
	inheritedNone int32 = iota
	inheritedUnknown
	inheritedFound
)

const (
	searchStep = 1000 // keys per step

	// The pause after a failed search doubles with each failure, because a search is expensive: it scans all shards
	// that are up.
	firstSearchPause = 5 * time.Second
	maxSearchPause   = 5 * time.Minute

	// If a search finds no inherited records and took more than maxSearchSteps steps, a key in Redis marks it as done,
	// so that no gateway repeats it. A shorter search is cheap, so every gateway repeats it at startup. That way,
	// inherited records are found even if they were copied into the Cluster after an earlier search.
	maxSearchSteps = 20
)

// WatchInherited is for a Redis Cluster that may have begun as a copy of a single server. From this call on, the broker
// ignores Idempotency.Unique, so that it recognizes retries of requests from before the copy. The returned function
// searches for the idempotency records of those requests. Once all of them have expired, it makes the broker honor
// Unique again, and returns. It also returns when ctx ends. On a single server, WatchInherited does nothing.
func (b *Broker) WatchInherited() (run func(ctx context.Context)) {
	if b.Single() {
		return func(context.Context) {}
	}

	b.inherited.Store(inheritedUnknown)

	return func(ctx context.Context) {
		for pause := firstSearchPause; ctx.Err() == nil; {
			isOver, err := b.searchInherited(ctx)
			if isOver {
				break
			}
			if err != nil {
				b.o.Log.Debug("cannot search for the idempotency records of a single server", "error", err)
				redisx.Sleep(ctx, pause)
				pause = min(2*pause, maxSearchPause)
			}
		}

		if ctx.Err() == nil && b.inherited.Swap(inheritedNone) == inheritedFound {
			b.o.Log.Info("the idempotency records from before the move to the Cluster have expired")
		}
	}
}

// searchInherited scans the Cluster once. Whenever it finds inherited records, it sleeps until they expire. isOver is
// true if it found none. Otherwise another scan must follow: a retried request may have extended a record's lifetime,
// or a record may have moved to a shard that was already scanned.
func (b *Broker) searchInherited(ctx context.Context) (isOver bool, _ error) {
	within, cancel := b.budget(ctx)
	defer cancel()

	if b.rdb.Exists(within, searchedKey.Key(b.o.Keys)).Val() > 0 {
		return true, nil
	}

	steps := 0
	found := false
	pattern := recordKey.Key(b.o.Keys, "*", strings.Repeat("?", 2*sha256.Size))

	// Even if a shard is down, scan the others. One inherited record on a reachable shard is enough to know that the
	// Cluster began as a copy of a single server.
	err := janitor.ScanReachable(ctx, b.rdb, pattern, janitor.Options{Step: searchStep, Budget: b.o.Budget}, func(keys []string) error {
		steps++

		life, err := b.longestInherited(ctx, keys)
		if life <= 0 {
			return err
		}

		found = true
		if b.inherited.Swap(inheritedFound) != inheritedFound {
			b.o.Log.Info("the Cluster has idempotency records of a single server; until they expire, Idempotency-Unique saves no round trip")
		}

		redisx.Sleep(ctx, life)

		return ctx.Err()
	})
	if err != nil || found {
		return false, err
	}

	if steps > maxSearchSteps {
		within, cancel := b.budget(ctx)
		defer cancel()

		_ = b.rdb.Set(within, searchedKey.Key(b.o.Keys), "1", 0).Err() // on failure, the next node simply searches again
	}

	return true, nil
}

// longestInherited returns the longest remaining lifetime of any inherited record among keys, or 0 if there is none.
func (b *Broker) longestInherited(ctx context.Context, keys []string) (longest time.Duration, _ error) {
	if len(keys) == 0 {
		return 0, nil
	}

	ctx, cancel := b.budget(ctx)
	defer cancel()

	fields := make([]*redis.SliceCmd, len(keys))
	lives := make([]*redis.DurationCmd, len(keys))

	_, err := redisx.Pipelined(ctx, b.rdb, func(p redisx.Pipeline) error {
		for i, key := range keys {
			fields[i] = p.HMGet(ctx, key, answerField, broadcastField)
			lives[i] = p.PTTL(ctx, key)
		}
		return nil
	})
	if err != nil {
		return 0, err
	}

	for i := range keys {
		values := fields[i].Val()
		if values[0] == nil && values[1] == nil {
			continue
		}

		life := lives[i].Val()
		// The key lost its expiry when it was copied to the Cluster.
		if life == -1 {
			life = b.o.IdempotencyTTL
		}
		longest = max(longest, life)
	}

	return longest, nil
}
