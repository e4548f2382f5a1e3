package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"herald/auth"
	"herald/internal/app/config"
	"herald/internal/login"
	"herald/internal/membership"
	"herald/internal/net/fetch"
	"herald/internal/redis/redisinfo"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/patterns/cache"
)

type loginSettings struct {
	AuthURL            string         `name:"auth-url" basic:"" placeholder:"URL" help:"Names a route in your app that tells the gateway who is logged in. When no token or session identifies the user, the gateway calls this URL with the cookies of the browser's request."`
	AuthUserPath       *string        `placeholder:"PATH" help:"Tells the gateway where to find the user ID in the JSON that HERALD_AUTH_URL returns, such as \"user.id\". The default is \"userId\"."`
	AuthTTL            *time.Duration `name:"auth-ttl" placeholder:"60s" help:"Sets how long a response from HERALD_AUTH_URL is cached, and how often the logins of open connections are checked again. It can be from 1s to 24h, and the default is 60s."`
	AuthConcurrency    *int           `placeholder:"32" help:"Limits how many requests this node sends to HERALD_AUTH_URL at the same time. It can be from 1 to 4096, and the default is 32. Checks of open connections can use up to half of the limit, and so can any one client address."`
	AuthForward        string         `placeholder:"LIST" help:"Lists the headers that HERALD_AUTH_URL receives in addition to the cookies, separated by commas. The choices are \"agent\" (User-Agent), \"address\" (X-Forwarded-For), \"origin\" (Origin), \"proto\" (X-Forwarded-Proto) and \"host\" (X-Forwarded-Host). A list replaces the default, which is \"agent,address\". With \"off\", only the cookies are sent."`
	AuthRollingCookies string         `placeholder:"NAMES" help:"Lists the cookies that HERALD_AUTH_URL keeps replacing although their old values stay valid, separated by commas. When that route replaces any other cookie, the browser has to reconnect. A name also covers the chunks of a cookie that was split up, and a \"*\" at the end of a name matches any ending."`

	forward login.Forward
	rolling []string
}

func (s *loginSettings) userPath() string   { return given(s.AuthUserPath, "userId") }
func (s *loginSettings) ttl() time.Duration { return given(s.AuthTTL, time.Minute) }
func (s *loginSettings) concurrency() int   { return given(s.AuthConcurrency, login.DefaultConcurrency) }

// Checks implements Checker.
func (s *loginSettings) Checks(c *Config) []config.Check {
	if s.AuthURL == "" && (s.AuthUserPath != nil || s.AuthTTL != nil || s.AuthConcurrency != nil || s.AuthForward != "" || s.AuthRollingCookies != "") {
		c.Warn("HERALD_AUTH_USER_PATH, HERALD_AUTH_TTL, HERALD_AUTH_CONCURRENCY, HERALD_AUTH_FORWARD and HERALD_AUTH_ROLLING_COOKIES have no effect without HERALD_AUTH_URL")
	}
	s.warnOfBetterAuth(c)
	return []config.Check{
		config.IfSet("HERALD_AUTH_URL", s.AuthURL, fetch.CheckURL),
		config.That("HERALD_AUTH_USER_PATH", func() error { return userPath(s.userPath()) }),
		config.That("HERALD_AUTH_TTL", func() error { return config.Within(s.ttl(), time.Second, 24*time.Hour) }),
		config.That("HERALD_AUTH_CONCURRENCY", func() error {
			if n := s.concurrency(); n < 1 || n > login.MaxConcurrency {
				return fmt.Errorf("must be from 1 to %d, not %d", login.MaxConcurrency, n)
			}

			return nil
		}),
		config.That("HERALD_AUTH_FORWARD", func() error {
			names, err := auth.ParseList(cmp.Or(s.AuthForward, "agent,address"))
			if err == nil {
				s.forward, err = login.ParseForward(names)
			}
			return err
		}),
		config.IfSet("HERALD_AUTH_ROLLING_COOKIES", s.AuthRollingCookies, func(v string) (err error) {
			s.rolling, err = auth.ParseList(v)
			for i, name := range s.rolling {
				if !auth.ValidCookieName(name) { // not quoted, because it may have a value
					c.Warn(fmt.Sprintf("HERALD_AUTH_ROLLING_COOKIES: entry %d does not look like a cookie's name; list only names, separated by commas", i+1))
				}
			}
			return err
		}),
	}
}

