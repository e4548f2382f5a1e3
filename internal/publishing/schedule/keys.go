package schedule

import (
	"context"
	"strconv"

	"herald/internal/queue/due"
)

// The Redis keys of this package. A user's hash and a due zset are in different slots of a
// Redis Cluster, so no script has both.

// userKey: hash; id → packed entry, of all notifications scheduled for the user. Only
// entries in it are delivered; publishing and cancelling both remove them. Exists while
// it has entries. {…} is a hash tag: one user's keys share a slot.
func (s *Scheduler) userKey(userID string) string { return scheduledFamily.Of(s.o.Keys, userID) }

// recordsKey: zset; the keys of records that name the user (erase.go), by the time of their request, Unix
// ms. Lives an hour longer than the last one (Options.RecordLife).
func (s *Scheduler) recordsKey(userID string) string { return recordsFamily.Of(s.o.Keys, userID) }

// dueKey: zset; id → due time, Unix ms, of the original lane of the shard's users. An id is added
// before its entry, and removed after it. One without an entry is ignored. Exists while it has
// ids.
func (s *Scheduler) dueKey(shard int) string {
	return dueFamily.Key(s.o.Keys, strconv.Itoa(shard))
}

// newerKey: zset; as dueKey, for some entries that releases up to 0.12.0 have added (lane.go).
func (s *Scheduler) newerKey(shard int) string {
	return newerFamily.Key(s.o.Keys, strconv.Itoa(shard))
}

// dueKeys returns the due zsets of a shard, by lane.
func (s *Scheduler) dueKeys(shard int) [lanes]string {
	return [lanes]string{original: s.dueKey(shard), newer: s.newerKey(shard)}
}

// leaseKey: string; the name of the node that delivers the shard. Lives for
// Options.Lease.
func (s *Scheduler) leaseKey(shard int) string {
	return leaseFamily.Key(s.o.Keys, strconv.Itoa(shard))
}

// shardOf returns the shard of a user's entries.
func (s *Scheduler) shardOf(ctx context.Context, userID string) int {
	return due.ShardOf(ctx, s.rdb, userID, s.userKey, s.dueKey)
}
