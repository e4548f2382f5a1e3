package presence

import "herald/internal/redis/keyschema"

var (
	usersFamily = keyschema.Declare(keyschema.Family{
		Name: "presence:<node…>", Type: keyschema.Set, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "users who may be connected to the node",
	})
	reportedFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:reported", Type: keyschema.String, Ends: keyschema.AfterTime,
		Doc:   "with [webhooks](webhooks.md): odd if the user was reported online",
		Shows: keyschema.Whole("presence", showReported),
	})
	reportingFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:reporting", Type: keyschema.String, Ends: keyschema.AfterTime,
		Doc:   "number of a presence event that is being queued",
		Shows: keyschema.Nothing("it is a lock"),
	})
)

func showReported(fields map[string]string) (any, error) {
	return keyschema.Item{"reportedOnline": keyschema.Number(fields[""])%2 == 1}, nil
}
