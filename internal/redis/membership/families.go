package membership

import "herald/internal/redis/family"

var (
	nodesFamily = family.Declare(family.Family{
		Name: "herald:nodes", Type: family.Hash, Ends: family.AfterTime, Housekeeping: true,
		Doc: "node → number of heartbeats, and above its 28 bits the connections for `HERALD_REBALANCE`; a day",
	})
	aboutFamily = family.Declare(family.Family{
		Name: "herald:about", Type: family.Hash, Ends: family.AfterTime, Housekeeping: true,
		Doc: "node → host, address, version, Redis format, fingerprints of shared settings, abilities such as `permits1:<limit>`, and when it died, as JSON; a day",
	})
)
