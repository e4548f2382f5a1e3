package redisx

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/redis/go-redis/v9"
)

// Shard returns the address of the primary that has a key of a Redis Cluster. It returns ""
// for a single server, and while the slots are unknown.
func Shard(ctx context.Context, rdb Commands, key string) string {
	c := clusterOf(rdb)
	if c == nil {
		return ""
	}
	primary, err := c.MasterForKey(ctx, key)
	if err != nil {
		return ""
	}
	return primary.Options().Addr
}

// Primary returns the client of the primary that has a key; of a single server, rdb. Use it for
// commands that must share a connection, such as WAIT. A key that has just moved to another
// primary is answered with MOVED. The caller must not close it.
func Primary(ctx context.Context, rdb Commands, key string) Commands {
	if c := clusterOf(rdb); c != nil {
		if primary, err := c.MasterForKey(ctx, key); err == nil {
			return primary
		}
	}
	return rdb
}

// Primaries returns a client of each primary of a Redis Cluster, sorted by address; of a single server, rdb. The
// caller must not close them.
func Primaries(ctx context.Context, rdb Commands) ([]Commands, error) {
	c := clusterOf(rdb)
	if c == nil {
		return []Commands{rdb}, nil
	}
	servers, err := primaries(ctx, c)
	if err != nil {
		return nil, fmt.Errorf("primaries of the cluster: %w", err)
	}
	return servers, nil
}

// primaries reads the cluster's topology. If no server answers before ctx ends, it uses the
// topology that the client knows.
func primaries(ctx context.Context, c *redis.ClusterClient) (list []Commands, _ error) {
	var mu sync.Mutex
	err := c.ForEachMaster(ctx, func(_ context.Context, server *redis.Client) error {
		mu.Lock()
		defer mu.Unlock()
		list = append(list, server)
		return nil
	})

	address := func(server Commands) string { return server.(*redis.Client).Options().Addr }
	slices.SortFunc(list, func(a, b Commands) int { return strings.Compare(address(a), address(b)) })

	return list, err
}

// EachShard calls f with the indexes of the keys that one shard has, at the same time for all
// shards, and returns when all calls have returned. With a single server it calls f once, with
// all indexes. A pipeline over several shards of a cluster may lose the answers of all because
// one does not answer; a pipeline within f does not.
func EachShard(ctx context.Context, rdb Commands, keys []string, f func(indexes []int)) {
	shards := map[string][]int{}
	for i, key := range keys {
		shard := Shard(ctx, rdb, key)
		shards[shard] = append(shards[shard], i)
	}
	var others sync.WaitGroup
	for shard, indexes := range shards {
		if delete(shards, shard); len(shards) == 0 { // the last one needs no goroutine
			f(indexes)
			break
		}
		others.Go(func() { f(indexes) })
	}
	others.Wait()
}

// PipelineEach lets queue add the commands for each key, and sends them in one pipeline for
// each shard. Each command has its own error. queue is called at the same time for keys of
// several shards.
func PipelineEach(ctx context.Context, rdb Commands, keys []string, queue func(p Pipeline, i int)) {
	EachShard(ctx, rdb, keys, func(indexes []int) {
		_, _ = Pipelined(ctx, rdb, func(p Pipeline) error {
			for _, i := range indexes {
				queue(p, i)
			}
			return nil
		})
	})
}

// Call is one run of a script. All its keys are in one slot.
type Call struct {
	Keys []string // at least one
	Args []any
}

// RunEach runs a script of NewScript for each call, in one pipeline for each shard. The answers are in
// order, and each has its own error.
func RunEach(ctx context.Context, rdb Commands, script *redis.Script, calls []Call) []*redis.Cmd {
	keys, answers := make([]string, len(calls)), make([]*redis.Cmd, len(calls))
	for i, c := range calls {
		keys[i], answers[i] = c.Keys[0], c.Command(ctx, script)
	}
	SendEach(ctx, rdb, keys, answers)
	return answers
}

// Command returns the command that runs a script of NewScript, for Send or SendEach.
func (c Call) Command(ctx context.Context, script *redis.Script) *redis.Cmd {
	return evalSha(ctx, script.Hash(), c.Keys, c.Args)
}

// SendEach is Send with one pipeline for each shard. keys has a key of each command.
func SendEach(ctx context.Context, rdb Commands, keys []string, cmds []*redis.Cmd) {
	EachShard(ctx, rdb, keys, func(indexes []int) {
		some := make([]*redis.Cmd, len(indexes))
		for n, i := range indexes {
			some[n] = cmds[i]
		}

		Send(ctx, rdb, some...)
	})
}
