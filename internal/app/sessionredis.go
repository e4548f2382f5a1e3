package app

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/app/config"
	"herald/internal/redis/appredis"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/sessions"
	"herald/sessions/foreign"
)

// sessionRedisSettings say where the app keeps its sessions, if that is not Herald's own Redis.
type sessionRedisSettings struct {
	SessionRedisURL      string `name:"session-redis-url" secret:"" reload:"" placeholder:"URL" help:"Names the Redis in which your app keeps its \"json\" or \"express\" sessions, in any form that REDIS_URL accepts. Herald stores nothing there, so that Redis may evict keys and needs no persistence. The passwords and TLS settings of the main Redis do not apply to it. By default, the gateway reads sessions from the main Redis."`
	SessionRedisPassword string `secret:"" reload:"" placeholder:"TEXT" help:"Sets the password for HERALD_SESSION_REDIS_URL, if the URL does not contain one."`
	SessionRedisCA       string `name:"session-redis-ca" placeholder:"PATH" help:"Names a PEM file with the certificate authorities for HERALD_SESSION_REDIS_URL. By default, the gateway uses the system's certificate authorities."`

	sessionRedis *redisx.Topology // nil if the sessions are in the main Redis
}

func (s *sessionRedisSettings) parseSessionRedis(c *Config) error {
	if s.SessionRedisURL == "" {
		if s.SessionRedisPassword+s.SessionRedisCA != "" {
			return errors.New("is required with HERALD_SESSION_REDIS_PASSWORD and HERALD_SESSION_REDIS_CA")
		}

		return nil
	}

	if c.SessionFormat == "herald" {
		return errors.New("applies only with HERALD_SESSION_FORMAT=json or express: the gateway keeps its own sessions in the main Redis")
	}

	t, err := sessionTopology(s.SessionRedisURL, s.SessionRedisPassword)
	if err != nil {
		return err
	}

	if s.SessionRedisCA != "" && !t.TLS {
		return errors.New("must begin with rediss if HERALD_SESSION_REDIS_CA is set")
	}

	c.warnOfIgnoredOptions("HERALD_SESSION_REDIS_URL", t)
	s.sessionRedis = &t

	_, err = s.sessionRedisTLS()

	return err
}

func sessionTopology(url, password string) (redisx.Topology, error) {
	err := config.Unquoted(url)
	if err != nil {
		return redisx.Topology{}, err
	}

	t, err := redisx.Parse(strings.TrimSpace(url))
	if err == nil && t.Password != "" && password != "" && t.Password != password {
		err = errors.New("differs from HERALD_SESSION_REDIS_PASSWORD: remove one")
	}

	t.Password = cmp.Or(t.Password, password)

	return t, err
}

// sessionRedisTLS reads the file for each connection, because certificates are renewed while a gateway runs.
func (s *sessionRedisSettings) sessionRedisTLS() (*tls.Config, error) {
	authorities, err := readAuthorities("HERALD_SESSION_REDIS_CA", s.SessionRedisCA)

	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: authorities}, err
}

// rereadSessionRedis returns the current user and password for a new connection.
func (c *Config) rereadSessionRedis() (redisx.Topology, error) {
	url, password := c.SessionRedisURL, c.SessionRedisPassword

	err := c.rereadInto(map[string]*string{"HERALD_SESSION_REDIS_URL": &url, "HERALD_SESSION_REDIS_PASSWORD": &password})
	if err != nil {
		return redisx.Topology{}, err
	}

	t, err := sessionTopology(url, password)
	if err == nil && !sameRedis(t, *c.sessionRedis) {
		err = errOtherRedis
	}

	return t, err
}

// SessionSource is where a gateway reads the sessions of another program.
type SessionSource struct {
	Setting   string // the variable that names the Redis
	Redis     redisx.Topology
	Connector *redisx.Connector // the caller must close it
	Format    foreign.Format
	Options   foreign.Options
}

