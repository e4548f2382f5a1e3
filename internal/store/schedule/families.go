package schedule

import "herald/internal/redis/family"

var (
	scheduledFamily = family.Declare(family.Family{
		Name: "user:{id}:scheduled", Type: family.Hash, Ends: family.WhenEmpty, OwnErase: true,
		Counted: family.Noun{One: "user's schedule", Many: "users' schedules"},
		Doc:     "scheduled id → a line of JSON, then the message",
		Shows:   family.Each("scheduled", showEntry),
	})
	recordsFamily = family.Declare(family.Family{
		Name: "user:{id}:records", Type: family.ZSet, Ends: family.AfterTime, OwnErase: true,
		Doc:   "idempotency records that name the user",
		Shows: family.Nothing("it is an index of idempotency records"),
	})
	dueFamily = family.Declare(family.Family{
		Name: "schedule:{shard}:due", Type: family.ZSet, Ends: family.WhenEmpty, Pending: family.Schedule,
		Doc: "scheduled ids of one shard by due time (ms)",
	})
	newerFamily = family.Declare(family.Family{
		Name: "schedule:{shard}:due2", Type: family.ZSet, Ends: family.WhenEmpty, Pending: family.Schedule,
		Doc: "as `due`, for scheduled notifications with [newer fields](reference/older-releases.md#queues-that-older-releases-dont-read)",
	})
	leaseFamily = family.Declare(family.Family{
		Name: "schedule:{shard}:lease", Type: family.String, Ends: family.AfterTime, Housekeeping: true,
		Doc: "the node that delivers the shard; 3 s",
	})
)
