package broker

import (
	"cmp"
	"context"
	"errors"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

var sweepScript = lua.Script("sweep", "sweep.lua")

// userKeys is a row of sweep.lua.
type userKeys struct {
	inbox.Keys
	userID string
}

// Value implements redisx.Named.
func (u userKeys) Value(name string) string { return u.Named(u.userID, name) }

// Swept counts what Sweep changed.
type Swept struct {
	Logs     int // removed: their newest notification is older than the retention
	Expiring int // lists of expiring ids removed: their log is gone
	Bounded  int // keys that had no expiry, and have one now
}

// Sweep removes the logs of users who got no notification for longer than the retention,
// trims the other logs to the retention and the length, and gives keys without an expiry
// one. Redis expires most logs; those left were stored
// under a longer retention, or lost their expiry. Each user is checked and changed in one
// step, so a log with a new entry stays. Call it from a nightly job with a few hundred users
// at a time. On a Redis Cluster it takes one round trip for each user, and goes on with the
// others if it fails for one.
func (b *Broker) Sweep(ctx context.Context, userIDs []string) (Swept, error) {
	var users []userKeys
	for _, id := range userIDs {
		if notify.ValidUserID(id) {
			users = append(users, userKeys{b.keys, id})
		}
	}
	if len(users) == 0 {
		return Swept{}, nil
	}
	if b.shards.Only() != nil {
		return b.sweep(ctx, users...)
	}
	var all Swept
	var errs error
	for _, user := range users { // a script can only use keys of one slot
		one, err := b.sweep(ctx, user)
		all = Swept{Logs: all.Logs + one.Logs, Expiring: all.Expiring + one.Expiring, Bounded: all.Bounded + one.Bounded}
		if err != nil && errs == nil {
			errs = err
		}
	}
	return all, errs
}

func (b *Broker) sweep(ctx context.Context, users ...userKeys) (Swept, error) {
	within, cancel := b.budget(ctx)
	defer cancel()
	n, err := redisx.Run(within, b.rdb, b.scripts.of(variant{script: sweepScript}), nil, users...).Int64Slice()
	if err == nil && len(n) < 3 {
		err = errors.New("unexpected reply")
	}
	if err != nil {
		return Swept{}, redisx.Unavailable("sweep", err)
	}

	for _, row := range n[3:] {
		err = cmp.Or(err, b.boxes.Trim(ctx, users[row-1].userID))
	}

	return Swept{Logs: int(n[0]), Expiring: int(n[1]), Bounded: int(n[2])}, err
}
