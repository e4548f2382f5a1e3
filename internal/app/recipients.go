package app

import (
	"context"
	"errors"
	"time"

	"herald/internal/app/config"
	"herald/internal/base/input"
	"herald/internal/inbox"
	"herald/internal/net/fetch"
	"herald/internal/queue/delayed"
	"herald/internal/recipients"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/patterns/cache"
)

type recipientSettings struct {
	RecipientsURL     string        `name:"recipients-url" placeholder:"URL" help:"Names a route in your app that returns a user's preferences, such as \"https://app.example.com/users/{userId}\". Set it if your app already stores preferences of its own."`
	RecipientsToken   string        `secret:"" placeholder:"TEXT" help:"Sets the bearer token that the gateway sends to HERALD_RECIPIENTS_URL."`
	RecipientsTTL     time.Duration `name:"recipients-ttl" default:"60s" help:"Sets how long the preferences from HERALD_RECIPIENTS_URL are cached."`
	RecipientsTimeout time.Duration `default:"500ms" help:"Sets how long the gateway waits for HERALD_RECIPIENTS_URL to respond. After that, the inbox uses the preferences that were fetched last, if there are any, and emails and push notifications wait for the response."`
	KindsFile         string        `placeholder:"PATH" help:"Names the kinds file, a JSON file that lists the kinds of notification in your users' preferences. It gives each kind its label and its defaults, and can lock a kind so that users cannot turn it off. The gateway reloads the file when it changes."`

	kinds *recipients.Catalogue
}

// Checks implements Checker.
func (s *recipientSettings) Checks(*Config) []config.Check {
	return []config.Check{
		config.IfSet("HERALD_KINDS_FILE", s.KindsFile, s.loadKinds),
		config.IfSet("HERALD_RECIPIENTS_URL", s.RecipientsURL, recipientsURL),
		config.That("HERALD_RECIPIENTS_TTL", func() error { return config.AtLeast(s.RecipientsTTL, time.Second) }),
		config.That("HERALD_RECIPIENTS_TIMEOUT", func() error { return config.AtLeast(s.RecipientsTimeout, time.Millisecond) }),
	}
}

func recipientsURL(s string) error {
	if err := recipients.CheckTemplate(s); err != nil {
		return err
	}
	return fetch.CheckURL(recipients.Address(s, "42"))
}

// Module implements Feature.
func (s *recipientSettings) Module(g *Gateway) (module.Module, error) {
	if s.RecipientsURL != "" {
		s.fetchPreferences(g)
	}

	// Even without the URL, another node or an earlier run may have fetched preferences.
	g.add(api.FetchedPreferences(newLastFetched(g).forget))
	g.add(s.quietHours(g))
	return s.storedPreferences(g), nil
}

// fetchPreferences sets g.directory.
func (s *recipientSettings) fetchPreferences(g *Gateway) {
	client := fetch.New(fetch.Options{Token: s.RecipientsToken, Timeout: recipients.LongestRequest(s.RecipientsTimeout)})
	known := cache.New(g.commands, recipientsNamespace, cacheOptions(g, recipientsCache(s.RecipientsTTL, s.RecipientsTimeout)))
	g.add(cacheModule(g, "recipients", known, client))
	g.directory = recipients.New(func(ctx context.Context, userID string) (recipients.Preferences, error) {
		body, err := client.GetNow(ctx, recipients.Address(s.RecipientsURL, userID))
		switch {
		case errors.Is(err, fetch.ErrNotFound):
			return recipients.Preferences{}, nil
		case err != nil:
			return recipients.Preferences{}, err
		}
		return g.directory.Read(userID, input.Text(body))
	}, recipients.Options{
		Cache: preferencesCache{known}, Last: newLastFetched(g).read, Timeout: s.RecipientsTimeout, Log: g.log,
		Forgot: g.broker.Preferences().TellQuietChange, Late: g.broker.Preferences().HearQuietChange,
		Erased: func(ctx context.Context, userID string) bool {
			return delayed.While(inbox.Keys{Keyspace: g.keys}.State).Erased(ctx, g.shared, userID, g.budget)
		},
	})
}

func recipientsCache(ttl, timeout time.Duration) cache.Options[recipients.Preferences] {
	longest := recipients.LongestRequest(timeout)

	return cache.Options[recipients.Preferences]{
		TTL:         ttl,
		Keep:        lastFetchedLife,
		Lease:       longest + recipientsBacklog,
		Wait:        min(timeout, 3*time.Second),
		LoadTimeout: longest + recipientsQueue,
	}
}

// recipientsBacklog covers the queue at which Directory.Overloaded rejects publishes, so that queued lookups
// are stored. A lease as long as recipientsQueue would slow publishes for a minute after a node's crash.
const recipientsBacklog = 12 * time.Second

// recipientsQueue is the longest that a lookup waits for its turn at a backend that responds.
const recipientsQueue = time.Minute

// preferencesCache is a recipients.Cache.
type preferencesCache struct {
	*cache.Cache[recipients.Preferences]
}

func (c preferencesCache) Get(ctx context.Context, userID string, load func(context.Context) (recipients.Preferences, error)) (recipients.Preferences, error) {
	p, err := c.Cache.Get(ctx, userID, load)
	if errors.Is(err, cache.ErrNotFound) {
		err = recipients.ErrNotFound
	}
	return p, err
}

func (preferencesCache) LimitWait(ctx context.Context, d time.Duration) { cache.LimitWait(ctx, d) }
