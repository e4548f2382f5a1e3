package app

import (
	"context"

	"herald/internal/membership"
	"herald/internal/server/api/module"
)

// origin lets a repair tell whether two copies of an operator's own Redis are related. The backups of a data directory
// have marks for that.
func origin(g *Gateway) module.Module {
	if g.cfg.embedded || g.cfg.Data != "" {
		return module.Module{}
	}

	return module.Module{Run: func(ctx context.Context) { membership.NoteOrigin(ctx, g.commands, g.keys) }}
}
