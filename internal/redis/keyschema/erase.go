package keyschema

import (
	"context"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Erase is the last step of erasing a user. It removes the user's keys, including the keys of features that this node
// has turned off. It fails with redisx.ErrUnavailable.
//
// It skips families with OwnErase, which their own package erases. It also skips the keys that expire with the user's
// notification log (see Family.FollowsLog). An earlier step removed those together with the log, so any that exist now
// belong to notifications that were published since.
func Erase(ctx context.Context, rdb redisx.Commands, space redisx.Keyspace, userID string) error {
	var keys []string
	for _, f := range OfUsers(func(f *Family) bool { return !f.OwnErase && !f.FollowsLog() }) {
		keys = append(keys, f.Of(space, userID))
	}

	// Use one command for each key. While a Cluster slot is migrating, Redis may reject a command with several keys.
	replies := make([]*redis.IntCmd, len(keys))
	redisx.PipelineEach(ctx, rdb, keys, func(p redisx.Pipeline, i int) { replies[i] = p.Unlink(ctx, keys[i]) })

	for _, reply := range replies {
		if err := reply.Err(); err != nil {
			return redisx.Unavailable("erase a user's keys", err)
		}
	}

	return nil
}
