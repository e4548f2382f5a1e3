package badges

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"herald/internal/delivery"
	"herald/internal/queue/delayed"
	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

var (
	planScript   = lua.Script("delayed", "plan.lua")
	hastenScript = lua.Script("delayed", "hasten.lua")
	claimScript  = lua.Script("delayed", "claim.lua")
	renewScript  = lua.Script("delayed", "renew.lua")
	settleScript = lua.Script("delayed", "settle.lua")
)

const (
	concurrent = 100                    // checks on one node; no more than one batch of Expo is ahead of a message
	pause      = 100 * time.Millisecond // between two polls of Redis
)

// dueKey: zset; escaped user → time of the next check, Unix ms, with a state as its fraction (queue.lua). "1" is the
// format's version. A user stays in it while a phone may show a badge.
func (b *Badges) dueKey(shard int) string {
	return dueFamily.Key(b.o.Keys, strconv.Itoa(shard))
}

func (b *Badges) userKey(userID string) string {
	key, _ := b.inboxes.BadgeField(userID)
	return key
}

// The replies of plan.lua.
const (
	unchanged = iota
	_
	added
)

// plan makes a user's check due soon. With fell it comes no sooner than a burst of marks may take.
func (b *Badges) plan(ctx context.Context, userID string, fell bool) error {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	shard := due.ShardOf(ctx, b.rdb, userID, b.userKey, b.dueKey)
	reply, err := planScript.Run(ctx, b.rdb, []string{b.dueKey(shard)}, b.o.gather.Milliseconds(), redisx.Escape(userID), redisx.Flag(fell)).Int()
	switch {
	case err != nil || reply == unchanged:
		return err
	case reply == added && delayed.While(b.userKey).Erased(ctx, b.rdb, userID, b.o.Budget):
		return b.Forget(ctx, userID)
	}
	b.planned(shard)
	return nil
}

// planned sees to it that a node makes a check that is due soon. While there are entries, all nodes poll.
func (b *Badges) planned(shard int) {
	if b.runner.Visit(shard, time.Now().Add(b.o.gather)); b.runner.Pending() == 0 || b.runner.Stopped() {
		b.runner.Look()
		b.o.Added()
	}
}

// Check makes the checks of users due soon, after a change that lowers their counts without visiting the inboxes.
// It skips those without a badge, and fails with redisx.ErrUnavailable.
func (b *Badges) Check(ctx context.Context, userIDs []string) error {
	byShard := map[int][]any{}
	for _, userID := range userIDs {
		for _, shard := range due.PossibleShards(b.rdb, userID) {
			byShard[shard] = append(byShard[shard], redisx.Escape(userID))
		}
	}

	err := due.ForEachShard(ctx, b.rdb, slices.Collect(maps.Keys(byShard)), b.dueKey, func(shard int) error {
		return b.hasten(ctx, shard, byShard[shard])
	})

	return redisx.Wrap("plan checks of badges", err)
}

func (b *Badges) hasten(ctx context.Context, shard int, users []any) error {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	defer b.planned(shard)

	args := append([]any{b.o.gather.Milliseconds()}, users...)
	return hastenScript.Run(ctx, b.rdb, []string{b.dueKey(shard)}, args...).Err()
}

// Forget removes a user's check. It fails with redisx.ErrUnavailable.
func (b *Badges) Forget(ctx context.Context, userID string) error {
	err := due.ForEachShard(ctx, b.rdb, due.PossibleShards(b.rdb, userID), b.dueKey, func(shard int) error {
		ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
		defer cancel()

		return b.rdb.ZRem(ctx, b.dueKey(shard), redisx.Escape(userID)).Err()
	})

	return redisx.Wrap("forget a badge", err)
}

// claim is a due.Claim.
func (b *Badges) claim(ctx context.Context, shard, most int) (jobs []due.Job, more bool, _ error) {
	if b.behind(ctx) {
		b.runner.Visit(shard, time.Now().Add(5*pause))
		return nil, false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()

	reply := claimScript.Run(ctx, b.rdb, []string{b.dueKey(shard)}, b.lease.Milliseconds(), most)
	leases, err := due.ParseLeases(reply.StringSlice())
	if err != nil {
		return nil, false, err
	}

	if !leases.Next.IsZero() {
		b.runner.Visit(shard, time.Now().Add(max(time.Until(leases.Next), pause)))
	}
	if len(leases.Members) > 0 { // a check that cannot be settled is due again when its lease ends
		b.runner.Visit(shard, time.Now().Add(b.lease))
	}

	for _, member := range leases.Members {
		jobs = append(jobs, &job{b: b, shard: shard, member: member})
	}
	return jobs, len(jobs) == most, nil
}

// behind reports whether messages are waiting for their turn. None can be sent from a queue that cannot be read.
func (b *Badges) behind(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()
	n, _ := delivery.InLine(ctx, b.rdb, b.o.Keys, b.o.Behind)
	return n > 0
}

// job is a check that this node has claimed. It is a due.Job with one step.
type job struct {
	b      *Badges
	shard  int
	member string

	checked bool
	next    time.Duration
}

func (j *job) Next(ctx context.Context) (more bool, _ error) {
	if j.checked {
		return false, j.settle(ctx, j.next)
	}
	return true, nil
}

func (j *job) Work(ctx context.Context) (err error) {
	userID, _ := redisx.Unescape(j.member) // a damaged one has no record
	j.next, err = j.b.check(ctx, userID)
	if j.checked = true; err != nil {
		j.b.warn(err)
		j.next = j.b.o.gather
	}
	return nil
}

func (j *job) Renew(ctx context.Context) {
	_ = j.run(ctx, renewScript, j.b.lease.Milliseconds(), j.member) // the next call tries again
}

func (j *job) Release(ctx context.Context) { j.b.warn(j.settle(ctx, 0)) }

// settle ends the claim. After a failure the check is repeated when the lease is over, which sends nothing twice.
func (j *job) settle(ctx context.Context, next time.Duration) error {
	after, soonest := "", j.b.o.gather // it may have been planned again meanwhile
	if next != never {
		after, soonest = strconv.FormatInt(next.Milliseconds(), 10), min(soonest, next)
	}
	defer j.b.runner.Visit(j.shard, time.Now().Add(soonest))
	return j.run(ctx, settleScript, j.b.o.gather.Milliseconds(), j.member, after)
}

func (j *job) run(ctx context.Context, script *redisx.Script, args ...any) error {
	ctx, cancel := j.b.budget(ctx)
	defer cancel()
	return script.Run(ctx, j.b.rdb, []string{j.b.dueKey(j.shard)}, args...).Err()
}
