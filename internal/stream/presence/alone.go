package presence

import (
	"context"
	"errors"

	"github.com/redis/go-redis/v9"
)

// With Options.Alone (a single node), no connection counts are written to Redis. Only presence reports, which announce
// that a user came online or went offline, need state that outlives the process. A user who was reported online is kept
// in this node's Redis set of users (usersKey). After a crash, the node that replaces this one reads that set, and
// reports those users as offline.

// lastReported returns the sequence number of the user's last presence report, or 0 if there is none. It also keeps the
// Redis key that holds the number from expiring.
func (t *Tracker) lastReported(ctx context.Context, userID string, online bool) (int, error) {
	if t.o.Alone {
		due, err := t.renewalDue(ctx, userID, online)
		if err != nil {
			return 0, err
		}
		if !due {
			return numberOf(t.rdb.Get(ctx, t.reportedKey(userID)))
		}
	}

	return numberOf(t.rdb.GetEx(ctx, t.reportedKey(userID), t.o.Lifetime))
}

// renewalDue reports whether the key with the number of the user's last presence report needs its expiry renewed. If
// the user is online, it also adds the user to this node's set of users. It writes nothing if the user is already in
// that set and no renewal is due.
func (t *Tracker) renewalDue(ctx context.Context, userID string, online bool) (bool, error) {
	left, err := t.rdb.PTTL(ctx, t.reportedKey(userID)).Result()
	if err != nil {
		return false, err
	}

	// Tracker.check causes another call for each connected user after a third of Options.Lifetime. A key that is not
	// renewed now has at least 5/6 of that lifetime left, so it lasts until that call.
	due := left < t.o.Lifetime*5/6
	if !online {
		return due, nil
	}

	listed, err := t.rdb.SIsMember(ctx, t.usersKey(t.nodes.Name()), userID).Result()
	if err == nil && (due || !listed) {
		err = t.list(ctx, []any{userID})
	}

	return due, err
}

// numberOf returns a command's integer reply, or 0 if the key does not exist.
func numberOf(cmd *redis.StringCmd) (int, error) {
	n, err := cmd.Int()
	if errors.Is(err, redis.Nil) {
		return 0, nil
	}

	return n, err
}
