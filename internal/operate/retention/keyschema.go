package retention

import "herald/internal/redis/keyschema"

var (
	doneFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:retention", Type: keyschema.String, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "the retention (ms) that all notification histories have been extended to; 30 days",
	})
	cutoffFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:retention:evicted", Type: keyschema.ZSet, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "the time up to which `auto` has deleted history; 90 days",
	})
	pendingFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:retention:pending1", Type: keyschema.String, Ends: keyschema.WhenEmpty, Housekeeping: true,
		Doc: "JSON: a [lower retention or length](data.md#change-the-retention-period) that has not deleted yet, and how long nodes have run with it (ms)",
	})
	allowanceFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:retention:allowance1:<primary…>", Type: keyschema.String, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "how many more notifications `auto` may delete on a server that hides its limit; a day",
	})
	limitsFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:retention:limits", Type: keyschema.String, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "the retention (ms) and length that all notification histories have been trimmed to; 30 days, renewed hourly",
	})
	recordFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:retention:policy", Type: keyschema.String, Ends: keyschema.AtErasure, Housekeeping: true,
		Doc: "JSON: the [remembered](data.md#change-the-retention-period) retention and length, and when each was set",
	})
	recordCopyFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:retention:policy:{shard}", Type: keyschema.String, Ends: keyschema.AtErasure, Housekeeping: true,
		Doc: "on a Cluster, a copy of the policy for when its shard is down",
	})
)
