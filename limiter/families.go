package limiter

import "herald/internal/redis/family"

var _ = family.Declare(family.Family{
	Name: "ratelimit:<scope>:<subject…>", Type: family.ZSet, Ends: family.AfterTime, Housekeeping: true,
	Doc: "a sliding window; on a Cluster, one member may list [reserved permits](scale.md#publishing-on-a-cluster)",
})
