package api

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/box"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
)

// DataFiles returns the module that writes a marker key as the last step of erasing a user. The marker ends up in
// Redis's files in the --data directory, and shows that they must be compacted to remove the user's data. See
// box.ErasedFamily.
func DataFiles(rdb redisx.Commands, keys redisx.Keyspace, timeout time.Duration) module.Module {
	return module.Module{EraseStage: module.Erased, Erase: func(ctx context.Context, _ string) error {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()

		mark := redis.NewStringCmd(ctx, "set", box.ErasedFamily.Key(keys), "1", "ex", 60)
		pipe := redisx.NewPipeline(rdb)
		_ = pipe.Process(ctx, mark) // this only queues the command
		_, _ = pipe.Exec(ctx)       // Insist returns the command's error

		err := redisx.Insist(ctx, rdb, mark)

		return redisx.Wrap("mark an erasure", err)
	}}
}
