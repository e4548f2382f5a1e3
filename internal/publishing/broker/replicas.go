package broker

import (
	"context"

	"herald/internal/redis/redisx"
)

// Replicas returns what decides whether this node's writes wait for replicas. With redisx.AutoReplicas, call its Run.
func (b *Broker) Replicas() *redisx.Replicas { return b.replicas }

// WaitsForReplicas reports whether writes may have to wait for replicas. That can change at any time.
func (b *Broker) WaitsForReplicas() bool { return b.replicas.Delay() > 0 }

// AwaitReplicas returns when the replicas have everything that any client has written
// before the call; on a Redis Cluster, everything in those slots. It fails with ErrUnconfirmed
// if they take longer than Options.WaitTimeout. Publish waits by itself.
func (b *Broker) AwaitReplicas(ctx context.Context, slots redisx.SlotRange) error {
	return b.replicas.Await(ctx, slots)
}
