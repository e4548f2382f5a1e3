package retention

import "herald/internal/redis/family"

var (
	doneFamily = family.Declare(family.Family{
		Name: "herald:retention", Type: family.String, Ends: family.AfterTime, Housekeeping: true,
		Doc: "the retention (ms) that all notification histories have been extended to; 30 days",
	})
	cutoffFamily = family.Declare(family.Family{
		Name: "herald:retention:evicted", Type: family.ZSet, Ends: family.AfterTime, Housekeeping: true,
		Doc: "the time up to which `auto` has deleted history; 90 days",
	})
	pendingFamily = family.Declare(family.Family{
		Name: "herald:retention:pending1", Type: family.String, Ends: family.WhenEmpty, Housekeeping: true,
		Doc: "JSON: a [lower retention or length](data.md#change-the-retention-period) that has not deleted yet, and how long nodes have run with it (ms)",
	})
	allowanceFamily = family.Declare(family.Family{
		Name: "herald:retention:allowance1:<primary…>", Type: family.String, Ends: family.AfterTime, Housekeeping: true,
		Doc: "how many more notifications `auto` may delete on a server that hides its limit; a day",
	})
	limitsFamily = family.Declare(family.Family{
		Name: "herald:retention:limits", Type: family.String, Ends: family.AfterTime, Housekeeping: true,
		Doc: "the retention (ms) and length that all notification histories have been trimmed to; 30 days, renewed hourly",
	})
	recordFamily = family.Declare(family.Family{
		Name: "herald:retention:policy", Type: family.String, Ends: family.AtErasure, Housekeeping: true,
		Doc: "JSON: the [remembered](data.md#change-the-retention-period) retention and length, and when each was set",
	})
	recordCopyFamily = family.Declare(family.Family{
		Name: "herald:retention:policy:{shard}", Type: family.String, Ends: family.AtErasure, Housekeeping: true,
		Doc: "on a Cluster, a copy of the policy for when its shard is down",
	})
)
