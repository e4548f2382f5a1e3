package broadcast

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Erase forgets which broadcasts a user has got, or was excepted from. The user's memberships must be gone, or
// a running job may add another. It fails with redisx.ErrUnavailable, and is safe to retry.
func (b *Broadcasts) Erase(ctx context.Context, userID string) error {
	within, cancel := b.budget(ctx)
	defer cancel()
	ids, err := b.rdb.ZRange(within, b.copiesKey(userID), 0, -1).Result()
	if err != nil && !foreign(err) {
		return redisx.Unavailable("erase broadcasts", err)
	}
	for some := range slices.Chunk(ids, 50) {
		for _, at := range b.places() {
			if err := b.leavePages(ctx, at, userID, some); err != nil {
				return redisx.Unavailable("erase broadcasts", err)
			}
		}
	}
	if err := b.leaveExcepts(ctx, userID); err != nil {
		return redisx.Unavailable("erase broadcasts", err)
	}
	ctx, cancel = b.budget(ctx)
	defer cancel()
	for _, key := range []string{b.copiesKey(userID), b.announcedKey(userID)} { // one by one, because the slot may be moving
		if err := b.rdb.Del(ctx, key).Err(); err != nil {
			return redisx.Unavailable("erase broadcasts", err)
		}
	}
	return b.unlistBadge(ctx, userID)
}

func (b *Broadcasts) leavePages(ctx context.Context, at func(id string) place, userID string, ids []string) error {
	if err := b.abortTransfers(ctx, at, ids); err != nil { // they may have read the user
		return err
	}

	ctx, cancel := b.budget(ctx)
	defer cancel()
	calls := make([]redisx.Call, len(ids))
	for i, id := range ids {
		calls[i] = redisx.Call{Keys: []string{at(id).pages()}, Args: []any{userID}}
	}
	for _, reply := range redisx.RunEach(ctx, b.rdb, eraseScript.Script, calls) {
		if err := reply.Err(); err != nil {
			return err
		}
	}
	return nil
}

// leaveExcepts removes a user from the except of all announcements and unfinished jobs.
func (b *Broadcasts) leaveExcepts(ctx context.Context, userID string) error {
	within, cancel := b.budget(ctx)
	defer cancel()
	ids, err := b.rdb.ZRange(within, b.exceptingKey(), 0, -1).Result()
	for some := range slices.Chunk(ids, 50) {
		for found := true; found && err == nil; { // again after a change, which another erasure may have overtaken
			found, err = b.leaveExceptsOf(ctx, userID, some)
		}
	}
	return err
}

func (b *Broadcasts) leaveExceptsOf(ctx context.Context, userID string, ids []string) (found bool, _ error) {
	within, cancel := b.budget(ctx)
	defer cancel()
	keys, audiences := make([]string, len(ids)), make([]*redis.StringCmd, len(ids))
	for i, id := range ids {
		keys[i] = b.jobKey(id)
	}
	redisx.PipelineEach(within, b.rdb, keys, func(p redisx.Pipeline, i int) { audiences[i] = p.HGet(within, keys[i], "audience") })
	var calls []redisx.Call
	announced := false
	for i, stored := range audiences {
		if err := stored.Err(); err != nil && !errors.Is(err, redis.Nil) {
			return false, err
		}
		var to notify.Audience
		if json.Unmarshal([]byte(stored.Val()), &to) == nil && to.Excludes(userID) {
			to.Except = without(to.Except, []string{userID})
			announced = announced || to.Everyone
			changed, _ := json.Marshal(to) // strings and a boolean cannot fail
			calls = append(calls, redisx.Call{Keys: keys[i : i+1], Args: []any{stored.Val(), changed}})
		}
	}
	for _, reply := range redisx.RunEach(within, b.rdb, exceptScript.Script, calls) {
		if err := reply.Err(); err != nil {
			return false, err
		}
	}
	if announced {
		b.changed(ctx, modeEveryone) // nodes keep those in memory
	}
	return len(calls) > 0, nil
}
