package broker

import (
	"herald/internal/queue/delayed"
	"herald/internal/redis/keyschema"
)

var (
	recordKey = keyschema.Declare(keyschema.Family{
		Name: "idempotency:<client>:<sha256 of the key>", Type: keyschema.Hash, Ends: keyschema.AfterTime,
		Doc: "a request's fingerprint and response, for `HERALD_IDEMPOTENCY_TTL`",
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "idempotency:<client>:<sha256 of the key>:{<number>}<hash>", Type: keyschema.Hash, Ends: keyschema.AfterTime,
		Doc: "on a Cluster: a user's part of the response",
	})
	retriesKey = keyschema.Declare(keyschema.Family{
		Name: "retries1:{<number>}<hash>", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "generated idempotency keys of identical requests that [wait for a retry](publishing.md#retry-without-a-key); 10 minutes",
	})
	searchedKey = keyschema.Declare(keyschema.Family{
		Name: "herald:searched1", Type: keyschema.String, Ends: keyschema.AtErasure, Housekeeping: true,
		Doc: "on a large Cluster: exists once a search has found no idempotency record of [a single server](cluster.md#2-copy-your-data)",
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: "fallback", Pending: keyschema.Fallbacks,
		Doc: "[fallbacks](fallbacks.md)",
	})
	// The next two queues can also hold fallbacks that releases before 0.13.0 have queued.
	_ = delayed.Declare(delayed.Declaration{
		Queue: "fallback2", Pending: keyschema.Fallbacks,
		Doc: "the timers of digests by email, Web Push or webhook",
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: "fallback3", Pending: keyschema.Fallbacks,
		Doc: "the timers of digests on other channels",
	})
)
