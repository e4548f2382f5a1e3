package broker

import (
	"context"

	"herald/internal/redis/redisx"
)

// WaitsForReplicas reports whether Options.WaitReplicas is set.
func (b *Broker) WaitsForReplicas() bool { return b.o.WaitReplicas > 0 }

// AwaitReplicas returns when Options.WaitReplicas replicas have everything that any client has written
// before the call; on a Redis Cluster, everything in those slots. It fails with ErrUnconfirmed
// if they take longer than Options.WaitTimeout. Publish waits by itself.
func (b *Broker) AwaitReplicas(ctx context.Context, slots redisx.SlotRange) error {
	if !b.WaitsForReplicas() {
		return nil
	}
	return b.replicas.Await(ctx, slots)
}
