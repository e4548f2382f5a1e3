package due

import (
	"cmp"
	"context"
	"hash/fnv"

	"herald/internal/redis/redisx"
)

// ShardOf returns the shard for a user's entries, always the same one, which keeps them in order.
// userKey names one of the user's own keys, and key those of the shards. On a Redis Cluster the
// shard is one that is beside the user's keys, if there is any, so that a part of the cluster that
// is down delays only its own users. A cluster of up to seven primaries has one for each. Nodes
// need not agree: an entry counts in whichever shard it is.
func ShardOf(ctx context.Context, rdb redisx.Commands, userID string, userKey func(userID string) string, key func(shard int) string) int {
	if redisx.Clustered(rdb) {
		if beside := shardsBeside(ctx, rdb, userKey(userID), key); len(beside) > 0 {
			return beside[hash(userID)%uint32(len(beside))]
		}
	}
	return int(hash(userID) % Shards)
}

// PossibleShards returns the shards that ShardOf may ever have returned for a user. On a Redis Cluster
// that is all of them, because slots move.
func PossibleShards(rdb redisx.Commands, userID string) []int {
	if !redisx.Clustered(rdb) {
		return []int{int(hash(userID) % Shards)}
	}
	all := make([]int, Shards)
	for i := range all {
		all[i] = i
	}
	return all
}

// ForEachShard calls f for each of the shards, whose zsets key names. The primaries of a Redis Cluster are asked at
// the same time, each until its first error. It returns one of the errors.
func ForEachShard(ctx context.Context, rdb redisx.Commands, shards []int, key func(shard int) string, f func(shard int) error) error {
	keys := make([]string, len(shards))
	for i, shard := range shards {
		keys[i] = key(shard)
	}

	errs := make([]error, len(shards))
	redisx.EachShard(ctx, rdb, keys, func(indexes []int) {
		for _, i := range indexes {
			errs[i] = f(shards[i])
			if errs[i] != nil {
				return
			}
		}
	})

	return cmp.Or(errs...)
}

func hash(userID string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(userID)) // never fails
	return h.Sum32()
}

// shardsBeside returns the shards on the server that has userKey.
func shardsBeside(ctx context.Context, rdb redisx.Commands, userKey string, key func(shard int) string) (list []int) {
	primary := redisx.Shard(ctx, rdb, userKey)
	for i := range Shards {
		if primary != "" && redisx.Shard(ctx, rdb, key(i)) == primary {
			list = append(list, i)
		}
	}
	return list
}
