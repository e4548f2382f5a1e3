package membership

import (
	"context"
	"time"

	"herald/internal/redis/redisx"
)

// MarkAllStopped records that every node has stopped cleanly. Use it on a copy of the data that no node is using.
// Otherwise, nodes that start on the copy would wait for heartbeats from the original deployment's nodes, and then
// report those nodes as dead.
func MarkAllStopped(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace) error {
	m := Membership{o: Options{Keys: keys}}
	heartbeats, err := rdb.HGetAll(ctx, m.nodesKey()).Result()
	if err != nil {
		return err
	}
	delete(heartbeats, signalField)

	// Mark the nodes as dead instead of deleting them. The next node to start then clears the presence of the users who
	// were connected to them.
	for name := range heartbeats {
		if err := rdb.HSet(ctx, m.nodesKey(), name, deadMark).Err(); err != nil {
			return err
		}
	}

	return rdb.Unlink(ctx, m.aboutKey()).Err()
}

// MayHaveStarted reports whether a node may have started after a time. Each start renews the life of the hash of nodes,
// so false is certain, and true is certain for the last day unless Redis fails.
func MayHaveStarted(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace, after time.Time) bool {
	left, err := rdb.PTTL(ctx, nodesFamily.Key(keys)).Result()

	return err != nil || time.Since(after) > nodesLife-left
}
