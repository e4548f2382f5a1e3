package presence

import (
	"context"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

// sampleEvery is how many checks pass between two looks for lost entries.
const sampleEvery = 10

// check repairs the entries until ctx ends: those of dead nodes are removed, and those of this
// node written again if they were lost, or become old.
func (t *Tracker) check(ctx context.Context) {
	tick := time.NewTicker(t.o.Check)
	defer tick.Stop()
	name, written, missing := t.nodes.Name(), time.Now(), ""
	for n := 1; wakeup.Next(ctx, tick.C); n++ {
		lost := false
		if n%sampleEvery == 0 && !t.o.Alone {
			before := missing
			missing = t.missing(ctx, before)
			lost = missing != "" && missing == before
		}
		if now := t.nodes.Name(); now != name || lost || time.Since(written) > t.o.Lifetime/3 {
			name, written, missing = now, time.Now(), ""
			t.local.UserIDs(func(userID string) bool { t.Changed(userID); return true })
		}
		for _, node := range t.nodes.Leftovers() {
			if err := t.cleanUp(ctx, node); err != nil && ctx.Err() == nil {
				t.o.Log.Warn("cannot remove the users of a node that is gone, will retry", "node", node, "error", err)
			}
		}
	}
}

// missing looks for the entry of one user who is connected here, and returns the user if it is
// not there. Then Redis has lost data, or the entry is just being written. To exclude the last
// case, the caller passes the result as last the next time, and missing checks the same user again.
func (t *Tracker) missing(ctx context.Context, last string) string {
	ctx, cancel := context.WithTimeout(ctx, t.o.Budget)
	defer cancel()
	userID := last
	if userID == "" || t.local.Connections(userID) == 0 {
		t.local.UserIDs(func(id string) bool { userID = id; return false })
	}
	if userID == "" || t.stale(userID) {
		return ""
	}
	there, err := t.rdb.HExists(ctx, t.presenceKey(userID), t.nodes.Name()).Result()
	if err != nil || there || t.local.Connections(userID) == 0 {
		return ""
	}
	return userID
}

func (t *Tracker) stale(userID string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	_, ok := t.changed[userID]
	return ok
}

// cleanUp removes what a dead node has left, in steps that don't delay other commands.
func (t *Tracker) cleanUp(ctx context.Context, node string) error {
	if err := t.nodes.Condemn(ctx, node); err != nil {
		return err
	}
	began, users, set := time.Now(), 0, t.usersKey(node)
	for {
		some, err := t.some(ctx, set)
		if err != nil {
			return err
		}
		if len(some) == 0 {
			break
		}
		if err := t.forgetUsers(ctx, set, node, some); err != nil {
			return err
		}
		users += len(some)
	}
	t.o.Log.Info("removed the users of a node that is gone", "node", node, "users", users, "took", time.Since(began).Round(time.Millisecond))
	return t.nodes.Forget(ctx, node)
}

func (t *Tracker) some(ctx context.Context, set string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, t.o.Budget)
	defer cancel()
	users, err := t.rdb.SRandMemberN(ctx, set, batchSize).Result()
	if err != nil {
		return nil, redisx.Unavailable("presence", err)
	}
	return users, nil
}

func (t *Tracker) forgetUsers(ctx context.Context, set, node string, users []string) error {
	ctx, cancel := context.WithTimeout(ctx, t.o.Budget)
	defer cancel()
	var done []any
	var failed error
	for i, cmd := range t.write(ctx, node, users, make([]int, len(users))) {
		if err := cmd.Err(); err != nil {
			failed = err
			continue
		}
		done = append(done, users[i])
		if t.o.Report != nil {
			t.reports.add(users[i])
		}
	}
	if len(done) > 0 && t.o.Report != nil { // this node may die before the reports too
		if err := t.list(ctx, done); err != nil {
			return redisx.Unavailable("presence", err)
		}
	}
	if len(done) > 0 {
		if err := t.rdb.SRem(ctx, set, done...).Err(); err != nil {
			failed = err
		}
	}
	if failed != nil {
		return redisx.Unavailable("presence", failed)
	}
	return nil
}