// warnOfBetterAuth names the parameters that its route needs, because lookups also succeed without them.
func (s *loginSettings) warnOfBetterAuth(c *Config) {
	u, err := url.Parse(s.AuthURL)
	if err != nil || !strings.HasSuffix(u.Path, "/get-session") {
		return
	}
	for _, p := range []struct{ name, otherwise string }{
		{"disableRefresh", "an open tab keeps its session alive, and the browser's cookie is not renewed"},
		{"disableCookieCache", "a logout goes unnoticed until the cookie cache expires"},
	} {
		if !u.Query().Has(p.name) {
			c.Warn("HERALD_AUTH_URL looks like Better Auth's route, but lacks " + p.name + "=true: " + p.otherwise)
		}
	}
}

// findings says for the doctor how the app responds to a request without cookies.
func (s *loginSettings) findings() []redisinfo.Finding {
	if s.AuthURL == "" {
		return nil
	}
	app := login.NewApp(s.AuthURL, s.userPath())
	defer app.Close()
	f := redisinfo.Finding{Name: "login", Text: "HERALD_AUTH_URL says that nobody is logged in without cookies"}
	if err := app.Probe(context.Background(), s.forward); err != nil {
		f.Level, f.Text = redisinfo.Warn, "HERALD_AUTH_URL: "+err.Error() // the doctor may run where the app cannot be reached
		f.Advice = "without cookies the route should respond with 401, or with JSON that has no user id; a redirect is fine if it leads to the login page, and one to HTTPS needs HERALD_AUTH_FORWARD=agent,address,proto"
	}
	return []redisinfo.Finding{f}
}

// Module sets g.logins.
func (s *loginSettings) Module(g *Gateway) (module.Module, error) {
	if s.AuthURL == "" {
		return module.Module{}, nil
	}
	app := login.NewApp(s.AuthURL, s.userPath())
	g.logins = login.New(app, g.commands, login.Options{
		TTL: s.ttl(), Budget: g.budget, Keys: g.keys, Log: g.log, Cache: cacheOptions(g, cache.Options[login.Result]{}),
		Forward: s.forward, Rolling: s.rolling, InMemory: g.alone(), Concurrency: s.concurrency(),
	})
	g.members.Answer(loggedOutQuestion, func(_ context.Context, userID []byte) ([]byte, error) {
		g.hub.RevokeSessions(string(userID))
		return nil, nil
	})
	m := api.AppLogins(g.logins)
	m.Close = app.Close
	m.Pools = s.pools(g)
	m.Health = func(fields map[string]any) { fields["login"] = loginHealth(g.ceilings.Reached()) }
	g.add(m)

	m = sharedCache("login", g.logins.Cache) // its hit ratio is not watched: each check of a connection misses
	m.Metrics = api.Cache("login", g.logins.Stats).Metrics

	return m, nil
}

// loggedOutQuestion makes the nodes close the connections that a user has opened with cookies.
const loggedOutQuestion = "logged-out"

// endLogins makes all nodes ask the app about a user again. The cache comes first, or a client could
// return with a cached result.
func (g *Gateway) endLogins(ctx context.Context, userID string) error {
	if err := g.logins.Forget(ctx, userID); err != nil {
		return err
	}
	for _, a := range g.members.Ask(ctx, loggedOutQuestion, []byte(userID)) {
		if a.Err != nil && !errors.Is(a.Err, membership.ErrOld) { // such a node admits nobody by the app's login
			return fmt.Errorf("%w: %s: %w", api.ErrSilentNode, a.Node, a.Err)
		}
	}
	return nil
}
