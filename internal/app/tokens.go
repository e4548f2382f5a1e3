package app

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"herald/auth"
	"herald/internal/app/config"
	"herald/internal/base/input"
	"herald/internal/net/fetch"
)

type tokenSettings struct {
	JWTIssuer     string        `name:"jwt-issuer" placeholder:"TEXTS" help:"Lists the issuers (\"iss\") whose JWTs the gateway accepts, separated by commas. By default, it accepts any issuer."`
	JWTAudience   string        `name:"jwt-audience" placeholder:"TEXTS" help:"Lists the audiences (\"aud\") that the gateway accepts in a JWT, separated by commas. It applies to every JWT, including those that your app signs itself. With \"*\", any audience is accepted. If you use HERALD_OIDC_ISSUER or HERALD_JWKS_URL, you must set this or HERALD_JWT_REQUIRE."`
	JWTUserClaim  string        `name:"jwt-user-claim" placeholder:"CLAIM" default:"sub" help:"Names the JWT claim that contains the user ID. It can be a name such as \"oid\", or a path such as \"data.user.id\"."`
	JWTScopeClaim string        `name:"jwt-scope-claim" placeholder:"CLAIM" default:"scope" help:"Names the JWT claim that contains a backend's scopes. It can be a name such as \"scp\", or a path such as \"realm_access.roles\"."`
	JWTBackends   string        `name:"jwt-backends" placeholder:"SUBJECTS|off|*" help:"Lists the subjects (\"sub\") of the JWTs that may have scopes, separated by commas. List only subjects that no user can obtain. With \"*\", any JWT can have scopes. By default, or with \"off\", none does."`
	JWTRequire    string        `name:"jwt-require" placeholder:"CLAIM=VALUE" help:"Lists claims that every JWT must have, separated by commas, each as \"claim=value\"."`
	JWTLeeway     time.Duration `name:"jwt-leeway" default:"30s" help:"Sets how far the issuer's clock may differ from the gateway's when it checks a JWT's \"exp\", \"nbf\" and \"iat\" claims."`
	JWKSURL       string        `name:"jwks-url" placeholder:"URLS" help:"Lists the HTTPS URLs of JSON Web Key Sets from which the gateway fetches the keys that verify JWTs. Separate several URLs with commas."`
	OIDCIssuer    string        `name:"oidc-issuer" placeholder:"URLS" help:"Lists the HTTPS URLs of OpenID Connect issuers whose JWTs the gateway accepts, separated by commas. The gateway discovers each issuer's keys by itself."`

	tokens tokenConfig
}

// maxLeeway bounds HERALD_JWT_LEEWAY: clocks that differ by more are to be corrected.
const maxLeeway = time.Hour

// tokenConfig holds what the settings of JWTs say, apart from HERALD_JWT_KEYS.
type tokenConfig struct {
	options auth.VerifierOptions // without JWKS
	sources []keySource
}

// keySource is where keys of JWTs are fetched from.
type keySource struct {
	setting string
	address string // the URL of a key set, or the issuer
	issuer  bool   // address is an OpenID Connect issuer
}

// Checks implements Checker.
func (s *tokenSettings) Checks(*Config) []config.Check {
	c := &s.tokens
	c.options.Leeway, c.options.UserClaim, c.options.ScopeClaim = s.JWTLeeway, s.JWTUserClaim, s.JWTScopeClaim
	return []config.Check{
		config.That("HERALD_JWT_ISSUER", func() (err error) { c.options.Issuers, err = auth.ParseList(s.JWTIssuer); return }),
		config.That("HERALD_JWT_AUDIENCE", func() error { return c.setAudiences(s.JWTAudience) }),
		config.That("HERALD_JWT_REQUIRE", func() (err error) { c.options.Require, err = auth.ParseRequiredClaims(s.JWTRequire); return }),
		config.That("HERALD_JWT_USER_CLAIM", func() error { return auth.CheckClaim(cmp.Or(s.JWTUserClaim, "sub")) }),
		config.That("HERALD_JWT_SCOPE_CLAIM", func() error { return auth.CheckClaim(cmp.Or(s.JWTScopeClaim, "scope")) }),
		config.That("HERALD_JWT_BACKENDS", func() (err error) { c.options.Backends, err = auth.ParseBackends(s.JWTBackends); return }),
		config.That("HERALD_JWT_LEEWAY", func() error { return config.Within(s.JWTLeeway, 0, maxLeeway) }),
		config.That("HERALD_JWKS_URL", func() error { return c.addSources("HERALD_JWKS_URL", s.JWKSURL, auth.CheckKeyURL) }),
		config.That("HERALD_OIDC_ISSUER", func() error { return c.addSources("HERALD_OIDC_ISSUER", s.OIDCIssuer, auth.CheckIssuer) }),
	}
}