// SessionSource returns nil if Herald stores the sessions itself. timeout limits one call to Redis.
func (c *Config) SessionSource(timeout time.Duration) *SessionSource {
	if c.sessions.format == "" {
		return nil
	}

	source := &SessionSource{Setting: "REDIS_URL", Redis: c.redis, Format: c.sessions.format, Options: c.sessions.foreign}
	source.Options.Budget = timeout

	if c.sessionRedis == nil {
		source.Connector = c.RedisConnector(timeout)
		return source
	}

	options := redisx.ConnectOptions{Timeout: timeout, TLS: c.sessionRedisTLS, Credentials: c.rereadSessionRedis}
	source.Setting, source.Redis = "HERALD_SESSION_REDIS_URL", *c.sessionRedis
	source.Connector = newConnector(source.Redis, c.SessionRedisCA, options)

	return source
}

// separateSessions are the app's sessions in a Redis of their own. Their errors name that Redis.
type separateSessions struct {
	*foreign.Store

	rdb     redis.UniversalClient
	timeout time.Duration
	watcher *appredis.Watcher
}

// connectSessionRedis returns the sessions of HERALD_SESSION_REDIS_URL, and adds the module that watches them.
func (g *Gateway) connectSessionRedis() *separateSessions {
	source := g.cfg.SessionSource(g.budget)
	rdb := source.Connector.Client()
	s := &separateSessions{Store: foreign.New(rdb, source.Format, source.Options), rdb: rdb, timeout: g.budget}

	s.watcher = &appredis.Watcher{
		Subscriber: source.Connector.Subscriber("herald-sessions-" + g.node),
		Pattern:    s.Pattern(source.Redis.DB),
		Log:        g.log,
		Probe:      s.Probe,
		Message:    g.sessionChanged,
		Subscribed: func() { g.server.Streams.Recheck() },
	}

	checkFiles := func([]string, module.ReadFile) (func(), error) {
		_, err := g.cfg.rereadSessionRedis()
		return func() {}, err // new connections read the files by themselves
	}

	m := api.SessionRedis(s.watcher)
	m.Run = s.watcher.Run
	m.Reloads = []module.Reload{{Setting: "HERALD_SESSION_REDIS_URL", Parse: checkFiles}, {Setting: "HERALD_SESSION_REDIS_PASSWORD", Parse: checkFiles}}
	m.Close = func() {
		_ = rdb.Close()
		source.Connector.Close()
	}
	g.add(m)

	return s
}

// Use is foreign.Store.Use.
func (s *separateSessions) Use(ctx context.Context, cookie string) (foreign.Session, error) {
	return namingSessionRedis(s.Store.Use(ctx, cookie))
}

// Peek is foreign.Store.Peek.
func (s *separateSessions) Peek(ctx context.Context, cookie string) (foreign.Session, error) {
	return namingSessionRedis(s.Store.Peek(ctx, cookie))
}

// Find is foreign.Store.Find.
func (s *separateSessions) Find(ctx context.Context, id string) (foreign.Session, error) {
	return namingSessionRedis(s.Store.Find(ctx, id))
}

// Expiries fails at once while Redis does not respond. A node that has lost its main subscription checks all sessions
// before it delivers again, and must not wait for a timeout with each batch of them.
func (s *separateSessions) Expiries(ctx context.Context, refs []sessions.Ref) ([]time.Time, error) {
	outage := s.watcher.Outage()
	if outage != nil && !redisx.Clustered(s.rdb) && !redisx.IsReply(outage.Err) { // other shards or keys may work
		return nil, redisx.Unavailable("sessions", outage.Err)
	}

	return s.Store.Expiries(ctx, refs)
}

// now returns the time by which the sessions expire.
func (s *separateSessions) now(ctx context.Context) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()

	now, err := s.rdb.Time(ctx).Result()
	if err != nil {
		return now, api.SessionRedisFailure(redisx.Unavailable("sessions", err))
	}

	return now, nil
}

func namingSessionRedis(session foreign.Session, err error) (foreign.Session, error) {
	if errors.Is(err, foreign.ErrUnavailable) && !errors.Is(err, sessions.ErrUnreadable) {
		err = api.SessionRedisFailure(err)
	}

	return session, err
}
