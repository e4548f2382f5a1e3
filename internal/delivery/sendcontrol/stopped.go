package sendcontrol

import (
	"context"
	"crypto/rand"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// The repair after a restore stops messages without taking them out of their queues, groups and digests. It notes them
// among their users' keys, and the sender skips them when their turn comes. So that other messages need no lookup, the
// state has the newest notification that may be among them.

var stoppedFamily = keyschema.Declare(keyschema.Family{
	Name: "user:{id}:stopped1", Type: keyschema.Set, Ends: keyschema.WithLog,
	Doc:   "the channel and notification of each message that the [repair](backups.md#what-happens-to-pending-messages) after a restore has stopped",
	Shows: keyschema.Nothing("the export has the failures of these messages"),
})

// stoppedField is the field of the state's hash that holds State.stoppedUpTo.
const stoppedField = "stoppedUpTo"

// Stopped has the messages that repairs have stopped. A message is named by any text that is unique for its user.
type Stopped struct {
	Store *Store
	Keys  redisx.Keyspace
}

// Begin must be called before Add. upTo is at least the ID of each notification whose messages will be stopped.
func (s Stopped) Begin(ctx context.Context, upTo notify.ID) error {
	state, err := s.Store.Refresh(ctx)
	if err != nil {
		return err
	}

	err = s.Store.rdb.HSet(ctx, s.Store.key, stoppedField, int64(max(upTo, state.stoppedUpTo)), "version", rand.Text()).Err()

	return redisx.Wrap("stop messages", err)
}

// Add notes a message, for as long as the retention keeps its notification.
func (s Stopped) Add(ctx context.Context, userID, message string, retention time.Duration) error {
	key := stoppedFamily.Of(s.Keys, userID)

	_, err := redisx.Pipelined(ctx, s.Store.rdb, func(p redisx.Pipeline) error {
		p.SAdd(ctx, key, message)
		redisx.Renew(ctx, p, key, stoppedFamily.Lifetime(retention))

		return nil
	})

	return redisx.Wrap("stop a message", err)
}

// Has reports whether a message about the notification id was stopped.
func (s Stopped) Has(ctx context.Context, userID string, id notify.ID, message string) (bool, error) {
	state, err := s.Store.current(ctx)
	if err != nil || id > state.stoppedUpTo {
		return false, err
	}

	ctx, cancel := context.WithTimeout(ctx, s.Store.budget)
	defer cancel()

	stopped, err := s.Store.rdb.SIsMember(ctx, stoppedFamily.Of(s.Keys, userID), message).Result()

	return stopped, redisx.Wrap("look for a stopped message", err)
}
