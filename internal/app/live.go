package app

import (
	"context"
	"slices"
	"strings"

	"herald/internal/app/config"
	"herald/internal/live"
	"herald/internal/live/watch"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

type liveSettings struct {
	LivePublic string `placeholder:"NAMES" help:"Lists the live resources that anybody may watch, even a visitor without a login, as names and prefixes with commas, such as \"lot:*,status\". A resource with a workspace is never public. Without this setting, the gateway rejects visitors."`

	livePublic live.Public
}

// Checks implements Checker.
func (s *liveSettings) Checks(*Config) []config.Check {
	return []config.Check{config.That("HERALD_LIVE_PUBLIC", func() (err error) {
		s.livePublic, err = live.ParsePublic(s.LivePublic)
		return err
	})}
}

// demoPrice is the public resource that web/demo/price.js watches.
const demoPrice = "herald-demo:price"

// Module stores live updates and grants, and sends the updates to the pages that watch them.
func (s *liveSettings) Module(g *Gateway) (module.Module, error) {
	if len(s.livePublic) > 0 {
		g.log.Info("anybody may watch these live resources; a * covers every name that begins that way", "public", strings.Join(s.livePublic, ","))
	}

	g.livePublic = s.livePublic
	if g.cfg.demo {
		g.livePublic = slices.Concat(s.livePublic, live.Public{demoPrice})
	}

	g.live = live.New(g.shared, live.Options{
		Keys: g.keys, Timeout: g.budget, Bus: g.broker.Bus(), Replicas: g.broker.Replicas(), Limiter: g.limits.live,
		Public:         g.livePublic,
		MemoryLimit:    func(ctx context.Context) int64 { return g.bodies.FileLimit(ctx) }, // a tenth, as for attachments
		AllHaveAbility: func(ctx context.Context) bool { return g.members.AllHave(ctx, live.Ability) },
	})

	g.watches = watch.New(g.hub, g.live, watch.Options{
		Admit:  func(userID string) bool { return g.server.AllowRequest(userID) },
		Charge: func(userID string, n int) { g.server.ChargeRequests(userID, n) },
		Lossy:  redisx.Clustered(g.shared),
		Public: g.livePublic,
	})
	g.add(module.Module{Run: g.watches.Run, DataLost: func() {
		g.watches.Missed(nil)
		g.live.DoubtViewers()
	}})

	return api.Live(g.live, g.watches, g.things), nil
}
