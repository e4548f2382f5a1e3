package delivery

import (
	"context"
	"slices"

	"herald/internal/notify/via"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

var customNamesFamily = keyschema.Declare(keyschema.Family{
	Name: "channels1", Type: keyschema.Hash, Ends: keyschema.AtErasure, Housekeeping: true,
	Doc: "the names of all custom channels that a node has ever had, so that erasures also reach removed ones",
})

// UnknownChannels returns the names of the custom channels that were once configured on some node, but are not
// configured on this one. Erasing a user must cover them, because their queues and failure records may still contain
// user IDs. It fails with redisx.ErrUnavailable.
func UnknownChannels(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace) ([]string, error) {
	names, err := rdb.HKeys(ctx, customNamesFamily.Key(keys)).Result()
	if err != nil {
		return nil, redisx.Unavailable("list the custom channels", err)
	}

	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(via.Names(), name) }), nil
}
