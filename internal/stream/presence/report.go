package presence

import (
	"context"
	"errors"
	"sync"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

// reportedKey: string; how many changes of the user were reported: odd while the last one was
// that the user came online. Lives for Options.Lifetime after the last look.
func (t *Tracker) reportedKey(userID string) string { return reportedFamily.Of(t.o.Keys, userID) }

// reportingKey: string; the number of a report that has begun. Exists until it is in reportedKey, at most
// for Options.Lifetime.
func (t *Tracker) reportingKey(userID string) string { return reportingFamily.Of(t.o.Keys, userID) }

// reporters is how many users are looked at together.
const reporters = 16

// reports are the users whose change may have to be reported.
type reports struct {
	mu    sync.Mutex
	fresh map[string]struct{} // guarded by mu: changed since the last tick
	ripe  map[string]struct{} // guarded by mu: changed before
}

func (r *reports) add(userID string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fresh == nil {
		r.fresh = map[string]struct{}{}
	}
	r.fresh[userID] = struct{}{}
}

func (r *reports) has(userID string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, fresh := r.fresh[userID]
	_, ripe := r.ripe[userID]
	return fresh || ripe
}

// tick returns the users that changed before the last tick.
func (r *reports) tick() map[string]struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	ripe := r.ripe
	r.ripe, r.fresh = r.fresh, nil
	return ripe
}

// report looks at users some time after they have changed, until ctx ends. Then it leaves the
// others to the node that cleans up after this one.
func (t *Tracker) report(ctx context.Context) {
	tick := time.NewTicker(t.o.Settle)
	defer tick.Stop()
	for wakeup.Next(ctx, tick.C) {
		var looks sync.WaitGroup
		room := make(chan struct{}, reporters)
		for userID := range t.reports.tick() {
			room <- struct{}{}
			looks.Go(func() {
				defer func() { <-room }()
				if t.reportUser(ctx, userID) != nil || t.unlist(ctx, userID) != nil {
					t.reports.add(userID)
				}
			})
		}
		looks.Wait()
	}
}

// reportUser reports whether the user is online, if the last report said otherwise. Two nodes may
// do that at the same time, with the same number.
func (t *Tracker) reportUser(ctx context.Context, userID string) error {
	p, err := t.Get(ctx, userID)
	if err != nil {
		return err
	}
	reported, err := t.lastReported(ctx, userID, p.Connections > 0)
	if err != nil {
		return err
	}
	begun, err := numberOf(t.rdb.Get(ctx, t.reportingKey(userID)))
	if err != nil {
		return err
	}
	// A report that has begun may have arrived, so it is repeated even if it is no longer true, and then corrected.
	for online := p.Connections > 0; begun == reported+1 || online != (reported%2 == 1); reported++ {
		if err := t.reportChange(ctx, userID, reported+1); err != nil {
			return err
		}
	}
	return nil
}

// reportChange makes the nth report of a user.
func (t *Tracker) reportChange(ctx context.Context, userID string, n int) error {
	if err := t.rdb.Set(ctx, t.reportingKey(userID), n, t.o.Lifetime).Err(); err != nil {
		return err
	}
	if err := t.o.Report(ctx, userID, n%2 == 1, n); err != nil {
		return err
	}
	if err := t.rdb.Set(ctx, t.reportedKey(userID), n, t.o.Lifetime).Err(); err != nil {
		return err
	}
	return t.rdb.Del(ctx, t.reportingKey(userID)).Err()
}

// unlist takes a user who has gone out of this node's set. Until then another node reports the user if this
// one dies.
func (t *Tracker) unlist(ctx context.Context, userID string) error {
	settled := func() bool { return t.local.Connections(userID) == 0 && !t.stale(userID) && !t.reports.has(userID) }
	if !settled() {
		return nil
	}
	err := t.rdb.SRem(ctx, t.usersKey(t.nodes.Name()), userID).Err()
	if !settled() { // the user is back, and may have been listed before the removal
		t.Changed(userID)
	}
	return err
}

// list puts users into this node's set, whose members another node reports if this one dies.
func (t *Tracker) list(ctx context.Context, users []any) error {
	set := t.usersKey(t.nodes.Name())
	return redisx.Insist(ctx, t.rdb, t.rdb.SAdd(ctx, set, users...), t.rdb.PExpire(ctx, set, t.o.Lifetime))
}

// ForgetReports removes what was reported of a user. It fails with redisx.ErrUnavailable.
func (t *Tracker) ForgetReports(ctx context.Context, userID string) error {
	ctx, cancel := context.WithTimeout(ctx, t.o.Budget)
	defer cancel()
	err := errors.Join(t.rdb.Del(ctx, t.reportingKey(userID)).Err(), t.rdb.Del(ctx, t.reportedKey(userID)).Err())

	return redisx.Wrap("presence", err)
}

// leaveReports puts the users who are not reported into this node's set, whose members another
// node looks at.
func (t *Tracker) leaveReports(ctx context.Context) error {
	var users []any
	for range 2 {
		for userID := range t.reports.tick() {
			users = append(users, userID)
		}
	}
	if len(users) == 0 {
		return nil
	}
	return t.list(ctx, users)
}