// addSources adds the sources of a list. The error does not repeat an address, which
// may be secret.
func (c *tokenConfig) addSources(setting, list string, check func(string) error) error {
	addresses, err := auth.ParseList(list)
	if err != nil {
		return err
	}
	seen := map[string]bool{}
	for i, a := range addresses {
		issuer := setting == "HERALD_OIDC_ISSUER"
		if issuer { // consoles of providers show the address of the discovery document
			a = strings.TrimSuffix(a, "/.well-known/openid-configuration")
		}
		if err := check(a); err != nil {
			return fmt.Errorf("entry %d of %d %w", i+1, len(addresses), err)
		}
		if same := strings.TrimSuffix(a, "/"); seen[same] {
			return fmt.Errorf("entry %d of %d appears twice", i+1, len(addresses))
		} else {
			seen[same] = true
		}
		c.sources = append(c.sources, keySource{setting: setting, address: a, issuer: issuer})
	}
	return nil
}

func (c *tokenConfig) setAudiences(list string) (err error) {
	c.options.Audiences, err = auth.ParseList(list)
	if len(c.options.Audiences) > 1 && slices.Contains(c.options.Audiences, auth.AnyAudience) {
		return errors.New("must be a list of audiences, or * alone")
	}

	return err
}

// lacksAudience reports whether nothing tells this app's tokens from those that a provider issues for other apps.
func (c tokenConfig) lacksAudience() bool {
	return len(c.sources) > 0 && len(c.options.Audiences) == 0 && len(c.options.Require) == 0
}

const (
	noAudience = "HERALD_JWT_AUDIENCE is not set, so your identity provider's tokens for other apps would open inboxes"

	noAudienceAdvice = "set it, or HERALD_JWT_REQUIRE; gateway doctor --token suggests the value. " +
		"Both apply to every token, so first add aud or the required claims to the tokens that your app signs itself. " +
		"HERALD_JWT_AUDIENCE='*' accepts any audience"
)

// host is the part of the address that log lines show.
func (s keySource) host() string {
	u, err := url.Parse(s.address)
	if err != nil {
		return ""
	}
	return u.Host
}

// cacheKey returns the key of the set in the nodes' shared cache.
func (s keySource) cacheKey() string {
	text := s.address
	if s.issuer {
		text = "issuer " + text
	}
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// fetch gets the key set from the source. A set without keys is no failure, and verifies no token.
func (s keySource) fetch(ctx context.Context, client *fetch.Client) (json.RawMessage, error) {
	get := func(ctx context.Context, address string) ([]byte, error) {
		body, err := client.Get(ctx, address)
		return input.Text(body), err
	}
	if s.issuer {
		return auth.IssuerKeys(ctx, s.address, get)
	}
	set, err := get(ctx, s.address)
	var form struct{ Keys []json.RawMessage }
	if err == nil && (json.Unmarshal(set, &form) != nil || form.Keys == nil) {
		err = auth.CheckKeySet(set)
	}
	return set, err
}

// keys returns the keys of the source, as get finds them. withdrawn may be nil.
func (s keySource) keys(get auth.KeySetSource, withdrawn func([]auth.KeyHash)) *auth.JWKS {
	o := auth.JWKSOptions{Withdrawn: withdrawn}
	if s.issuer {
		o.Issuer = s.address
	}
	return auth.NewJWKS(get, o)
}
