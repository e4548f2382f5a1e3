package broker

import (
	"herald/internal/queue/delayed"
	"herald/internal/redis/family"
)

var (
	recordKey = family.Declare(family.Family{
		Name: "idempotency:<client>:<sha256 of the key>", Type: family.Hash, Ends: family.AfterTime,
		Doc: "a request's fingerprint and response, for `HERALD_IDEMPOTENCY_TTL`",
	})
	_ = family.Declare(family.Family{
		Name: "idempotency:<client>:<sha256 of the key>:{<number>}<hash>", Type: family.Hash, Ends: family.AfterTime,
		Doc: "on a Cluster: a user's part of the response",
	})
	searchedKey = family.Declare(family.Family{
		Name: "herald:searched1", Type: family.String, Ends: family.AtErasure, Housekeeping: true,
		Doc: "on a large Cluster: exists once a search has found no idempotency record of [a single server](cluster.md#2-copy-your-data)",
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: "fallback", Pending: family.Fallbacks,
		Doc: "[fallbacks](fallbacks.md)",
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: "fallback2", Pending: family.Fallbacks,
		Doc: "fallbacks of [groups](groups.md#send-one-email-or-push-notification-for-a-group) and digests",
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: "fallback3", Pending: family.Fallbacks,
		Doc: "fallbacks that name `mobile`",
	})
)
