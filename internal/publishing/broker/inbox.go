package broker

import (
	"context"

	"herald/internal/inbox"
	"herald/internal/redis/redisx"
)

func (o Options) forInbox() inbox.Options {
	return inbox.Options{
		LogLength: o.LogLength, LogRetention: o.LogRetention, Budget: o.Budget, States: o.States, Log: o.Log, Keys: o.Keys,
		ReadEvents: o.ReadEvents, ExpiryEvents: o.ExpiryEvents, ActionEvents: o.ActionEvents, Turn: o.Turn, ExpiryPlanned: o.ExpiryPlanned,
		BelowBadge: o.BelowBadge, Recalled: o.Recalled, SyncedWrites: o.SyncedWrites,
	}
}

// Boxes returns the users' inboxes.
func (b *Broker) Boxes() *inbox.Boxes { return b.boxes }

func (b *Broker) newBoxes() *inbox.Boxes {
	node := inbox.Node{Clock: b.clockOf, LatestClock: b.bus.Clock, Sharded: b.bus.Sharded, Failed: b.suspect}
	node.Reserve, node.Acked = b.bus.Reserve, b.bus.Acked
	return inbox.New(b.rdb, node, b.o.forInbox())
}

// clockOf is inbox.Node.Clock.
func (b *Broker) clockOf(ctx context.Context, userID string) (*redisx.Clock, error) {
	s, err := b.shardOf(ctx, userID, nil)
	if err != nil {
		return nil, err
	}
	return s.clock, s.clock.Ask(ctx, s.rdb)
}
