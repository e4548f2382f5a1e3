package digests

import "herald/internal/redis/family"

var (
	windowsFamily = family.Declare(family.Family{
		Name: "user:{id}:windows", Type: family.Hash, Ends: family.AfterTime,
		Doc:   "pending [digests](digests.md): when they close, their groups and retries",
		Shows: family.Each("pendingDigests", showWindow),
	})
	membersFamily = family.Declare(family.Family{
		Name: "user:{id}:digested", Type: family.ZSet, Ends: family.AfterTime,
		Doc:   "each notification's window for each channel, by id",
		Shows: family.Each("digestItems", showMember),
	})
)
