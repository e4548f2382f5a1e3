package api

import (
	"context"
	"fmt"

	"herald/internal/server/api/module"
)

// ErrSilentNode means that a living node has not confirmed that it closed a user's connections.
var ErrSilentNode = &module.Problem{
	Status: 503, Code: "unavailable", RetryAfter: 1,
	Detail: "a node has not confirmed that it closed this user's connections, so the request is incomplete: retry it. A node that has died is left out after ten seconds",
}

// Connections closes an erased user's connections with onAllNodes.
func Connections(onAllNodes func(ctx context.Context, userID string) error) module.Module {
	return module.Module{EraseStage: module.Connections, Erase: func(ctx context.Context, userID string) error {
		if err := onAllNodes(ctx, userID); err != nil {
			return fmt.Errorf("%w: %w", ErrSilentNode, err)
		}
		return nil
	}}
}
