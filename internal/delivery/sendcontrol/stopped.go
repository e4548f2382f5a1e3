package sendcontrol

import (
	"context"
	"crypto/rand"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// The repair after a restore stops messages without taking them out of their queues, groups and digests. It adds each
// message to a set of its user, and the sender skips the message when its turn comes. The state has the highest
// notification ID that a repair may have stopped, so the messages of newer notifications need no lookup.

var stoppedFamily = keyschema.Declare(keyschema.Family{
	Name: "user:{id}:stopped1", Type: keyschema.Set, Ends: keyschema.WithLog,
	Doc:   "the channel and notification of each message that the [repair](backups.md#what-happens-to-pending-messages) after a restore has stopped",
	Shows: keyschema.Nothing("the export has the failures of these messages"),
})

// stoppedField is the field of the state's hash that holds State.stoppedUpTo.
const stoppedField = "stoppedUpTo"

// BeginStops must be called before Stop. upTo is at least the ID of each notification whose messages will be stopped.
func (s *Store) BeginStops(ctx context.Context, upTo notify.ID) error {
	state, err := s.Refresh(ctx)
	if err != nil {
		return err
	}

	err = s.rdb.HSet(ctx, s.key, stoppedField, int64(max(upTo, state.stoppedUpTo)), "version", rand.Text()).Err()

	return redisx.Wrap("stop messages", err)
}

// Stop notes a message for as long as the retention keeps its notification. message is any name that is unique for
// the user.
func (s *Store) Stop(ctx context.Context, userID, message string, retention time.Duration) error {
	key := stoppedFamily.Of(s.keys, userID)

	_, err := redisx.Pipelined(ctx, s.rdb, func(p redisx.Pipeline) error {
		p.SAdd(ctx, key, message)
		redisx.Renew(ctx, p, key, stoppedFamily.Lifetime(retention))

		return nil
	})

	return redisx.Wrap("stop a message", err)
}

// Stopped reports whether a message about the notification id was stopped.
func (s *Store) Stopped(ctx context.Context, userID string, id notify.ID, message string) (bool, error) {
	state, err := s.current(ctx)
	if err != nil || id > state.stoppedUpTo {
		return false, err
	}

	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	stopped, err := s.rdb.SIsMember(ctx, stoppedFamily.Of(s.keys, userID), message).Result()

	return stopped, redisx.Wrap("look for a stopped message", err)
}
