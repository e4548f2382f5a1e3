package sessions

import "herald/internal/redis/keyschema"

var (
	sessionFamily = keyschema.Declare(keyschema.Family{
		Name: "session:<handle>", Type: keyschema.Hash, Ends: keyschema.AfterTime, Repaired: true,
		Doc: "one session",
	})
	indexFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:sessions", Type: keyschema.ZSet, Ends: keyschema.AfterTime, OwnErase: true, Repaired: true,
		Counted: keyschema.Noun{One: "user with sessions", Many: "users with sessions"},
		Doc:     "handles of the user's sessions by absolute expiry (ms)",
		Shows:   keyschema.ReadBy("sessions"),
	})
	revokedFamily = keyschema.Declare(keyschema.Family{
		Name: "revoked", Type: keyschema.ZSet, Ends: keyschema.AfterTime, Housekeeping: true, Repaired: true,
		Doc: "handles of sessions, and ids of users, revoked or erased in the last 20 minutes, by time (ms)",
	})
	signingFamily = keyschema.Declare(keyschema.Family{
		Name: "ticketkey:<hour since 1970>", Type: keyschema.String, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "key of [resume tickets](protocol.md#resume-tickets), in hex",
	})
)
