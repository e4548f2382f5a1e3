package redisinfo

import "herald/internal/redis/keyschema"

var (
	beatsFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:beats1:{<number>}", Type: keyschema.ZSet, Ends: keyschema.AtErasure, Housekeeping: true,
		Doc: "on each primary, the nodes by the running time (ms) of their last beat, which shows a loss of data and its length; above 1,000 nodes, those of the last 30 days",
	})
	setbackFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:setback1:{<number>}", Type: keyschema.Hash, Ends: keyschema.AtErasure, Housekeeping: true,
		Doc: "on each primary, the last loss of data that a node has handled, so that it pauses sending only once",
	})
	// Only earlier releases write this key.
	_ = keyschema.Declare(keyschema.Family{
		Name: "herald:pulse:{<number>}:<node…>", Type: keyschema.Hash, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "a node's counter on one primary, which Herald doesn't write; 30 days",
	})
)
