package resources

import "herald/internal/redis/keyschema"

// sweepMargin is the extra lifetime of a user's list of resources. That list must outlive the user's entries in the
// resources' own lists, because the daily sweep needs it to find those entries.
const sweepMargin = 2 * keyschema.Day

var (
	ofUserFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:things", Type: keyschema.ZSet, Ends: keyschema.WithScores, Life: sweepMargin, OwnErase: true,
		Doc:   "the hashes of the [resources](resources.md) that list the user, for erasures",
		Shows: keyschema.Nothing("it is an index of hashes, and the notifications name their resources"),
	})
	membersFamily = keyschema.Declare(keyschema.Family{
		Name: "thing:{<hash of about>}:<hash of the workspace>", Type: keyschema.ZSet, Ends: keyschema.WithScores,
		Doc: "the users, and after a line feed the broadcasts, that may have a notification about a resource, by the latest time of it (ms)",
	})
	workspacesFamily = keyschema.Declare(keyschema.Family{
		Name: "thing:{<hash of about>}:workspaces", Type: keyschema.ZSet, Ends: keyschema.WithScores,
		Doc: "hashes of the workspaces that have a resource of this name, to notice a request that has forgotten its workspace",
	})
	removalFamily = keyschema.Declare(keyschema.Family{
		Name: "removal1:<hash of a request>", Type: keyschema.String, Ends: keyschema.AfterTime,
		Doc: "a removal without a workspace has succeeded, so repeating it needs no workspace either; a day",
	})
)
