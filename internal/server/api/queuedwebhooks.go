package api

import (
	"context"

	"herald/internal/delivery/outbox"
	"herald/internal/server/api/module"
)

// QueuedWebhooks returns the module for a node that has webhooks turned off. When a user is erased, it removes the
// webhooks that were queued while they were on.
func QueuedWebhooks(events *outbox.Outbox) module.Module {
	aside := events.Lane("2", nil, nil) // see aside.go in package webhook

	return module.Module{Erase: func(ctx context.Context, userID string) error {
		if err := events.Forget(ctx, userID); err != nil {
			return err
		}

		return aside.Forget(ctx, userID)
	}}
}
