package app

import (
	"cmp"
	"fmt"
	"net"
	"strings"

	"herald/internal/app/config"
	"herald/internal/net/listen"
	"herald/internal/server/api/module"
)

type listenSettings struct {
	Listen      string `basic:"" placeholder:"ADDRESSES" help:"Lists the addresses on which the gateway serves browsers and your backend, such as \":3000\". Separate several addresses with commas. Each is \"host:port\", a Unix socket (\"unix:/path\" or \"unix:/path?mode=660\"), or a socket that systemd passes in (\"systemd\", \"systemd:name\" or \"fd:3\"). Environment variables are expanded, as in \":$PORT\". The default is \":3000\", or \"127.0.0.1:3000\" with the embedded Redis or one that fails the check of HERALD_STRICT."`
	AdminListen string `default:"127.0.0.1:3001" help:"Sets the address of the admin listener, which serves the dashboard, \"/metrics\" and pprof profiles. Anything about a user, profiles and every change need an API key, except with the demo. Figures and metrics need none, so keep this address private. Set it to \"off\" to turn the listener off."`
	AdminLogin  string `enum:"off,required" default:"off" placeholder:"off|required" help:"Set this to \"required\" to make the dashboard's figures need an API key too, with the \"timeline\", \"support\" or \"sending\" scope. The demo's gateway then also asks for keys. The pages themselves and \"/metrics\" stay public."`

	places            []listen.Place // of Listen
	listensEverywhere bool           // Listen is DefaultListen because it was not set
}

// DefaultListen is the address of a gateway with REDIS_URL or HERALD_DATA, and without HERALD_LISTEN.
const DefaultListen = ":3000"

// Checks implements Checker.
func (s *listenSettings) Checks(c *Config) []config.Check {
	if c.embedded {
		s.Listen = cmp.Or(s.Listen, "127.0.0.1:3000")
	}
	s.listensEverywhere = s.Listen == ""
	s.Listen = cmp.Or(s.Listen, DefaultListen)
	return []config.Check{
		config.That("HERALD_LISTEN", func() (err error) { s.places, err = listen.Parse(s.Listen); return }),
		config.That("HERALD_ADMIN_LISTEN", func() error {
			if config.IsOff(s.AdminListen) {
				s.AdminListen = "off"
				return nil
			}
			return listen.CheckHostPort(s.AdminListen)
		}),
	}
}

func (s *listenSettings) loginRequired() bool { return s.AdminLogin == "required" }

// Module implements Feature.
func (s *listenSettings) Module(g *Gateway) (m module.Module, err error) {
	if g.cfg.reached != nil || g.o.visiting { // see CommandGateway
		return m, nil
	}
	if g.listeners, err = listen.Open(s.places, g.o.Sockets); err != nil {
		return m, fmt.Errorf("HERALD_LISTEN: %w", listen.InUse(err, "choose another address"))
	}
	m.Close = func() {
		listen.Close(g.listeners)
		if g.adminListener != nil {
			_ = g.adminListener.Close()
		}
	}
	if s.AdminListen != "off" {
		if g.adminListener, err = net.Listen("tcp", s.AdminListen); err != nil {
			return m, fmt.Errorf("HERALD_ADMIN_LISTEN: %w", listen.InUse(err, "set another address, or off"))
		}
	}
	return m, nil
}

// listenOnLoopback replaces the listener of DefaultListen, which has not served anything yet.
func (g *Gateway) listenOnLoopback() error {
	_, port, _ := net.SplitHostPort(g.listeners[0].Addr().String())
	listen.Close(g.listeners)

	var err error
	g.listeners, err = listen.Open([]listen.Place{{Network: "tcp", Address: "127.0.0.1:" + port}}, nil)

	return err
}

// Addrs returns the addresses of the public listener.
func (g *Gateway) Addrs() (addrs []net.Addr) {
	for _, l := range g.listeners {
		addrs = append(addrs, l.Addr())
	}
	return addrs
}

// AdminAddr returns the address of the admin listener, "" if it is off.
func (g *Gateway) AdminAddr() string {
	if g.adminListener == nil {
		return ""
	}
	return g.adminListener.Addr().String()
}

// dashboardURL returns "" if the admin listener is off.
func (g *Gateway) dashboardURL() string {
	if g.adminListener == nil {
		return ""
	}
	return "http://" + listen.Dialable(g.AdminAddr()) + "/"
}

// publicText names the addresses of the public listener.
func (g *Gateway) publicText() string {
	public := make([]string, len(g.listeners))
	for i, l := range g.listeners {
		public[i] = listen.Text(l.Addr())
	}
	return strings.Join(public, ",")
}
