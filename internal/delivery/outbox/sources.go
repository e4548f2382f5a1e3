package outbox

import (
	"cmp"
	"context"
	"hash/fnv"
	"math/rand/v2"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

// Each item has a source (Item.Source), so that one party's flood cannot delay or displace another party's items. When
// a node has more due users than slots, the sources take turns in naming the next user. The turn goes to the user's
// whole queue, which keeps its order. When the outbox is full, the largest source loses its oldest items (drop.go).
//
// Both use an index of sources in each shard, which sources.lua describes. The items themselves do not store their
// source, so release 0.12.0 can send them.

const (
	// turnLength is how long a user's queue may keep its slot while several sources wait.
	turnLength = 100 * time.Millisecond

	// plainClaimEvery makes every tenth claim of a shard ignore the sources. Such a claim takes the intents, and the
	// users whom turns.lua has overlooked.
	plainClaimEvery = 10
)

// rotation is this node's place in one shard's round of sources. Only the goroutine that claims the shard uses it.
type rotation struct {
	claims     int
	lastSource string // its score in the index; "" before the first turn
	behind     bool   // the last claim got as many queues as it asked for, so more may be due
}

// competition caches whether the outbox has items of several sources.
type competition struct {
	checked atomic.Int64 // Unix ms
	several atomic.Bool
}

// sourceScore returns a source's score in the index. It is never 0, which stands for an unknown source.
func sourceScore(source string) string {
	h := fnv.New32a()
	_, _ = h.Write([]byte(source)) // never fails

	return strconv.FormatUint(uint64(h.Sum32())+1, 10)
}

// lease claims up to limit of a shard's due queues.
func (b *Outbox) lease(ctx context.Context, shard, limit int) (leases due.Leases, _ error) {
	r := &b.rotations[shard]
	r.claims++

	defer func() { r.behind = len(leases.Members) == limit }()

	length := b.o.Lease.Milliseconds()
	waiting := r.behind || b.runner.Contended()
	if !waiting || r.claims%plainClaimEvery == 0 {
		return due.ParseLeases(claimScript.Run(ctx, b.rdb, []string{b.dueKey(shard)}, length, limit).StringSlice())
	}

	r.lastSource = cmp.Or(r.lastSource, "-1")

	reply, err := b.runInShard(ctx, turnsScript, shard, length, limit, r.lastSource, rand.Int32()).StringSlice()
	if err == nil {
		r.lastSource, reply = reply[0], reply[1:]
	}

	return due.ParseLeases(reply, err)
}

// mustYield reports whether a claim has to give up its slot, although its queue has more items.
func (b *Outbox) mustYield(ctx context.Context, c *claim) bool {
	if c.steps%turnItems == 0 && b.runner.Full() {
		return true
	}

	// Yielding costs two calls to Redis, so a single source does it only rarely.
	return c.steps > 1 && time.Since(c.began) > turnLength && b.runner.Contended() && b.hasSeveralSources(ctx)
}

// hasSeveralSources reports whether the outbox has items of more than one source. It asks Redis at most once per
// turnLength, and leaves out the shards that do not respond.
func (b *Outbox) hasSeveralSources(ctx context.Context) bool {
	now := time.Now().UnixMilli()

	checked := b.competition.checked.Load()
	if now-checked < turnLength.Milliseconds() || !b.competition.checked.CompareAndSwap(checked, now) {
		return b.competition.several.Load()
	}

	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()

	keys := make([]string, 2*due.Shards)
	for i := range keys {
		keys[i] = b.sourcesKey(i / 2)
	}

	ends := make([]*redis.ZSliceCmd, len(keys))
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) {
		rank := -int64(i % 2) // the first member or the last
		ends[i] = p.ZRangeWithScores(ctx, keys[i], rank, rank)
	})

	sources := map[float64]bool{}
	for _, end := range ends {
		for _, z := range end.Val() {
			sources[z.Score] = true
		}
	}

	b.competition.several.Store(len(sources) > 1)

	return len(sources) > 1
}
