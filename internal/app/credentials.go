package app

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"herald/auth"
	"herald/internal/app/config"
	"herald/internal/base/input"
	"herald/internal/base/random"
	"herald/internal/server/api/module"
	"herald/internal/stream"
)

type keySettings struct {
	APIKeys config.Entries `name:"api-keys" secret:"" reload:"" basic:"" placeholder:"KEYS" help:"Lists the API keys that your backends use, separated by commas, each as \"name:secret\" or \"name:secret:scope+scope\". A secret must have at least 16 bytes. Scopes restrict what a key can do, and a key without scopes can do everything. The scopes are \"publish\", \"sessions\", \"online\", \"presence\", \"broadcast\", \"live\", \"timeline\", \"support\" and \"sending\". The \"support\" scope includes \"timeline\", and can also read inboxes, resend, resubscribe and export. The \"sending\" scope can pause sending and discard messages."`
	JWTKeys config.Entries `name:"jwt-keys" secret:"" reload:"" basic:"" placeholder:"KEYS" help:"Lists the keys that verify JWTs, separated by commas, each as \"kid=ALG:secret\" or \"kid=ALG:@file.pem\". Put the newest key first. \"kid\" is the key's ID. \"ALG\" is HS256, RS256, PS256 or ES256, the 384 or 512 variant of one of these, or EdDSA."`

	apiKeys *auth.APIKeys
	demoKey string // the generated key's secret; "" if there is none
	jwtKeys *auth.JWTKeys
}

// Checks implements Checker.
func (*keySettings) Checks(c *Config) []config.Check {
	// The banner prints the generated key, which has every scope. A public gateway's output is a log, so it gets
	// none if its backends can use tokens.
	usesTokens := len(c.JWTKeys) > 0 || len(c.tokens.sources) > 0
	if c.embedded && len(c.APIKeys) == 0 && (c.public == "" || !usesTokens || c.Demo == "on") {
		c.demoKey = random.Hex(16)
		c.APIKeys = config.Entries{"demo:" + c.demoKey}
	}
	return []config.Check{
		config.That("HERALD_API_KEYS", func() (err error) { c.apiKeys, err = auth.ParseAPIKeys(c.APIKeys); return }),
		config.That("HERALD_JWT_KEYS", func() (err error) { c.jwtKeys, err = auth.ParseJWTKeys(c.JWTKeys, input.ReadFile); return }),
	}
}

// CheckServing fails if a gateway must not serve with these settings, although other commands can use them.
func (c *Config) CheckServing() error {
	if c.tokens.lacksAudience() {
		return errors.New(noAudience + "; " + noAudienceAdvice)
	}

	return cmp.Or(c.RequireKeys(), c.refuseEmbedded())
}

// RequireKeys fails if nothing can authenticate. The doctor works without keys.
func (c *Config) RequireKeys() error {
	if c.apiKeys.Len() == 0 && c.jwtKeys.Len() == 0 && len(c.tokens.sources) == 0 && c.AuthURL == "" {
		store := "REDIS_URL"
		if c.Data != "" {
			store = "HERALD_DATA (--data)"
		}
		return errors.New("HERALD_API_KEYS: with " + store + " set, keys must be configured here, in HERALD_JWT_KEYS, HERALD_JWKS_URL or HERALD_OIDC_ISSUER; for example HERALD_API_KEYS=shop:$(openssl rand -hex 16)")
	}

	return c.requireLoginKey()
}

// requireLoginKey fails if the admin listener needs a login that no key can pass.
func (c *Config) requireLoginKey() error {
	if !c.loginRequired() || c.AdminListen == "off" {
		return nil
	}

	for _, entry := range c.APIKeys {
		_, rest, _ := strings.Cut(strings.TrimSpace(entry), ":")
		secret, _, _ := strings.Cut(rest, ":")
		key, _ := c.apiKeys.Lookup(secret)
		if key.Has(auth.ScopeTimeline) || key.Has(auth.ScopeSupport) || key.Has(auth.ScopeSending) {
			return nil
		}
	}

	return errors.New("HERALD_ADMIN_LOGIN: no key in HERALD_API_KEYS has the scope timeline, support or sending, so nobody could log in; add one for each person, such as maria:$(openssl rand -hex 16):support")
}

