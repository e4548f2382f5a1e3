package broadcast

import (
	"herald/internal/inbox"
	"herald/internal/redis/keyschema"
)

var (
	jobFamily = keyschema.Declare(keyschema.Family{
		Name: "broadcast:{jobs}:<id>", Type: keyschema.Hash, Ends: keyschema.WithLog,
		Doc: "a [broadcast](topics.md) and its progress; `v` is 1",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "broadcast:{jobs}:<id>:pages", Type: keyschema.ZSet, Ends: keyschema.WithLog,
		Doc: "who has a copy, up to 1,000 ids per member",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "broadcast:{jobs}:<id>:badges1", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "users whose badges may count an announcement; until it ends or is recalled",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "broadcast:{jobs}:open", Type: keyschema.ZSet, Ends: keyschema.WhenEmpty, Pending: keyschema.Broadcasts,
		Doc: "unfinished jobs by their order",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "broadcast:{jobs}:due", Type: keyschema.ZSet, Ends: keyschema.WhenEmpty,
		Doc: "unfinished jobs by their next claim (ms)",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "broadcast:{jobs}:lines", Type: keyschema.ZSet, Ends: keyschema.WhenEmpty,
		Doc: "topic, order and id of the jobs that have members left",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "broadcast:{jobs}:live", Type: keyschema.ZSet, Ends: keyschema.AfterTime, Pending: keyschema.Announcements,
		Doc: "broadcasts to everyone by their end (ms)",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "broadcast:{jobs}:finished", Type: keyschema.ZSet, Ends: keyschema.WithLog,
		Doc: "the last 10,000 finished broadcasts, sorted by id",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "broadcast:{jobs}:excepting", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "broadcasts that have an `except`, by the expiry of their record (ms)",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "broadcast:{jobs}:leaving", Type: keyschema.ZSet, Ends: keyschema.WithLog,
		Doc: "on a Cluster, finished broadcasts by when they may move to their own slot (ms)",
	})
	ownFamily = keyschema.Declare(keyschema.Family{
		Name: "broadcast:{shard}:<id>", Type: keyschema.Hash, Ends: keyschema.WithLog,
		Doc: "on a Cluster, a finished broadcast; the tag is the last four digits of its id",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "broadcast:{shard}:<id>:pages", Type: keyschema.ZSet, Ends: keyschema.WithLog,
		Doc: "who has a copy of that broadcast",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "broadcast:{shard}:<id>:moving", Type: keyschema.String, Ends: keyschema.AfterTime,
		Doc: "the token of a broadcast's move to this slot; a minute",
	})
	announcedFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:announced", Type: keyschema.ZSet, Ends: keyschema.WithLog,
		Doc:   "broadcasts to everyone, by their copies' ids",
		Shows: keyschema.Each("broadcasts", inbox.ShowCopy),
	})
)
