// Package copymark marks a Redis Cluster as the target of an unfinished `gateway copy`, so that no gateway starts and
// serves incomplete data. The command sets and removes the mark, and each node checks for it at its start.
package copymark

import (
	"context"
	"errors"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

var markFamily = keyschema.Declare(keyschema.Family{
	Name: "herald:copying1:{name}", Type: keyschema.String, Ends: keyschema.WhenEmpty, Housekeeping: true,
	Doc: "the old server's nodes; exists on a Cluster until `gateway copy` has verified its result, and no gateway starts meanwhile",
})

// ErrUnfinished means that the Cluster has the mark.
var ErrUnfinished = errors.New("this Cluster holds an unfinished copy, so data may be missing")

// Advice tells the operator how to resolve ErrUnfinished.
const Advice = "let `gateway copy` finish, or run it again if it has failed"

// Keys returns the two Redis keys that each hold the mark. Their Cluster slots are far apart, so that they are usually
// on different servers, and a gateway can check the mark while one server is down.
func Keys(space redisx.Keyspace) []string {
	return []string{markFamily.Key(space, redisx.SlotTag(0)), markFamily.Key(space, redisx.SlotTag(redisx.Slots/2))}
}

// Is reports whether a key is a part of the mark.
func Is(key string) bool {
	f, _ := keyschema.Find(key)

	return f == markFamily
}

// Set writes the mark, and stores in it the names of the gateway nodes that have used the source Redis server. The copy
// includes those nodes' membership records. If the Cluster later has a record of any other node, that node must have
// run on the unfinished copy.
func Set(ctx context.Context, rdb redisx.Commands, space redisx.Keyspace, nodes []string) error {
	for _, key := range Keys(space) {
		if err := rdb.Set(ctx, key, strings.Join(nodes, " "), 0).Err(); err != nil {
			return err
		}
	}

	return nil
}

// Nodes returns the names that Set was given, or none if they cannot be read.
func Nodes(ctx context.Context, rdb redisx.Commands, space redisx.Keyspace) (nodes []string) {
	for _, key := range Keys(space) {
		nodes = append(nodes, strings.Fields(rdb.Get(ctx, key).Val())...)
	}

	return nodes
}

// Remove deletes the mark.
func Remove(ctx context.Context, rdb redisx.Commands, space redisx.Keyspace) error {
	for _, key := range Keys(space) {
		if err := rdb.Del(ctx, key).Err(); err != nil {
			return err
		}
	}

	return nil
}

// Check fails with ErrUnfinished if the mark is set, and with redisx.ErrUnavailable if neither of its keys can be read.
func Check(ctx context.Context, rdb redisx.Commands, space redisx.Keyspace) error {
	if !redisx.Clustered(rdb) {
		return nil
	}

	keys := Keys(space)
	found := make([]*redis.IntCmd, len(keys))
	redisx.PipelineEach(ctx, rdb, keys, func(p redisx.Pipeline, i int) { found[i] = p.Exists(ctx, keys[i]) })

	if found[0].Val() > 0 || found[1].Val() > 0 {
		return ErrUnfinished
	}
	if found[0].Err() != nil && found[1].Err() != nil {
		return redisx.Unavailable("check for an unfinished copy", found[0].Err())
	}

	return nil
}
