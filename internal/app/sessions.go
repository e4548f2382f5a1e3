package app

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"herald/auth"
	"herald/internal/app/config"
	"herald/internal/redis/janitor"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/internal/stream"
	"herald/sessions"
	"herald/sessions/foreign"
)

// sessionSettings are pointers where "not set" differs from every value: some settings are
// refused with some formats.
type sessionSettings struct {
	SessionFormat   string         `enum:"herald,json,express" default:"herald" placeholder:"herald|json|express" help:"Tells the gateway who stores your users' sessions. With \"herald\", the gateway stores them itself. With \"json\", your app writes them to Redis as JSON. With \"express\", they come from express-session with connect-redis, or from @fastify/session."`
	SessionTTL      *time.Duration `name:"session-ttl" placeholder:"24h" help:"Sets how long a session lasts after it was last used. The default is 24h."`
	SessionMaxAge   *time.Duration `placeholder:"720h" help:"Sets the longest time that a session can last, however often it is used. The default is 720h (30 days)."`
	SessionCookie   *string        `placeholder:"NAME" help:"Sets the name of the session cookie. The default is \"sid\", or \"connect.sid\" for \"express\" sessions."`
	SessionPrefix   *string        `placeholder:"TEXT" help:"Sets the prefix of the Redis keys in which your app stores its sessions. The default is \"session:\" for \"json\" sessions, and \"sess:\" for \"express\" sessions."`
	SessionUserPath *string        `placeholder:"PATH" help:"Tells the gateway where to find the user ID in your app's sessions. The default is \"userId\" for \"json\" sessions, and \"passport.user\" for \"express\" sessions."`
	SessionSecrets  config.Entries `secret:"" reload:"" placeholder:"SECRETS" help:"Lists the secrets with which express-session or @fastify/session signs its cookie, separated by commas. Each must have at least 8 bytes."`
	SessionSlide    bool           `default:"off" placeholder:"on|off" help:"Lets requests to the gateway keep your app's \"json\" or \"express\" sessions alive, by extending them to HERALD_SESSION_TTL."`
	SessionCheck    *time.Duration `placeholder:"30s" help:"Sets how often the gateway checks that the \"json\" or \"express\" session of each open connection is still valid. It can be from 1s to 30s, and the default is 30s."`

	sessionRedisSettings `embed:""`

	sessions sessionConfig
}

// Checks implements Checker.
func (s *sessionSettings) Checks(c *Config) []config.Check {
	return []config.Check{
		config.That("", func() (err error) { s.sessions, err = s.sessionConfig(c); return }),
		config.That("HERALD_SESSION_REDIS_URL", func() error { return s.parseSessionRedis(c) }),
	}
}

// sharesRedisWithSessions reports whether another program keeps its sessions in the main Redis.
func (s *sessionSettings) sharesRedisWithSessions() bool {
	return s.sessions.format != "" && s.sessionRedis == nil
}

// sessionConfig holds the parsed sessionSettings.
type sessionConfig struct {
	ttl, maxAge time.Duration
	cookie      string

	format  foreign.Format // "" for sessions of the gateway
	foreign foreign.Options
	check   time.Duration
}

