package pubsub

import "herald/internal/redis/keyschema"

var (
	canaryFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{<!node…>}:canary", Type: keyschema.String, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "a node's test write; 10 s",
	})
	burstFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:burst1", Type: keyschema.String, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "the node whose large announcements Redis is writing; 2 s",
	})
	agreementFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:announcing", Type: keyschema.Hash, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "on a Cluster: node → whether it subscribes to or uses SPUBLISH",
	})
)
