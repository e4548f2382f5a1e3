package push

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// A browser keeps its endpoint when another user logs in. It then belongs to the user who subscribed last.
//
// Users are in different slots, so no script can move an endpoint. Instead all claims of an endpoint are
// ordered by (At, user). The owner's record keeps the greatest, and whoever meets another claim there removes
// the lesser of the two, unless that has been renewed since. Concurrent claims so leave exactly one.

// stamp returns the time of a new claim. It follows the owner's even if this node's clock is behind.
func (s *Sender) stamp(ctx context.Context, userID string, sub Subscription) int64 {
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	at, owner := parseOwner(s.rdb.Get(ctx, s.ownerKey(sub.ID())).Val()) // own reports a failure
	if owner != userID {
		at++
	}
	return max(at, time.Now().UnixMilli())
}

func parseOwner(record string) (at int64, userID string) {
	since, userID, _ := strings.Cut(record, " ")
	at, _ = strconv.ParseInt(since, 10, 64)
	return at, userID
}

// own claims a subscription's endpoint for a user, and removes the subscription that loses.
func (s *Sender) own(ctx context.Context, userID string, sub Subscription) error {
	redisCtx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	record, err := ownScript.Run(redisCtx, s.rdb, []string{s.ownerKey(sub.ID())}, userID, sub.At, s.o.Lifetime.Milliseconds()).Text()
	if err != nil {
		return redisx.Unavailable("push subscription", err)
	}
	at, loser := parseOwner(record)
	if loser == "" || loser == userID {
		return nil
	}
	winner := userID
	if !follows(sub.At, userID, at, loser) {
		winner, loser = loser, userID
	}
	list, err := s.find(ctx, loser, sub.ID())
	if len(list) == 0 || !follows(max(at, sub.At), winner, list[0].At, loser) {
		return err
	}
	return s.cede(ctx, loser, list)
}

// cede drops subscriptions that another user has taken, and records that without naming the new owner.
func (s *Sender) cede(ctx context.Context, userID string, list []Subscription) error {
	return s.dropEach(ctx, userID, list, func(sub Subscription) {
		s.o.History.Add(history.Event{What: history.Taken, UserID: userID, Why: s.name, Ref: sub.ID(), ID: notify.ID(sub.At)})
	})
}

// follows reports whether a claim is greater than another, as own.lua compares them.
func follows(at int64, userID string, otherAt int64, other string) bool {
	return at > otherAt || at == otherAt && userID > other
}

// disown removes the records of those endpoints that the user owns.
func (s *Sender) disown(ctx context.Context, userID string, ids []string) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	calls := make([]redisx.Call, len(ids))
	for i, id := range ids {
		calls[i] = redisx.Call{Keys: []string{s.ownerKey(id)}, Args: []any{userID}}
	}
	for _, reply := range redisx.RunEach(ctx, s.rdb, ownScript.Script, calls) {
		if err := reply.Err(); err != nil {
			return redisx.Unavailable("push subscription", err)
		}
	}
	return nil
}

// taken reports for each subscription whether another user has subscribed its endpoint since. own leaves
// such a subscription if it fails halfway, or if release 0.2.0 stored it. A record that cannot be read
// counts as none, so that a shard that is down stops no messages of other shards' users.
func (s *Sender) taken(ctx context.Context, userID string, list []Subscription) []bool {
	if len(list) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	keys, owners, taken := make([]string, len(list)), make([]*redis.StringCmd, len(list)), make([]bool, len(list))
	for i, sub := range list {
		keys[i] = s.ownerKey(sub.ID())
	}
	redisx.PipelineEach(ctx, s.rdb, keys, func(p redisx.Pipeline, i int) { owners[i] = p.Get(ctx, keys[i]) })
	for i, sub := range list {
		at, owner := parseOwner(owners[i].Val())
		taken[i] = owner != userID && follows(at, owner, sub.At, userID)
	}
	return taken
}
