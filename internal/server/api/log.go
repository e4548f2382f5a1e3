package api

import (
	"context"

	"herald/internal/publishing/broker"
	"herald/internal/redis/janitor"
	"herald/internal/server/api/module"
)

// Log keeps the users' notifications.
func Log(b *broker.Broker) module.Module {
	boxes := b.Boxes()
	return module.Module{
		Run: boxes.ReportExpired, Wake: boxes.LookForExpired, DataLost: boxes.DataLost,
		Erase: boxes.ForgetExpiries, EraseStage: module.Remains, // after Erasure has removed the log; see delayed.While
		Sweep: func(ctx context.Context, userIDs []string) (janitor.Removed, error) {
			n, err := b.Sweep(ctx, userIDs)
			return janitor.Removed{"logs": n.Logs, "expiring_lists": n.Expiring, "without_expiry": n.Bounded}, err
		},
	}
}