func (s sessionSettings) sessionConfig(c *Config) (sessionConfig, error) {
	out := sessionConfig{
		ttl: given(s.SessionTTL, 24*time.Hour), maxAge: given(s.SessionMaxAge, 30*24*time.Hour),
		cookie: given(s.SessionCookie, "sid"), check: given(s.SessionCheck, 30*time.Second),
	}
	if s.SessionFormat != "herald" {
		out.format = foreign.Format(s.SessionFormat)
	}
	if out.format == foreign.Express && s.SessionCookie == nil {
		out.cookie = "connect.sid"
	}
	own, other, express := out.format == "", out.format != "", out.format == foreign.Express
	slide := other && s.SessionSlide
	for _, k := range []struct {
		setting string
		given   bool
		only    string // the condition under which it is allowed; "" if that is met
		check   func() error
	}{
		{"HERALD_SESSION_FORMAT", true, unless(own || c.RedisURL+s.SessionRedisURL != "", "with REDIS_URL or HERALD_SESSION_REDIS_URL: no other program writes sessions to the embedded Redis or to that of HERALD_DATA"), nil},
		{"HERALD_DEMO", c.Demo == "on", unless(own, "with HERALD_SESSION_FORMAT=herald: its login creates sessions"), nil},
		{"HERALD_SESSION_TTL", s.SessionTTL != nil, unless(own || slide, "with HERALD_SESSION_FORMAT=herald or HERALD_SESSION_SLIDE=on"), func() error { return config.AtLeast(out.ttl, time.Second) }},
		{"HERALD_SESSION_MAX_AGE", s.SessionMaxAge != nil, unless(own, "with HERALD_SESSION_FORMAT=herald"), func() error { return config.AtLeast(out.maxAge, time.Second) }},
		{"HERALD_SESSION_COOKIE", s.SessionCookie != nil, "", func() error { return cookieName(out.cookie) }},
		{"HERALD_SESSION_PREFIX", s.SessionPrefix != nil, unless(other, "with HERALD_SESSION_FORMAT=json or express"), func() error { return keyPrefix(*s.SessionPrefix) }},
		{"HERALD_SESSION_USER_PATH", s.SessionUserPath != nil, unless(other, "with HERALD_SESSION_FORMAT=json or express"), func() error { return userPath(*s.SessionUserPath) }},
		{"HERALD_SESSION_SECRETS", s.SessionSecrets != nil || express, unless(express, "with HERALD_SESSION_FORMAT=express"), func() (err error) { out.foreign.Secrets, err = secrets(s.SessionSecrets); return }},
		{"HERALD_SESSION_SLIDE", s.SessionSlide, unless(other, "with HERALD_SESSION_FORMAT=json or express: the gateway's own sessions are always extended on use"), nil},
		{"HERALD_SESSION_CHECK", s.SessionCheck != nil, unless(other, "with HERALD_SESSION_FORMAT=json or express"), func() error { return config.Within(out.check, time.Second, 30*time.Second) }},
	} {
		if !k.given {
			continue
		}
		if k.only != "" {
			return sessionConfig{}, fmt.Errorf("%s: applies only %s", c.NameOf(k.setting), k.only)
		}
		if k.check != nil {
			if err := k.check(); err != nil {
				return sessionConfig{}, fmt.Errorf("%s: %w", c.NameOf(k.setting), err)
			}
		}
	}
	out.foreign.Prefix, out.foreign.UserPath = given(s.SessionPrefix, ""), given(s.SessionUserPath, "")
	if slide {
		out.foreign.Slide = out.ttl
	}
	return out, nil
}

func given[T any](p *T, otherwise T) T {
	if p == nil {
		return otherwise
	}
	return *p
}

func unless(fits bool, otherwise string) string {
	if fits {
		return ""
	}
	return otherwise
}

func cookieName(s string) error {
	if !auth.ValidCookieName(s) {
		return fmt.Errorf("%q cannot be a cookie's name", s)
	}
	return nil
}

// keyPrefix refuses an empty prefix, with which every key would be a session.
func keyPrefix(s string) error {
	if s == "" || len(s) > 128 || strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return errors.New("must be 1 to 128 characters of ASCII without spaces")
	}
	return nil
}

func userPath(s string) error {
	for name := range strings.SplitSeq(s, ".") {
		if name == "" {
			return fmt.Errorf("must be names joined by dots, such as passport.user, not %q", s)
		}
	}
	return nil
}

// secrets never quotes a secret in an error.
func secrets(list config.Entries) ([]string, error) {
	if len(list) == 0 {
		return nil, errors.New("the secret that signs the cookie is required")
	}
	for i, secret := range list {
		if len(secret) < foreign.MinSecret {
			return nil, fmt.Errorf("secret %d of %d is shorter than %d bytes", i+1, len(list), foreign.MinSecret)
		}
	}
	return list, nil
}

// sessionStore is the store that keeps the sessions, and how the gateway uses it.
type sessionStore struct {
	store     stream.Sessions
	use, peek auth.SessionLookup
	foreign   foreignStore                             // nil with our own sessions
	clock     func(context.Context) (time.Time, error) // nil unless the sessions have a Redis of their own
}

// foreignStore is a foreign.Store in the main Redis, or separateSessions.
type foreignStore interface {
	stream.PolledSessions
	Use(ctx context.Context, cookie string) (foreign.Session, error)
	Peek(ctx context.Context, cookie string) (foreign.Session, error)
	Find(ctx context.Context, id string) (foreign.Session, error)
	Changed(channel, event string) (handle string, ok bool)
	Handles(changed string) []string
	Users(handle string) []string
	Notified(ctx context.Context) (bool, error)
	SetSecrets(secrets []string)
}

