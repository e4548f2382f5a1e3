package redisx

import (
	"context"
	"net"
	"strconv"

	"github.com/redis/go-redis/v9"
)

// slotsOnly responds to CLUSTER SHARDS with the result of CLUSTER SLOTS. go-redis prefers the former, which existing
// ACLs do not allow. It also lists primaries without slots, such as a dead one after a failover, which would fail every
// scan. And go-redis would choose its port without TLS, because the Connector adds TLS itself.
type slotsOnly struct{}

// DialHook implements redis.Hook.
func (slotsOnly) DialHook(next redis.DialHook) redis.DialHook { return next }

// ProcessPipelineHook implements redis.Hook.
func (slotsOnly) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

// ProcessHook implements redis.Hook.
func (slotsOnly) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		shards, ok := cmd.(*redis.ClusterShardsCmd)
		if !ok {
			return next(ctx, cmd)
		}

		slots := redis.NewClusterSlotsCmd(ctx, "cluster", "slots")
		if err := next(ctx, slots); err != nil {
			return err
		}

		for _, slot := range slots.Val() {
			shards.SetVal(append(shards.Val(), shardOf(slot)))
		}

		return nil
	}
}

func shardOf(slot redis.ClusterSlot) redis.ClusterShard {
	shard := redis.ClusterShard{Slots: []redis.SlotRange{{Start: int64(slot.Start), End: int64(slot.End)}}}

	role := "master" // it comes first
	for _, node := range slot.Nodes {
		host, digits, _ := net.SplitHostPort(node.Addr) // go-redis has joined them
		port, _ := strconv.ParseInt(digits, 10, 64)

		shard.Nodes = append(shard.Nodes, redis.Node{ID: node.ID, Endpoint: host, Port: port, Role: role, Health: "online"})
		role = "replica"
	}

	return shard
}
