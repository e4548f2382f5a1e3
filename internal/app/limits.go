package app

import (
	"context"

	"herald/internal/api"
	"herald/internal/api/module"
	"herald/internal/app/config"
	"herald/internal/redis/permits"
	"herald/internal/redis/redisx"
	"herald/limiter"
)

type limitSettings struct {
	PublishLimit     string `default:"1000/1m" help:"Notifications per API key in a sliding window, or off."`
	WorkspaceLimit   string `default:"off" help:"Notifications per workspace in a sliding window, such as 1000/1m, across keys and nodes. Those without a workspace are exempt."`
	ConnectLimit     string `default:"60/1m" help:"Rejected credentials per client address before they get 429, or off."`
	UserConnectLimit string `default:"60/1m" help:"Connection attempts per user in a sliding window, or off."`
	UserRequestLimit string `default:"6000/1m" help:"Requests and frames per user on this node: a burst of this size, then a steady rate; or off."`
	ConnectRate      string `default:"1000/s" help:"Rate of new connections that this node accepts, or off. Others get 503 with Retry-After."`

	publish, workspace, connect, userConnect, userRequest, connectRate limiter.Limit
}

// Checks implements Checker.
func (*limitSettings) Checks(c *Config) []config.Check {
	return []config.Check{
		config.That("HERALD_PUBLISH_LIMIT", func() (err error) { c.publish, err = limiter.ParseLimit(c.PublishLimit); return }),
		config.That("HERALD_WORKSPACE_LIMIT", func() (err error) { c.workspace, err = limiter.ParseLimit(c.WorkspaceLimit); return }),
		config.That("HERALD_CONNECT_LIMIT", func() (err error) { c.connect, err = limiter.ParseLimit(c.ConnectLimit); return }),
		config.That("HERALD_USER_CONNECT_LIMIT", func() (err error) { c.userConnect, err = limiter.ParseLimit(c.UserConnectLimit); return }),
		config.That("HERALD_USER_REQUEST_LIMIT", func() (err error) { c.userRequest, err = limiter.ParseLimit(c.UserRequestLimit); return }),
		config.That("HERALD_CONNECT_RATE", func() (err error) { c.connectRate, err = limiter.ParseLimit(c.ConnectRate); return }),
	}
}

type limits struct {
	publishes  *limiter.Limiter  // by API key
	permits    *permits.Pool     // of publishes; nil: every request asks Redis
	workspaces *limiter.Limiter  // of publishes, by workspace
	refused    *limiter.Refusals // credentials, by client address
	connects   *limiter.Limiter  // by user
	rate       *limiter.Rate     // of connects on this node
}

// Module implements Feature.
func (s *limitSettings) Module(g *Gateway) (module.Module, error) {
	o := limiter.Options{Keys: g.keys, Log: g.log, Budget: g.cfg.RedisTimeout / 2, InMemory: g.alone()}
	merged := o
	merged.Merge = true
	g.limits = limits{
		publishes:  limiter.New(g.commands, "publish", s.publish, merged),
		workspaces: limiter.New(g.shared, "workspace", s.workspace, merged),
		refused:    limiter.NewRefusals(limiter.New(g.shared, "connect", s.connect, o)),
		connects:   limiter.New(g.shared, "user-connect", s.userConnect, o),
		rate:       limiter.NewRate(s.connectRate),
	}
	m := api.ConnectLimit(g.limits.connects, g.commands, g.budget)
	if redisx.Clustered(g.commands) { // a single server checks the limit inside the publish script
		ability := s.permitsAbility()
		agreed := func(ctx context.Context) bool { return g.members.AllHave(ctx, ability) }
		if pool := permits.Attach(g.limits.publishes, permits.Options{Agreed: agreed}); pool != nil {
			g.limits.permits, m.Close = pool, pool.Close
		}
	}
	return m, nil
}

// permitsAbility is what all nodes must have before one reserves permits. It includes the limit, because
// a block that is small for one limit may hold back much of another.
func (s *limitSettings) permitsAbility() string { return "permits1:" + s.publish.String() }
