package presence

import "herald/internal/redis/family"

var (
	usersFamily = family.Declare(family.Family{
		Name: "presence:<node…>", Type: family.Set, Ends: family.AfterTime, Housekeeping: true,
		Doc: "users who may be connected to the node",
	})
	reportedFamily = family.Declare(family.Family{
		Name: "user:{id}:reported", Type: family.String, Ends: family.AfterTime,
		Doc:   "with [webhooks](webhooks.md): odd if the user was reported online",
		Shows: family.Whole("presence", showReported),
	})
	reportingFamily = family.Declare(family.Family{
		Name: "user:{id}:reporting", Type: family.String, Ends: family.AfterTime,
		Doc:   "number of a presence event that is being queued",
		Shows: family.Nothing("it is a lock"),
	})
)

func showReported(fields map[string]string) (any, error) {
	return family.Item{"reportedOnline": family.Number(fields[""])%2 == 1}, nil
}
