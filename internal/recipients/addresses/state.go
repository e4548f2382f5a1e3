package addresses

import (
	"context"
	"crypto/rand"
	"slices"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

// The index's state is a hash with these fields. Each Redis primary has its own copy of the hash, and the index is
// complete only if every copy says so. A primary that restarts empty therefore makes the index incomplete. For the same
// reason, Invalidate needs to reach only one copy, so it works while another primary is down.
const (
	epochField   = "epoch"   // a random value; a scan sets it at its start if it is missing, and Invalidate removes it
	scannedField = "scanned" // the epoch with which the last finished scan began
	dueField     = "due"     // when the next scan is due, in Unix ms
)

const stateLife = 2 * maxInterval

// state says whether the index needs a scan.
type state struct {
	scanned bool // a whole scan has run since the index was last invalidated
	due     bool // it is time for the periodic scan
}

// MarkIncomplete makes the index incomplete until the next scan. It never blocks. The Scanner later records the change
// in Redis, where the other nodes see it.
func (x *Index) MarkIncomplete() {
	x.invalidations.Add(1)
	x.wakeScanner()
}

// Invalidate is like MarkIncomplete, but tells the other nodes before it returns. It works when Redis is full.
func (x *Index) Invalidate(ctx context.Context) error {
	x.invalidations.Add(1)
	defer x.wakeScanner()

	return x.recordInvalidations(ctx)
}

func (x *Index) wakeScanner() { wakeup.Send(x.wake) }

func (x *Index) recordInvalidations(ctx context.Context) error {
	doubts := x.invalidations.Load()
	if doubts == x.recorded.Load() {
		return nil
	}

	keys := x.stateKeys(ctx)
	replies, err := x.send(ctx, len(keys), func(i int) *redis.Cmd { return redis.NewCmd(ctx, "hdel", keys[i], epochField) })
	if !slices.ContainsFunc(replies, func(reply *redis.Cmd) bool { return reply.Err() == nil }) {
		return err
	}

	x.recorded.Store(doubts) // concurrent calls can leave this count too low, which only costs another scan

	return nil
}

func (x *Index) stateKeys(ctx context.Context) (keys []string) {
	ctx, cancel := context.WithTimeout(ctx, x.budget)
	defer cancel()

	for _, tag := range redisx.ShardTags(ctx, x.rdb, redisx.AllSlots) {
		keys = append(keys, stateFamily.Key(x.keys, tag))
	}

	return keys
}

func (x *Index) state(ctx context.Context) (state, error) {
	result := state{scanned: x.invalidations.Load() == x.recorded.Load()}

	keys := x.stateKeys(ctx)
	replies, err := x.send(ctx, len(keys), func(i int) *redis.Cmd {
		return redis.NewCmd(ctx, "hmget", keys[i], epochField, scannedField, dueField)
	})
	if err != nil {
		return state{}, err
	}

	for _, reply := range replies {
		fields, _ := reply.Slice() // send has checked the reply
		text, _ := fields[2].(string)
		due, _ := strconv.ParseInt(text, 10, 64)

		result.scanned = result.scanned && fields[0] != nil && fields[0] == fields[1]
		result.due = result.due || time.Now().UnixMilli() >= due
	}

	return result, nil
}

// beginScan makes sure that each state key has an epoch, and returns the epochs by key.
func (x *Index) beginScan(ctx context.Context) (map[string]string, error) {
	epochs := map[string]string{}

	for _, key := range x.stateKeys(ctx) {
		var epoch *redis.StringCmd
		err := x.writeState(ctx, key, func(p redisx.Pipeline) {
			p.HSetNX(ctx, key, epochField, rand.Text())
			epoch = p.HGet(ctx, key, epochField)
		})
		if err != nil {
			return nil, err
		}

		epochs[key] = epoch.Val()
	}

	return epochs, nil
}

func (x *Index) endScan(ctx context.Context, epochs map[string]string, due time.Time) error {
	for key, epoch := range epochs {
		err := x.writeState(ctx, key, func(p redisx.Pipeline) { p.HSet(ctx, key, scannedField, epoch, dueField, due.UnixMilli()) })
		if err != nil {
			return err
		}
	}

	return nil
}

// writeState runs the commands that the function queue adds to a pipeline, and renews the state key's expiry. It works
// when Redis is full.
func (x *Index) writeState(ctx context.Context, key string, queue func(redisx.Pipeline)) error {
	ctx, cancel := context.WithTimeout(ctx, x.budget)
	defer cancel()

	p := redisx.NewPipeline(x.rdb)
	queue(p)
	redisx.Renew(ctx, p, key, stateLife)
	cmds, _ := p.Exec(ctx) // Insist returns the error

	err := redisx.Insist(ctx, x.rdb, cmds...)

	return redisx.Wrap("record a scan of the contacts", err)
}
