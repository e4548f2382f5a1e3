package pubsub

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// SickShard is a part of a Redis Cluster that does not serve its users, or that this node does not
// hear.
type SickShard struct {
	Slots string `json:"slots"` // the hash slots of their keys: "0-5460", "0-99, 200-5460"
	Cause string `json:"cause"` // for people; it names no address
}

// SickShards returns what the last canary found on a Redis Cluster, nil if all is well. While
// some shards serve their users, Trouble returns nil: other nodes could serve no more.
func (b *Bus) SickShards() []SickShard {
	if list := b.sick.Load(); list != nil {
		return *list
	}
	return nil
}

// sickness returns why a shard does not serve its users here, "" if it does.
func (b *Bus) sickness(s *Server) string {
	if t := s.trouble.Load(); t != nil {
		return t.Cause
	}
	heard := time.Duration(s.heard.Load())
	if heard != 0 && b.sharded.on() && b.now()-heard > b.silentAfter()+b.o.CanaryEvery {
		return "this node receives nothing on its subscription there"
	}
	return ""
}

func (s *Server) isFull() bool {
	t := s.trouble.Load()
	return t != nil && t.full
}

// findSick records the shards that do not serve their users. Their slots come from one that has no trouble.
func (b *Bus) findSick(ctx context.Context, shards []*Server) {
	var list []SickShard
	var slots []redis.ClusterSlot
	served := false
	for _, s := range shards {
		cause := b.sickness(s)
		served = served || cause == "" || s.isFull()
		if cause == "" {
			continue
		}
		if slots == nil {
			slots = b.readSlots(ctx, shards)
		}
		list = append(list, SickShard{Slots: s.slots(slots), Cause: cause})
	}
	if served {
		b.served.Store(int64(b.now()))
	}
	slices.SortFunc(list, func(x, y SickShard) int { return strings.Compare(x.Slots, y.Slots) })
	b.sick.Store(&list)
}

func (b *Bus) readSlots(ctx context.Context, shards []*Server) []redis.ClusterSlot {
	for _, s := range shards {
		if s.trouble.Load() == nil || s.isFull() {
			ctx, cancel := b.budget(ctx)
			defer cancel()
			return s.rdb.ClusterSlots(ctx).Val()
		}
	}
	return []redis.ClusterSlot{}
}

// slots returns the ranges of the shard's slots, "unknown" if nothing tells them.
func (s *Server) slots(all []redis.ClusterSlot) string {
	var ranges []string
	for _, r := range all {
		if len(r.Nodes) > 0 && r.Nodes[0].Addr == redisx.NodeAddr(s.rdb) {
			ranges = append(ranges, fmt.Sprintf("%d-%d", r.Start, r.End))
		}
	}
	if len(ranges) == 0 {
		return "unknown"
	}
	return strings.Join(ranges, ", ")
}
