package delivery

import "herald/internal/redis/family"

var (
	_ = family.Declare(family.Family{
		Name: "delivery1:{<channel>}:items", Type: family.ZSet, Ends: family.WhenEmpty, Pending: family.Messages,
		Doc: "a channel's [queue](reference/queues.md), by urgency, source and age, or by the next attempt",
	})
	_ = family.Declare(family.Family{
		Name: "delivery1:{<channel>}:flows", Type: family.Hash, Ends: family.AfterTime, Housekeeping: true,
		Doc: "the workspaces and kinds of the sources in `items`, for `GET /sending`; safe to delete; 28 days",
	})
	_ = family.Declare(family.Family{
		Name: "delivery1:{<channel>}:index", Type: family.ZSet, Ends: family.WhenEmpty,
		Doc: "the members of `items` with a hash in place of the user id, for erasures; safe to delete",
	})
	_ = family.Declare(family.Family{
		Name: "delivery2:{<channel>}:items", Type: family.ZSet, Ends: family.WhenEmpty, Pending: family.Messages,
		Doc: "a channel's queue of resends",
	})
	_ = family.Declare(family.Family{
		Name: "delivery2:{<channel>}:index", Type: family.ZSet, Ends: family.WhenEmpty,
		Doc: "as `delivery1`, for resends",
	})
	servedFamily = family.Declare(family.Family{
		Name: "delivery1:{<channel>}:served", Type: family.String, Ends: family.AfterTime, Housekeeping: true,
		Doc: "exists while a node has the channel, and for 7 days afterwards; delete it after removing a channel",
	})
	troubleFamily = family.Declare(family.Family{
		Name: "<channel>:trouble", Type: family.String, Ends: family.AfterTime, Housekeeping: true,
		Doc: "what a node reports about the channel, with addresses masked; 20 minutes",
	})
	pausedAppFamily = family.Declare(family.Family{
		Name: "mobile1:paused:<app>", Type: family.String, Ends: family.AfterTime, Housekeeping: true,
		Doc: "why a node has paused an app; 20 minutes",
	})
)
