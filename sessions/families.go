package sessions

import "herald/internal/redis/family"

var (
	sessionFamily = family.Declare(family.Family{
		Name: "session:<handle>", Type: family.Hash, Ends: family.AfterTime,
		Doc: "one session",
	})
	indexFamily = family.Declare(family.Family{
		Name: "user:{id}:sessions", Type: family.ZSet, Ends: family.AfterTime, OwnErase: true,
		Counted: family.Noun{One: "user with sessions", Many: "users with sessions"},
		Doc:     "handles of the user's sessions by absolute expiry (ms)",
		Shows:   family.ReadBy("sessions"),
	})
	revokedFamily = family.Declare(family.Family{
		Name: "revoked", Type: family.ZSet, Ends: family.AfterTime, Housekeeping: true,
		Doc: "handles of sessions, and ids of users, revoked or erased in the last 20 minutes, by time (ms)",
	})
	signingFamily = family.Declare(family.Family{
		Name: "ticketkey:<hour since 1970>", Type: family.String, Ends: family.AfterTime, Housekeeping: true,
		Doc: "key of [resume tickets](protocol.md#resume-tickets), in hex",
	})
)
