package app

import (
	"fmt"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/app/config"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/patterns/lock"
)

type lockSettings struct {
	LockRedisURLs config.Entries `name:"lock-redis-urls" secret:"" reload:"" placeholder:"URLS" help:"Lists three or five independent Redis servers that hold the gateway's locks, separated by commas. By default, locks are kept in the main Redis."`

	voters []redisx.Topology // empty: the main Redis
}

// Checks implements Checker.
func (*lockSettings) Checks(c *Config) []config.Check {
	return []config.Check{
		config.That("HERALD_LOCK_REDIS_URLS", func() (err error) { c.voters, err = parseVoters(c.LockRedisURLs); return }),
		config.That("", func() error { // these apply to the main Redis and the voters alike
			c.warnOfIgnoredOptions("REDIS_URL", c.redis)
			c.warnOfIgnoredOptions("HERALD_LOCK_REDIS_URLS", c.voters...)
			return c.checkTLS(slices.ContainsFunc(c.topologies(), func(t redisx.Topology) bool { return t.TLS }))
		}),
	}
}

// Module implements Feature.
func (*lockSettings) Module(g *Gateway) (module.Module, error) {
	// A job retries the extension of its lock during the last ten seconds of the lease.
	g.locks = lock.New(g.lockClients(), lock.Options{Budget: g.budget, ExtendWithin: 10 * time.Second, Prefix: g.lockPrefix(), Log: g.log})
	m := api.Locks(g.locks)
	m.Reloads = []module.Reload{{Setting: "HERALD_LOCK_REDIS_URLS", Parse: func(lines []string, _ module.ReadFile) (func(), error) {
		_, err := g.cfg.sameVoters(lines)
		return func() {}, err // new connections read the file by themselves
	}}}
	return m, nil
}

// parseVoters parses HERALD_LOCK_REDIS_URLS. An empty list means the main Redis.
func parseVoters(list config.Entries) (voters []redisx.Topology, err error) {
	urls := splitURLs(list)
	for i, u := range urls {
		t, err := redisx.Parse(u)
		if err != nil {
			return nil, fmt.Errorf("URL %d: %w", i+1, err)
		}
		if slices.Contains(urls[:i], u) {
			return nil, fmt.Errorf("URL %d is a duplicate: one Redis has one vote", i+1)
		}
		voters = append(voters, t)
	}
	return voters, nil
}

// lockClients returns the clients of the Redis servers that vote on locks.
func (g *Gateway) lockClients() []redis.UniversalClient {
	if len(g.cfg.voters) == 0 {
		if g.cfg.RedisURL != "" { // otherwise there is only one node
			g.log.Info("locks are on the main Redis alone (HERALD_LOCK_REDIS_URLS is not set)")
		}
		return []redis.UniversalClient{g.commands}
	}
	var clients []redis.UniversalClient
	for _, t := range g.cfg.voters {
		_, client := g.connect(t)
		clients = append(clients, client)
	}
	g.log.Info("locks are on dedicated Redis servers", "nodes", len(clients), "quorum", len(clients)/2+1)
	return clients
}

// lockPrefix is in front of the keys of locks. Servers that only vote on locks may do so for
// gateways on several databases of the main Redis.
func (g *Gateway) lockPrefix() string {
	if len(g.cfg.voters) == 0 {
		return g.keys.Prefix
	}
	return g.keys.Channel("")
}
