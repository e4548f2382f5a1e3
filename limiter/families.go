package limiter

import "herald/internal/redis/family"

var _ = family.Declare(family.Family{
	Name: "ratelimit:<scope>:<subject…>", Type: family.ZSet, Ends: family.AfterTime, Housekeeping: true,
	Doc: "a sliding window; on a Cluster, one member may list [reserved permits](reference/cluster-behavior.md#sending-notifications)",
})
