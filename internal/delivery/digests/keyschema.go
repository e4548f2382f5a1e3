package digests

import "herald/internal/redis/keyschema"

var (
	windowsFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:windows", Type: keyschema.Hash, Ends: keyschema.AfterTime,
		Doc:   "pending [digests](digests.md): when they close, their groups and retries",
		Shows: keyschema.Each("pendingDigests", showWindow),
	})
	membersFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:digested", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc:   "each notification's window for each channel, by id",
		Shows: keyschema.Each("digestItems", showMember),
	})
)
