package app

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/app/config"
	"herald/internal/app/machine"
	"herald/internal/base/input"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/internal/stream/transport"
)

// redisSettings say where Redis is. Unlike in the URL, passwords in the other settings need no
// percent-encoding.
type redisSettings struct {
	RedisURL              string        `name:"redis-url" secret:"" reload:"" basic:"" env:"REDIS_URL" placeholder:"URL" help:"Names the Redis that stores Herald's data. Write \"redis://[user:pass@]host:port[/db]\" for a single server, \"redis+sentinel://host:port,…/name[/db]\" for Sentinel, \"redis+cluster://host:port,…\" for a Cluster, or \"unix:///path\" for a Unix socket. To use TLS, write \"rediss\" instead of \"redis\". Without this setting or HERALD_DATA, the gateway uses an embedded Redis that loses its data on exit."`
	RedisUsername         string        `secret:"" reload:"" env:"REDIS_USERNAME" placeholder:"TEXT" help:"Sets the user name for Redis, if REDIS_URL does not contain one."`
	RedisPassword         string        `secret:"" reload:"" env:"REDIS_PASSWORD" placeholder:"TEXT" help:"Sets the password for Redis, if REDIS_URL does not contain one."`
	RedisSentinelUsername string        `secret:"" reload:"" env:"REDIS_SENTINEL_USERNAME" placeholder:"TEXT" help:"Sets the user name with which the gateway logs in to the Sentinels."`
	RedisSentinelPassword string        `secret:"" reload:"" env:"REDIS_SENTINEL_PASSWORD" placeholder:"TEXT" help:"Sets the password with which the gateway logs in to the Sentinels."`
	RedisCA               string        `name:"redis-ca" placeholder:"PATH" help:"Names a PEM file with the certificate authorities that Redis's certificate is checked against. By default, the gateway uses the system's certificate authorities."`
	RedisCert             string        `placeholder:"PATH" help:"Names a PEM file with a client certificate, for a Redis that requires one."`
	RedisKey              string        `placeholder:"PATH" help:"Names a PEM file with the private key for HERALD_REDIS_CERT."`
	RedisServerName       string        `placeholder:"HOST" help:"Sets the name that the gateway expects in Redis's certificate. The default is the name of the host that it connects to."`
	RedisTimeout          time.Duration `default:"300ms" help:"Sets how long the gateway waits for one call to Redis. Opening a connection can take five times as long. Calls for rate limits get half of this time, and calls for caches get a third."`

	KeyPrefix    string        `placeholder:"TEXT" help:"Adds a prefix, such as \"herald:\", to all of Herald's Redis keys and channels, so that Herald can share a Redis with other programs or deployments."`
	WaitReplicas string        `placeholder:"N|auto" default:"auto" help:"Sets how many Redis replicas must confirm a new notification, a session, an update or a deletion before the gateway responds, so that a failover does not lose it. With \"auto\", the gateway waits for at least one replica while the primary has one that keeps up. With a number it always waits for that many, and with 0 it never waits."`
	WaitTimeout  time.Duration `default:"250ms" help:"Sets how long the gateway waits for the replicas of HERALD_WAIT_REPLICAS. If they have not confirmed by then, the request gets a 503 response."`
	Strict       bool          `placeholder:"on|off" help:"Decides whether the gateway refuses to start on a Redis that will lose data. By default, a public gateway refuses the embedded Redis, a Redis that evicts data at its \"maxmemory\", and one without an append-only file. Once a Redis has passed this check, later starts only log a warning. With \"off\", the gateway starts on any Redis. With \"on\", it also refuses a \"maxmemory-policy\" that evicts data at every start, even if the gateway is not public."`

	redis redisx.Topology // zero if embedded, and with HERALD_DATA until ReachData

	replicaCount int
}

// Checks implements Checker.
func (*redisSettings) Checks(c *Config) []config.Check {
	return []config.Check{
		config.That("HERALD_KEY_PREFIX", func() error { return redisx.CheckPrefix(c.KeyPrefix) }),
		config.That("REDIS_URL", func() error { return parseRedis(c) }),
		config.That("HERALD_REDIS_TIMEOUT", func() error { return config.Within(c.RedisTimeout, 10*time.Millisecond, 10*time.Second) }),
		config.That("HERALD_WAIT_REPLICAS", func() error { return waitReplicas(c) }),
		config.That("HERALD_WAIT_TIMEOUT", func() error { return config.AtLeast(c.WaitTimeout, time.Millisecond) }),
	}
}

