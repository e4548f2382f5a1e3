package app

import (
	"cmp"
	"context"
	"time"

	"herald/hub"
	"herald/internal/app/config"
	"herald/internal/app/machine"
	"herald/internal/base/processors"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
	"herald/internal/server/admin"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/internal/stream/transport"
)

type connectionSettings struct {
	MaxConnectionsPerUser    int           `default:"20" help:"Limits how many connections one user can have open on this node. Set it to 0 for no limit."`
	TooMany                  string        `enum:"oldest,refuse" default:"oldest" placeholder:"oldest|refuse" help:"Chooses which connection is closed when a user exceeds HERALD_MAX_CONNECTIONS_PER_USER. With \"oldest\", the gateway closes the connection that has been idle the longest. With \"refuse\", it closes the new one."`
	MaxConnectionsPerAddress int           `default:"200" help:"Limits how many connections the visitors of one address, or of one IPv6 /64, can have open on this node. Users don't count. Set it to 0 for no limit."`
	MaxConnections           int           `placeholder:"N" default:"0" help:"Limits how many connections this node accepts in total. The default is the process's limit on open files, minus 256."`
	Ping                     time.Duration `default:"25s" help:"Sets how often the gateway pings each client to find dead connections. A client that stays silent for 2.5 times this interval is disconnected."`
	DrainDelay               time.Duration `default:"5s" help:"Sets how long the gateway keeps serving after it receives SIGTERM. During this time it reports that it is not ready, so that your load balancer can stop sending it new clients."`
	Drain                    time.Duration `default:"20s" help:"Sets how long the gateway takes to close its connections when it shuts down, after HERALD_DRAIN_DELAY has passed. It spreads them over this time, so that clients do not all reconnect at once."`
}

// Checks implements Checker.
func (*connectionSettings) Checks(c *Config) []config.Check {
	return []config.Check{
		config.That("HERALD_MAX_CONNECTIONS_PER_USER", func() error { return config.AtLeast(int64(c.MaxConnectionsPerUser), 0) }),
		config.That("HERALD_MAX_CONNECTIONS_PER_ADDRESS", func() error { return config.AtLeast(int64(c.MaxConnectionsPerAddress), 0) }),
		config.That("HERALD_MAX_CONNECTIONS", func() error { return config.AtLeast(int64(c.MaxConnections), 0) }),
		config.That("HERALD_PING", func() error { return config.AtLeast(c.Ping, time.Second) }),
		config.That("HERALD_DRAIN_DELAY", func() error { return config.AtLeast(c.DrainDelay, 0) }),
		config.That("HERALD_DRAIN", func() error { return config.AtLeast(c.Drain, 0) }),
	}
}

// Module implements Feature.
func (s *connectionSettings) Module(g *Gateway) (module.Module, error) {
	g.latency = admin.NewLatency(func() time.Duration { return g.sampler.ClockDifference() })
	g.hub = hub.New(hub.Options{
		Ping: s.Ping, MaxPerUser: cmp.Or(s.MaxConnectionsPerUser, -1), RefuseNew: s.TooMany == "refuse",
		MaxSockets: machine.MaxSockets(s.MaxConnections), MaxPerAddress: s.MaxConnectionsPerAddress, Log: g.log,
		OnGap:     func(userID string) { g.repairer.User(userID) },
		OnExpiry:  func(s *hub.Socket) { g.server.Streams.Expired(s) },
		OnPark:    func(userID string) { g.waker.Check(userID) },
		OnRelease: func(s *hub.Socket, since notify.ID) { g.server.Streams.Released(s, since) },
		OnPing:    func(s *hub.Socket) { g.server.Streams.Pinged(s) },
		OnChange:  func(userID string) { g.presence.Changed(userID) }, OnWritten: g.latency.Written,
		Burst: func() hub.Burst { return transport.NewBurst() },
	})
	g.repairer = broker.NewRepairer(g.broker, g.hub)
	g.answerErasures()
	m := api.Connections(g.eraseOnNodes)
	m.Run, m.Close, m.Subscribed = g.repairer.Run, g.hub.Close, g.repairer.Subscribed
	m.Subscribing = func() { g.hub.HoldBack(nil) }
	return m, nil
}

// Connections returns the number of open connections. It blocks if the hub hangs.
func (g *Gateway) Connections() int {
	n, _ := g.hub.Count()
	return n
}

// Traffic returns the counts that decide on a second processor.
func (g *Gateway) Traffic() processors.Traffic {
	return processors.Traffic{Delivered: g.hub.Delivered(), Arrivals: g.server.Arrivals()}
}

// erasedQuestion makes the nodes close a user's connections, and forget what has happened to the user.
const erasedQuestion = "erased"

func (g *Gateway) answerErasures() {
	g.members.Answer(erasedQuestion, func(_ context.Context, userID []byte) ([]byte, error) {
		g.history.Erase(string(userID)) // before connections close, or it remembers why
		g.hub.RevokeAll(string(userID))
		return nil, nil
	})
}

// eraseOnNodes asks all nodes erasedQuestion. It fails with redisx.ErrUnavailable if a living node does not
// answer.
func (g *Gateway) eraseOnNodes(ctx context.Context, userID string) error {
	for _, a := range g.members.Ask(ctx, erasedQuestion, []byte(userID)) {
		if a.Err != nil {
			return redisx.Unavailable("close an erased user's connections on "+a.Node, a.Err)
		}
	}
	return nil
}
