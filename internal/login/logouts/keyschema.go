package logouts

import "herald/internal/redis/keyschema"

var (
	markFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:logout1", Type: keyschema.String, Ends: keyschema.AfterTime, Life: markLife, Repaired: true,
		OwnErase: true, // nothing erases it, because the user's old tokens would work again
		Doc:      "cutoff of the user's last logout (Unix s); kept by an erasure",
		Shows: keyschema.Whole("loggedOutAt", func(fields map[string]string) (any, error) {
			return keyschema.Time(keyschema.Number(fields[""]) * 1000), nil
		}),
	})
	recentFamily = keyschema.Declare(keyschema.Family{
		Name: "logouts1", Type: keyschema.ZSet, Ends: keyschema.AfterTime, Life: markLife, Repaired: true,
		Doc: "ids of the users who were logged out in the 20 minutes up to the last logout, by cutoff (Unix s); if it is missing, no token is looked up",
	})
)
