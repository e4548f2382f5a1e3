package app

import (
	"context"
	"time"

	"herald/broker"
	"herald/internal/api"
	"herald/internal/api/module"
	"herald/internal/app/config"
	"herald/internal/feature/explain"
	"herald/internal/store/pubsub"
	"herald/internal/store/retention"
	"herald/internal/store/things"
	"herald/webhook"
)

// logSettings are those of the users' logs of notifications.
type logSettings struct {
	LogLength      int           `name:"log-length" default:"1000" help:"Notifications stored per user. A lower value deletes after 24 hours. If not set, a higher value that this deployment last had still applies."`
	LogRetention   string        `name:"log-retention" default:"168h" help:"How long notifications are stored, such as 30d, 6mo or 1y. auto keeps 90 days, or down to 7 if memory is short. A shorter value hides at once, and deletes after 24 hours. If not set, a longer value that this deployment last had still applies, and a new --data directory starts with auto."`
	IdempotencyTTL time.Duration `name:"idempotency-ttl" default:"24h" help:"How long a retry with the same Idempotency-Key gets the first response, from 1s to 720h. Each key takes memory in Redis until then. Keys of requests that schedule are kept for at least 24h."`
	Routing        string        `enum:"pattern,user,auto" default:"pattern" placeholder:"pattern|user|auto" help:"Which notifications Redis sends to this node: all (pattern), those of its own users (user), or whichever is cheaper (auto). On a Cluster set user; auto means user there. The embedded Redis always uses pattern."`

	explicit retention.Policy // only what is set; Gateway.retention is what applies
}

// Checks implements Checker.
func (*logSettings) Checks(c *Config) []config.Check {
	if c.embedded {
		c.Routing = string(pubsub.RoutePattern) // there is one node, and miniredis does not order messages as a change of routing needs
	}
	return []config.Check{
		config.That("HERALD_LOG_LENGTH", c.parseLength),
		config.That("HERALD_LOG_RETENTION", c.parseRetention),
		config.That("HERALD_IDEMPOTENCY_TTL", func() error { return config.Within(c.IdempotencyTTL, time.Second, 30*24*time.Hour) }),
	}
}

// Module implements Feature.
func (*logSettings) Module(g *Gateway) (module.Module, error) {
	cfg := g.cfg
	g.broker = broker.New(g.commands, broker.Options{
		Admit:     g.limits.publishes.Lua(),
		Keys:      g.keys,
		States:    g.shared,
		LazyIndex: g.alone(), StoredFallback: g.flows.Count,
		LogLength: g.retention().Length, LogRetention: g.retention().Duration, IdempotencyTTL: cfg.IdempotencyTTL, Budget: g.budget, Log: g.log,
		WaitReplicas: cfg.WaitReplicas, WaitTimeout: cfg.WaitTimeout, Node: g.node, Routing: pubsub.Routing(cfg.Routing),
		ReadEvents: g.scriptEvents(webhook.Read), ExpiryEvents: g.scriptEvents(webhook.Expired), Turn: g.members.Turn,
		ActionEvents: g.scriptEvents(webhook.Action),
		IsHere:       func(userID string) bool { return g.hub.Connections(userID) > 0 },
		PlannedIn:    func(lane string) { g.fallback.NoticeIn(lane) }, ExpiryPlanned: g.members.Signal, Tracer: g.tracer,
		BelowBadge: func(ctx context.Context, userID string) { g.phones.Badges().Fell(ctx, userID) },
		Recalled:   func(userID, frame string) { explain.RecordRecall(g.history, userID, frame) },
	})
	g.add(module.Module{Run: g.broker.WatchInherited()})
	g.things = things.New(g.commands, g.keys, g.budget, g.broker.Boxes())
	g.workspaces = g.newWorkspaceStore()

	return api.Log(g.broker), nil
}