func parseRedis(c *Config) (err error) {
	if c.embedded {
		if c.RedisPassword != "" {
			c.Warn("REDIS_PASSWORD is set and REDIS_URL is not: the embedded Redis is used")
		}
		return nil
	}
	if c.Data != "" {
		if c.RedisPassword != "" {
			c.Warn("REDIS_PASSWORD has no effect with HERALD_DATA, whose Redis has a private socket")
		}
		return nil
	}
	c.redis, err = c.topology()
	if c.public == "" && slices.ContainsFunc(c.redis.Addrs, remoteAddress) {
		c.public = "REDIS_URL"
	}
	return err
}

func waitReplicas(c *Config) error {
	if c.WaitReplicas == "auto" {
		if !c.embedded && c.Data == "" {
			c.replicaCount = redisx.AutoReplicas
		}
		return nil
	}

	var err error
	c.replicaCount, err = strconv.Atoi(c.WaitReplicas)

	switch {
	case err != nil:
		return errors.New(`must be a number or "auto"`)
	case c.replicaCount > 0 && c.embedded:
		return errors.New("the embedded Redis has no replicas")
	case c.replicaCount > 0 && c.Data != "":
		return errors.New("the Redis of HERALD_DATA has no replicas")
	}
	return config.AtLeast(int64(c.replicaCount), 0)
}

// ReplicaCount returns how many replicas a write waits for, or redisx.AutoReplicas. Call it after Check.
func (c *Config) ReplicaCount() int { return c.replicaCount }

// Module implements Feature.
func (s *redisSettings) Module(g *Gateway) (module.Module, error) {
	t := s.redis
	g.budget = s.RedisTimeout
	if g.cfg.embedded {
		embedded, err := startEmbeddedRedis(time.Now)
		if err != nil {
			return module.Module{}, err
		}
		g.add(module.Module{Run: embedded.run, Close: embedded.Close})
		g.budget, t = max(g.budget, embeddedBudget), redisx.Topology{Addrs: []string{embedded.Addr()}}
	}
	if g.dataLock != nil {
		var err error
		if t, err = g.startData(); err != nil {
			return module.Module{}, err
		}
	}
	g.connector, g.commands = g.connect(t)
	g.blocker.attach(g.commands)
	if g.dataGuard != nil {
		g.commands.AddHook(g.dataGuard)
	}
	g.keys = redisx.Keyspace{Prefix: s.KeyPrefix, DB: t.DB}
	g.shared = redisx.New(g.commands)
	if g.dataLock != nil {
		g.add(api.DataFiles(g.commands, g.keys, g.budget))
	}
	return module.Module{Reloads: g.cfg.credentialReloads()}, g.checkDurability()
}

// connect returns a client of a Redis, which is closed with the gateway.
func (g *Gateway) connect(t redisx.Topology) (*redisx.Connector, redis.UniversalClient) {
	c := g.cfg.connector(t, g.budget)
	client := c.Client()
	g.add(module.Module{Close: func() { _ = client.Close(); c.Close() }})
	return c, client
}

// sampler watches Redis for the dashboard, the metrics and /health.
func sampler(g *Gateway) module.Module {
	var advise func(*redisinfo.Report, []redisinfo.Finding) []redisinfo.Finding
	if g.cfg.Data != "" {
		advise = machine.AdviseForData
	}
	g.sampler = redisinfo.NewSampler(g.commands, redisinfo.Options{
		Budget: g.budget, Subscriber: g.subscriber(), WaitReplicas: g.cfg.ReplicaCount(), Embedded: g.cfg.embedded,
		Caches: g.lookups, Log: g.log, Sampled: g.notePassed, Advise: advise, SettingsFile: g.cfg.RedisSettingsFile(), ForeignSessions: g.cfg.sharesRedisWithSessions(),
	})
	return api.Redis(g.sampler, g.broker)
}

// replicaWatch finds out which primaries have a replica that writes can wait for.
func replicaWatch(g *Gateway) module.Module { return api.Replicas(g.broker.Replicas()) }

// topology parses the URL and adds the credentials of the other settings.
func (s redisSettings) topology() (redisx.Topology, error) {
	if err := config.Unquoted(s.RedisURL); err != nil {
		return redisx.Topology{}, err
	}
	t, err := redisx.Parse(strings.TrimSpace(s.RedisURL))
	if err != nil {
		return t, err
	}
	for _, c := range []struct {
		inURL        *string
		other, named string
	}{
		{&t.Username, s.RedisUsername, "REDIS_USERNAME"}, {&t.Password, s.RedisPassword, "REDIS_PASSWORD"},
	} {
		if *c.inURL != "" && c.other != "" && *c.inURL != c.other {
			return t, fmt.Errorf("differs from %s: remove one", c.named)
		}
		if *c.inURL == "" {
			*c.inURL = c.other
		}
	}
	t.SentinelUsername, t.SentinelPassword = s.RedisSentinelUsername, s.RedisSentinelPassword
	return t, nil
}

