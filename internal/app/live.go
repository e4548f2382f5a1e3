package app

import (
	"context"

	"herald/internal/live"
	"herald/internal/live/watch"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// liveResources stores live updates and grants, and sends the updates to the pages that watch them.
func liveResources(g *Gateway) module.Module {
	g.live = live.New(g.shared, live.Options{
		Keys: g.keys, Timeout: g.budget, Bus: g.broker.Bus(), Replicas: g.broker.Replicas(), Limiter: g.limits.live,
		MemoryLimit:    func(ctx context.Context) int64 { return g.bodies.FileLimit(ctx) }, // a tenth, as for attachments
		AllHaveAbility: func(ctx context.Context) bool { return g.members.AllHave(ctx, live.Ability) },
	})

	g.watches = watch.New(g.hub, g.live, watch.Options{
		Admit: func(userID string) bool { return g.server.AllowRequest(userID) },
		Lossy: redisx.Clustered(g.shared),
	})
	g.add(module.Module{Run: g.watches.Run, DataLost: func() {
		g.watches.Missed(nil)
		g.live.DoubtViewers()
	}})

	return api.Live(g.live, g.watches, g.things)
}
