package schedule

import (
	"time"

	"herald/internal/notify"
	"herald/internal/redis/keyschema"
)

var (
	scheduledFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:scheduled", Type: keyschema.Hash, Ends: keyschema.WhenEmpty, OwnErase: true,
		Counted: keyschema.Noun{One: "user's schedule", Many: "users' schedules"},
		Doc:     "scheduled id → a line of JSON, then the message",
		Shows:   keyschema.Each("scheduled", showEntry),
	})
	keysFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:schedulekeys1", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Life:  notify.MaxAheadSeconds*time.Second + 7*keyschema.Day,
		Doc:   "scheduled ids, by a hash of their workspace and `scheduleKey`; until a week after the last one is due",
		Shows: keyschema.Nothing("it is an index of the scheduled notifications"),
	})
	recordsFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:records", Type: keyschema.ZSet, Ends: keyschema.AfterTime, OwnErase: true,
		Doc:   "idempotency records that name the user",
		Shows: keyschema.Nothing("it is an index of idempotency records"),
	})
	dueFamily = keyschema.Declare(keyschema.Family{
		Name: "schedule:{shard}:due", Type: keyschema.ZSet, Ends: keyschema.WhenEmpty, Pending: keyschema.Schedule,
		Doc: "scheduled ids of one shard by due time (ms)",
	})
	newerFamily = keyschema.Declare(keyschema.Family{
		Name: "schedule:{shard}:due2", Type: keyschema.ZSet, Ends: keyschema.WhenEmpty, Pending: keyschema.Schedule,
		Doc: "as `due`, but Herald adds no ids to it",
	})
	leaseFamily = keyschema.Declare(keyschema.Family{
		Name: "schedule:{shard}:lease", Type: keyschema.String, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "the node that delivers the shard; 3 s",
	})
)
