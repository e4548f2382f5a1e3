package api

import (
	"context"

	"herald/broker"
	"herald/internal/janitor"
	"herald/internal/module"
)

// Log keeps the users' notifications.
func Log(b *broker.Broker) module.Module {
	boxes := b.Boxes()
	return module.Module{
		Run: boxes.ReportExpired, Wake: boxes.LookForExpired, DataLost: boxes.DataLost,
		EraseStage: module.Log, Erase: func(ctx context.Context, userID string) error {
			if err := boxes.ForgetExpiries(ctx, userID); err != nil {
				return err
			}
			return boxes.Erase(ctx, userID)
		},
		Sweep: func(ctx context.Context, userIDs []string) (janitor.Removed, error) {
			n, err := b.Sweep(ctx, userIDs)
			return janitor.Removed{"logs": n.Logs, "expiring_lists": n.Expiring, "without_expiry": n.Bounded}, err
		},
	}
}
