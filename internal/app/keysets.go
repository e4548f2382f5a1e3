package app

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"time"

	"herald/auth"
	"herald/internal/net/fetch"
	"herald/internal/redis/redisinfo"
	"herald/internal/server/api/module"
	"herald/internal/stream"
	"herald/patterns/cache"
)

// A key set is used for an hour after its last successful fetch, so tokens stay valid while
// their issuer is down.
const (
	jwksTTL   = 5 * time.Minute
	jwksStale = time.Hour
	jwksYoung = 10 * time.Second // maximum age of a set that answers for an unknown key id
	jwksWait  = 3 * time.Second  // for another node's fetch; that node may have died
	jwksBytes = 1 << 20
)

var jwksCache = cache.Options[json.RawMessage]{TTL: jwksTTL, Stale: jwksStale, NotFoundTTL: -1, Wait: jwksWait}

// Module fetches the key sets of HERALD_JWKS_URL and HERALD_OIDC_ISSUER through a cache that all nodes share.
func (s *tokenSettings) Module(g *Gateway) (module.Module, error) {
	if len(s.tokens.sources) == 0 {
		return module.Module{}, nil
	}
	for _, f := range s.findings() {
		g.log.Warn(f.Text)
	}
	sets := cache.New(g.commands, "jwks", cacheOptions(g, jwksCache))
	var clients []*fetch.Client
	for _, source := range s.tokens.sources {
		// A client sends fewer requests while its server does not answer, so each source has one.
		client := fetch.New(fetch.Options{MaxBytes: jwksBytes})
		clients = append(clients, client)
		keys := source.keys(source.shared(sets, client, g.log), g.endWithdrawnKeys)
		g.jwks = append(g.jwks, keys)
		g.add(module.Module{Run: keys.Run})
	}
	return cacheModule(g, "jwks", sets, clients...), nil
}

// endWithdrawnKeys closes the connections whose tokens were signed with keys that have left a provider's set.
func (g *Gateway) endWithdrawnKeys(keys []auth.KeyHash) {
	keys = slices.DeleteFunc(keys, g.credentials.tokens.Trusts) // another set may have them too

	n := g.server.Streams.RemoveKeys(keys)
	if n > 0 {
		g.log.Info("closing connections whose tokens were signed with a withdrawn key", "connections", n, "within", stream.KeyRemoval)
	}
}

// findings reports a missing audience, and settings with which an identity provider's users could get scopes.
func (s *tokenSettings) findings() (found []redisinfo.Finding) {
	if s.tokens.lacksAudience() {
		found = append(found, redisinfo.Finding{
			Name: "JWT audience", Level: redisinfo.Fail, Text: "the gateway does not start: " + noAudience, Advice: noAudienceAdvice,
		})
	}

	if len(s.tokens.sources) > 0 && s.tokens.options.OpenToUsers() {
		found = append(found, redisinfo.Finding{
			Name: "JWT backends", Level: redisinfo.Warn,
			Text:   "HERALD_JWT_BACKENDS is *: users may be able to get a backend's scopes by asking your identity provider for them",
			Advice: "list the sub of each backend instead, or set HERALD_JWT_SCOPE_CLAIM to a claim that only administrators can fill",
		})
	}

	return found
}

// staleRead is the timeout for reading an outdated key set from Redis after a fetch has failed.
const staleRead = time.Second

// shared returns the key set of the source through the cache of all nodes. A set that is older than
// jwksTTL is fetched first, and used only if that fails: however long no token has come, the next one
// is not checked with a withdrawn key.
func (s keySource) shared(sets *cache.Cache[json.RawMessage], client *fetch.Client, log *slog.Logger) auth.KeySetSource {
	key := s.cacheKey()
	load := func(ctx context.Context) (json.RawMessage, error) {
		set, err := s.fetch(ctx, client)
		if err == nil {
			if unusable := auth.CheckKeySet(set); unusable != nil {
				log.Warn(s.setting+" verifies no token", "host", s.host(), "error", unusable)
			}
		}
		return set, err
	}
	return func(ctx context.Context, renew bool) ([]byte, error) {
		age := jwksTTL
		if renew {
			age = jwksYoung
		}
		set, failed := sets.GetWithin(ctx, key, age, load)
		if failed == nil || errors.Is(ctx.Err(), context.Canceled) {
			return set, failed
		}
		log.Warn(s.setting+" cannot be fetched", "host", s.host(), "error", failed)
		if renew {
			return nil, failed
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), staleRead) // the fetch may have used up ctx
		defer cancel()
		if set, err := sets.Get(ctx, key, func(context.Context) (json.RawMessage, error) { return nil, failed }); err == nil {
			return set, nil
		}
		return nil, failed
	}
}

// ExplainToken is auth.Verifier.Explain with these settings. It fetches the keys of issuers without Redis's cache.
// It also returns the token's principal, which is zero if the token is rejected.
func (c *Config) ExplainToken(ctx context.Context, token string) ([]auth.Check, auth.Principal) {
	o := c.tokens.options
	for _, s := range c.tokens.sources {
		client := fetch.New(fetch.Options{MaxBytes: jwksBytes})
		defer client.Close()
		o.JWKS = append(o.JWKS, s.keys(func(ctx context.Context, _ bool) ([]byte, error) {
			set, err := s.fetch(ctx, client)
			if err == nil {
				err = auth.CheckKeySet(set)
			}
			return set, err
		}, nil))
	}

	verifier := auth.NewVerifier(c.jwtKeys, o)
	checks := verifier.Explain(ctx, token)
	principal, _ := verifier.Verify(ctx, token) // the checks explain any error

	return checks, principal
}
