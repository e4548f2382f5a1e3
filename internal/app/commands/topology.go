package commands

import (
	"context"
	"errors"
	"strings"

	"herald/internal/redis/redisx"
)

var errOneShard = errors.New("REDIS_URL names one server of a Redis Cluster, which has only part of the data: begin it with redis+cluster://")

// checkWhole fails if rdb reaches only one shard of a Cluster. A server that does not say counts as whole.
func checkWhole(ctx context.Context, rdb redisx.Commands) error {
	if !redisx.Clustered(rdb) && strings.Contains(rdb.Info(ctx, "cluster").Val(), "cluster_enabled:1") {
		return errOneShard
	}

	return nil
}