// credentials prove who a client is.
type credentials struct {
	tokens *auth.Verifier
	auth   *auth.Authenticator

	// Lines of HERALD_API_KEYS and HERALD_JWT_KEYS, from which the secret of resume tickets is derived.
	// Owned by the reloader.
	apiSecrets, jwtSecrets []string
}

func (c *credentials) ticketSecret() []byte { return ticketSecret(c.apiSecrets, c.jwtSecrets) }

// Module implements Feature.
func (s *keySettings) Module(g *Gateway) (module.Module, error) {
	o := g.cfg.tokens.options
	o.JWKS = g.jwks
	tokens := auth.NewVerifier(s.jwtKeys, o)
	g.credentials = &credentials{
		tokens: tokens, auth: auth.NewAuthenticator(s.apiKeys, tokens, g.sessions.use, g.sessions.peek),
		apiSecrets: s.APIKeys, jwtSecrets: withKeyFiles(s.JWTKeys, config.ReadAgain),
	}
	return module.Module{Reloads: []module.Reload{
		{Setting: "HERALD_API_KEYS", Parse: g.reloadAPIKeys},
		{Setting: "HERALD_JWT_KEYS", Parse: g.reloadJWTKeys, OtherFiles: slices.ContainsFunc(s.JWTKeys, hasKeyFile)},
	}}, nil
}

func (g *Gateway) reloadAPIKeys(lines []string, _ module.ReadFile) (func(), error) {
	keys, err := auth.ParseAPIKeys(lines)
	return func() {
		g.credentials.auth.SetKeys(keys)
		g.credentials.apiSecrets = lines
		g.resume.SetSecret(g.credentials.ticketSecret())
	}, err
}

// reloadJWTKeys also closes the connections whose tokens were signed with a removed key, which may
// have been stolen.
func (g *Gateway) reloadJWTKeys(lines []string, read module.ReadFile) (func(), error) {
	if lines == nil { // only the files that the entries name are watched
		lines = g.cfg.JWTKeys
	}
	keys, err := auth.ParseJWTKeys(lines, read)
	if err != nil {
		if file := wrongKeyFile(lines, read); file != "" {
			err = fmt.Errorf("%s: %w", file, err)
		}
		return nil, err
	}
	secrets := withKeyFiles(lines, read)
	return func() {
		removed := g.credentials.tokens.SetKeys(keys)
		n := g.server.Streams.RemoveKeys(removed) // from now on they get no ticket that lasts
		g.credentials.jwtSecrets = secrets
		g.resume.SetSecret(g.credentials.ticketSecret())
		// Until SetSecret a client could return with a ticket that it got for a removed key.
		if n += g.server.Streams.RemoveKeys(removed); n > 0 {
			g.log.Info("closing connections whose tokens were signed with a removed key", "connections", n, "within", stream.KeyRemoval)
		}
	}, nil
}

// hasKeyFile reports whether an entry of HERALD_JWT_KEYS names a file that can be read again.
func hasKeyFile(entry string) bool {
	_, file, _ := strings.Cut(entry, keyFileMark)
	return config.Readable(strings.TrimSpace(file))
}

const keyFileMark = ":@"

// wrongKeyFile returns the first file that holds no key for its entry.
func wrongKeyFile(entries []string, read module.ReadFile) string {
	for _, entry := range entries {
		if _, file, ok := strings.Cut(entry, keyFileMark); ok {
			if _, err := auth.ParseJWTKeys([]string{entry}, read); err != nil {
				return strings.TrimSpace(file)
			}
		}
	}
	return ""
}

// withKeyFiles returns the entries, and the contents of the files that they name.
func withKeyFiles(entries []string, read module.ReadFile) []string {
	all := slices.Clone(entries)
	for _, entry := range entries {
		if _, file, ok := strings.Cut(entry, keyFileMark); ok {
			b, _ := read(strings.TrimSpace(file)) // it was read before
			all = append(all, string(b))
		}
	}
	return all
}
