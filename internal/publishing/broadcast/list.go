package broadcast

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// maxFinished is how many finished broadcasts are listed.
const maxFinished = 10_000

// listBatch is how many records are read at once.
const listBatch = 101

// All returns up to most broadcasts that were accepted before the one with an id, or the newest ones if before is
// empty: unfinished, finished and live ones, newest first. next is the before of the following page, "" on the
// last. It fails with redisx.ErrUnavailable.
func (b *Broadcasts) All(ctx context.Context, before string, most int) (list []Status, next string, _ error) {
	within, cancel := b.budget(ctx)
	defer cancel()
	var open, live *redis.StringSliceCmd // read before the finished ones, so that a job which ends meanwhile is listed
	if _, err := redisx.Pipelined(within, b.rdb, func(p redisx.Pipeline) error {
		open, live = p.ZRange(within, b.openKey(), 0, -1), p.ZRange(within, b.liveKey(), 0, -1)
		return nil
	}); err != nil {
		return nil, "", redisx.Unavailable("list broadcasts", err)
	}
	list, err := b.newest(ctx, before, most+1, append(open.Val(), live.Val()...), func(*record) bool { return true })
	if len(list) > most {
		list, next = list[:most], list[most-1].ID
	}
	return list, next, err
}

// Finished returns the newest finished broadcasts, without those that Live returns. It fails with
// redisx.ErrUnavailable.
func (b *Broadcasts) Finished(ctx context.Context, most int) ([]Status, error) {
	return b.newest(ctx, "", most, nil, func(r *record) bool { return r.finished != 0 && !r.liveAt(b.now()) })
}

// Live returns the announcements that reach users now, newest first. It fails with redisx.ErrUnavailable.
func (b *Broadcasts) Live(ctx context.Context) ([]Status, error) {
	list := []Status{}
	if err := b.refresh(ctx); err != nil {
		return nil, err
	}
	for _, r := range slices.Backward(b.current()) {
		if !r.recalled {
			list = append(list, r.status())
		}
	}
	return list, nil
}

func (r *record) liveAt(now int64) bool {
	return r.mode == modeEveryone && !r.recalled && r.begun != 0 && r.begun+r.lasts > now
}

// newest returns up to most wanted broadcasts below the id before, from the finished ones and others.
func (b *Broadcasts) newest(ctx context.Context, before string, most int, others []string, wanted func(*record) bool) ([]Status, error) {
	b.adopt(ctx)
	list := []Status{}
	for batch := min(most, listBatch); len(list) < most; batch = listBatch {
		ids, err := b.idsBefore(ctx, before, batch, others)
		if err != nil {
			return nil, err
		}
		records, err := b.read(ctx, statusFields, ids...)
		if err != nil {
			return nil, err
		}
		for _, r := range records {
			if wanted(r) && len(list) < most {
				list = append(list, r.status())
			}
		}
		if b.unlistExpired(ctx, ids, records); len(ids) < batch {
			break
		}
		before = ids[len(ids)-1]
	}
	return list, nil
}

// idsBefore returns the highest n ids below before, of the finished broadcasts and others, highest first.
func (b *Broadcasts) idsBefore(ctx context.Context, before string, n int, others []string) ([]string, error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	bounds := redis.ZRangeBy{Min: "-", Max: "+", Count: int64(n)}
	if before != "" {
		bounds.Max = "(" + before
	}
	ids, err := b.rdb.ZRevRangeByLex(ctx, b.finishedKey(), &bounds).Result()
	if err != nil {
		return nil, redisx.Unavailable("list broadcasts", err)
	}
	for _, id := range others {
		if before == "" || id < before {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	slices.Reverse(ids)
	ids = slices.Compact(ids)
	return ids[:min(n, len(ids))], nil
}

// unlistExpired spares later listings the ids that have no record any more. If it fails, they try again.
func (b *Broadcasts) unlistExpired(ctx context.Context, ids []string, found []*record) {
	var expired []any
	for _, id := range ids {
		if !slices.ContainsFunc(found, func(r *record) bool { return r.id == id }) {
			expired = append(expired, id)
		}
	}
	if len(expired) > 0 {
		ctx, cancel := b.budget(ctx)
		defer cancel()
		b.rdb.ZRem(ctx, b.finishedKey(), expired...)
	}
}

// adoption is a node's one search for broadcasts that release 0.3.0 has finished, and therefore not listed.
type adoption struct {
	mu   sync.Mutex
	scan jobScan // guarded by mu
}

// adoptSteps is how many steps of the scan a listing takes.
const adoptSteps = 50

// adopt continues the search. It runs only for listings, so it costs nothing where nobody asks for one. If Redis
// fails, the next listing goes on.
func (b *Broadcasts) adopt(ctx context.Context) {
	a := &b.adoption
	ctx, cancel := b.budget(ctx) // before the lock, so that callers do not time out one after another
	defer cancel()
	a.mu.Lock()
	defer a.mu.Unlock()
	for range adoptSteps {
		if a.scan.isDone(ctx, b) || a.scan.step(ctx, b, func(ids []string) error { return b.listFinished(ctx, ids) }) != nil {
			return
		}
	}
}

// listFinished adds broadcasts to finishedKey. An unfinished one among them does no harm.
func (b *Broadcasts) listFinished(ctx context.Context, ids []string) error {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	members := make([]redis.Z, len(ids))
	for i, id := range ids {
		members[i].Member = id
	}
	_, err := redisx.Pipelined(ctx, b.rdb, func(p redisx.Pipeline) error {
		p.ZAdd(ctx, b.finishedKey(), members...)
		p.ZRemRangeByRank(ctx, b.finishedKey(), 0, -maxFinished-1)
		redisx.Renew(ctx, p, b.finishedKey(), b.retention()+time.Hour)
		return nil
	})
	return err
}
