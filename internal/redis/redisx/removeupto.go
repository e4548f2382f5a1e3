package redisx

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"
)

var removeUpToScript = lua.Script("sweep", "removeupto.lua")

// RemoveUpTo is like ZREM, but keeps each member whose score is above the given one. A writer that raises a member's
// score thus keeps it from being removed by somebody who has read it earlier.
func RemoveUpTo(ctx context.Context, rdb redis.Scripter, key, score string, members ...string) error {
	return removeUpToScript.Run(ctx, rdb, []string{key}, slices.Concat([]string{score}, members)).Err()
}
