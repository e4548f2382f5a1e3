package app

import (
	"context"
	"errors"
	"net/netip"
	"strings"

	"herald/auth"
	"herald/internal/app/config"
	"herald/internal/server"
	"herald/internal/server/api/module"
	"herald/limiter"
)

type serverSettings struct {
	AllowedOrigins string `basic:"" placeholder:"ORIGINS" help:"Lists the origins whose pages may use the gateway, separated by commas, such as \"https://app.example.com\". The gateway's own origin is always allowed. You can also list a wildcard such as \"https://*.example.com\", or an app's origin such as \"capacitor://localhost\". The origin \"null\" works only with tokens, not with cookies."`
	RequireOrigin  bool   `default:"off" placeholder:"on|off" help:"Rejects WebSockets and event streams that have a cookie but no Origin header, even if the client is not a browser. An event stream from a page on the gateway's own origin is still accepted."`
	TrustedProxies string `basic:"" placeholder:"CIDRS" help:"Lists the addresses or CIDR ranges of your reverse proxies, separated by commas. The gateway trusts X-Forwarded-* and Forwarded headers only from these proxies. Add \"unix\" to trust connections on Unix sockets."`
	ProxyProtocol  bool   `default:"off" placeholder:"on|off" help:"Makes the gateway expect a PROXY protocol header, version 1 or 2, on connections from HERALD_TRUSTED_PROXIES."`
	EventLoop      string `enum:"auto,on,off" default:"auto" placeholder:"auto|off" help:"Chooses how the gateway handles open connections. With \"auto\", it uses event loops on Linux. With \"off\", it uses one goroutine for each connection, as it always does on other systems."`
	Demo           string `enum:"auto,on,off" default:"auto" placeholder:"auto|on|off" help:"Turns the demo pages on or off. On these pages, anyone can log in as any user. With \"auto\", they are on only with the embedded Redis, and only for requests from this machine. They stay off if another setting suggests that the gateway is public: a proxy, TLS, an address or URL that is not local, or credentials for email or mobile push."`
	LogRequests    bool   `default:"off" placeholder:"on|off" help:"Logs every HTTP request. Query strings are left out."`

	IgnoredParameters string `placeholder:"NAMES" help:"Lists the exact names of query parameters that your proxy or API gateway adds to your backend's requests, separated by commas. The gateway ignores them. Otherwise it rejects a backend's write that has a parameter which its route doesn't read."`

	origins auth.Origins
	proxies limiter.Proxies
	demo    bool
	ignored []string
}

// Checks implements Checker.
func (s *serverSettings) Checks(c *Config) []config.Check {
	s.demo = s.Demo == "on" || s.Demo == "auto" && c.embedded && c.public == "" && c.SessionFormat == "herald"
	return []config.Check{
		config.That("HERALD_ALLOWED_ORIGINS", func() error { return parseOrigins(c) }),
		config.That("HERALD_TRUSTED_PROXIES", func() (err error) { c.proxies, err = limiter.ParseProxies(c.TrustedProxies); return }),
		config.That("HERALD_PROXY_PROTOCOL", func() error { return proxyProtocol(c) }),
		config.That("HERALD_IGNORED_PARAMETERS", s.parseIgnored),
	}
}

func (s *serverSettings) parseIgnored() error {
	if strings.ContainsAny(s.IgnoredParameters, `*=&?;"'`) {
		return errors.New("must list exact names, separated by commas, such as edge-id,region")
	}

	s.ignored = strings.Fields(strings.ReplaceAll(s.IgnoredParameters, ",", " "))

	return nil
}

func parseOrigins(c *Config) (err error) {
	if c.origins, err = auth.ParseOrigins(c.AllowedOrigins); c.RequireOrigin {
		c.origins = c.origins.RequireOrigin()
	}
	return err
}

func proxyProtocol(c *Config) error {
	if c.ProxyProtocol && c.TrustedProxies == "" {
		return errors.New("needs the proxies in HERALD_TRUSTED_PROXIES: only they may report a client's address")
	}
	return nil
}

// ExpectsProxyHeader reports whether connections from peer must begin with a PROXY protocol header. The
// zero address stands for a Unix socket.
func (s *serverSettings) ExpectsProxyHeader(peer netip.Addr) bool {
	return s.ProxyProtocol && s.proxies.Contains(peer)
}

// Module serves the routes of the modules before it.
func (s *serverSettings) Module(g *Gateway) (m module.Module, err error) {
	cfg := g.cfg
	g.logIfPublic()
	g.server, err = server.New(server.Deps{
		Hub: g.hub, Broker: g.broker, Sessions: g.sessions.store, Tokens: g.credentials.tokens, Auth: g.credentials.auth, Tickets: g.resume,
		Refused: g.limits.refused, Connects: g.limits.connects, Rate: g.limits.rate,
		Schedule: g.schedule, Publisher: g.publisher, Push: g.push, History: g.history, Written: g.explainer.Written,
		Modules: g.modules, Logins: g.logins, StepOutcomes: g.stepOutcomes, Logouts: g.logouts, LogOutErased: g.logOutErased,
		Live: g.live, Watches: g.watches, Public: cfg.livePublic, DemoPublic: g.livePublic, VisitorRate: limiter.NewRate(cfg.connectRate),
	}, server.Options{
		Cookie: cfg.sessions.cookie, SessionCheck: cfg.sessions.check, Origins: s.origins, TrustedProxies: s.proxies,
		ProxyProtocol: s.ProxyProtocol, TLS: g.certificate.config(), LogRequests: s.LogRequests, Ping: cfg.Ping,
		Demo: s.demo, Goroutines: s.EventLoop == "off", Version: g.o.Version, Log: g.log, Tracer: g.tracer,
		UserRequests: cfg.userRequest, DemoLocalOnly: s.Demo == "auto", DashboardURL: g.dashboardURL(), IgnoredParameters: s.ignored,
	})
	if err != nil {
		return m, err
	}
	return module.Module{Run: g.server.Streams.Run, DataLost: g.server.Streams.Recheck, Close: func() {
		if !g.stopped {
			_ = g.server.Shutdown(context.Background()) // it has served nothing, but its event loops run
		}
	}}, nil
}
