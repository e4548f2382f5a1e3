package app

import (
	"context"
	"time"

	"herald/internal/app/config"
	"herald/internal/channel/webhook"
	"herald/internal/inbox/resources"
	"herald/internal/operate/explain"
	"herald/internal/operate/retention"
	"herald/internal/publishing/broker"
	"herald/internal/pubsub"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// logSettings are those of the users' logs of notifications.
type logSettings struct {
	LogLength      int           `name:"log-length" default:"1000" help:"Sets how many notifications Herald keeps in each user's history. If you lower it, the extra notifications are deleted after 24 hours. If you leave it unset and this deployment last used a higher value, that value still applies."`
	LogRetention   string        `name:"log-retention" placeholder:"PERIOD" help:"Sets how long Herald keeps notifications, such as \"30d\", \"6mo\" or \"1y\". With \"auto\", it keeps 90 days, or as few as 7 days if memory is short. If you shorten the retention, older notifications are hidden at once and deleted after 24 hours. If you leave it unset, a deployment keeps the retention that it last had, but at least 7 days. A new deployment starts with \"auto\" if Redis has a \"maxmemory\" and the policy \"noeviction\", and otherwise with 30 days."`
	IdempotencyTTL time.Duration `name:"idempotency-ttl" default:"24h" help:"Sets how long Herald remembers an Idempotency-Key, from 1s to 720h. Within this time, a retry with the same key gets the first response instead of creating a duplicate. Each key uses memory in Redis until it expires. Keys of requests that schedule a notification are kept for at least 24h."`
	Routing        string        `enum:"pattern,user,auto" default:"pattern" placeholder:"pattern|user|auto" help:"Chooses which notifications Redis sends to this node. With \"pattern\", the node receives all notifications. With \"user\", it receives only those for the users who are connected to it. With \"auto\", it uses whichever is cheaper. On a Redis Cluster, set it to \"user\", which is also what \"auto\" means there. The embedded Redis always uses \"pattern\"."`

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
		Admit:        g.limits.publishes.Lua(),
		Keys:         g.keys,
		States:       g.shared,
		Sentinels:    g.connector.SentinelReports,
		SyncedWrites: g.alone(), StoredFallback: g.flows.Count,
		LogLength: g.retention().Length, LogRetention: g.retention().Duration, IdempotencyTTL: cfg.IdempotencyTTL, Budget: g.budget, Log: g.log,
		WaitReplicas: cfg.ReplicaCount(), WaitTimeout: cfg.WaitTimeout, Node: g.node, Routing: pubsub.Routing(cfg.Routing),
		ReadEvents: g.scriptEvents(webhook.Read), ExpiryEvents: g.scriptEvents(webhook.Expired), Turn: g.members.Turn,
		ActionEvents: g.scriptEvents(webhook.Action),
		IsHere:       func(userID string) bool { return g.hub.Connections(userID) > 0 },
		Planned:      func() { g.fallback.Notice() }, ExpiryPlanned: g.members.Signal, Tracer: g.tracer,
		BelowBadge: func(ctx context.Context, userID string) { g.phones.Badges().Fell(ctx, userID) },
		Recalled:   func(userID, frame string) { explain.RecordRecall(g.history, userID, frame) },
	})
	g.add(module.Module{Run: g.broker.WatchInherited()})
	g.things = resources.New(g.commands, g.keys, g.budget, g.broker.Boxes())
	g.workspaces = g.newWorkspaceStore()

	return api.Log(g.broker), nil
}
