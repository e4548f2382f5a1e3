package things

import "herald/internal/redis/family"

// sweepMargin is how much longer a user's list lasts than its entries do in the things' lists. The daily sweep
// needs it to find those entries.
const sweepMargin = 2 * family.Day

var (
	ofUserFamily = family.Declare(family.Family{
		Name: "user:{id}:things", Type: family.ZSet, Ends: family.WithScores, Life: sweepMargin, OwnErase: true,
		Doc:   "the hashes of the [resources](resources.md) that list the user, for erasures",
		Shows: family.Nothing("it is an index of hashes, and the notifications name their resources"),
	})
	membersFamily = family.Declare(family.Family{
		Name: "thing:{<hash of about>}:<hash of the workspace>", Type: family.ZSet, Ends: family.WithScores,
		Doc: "the users, and after a line feed the broadcasts, that may have a notification about a resource, by the latest time of it (ms)",
	})
	workspacesFamily = family.Declare(family.Family{
		Name: "thing:{<hash of about>}:workspaces", Type: family.ZSet, Ends: family.WithScores,
		Doc: "hashes of the workspaces that have a resource of this name, for a warning",
	})
)
