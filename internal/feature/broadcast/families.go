package broadcast

import (
	"herald/internal/redis/family"
	"herald/internal/store/inbox"
)

var (
	jobFamily = family.Declare(family.Family{
		Name: "broadcast:{jobs}:<id>", Type: family.Hash, Ends: family.WithLog,
		Doc: "a [broadcast](topics.md) and its progress; `v` is 1",
	})
	_ = family.Declare(family.Family{
		Name: "broadcast:{jobs}:<id>:pages", Type: family.ZSet, Ends: family.WithLog,
		Doc: "who has a copy, up to 1,000 ids per member",
	})
	_ = family.Declare(family.Family{
		Name: "broadcast:{jobs}:<id>:badges1", Type: family.ZSet, Ends: family.AfterTime,
		Doc: "users whose badges may count an announcement; until it ends or is recalled",
	})
	_ = family.Declare(family.Family{
		Name: "broadcast:{jobs}:open", Type: family.ZSet, Ends: family.WhenEmpty, Pending: family.Broadcasts,
		Doc: "unfinished jobs by their order",
	})
	_ = family.Declare(family.Family{
		Name: "broadcast:{jobs}:due", Type: family.ZSet, Ends: family.WhenEmpty,
		Doc: "unfinished jobs by their next claim (ms)",
	})
	_ = family.Declare(family.Family{
		Name: "broadcast:{jobs}:lines", Type: family.ZSet, Ends: family.WhenEmpty,
		Doc: "topic, order and id of the jobs that have members left",
	})
	_ = family.Declare(family.Family{
		Name: "broadcast:{jobs}:live", Type: family.ZSet, Ends: family.AfterTime, Pending: family.Announcements,
		Doc: "broadcasts to everyone by their end (ms)",
	})
	_ = family.Declare(family.Family{
		Name: "broadcast:{jobs}:finished", Type: family.ZSet, Ends: family.WithLog,
		Doc: "the last 10,000 finished broadcasts, sorted by id",
	})
	_ = family.Declare(family.Family{
		Name: "broadcast:{jobs}:excepting", Type: family.ZSet, Ends: family.AfterTime,
		Doc: "broadcasts that have an `except`, by the expiry of their record (ms)",
	})
	_ = family.Declare(family.Family{
		Name: "broadcast:{jobs}:leaving", Type: family.ZSet, Ends: family.WithLog,
		Doc: "on a Cluster, finished broadcasts by when they may move to their own slot (ms)",
	})
	_ = family.Declare(family.Family{
		Name: "broadcast:{jobs}:gathered", Type: family.String, Ends: family.AfterTime,
		Doc: "keeps finished broadcasts in this slot, for a day after `gateway gather`",
	})
	ownFamily = family.Declare(family.Family{
		Name: "broadcast:{shard}:<id>", Type: family.Hash, Ends: family.WithLog,
		Doc: "on a Cluster, a finished broadcast; the tag is the last four digits of its id",
	})
	_ = family.Declare(family.Family{
		Name: "broadcast:{shard}:<id>:pages", Type: family.ZSet, Ends: family.WithLog,
		Doc: "who has a copy of that broadcast",
	})
	_ = family.Declare(family.Family{
		Name: "broadcast:{shard}:<id>:moving", Type: family.String, Ends: family.AfterTime,
		Doc: "the token of a broadcast's move to this slot; a minute",
	})
	announcedFamily = family.Declare(family.Family{
		Name: "user:{id}:announced", Type: family.ZSet, Ends: family.WithLog,
		Doc:   "broadcasts to everyone, by their copies' ids",
		Shows: family.Each("broadcasts", inbox.ShowCopy),
	})
)
