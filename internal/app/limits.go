package app

import (
	"context"

	"herald/internal/app/config"
	"herald/internal/permits"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/limiter"
)

type limitSettings struct {
	PublishLimit     string `default:"1000/1m" help:"Limits how many notifications each API key can send in a sliding window. Each recipient counts as one notification, and so does a whole broadcast. Set it to \"off\" for no limit."`
	WorkspaceLimit   string `default:"off" help:"Limits how many notifications each workspace can be sent in a sliding window, such as \"1000/1m\", so that one customer cannot use up an API key's limit. It counts across all API keys and nodes. Notifications without a workspace are exempt."`
	LiveLimit        string `default:"300000/1m" help:"Limits how many live updates and grants each API key can send in a sliding window. A request to append counts once, and each user who is allowed counts as one grant. Denials and notifications do not count. Set it to \"off\" for no limit."`
	ConnectLimit     string `default:"60/1m" help:"Limits how often one client address can present invalid credentials. Beyond the limit, requests with invalid credentials get a 429 response. Set it to \"off\" for no limit."`
	UserConnectLimit string `default:"60/1m" help:"Limits how often each user can try to connect in a sliding window. Set it to \"off\" for no limit."`
	UserRequestLimit string `default:"6000/1m" help:"Limits how many requests and frames each user, or the visitors of one address, can send to this node. A user can send the whole number in one burst, and is then held to the steady rate. Set it to \"off\" for no limit."`
	ConnectRate      string `default:"1000/s" help:"Limits how fast this node accepts new connections, which protects it when many clients reconnect at once. Users and visitors each have this allowance. Further clients get a 503 response with a Retry-After header. Set it to \"off\" for no limit."`

	publish, workspace, liveLimit, connect, userConnect, userRequest, connectRate limiter.Limit
}

// Checks implements Checker.
func (*limitSettings) Checks(c *Config) []config.Check {
	return []config.Check{
		config.That("HERALD_PUBLISH_LIMIT", func() (err error) { c.publish, err = limiter.ParseLimit(c.PublishLimit); return }),
		config.That("HERALD_WORKSPACE_LIMIT", func() (err error) { c.workspace, err = limiter.ParseLimit(c.WorkspaceLimit); return }),
		config.That("HERALD_LIVE_LIMIT", func() (err error) { c.liveLimit, err = limiter.ParseLimit(c.LiveLimit); return }),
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
	live       *limiter.Limiter  // of live updates and grants, by API key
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
		live:       limiter.New(g.shared, "live", s.liveLimit, merged),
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