// checkTLS reads the files once, so that a mistake stops the start.
func (s redisSettings) checkTLS(encrypted bool) error {
	if s.RedisCA+s.RedisCert+s.RedisKey+s.RedisServerName == "" {
		return nil
	}
	if !encrypted {
		return errors.New("HERALD_REDIS_CA, HERALD_REDIS_CERT, HERALD_REDIS_KEY and HERALD_REDIS_SERVER_NAME apply only with TLS: write rediss:// in REDIS_URL")
	}
	_, err := s.tls()
	return err
}

// tls reads the files for each connection: certificates are renewed while a gateway runs.
func (s redisSettings) tls() (*tls.Config, error) {
	authorities, err := readAuthorities("HERALD_REDIS_CA", s.RedisCA)
	if err != nil {
		return nil, err
	}
	c := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: s.RedisServerName, RootCAs: authorities}
	if s.RedisCert+s.RedisKey != "" {
		pair, err := readKeyPair(input.ReadFile, s.RedisCert, s.RedisKey, "the key")
		if err != nil {
			return nil, fmt.Errorf("HERALD_REDIS_CERT and HERALD_REDIS_KEY: %w", err)
		}
		c.Certificates = []tls.Certificate{*pair}
	}
	return c, nil
}

// readAuthorities returns nil, which means the system's authorities, if path is empty.
func readAuthorities(setting, path string) (*x509.CertPool, error) {
	if path == "" {
		return nil, nil
	}

	pem, err := readPEM(input.ReadFile, path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", setting, err)
	}

	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s: %s has no certificate in PEM", setting, path)
	}

	return authorities, nil
}

// connector returns what connects to a Redis, with that time limit of one call.
func (c *Config) connector(t redisx.Topology, timeout time.Duration) *redisx.Connector {
	return newConnector(t, c.RedisCA, redisx.ConnectOptions{Timeout: timeout, Wait: c.WaitTimeout, TLS: c.tls, Credentials: c.credentials(t)})
}

func newConnector(t redisx.Topology, authoritiesFile string, o redisx.ConnectOptions) *redisx.Connector {
	if t.TLS && authoritiesFile == "" {
		// Go reads hundreds of files at the first use, which must not count against a call's timeout.
		_, _ = x509.SystemCertPool() // the handshake reports a failure
	}

	o.TCP = func(c *net.TCPConn) (net.Conn, error) { return transport.NewPoolConn(c) }

	return redisx.NewConnector(t, o)
}

// warnOfIgnoredOptions warns if the URL of a Redis has options that have no effect.
func (c *Config) warnOfIgnoredOptions(setting string, topologies ...redisx.Topology) {
	for _, t := range topologies {
		if len(t.Ignored) > 0 {
			c.Warn(fmt.Sprintf("%s: ignoring %s: HERALD_REDIS_TIMEOUT sets the timeouts, and the gateway decides itself how to connect and never retries a command",
				c.NameOf(setting), strings.Join(t.Ignored, ", ")))
		}
	}
}

// topologies returns the main Redis, then those that vote on locks.
func (c *Config) topologies() []redisx.Topology {
	return append([]redisx.Topology{c.redis}, c.voters...)
}

// embeddedBudget is the least timeout of a call to the embedded Redis, which shares the CPU
// with the gateway and cannot hang.
const embeddedBudget = 2 * time.Second

// splitURLs joins the parts of URLs that contain commas, at which entries were split.
func splitURLs(list config.Entries) (urls []string) {
	for _, part := range list {
		if n := len(urls); n > 0 && !strings.Contains(part, "://") {
			urls[n-1] += "," + part
		} else {
			urls = append(urls, part)
		}
	}
	return urls
}

// Redis returns the main Redis. It is zero if embedded, and with HERALD_DATA until ReachData.
func (c *Config) Redis() redisx.Topology { return c.redis }

// Keyspace names the keys in the main Redis.
func (c *Config) Keyspace() redisx.Keyspace {
	return redisx.Keyspace{Prefix: c.KeyPrefix, DB: c.redis.DB}
}

// RedisConnector returns what connects a command to the main Redis, with that timeout of one call.
func (c *Config) RedisConnector(timeout time.Duration) *redisx.Connector {
	return c.connector(c.redis, timeout)
}

// RedisName names the Redis and its database, or the data directory, without a password. Call it after Check.
func (c *Config) RedisName() string {
	switch {
	case c.embedded:
		return "the embedded Redis"
	case c.Data != "":
		return "the data directory " + c.Data
	}
	return fmt.Sprintf("Redis at %s, database %d", c.redis, c.redis.DB)
}

// Cause returns the innermost error. The outer ones only name the operation.
func Cause(err error) error {
	for inner := errors.Unwrap(err); inner != nil; inner = errors.Unwrap(err) {
		var op *net.OpError
		if errors.As(err, &op) && err == error(op) {
			break // "connection refused" alone would not tell the address
		}
		err = inner
	}
	return err
}
