package schedule

import "context"

// The keys and shards of a Scheduler without a prefix, on a single server.
func userKey(userID string) string { return new(Scheduler).userKey(userID) }
func dueKey(shard int) string      { return new(Scheduler).dueKey(shard) }
func shardOf(userID string) int    { return new(Scheduler).shardOf(context.Background(), userID) }
