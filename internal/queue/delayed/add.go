package delayed

import (
	"context"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Addition is an entry to add.
type Addition struct {
	UserID string
	Text   string // one line
	Delay  time.Duration
	Lane   string // see Keys.In
}

// Add adds entries, in one round trip for each server. It returns an error for each, nil if the entry
// was added. An entry whose error is that Redis did not answer may have been added too.
func (k *Keys) Add(ctx context.Context, rdb redisx.Commands, list []Addition) []error {
	calls, errs := make([]redisx.Call, len(list)), make([]error, len(list))
	for i, a := range list {
		key, dueKey := k.In(a.Lane).Of(ctx, rdb, a.UserID, a.Delay)
		calls[i] = redisx.Call{Keys: []string{key, dueKey}, Args: []any{seconds(a.Delay), redisx.Escape(a.UserID) + " " + a.Text}}
	}
	var moving []int
	var alone []redisx.Call
	for i, answer := range redisx.RunEach(ctx, rdb, addScript.Script, calls) {
		if errs[i] = answer.Err(); redisx.Moving(errs[i]) {
			moving, alone = append(moving, i), append(alone, redisx.Call{Keys: calls[i].Keys[1:], Args: calls[i].Args})
		}
	}
	if len(alone) > 0 { // waiting for the slot has used up the time
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), DefaultBudget)
		defer cancel()
		for i, answer := range redisx.RunEach(ctx, rdb, addScript.Script, alone) {
			errs[moving[i]] = answer.Err()
		}
	}
	return errs
}

// Dated is an entry that is due at a time.
type Dated struct {
	UserID     string
	Added, Due int64  // by Redis's clock, Unix ms
	Text       string // one line; may be empty
	Move       bool   // if the entry exists, it gets this Due
	EvenIfFull bool   // a full Redis takes it too, because it only finishes work that is already stored
}

func (d Dated) entry() string {
	return strconv.FormatInt(d.Added, 10) + " " + redisx.Escape(d.UserID) + " " + d.Text
}

// AddDated is Add for such entries. Adding one again changes nothing, except with Move. They are not indexed,
// so remove them with ForgetDated.
func (k *Keys) AddDated(ctx context.Context, rdb redisx.Commands, list []Dated) []error {
	keys, cmds, errs := make([]string, len(list)), make([]*redis.IntCmd, len(list)), make([]error, len(list))
	for i, d := range list {
		_, keys[i] = k.Of(ctx, rdb, d.UserID, 0)
	}
	redisx.PipelineEach(ctx, rdb, keys, func(p redisx.Pipeline, i int) {
		cmds[i] = p.ZAddArgs(ctx, keys[i], redis.ZAddArgs{NX: !list[i].Move, Members: []redis.Z{{Score: float64(list[i].Due), Member: list[i].entry()}}})
	})
	for i, cmd := range cmds {
		errs[i] = cmd.Err()
	}
	return errs
}

// AddDated adds such an entry, and sees to it that a node handles it. It fails with redisx.ErrUnavailable.
func (q *Queue) AddDated(ctx context.Context, d Dated) error {
	within, cancel := context.WithTimeout(ctx, q.o.Budget)
	defer cancel()

	shard := q.keys.shardOf(within, q.rdb, d.UserID)
	if err := q.runIndexed(within, datedScript, shard, d.entry(), d.Due, redisx.Flag(d.Move), redisx.Flag(d.EvenIfFull)).Err(); err != nil {
		return redisx.Unavailable("add what is due", err)
	}
	if q.o.While.Erased(ctx, q.rdb, d.UserID, q.o.Budget) {
		return q.keys.ForgetDated(ctx, q.rdb, d.UserID, []Dated{d})
	}

	q.runner.Note(shard, time.UnixMilli(d.Due)) // it may be due before the next poll
	q.Notice()

	return nil
}

// ForgetDated removes entries of a user. It fails with redisx.ErrUnavailable.
func (k *Keys) ForgetDated(ctx context.Context, rdb redisx.Commands, userID string, list []Dated) error {
	entries := make([]string, len(list))
	for i, d := range list {
		entries[i] = d.entry()
	}

	err := k.forShardsOf(ctx, rdb, userID, func(shard int) error {
		_, err := k.remove(ctx, rdb, shard, entries)

		return err
	})

	return redisx.Wrap("forget what is due", err)
}

// remove removes entries from a due zset and its index, and returns how many were there.
func (k *Keys) remove(ctx context.Context, rdb redisx.Commands, shard int, entries []string) (int, error) {
	removed, err := rdb.ZRem(ctx, k.dueKey(shard), entries).Result()
	if removed == 0 {
		return 0, err
	}

	return int(removed), rdb.ZRem(ctx, k.indexKey(shard), indexMembers(entries)).Err()
}