// Module implements Feature.
func (s *sessionSettings) Module(g *Gateway) (module.Module, error) {
	if s.sessions.format != "" {
		return g.foreignSessions(s.sessions), nil
	}
	store := sessions.New(g.shared, sessions.Options{
		TTL: s.sessions.ttl, MaxAge: s.sessions.maxAge, Budget: g.budget, Keys: g.keys, DeferUses: g.alone(),
	})
	g.sessions = sessionStore{store: store, use: lookup(store.Use), peek: lookup(peekByID(store))}
	return module.Module{Run: store.Run, Sweep: func(ctx context.Context, userIDs []string) (janitor.Removed, error) {
		n, err := store.Sweep(ctx, userIDs)
		return janitor.Removed{"session_handles": n}, err
	}}, nil
}

func (g *Gateway) foreignSessions(c sessionConfig) module.Module {
	m := module.Module{Run: g.logKeyspaceEvents}

	if g.cfg.sessionRedis == nil {
		c.foreign.Budget = g.budget
		shared := foreign.New(g.shared, c.format, c.foreign)
		g.sessions.foreign = shared
		m.Patterns = map[string]func(string, string){shared.Pattern(g.keys.DB): g.sessionChanged}
	} else {
		separate := g.connectSessionRedis()
		g.sessions.foreign, g.sessions.clock = separate, separate.now
	}

	store := g.sessions.foreign
	g.sessions.store, g.sessions.use, g.sessions.peek = store, lookupForeign(store.Use), lookupForeign(store.Peek)

	m.Reloads = []module.Reload{{Setting: "HERALD_SESSION_SECRETS", Parse: func(lines []string, _ module.ReadFile) (func(), error) {
		_, err := secrets(lines)
		return func() { store.SetSecrets(lines) }, err
	}}}

	return m
}

// sessionChanged handles a keyspace event about a session of another program.
func (g *Gateway) sessionChanged(channel, event string) {
	changed, ok := g.sessions.foreign.Changed(channel, event)
	if !ok {
		return
	}

	for _, handle := range g.sessions.foreign.Handles(changed) {
		g.server.Streams.SessionChanged(handle, g.sessions.foreign.Users(handle))
	}
}

// logins serves the sessions' API. It comes after push, because a revocation ends push subscriptions.
func logins(g *Gateway) module.Module {
	if g.logins != nil {
		return api.Sessions(g.sessions.store, g.push, g.endLogins)
	}
	return api.Sessions(g.sessions.store, g.push, nil)
}

// lookup converts a session for package auth.
func lookup(find func(context.Context, string) (sessions.Session, error)) auth.SessionLookup {
	return func(ctx context.Context, id string) (auth.Session, error) {
		s, err := find(ctx, id)
		return auth.Session{UserID: s.UserID, Handle: s.Handle, Expires: s.ExpiresAt}, noSession(err)
	}
}

func lookupForeign(find func(context.Context, string) (foreign.Session, error)) auth.SessionLookup {
	return func(ctx context.Context, cookie string) (auth.Session, error) {
		s, err := find(ctx, cookie)
		return auth.Session{UserID: s.UserID, Handle: s.Handle, Expires: s.ExpiresAt}, noSession(err)
	}
}

func noSession(err error) error {
	switch {
	case errors.Is(err, sessions.ErrMalformed), errors.Is(err, sessions.ErrSignature):
		return fmt.Errorf("%w: %w", auth.ErrSessionForm, err)
	case errors.Is(err, sessions.ErrNotFound):
		return fmt.Errorf("%w: %w", auth.ErrNoSession, err)
	case errors.Is(err, sessions.ErrUnreadable):
		return fmt.Errorf("%w: %w", api.ErrUnreadableSession, err)
	}
	return err
}

func peekByID(store *sessions.Store) func(context.Context, string) (sessions.Session, error) {
	return func(ctx context.Context, id string) (sessions.Session, error) {
		if !sessions.ValidID(id) {
			return sessions.Session{}, sessions.ErrMalformed
		}
		return store.Peek(ctx, sessions.Handle(id))
	}
}

// logKeyspaceEvents logs how the end of another program's session is noticed: at once by a keyspace event, or at the
// next check.
func (g *Gateway) logKeyspaceEvents(ctx context.Context) {
	events := "on"
	switch on, err := g.sessions.foreign.Notified(ctx); {
	case err != nil:
		events = "unknown: " + Cause(err).Error()
	case !on:
		events = "off"
	}
	c := g.cfg.sessions
	g.log.Info("sessions are managed by another program", "format", c.format, "keyspaceEvents", events, "check", c.check)
}
