package membership

import "herald/internal/redis/keyschema"

var (
	nodesFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:nodes", Type: keyschema.Hash, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "node → number of heartbeats, and above its 28 bits the connections for `HERALD_REBALANCE`; a day",
	})
	aboutFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:about", Type: keyschema.Hash, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "node → host, address, version, Redis format, fingerprints of shared settings, abilities such as `permits1:<limit>`, and when it died, as JSON; a day",
	})
)
