package presence

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// batchSize is how many users are written at once.
const batchSize = 500

// flush writes the stale counts in batches. Users that could not be written stay stale.
func (t *Tracker) flush(ctx context.Context) (failed error) {
	var left []string
	for users := t.take(); len(users) > 0; users = t.take() {
		missed, err := t.announce(ctx, users)
		if err != nil {
			failed = err
		}
		if left = append(left, missed...); len(missed) == len(users) {
			break // Redis is down
		}
	}
	for _, userID := range left {
		t.Changed(userID)
	}
	return failed
}

func (t *Tracker) take() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	users := make([]string, 0, min(len(t.changed), batchSize))
	for userID := range t.changed {
		if len(users) == batchSize {
			break
		}
		users = append(users, userID)
		delete(t.changed, userID)
	}
	return users
}

// announce writes the users' counts, and returns those that it could not write. It reads the
// counts after take removed the users from changed: a later change adds its user again.
//
// A user is in the node's set for as long as the node may have an entry, so that another node
// finds all entries if this one dies: the set comes first when a user comes, last when one goes.
func (t *Tracker) announce(ctx context.Context, users []string) (left []string, failed error) {
	ctx, cancel := context.WithTimeout(ctx, t.o.Budget)
	defer cancel()
	node := t.nodes.Name()
	counts := make([]int, len(users))
	var here, gone []any
	for i, userID := range users {
		if counts[i] = t.local.Connections(userID); counts[i] > 0 {
			here = append(here, userID)
		} else {
			gone = append(gone, userID)
		}
	}
	set := t.usersKey(node)
	var listing []redis.Cmder
	if len(here) > 0 {
		listing = []redis.Cmder{
			redis.NewIntCmd(ctx, append([]any{"sadd", set}, here...)...), redis.NewBoolCmd(ctx, "pexpire", set, t.o.Lifetime.Milliseconds()),
		}
	}
	for i, cmd := range t.write(ctx, node, users, counts, listing...) {
		err := cmd.Err()
		if err == nil && counts[i] > 0 {
			err = cmp.Or(listing[0].Err(), listing[1].Err())
		}
		if err != nil {
			left, failed = append(left, users[i]), err
		}
	}
	if len(gone) > 0 && failed == nil && t.o.Report == nil { // else after the report (unlist)
		_ = t.rdb.SRem(ctx, set, gone...).Err() // a user too many in the set is harmless
	}
	return left, failed
}

// write writes the users' entries after the commands in first. A single server keeps that order within
// one round trip.
func (t *Tracker) write(ctx context.Context, node string, users []string, counts []int, first ...redis.Cmder) []*redis.IntCmd {
	if len(first) > 0 && redisx.Clustered(t.rdb) {
		_, _ = redisx.Pipelined(ctx, t.rdb, func(p redisx.Pipeline) error { return p.BatchProcess(ctx, first...) })
		_ = redisx.Insist(ctx, t.rdb, first...)
		first = nil
	}
	until := " " + strconv.FormatInt(time.Now().Add(t.o.Lifetime).UnixMilli(), 10)
	keys, written := make([]string, len(users)), make([]*redis.IntCmd, len(users))
	for i, userID := range users {
		keys[i] = t.presenceKey(userID)
	}
	leases := make([][]redis.Cmder, len(users))
	redisx.PipelineEach(ctx, t.rdb, keys, func(p redisx.Pipeline, i int) {
		if i == 0 && len(first) > 0 {
			_ = p.BatchProcess(ctx, first...)
		}
		if counts[i] == 0 {
			written[i] = p.HDel(ctx, keys[i], node)
			return
		}
		written[i] = p.HSet(ctx, keys[i], node, strconv.Itoa(counts[i])+until)
		leases[i] = []redis.Cmder{written[i], p.PExpire(ctx, keys[i], t.o.Lifetime)}
	})
	_ = redisx.Insist(ctx, t.rdb, first...)
	_ = redisx.Insist(ctx, t.rdb, slices.Concat(leases...)...) // users connect to a full Redis too; each command has its own error
	return written
}
