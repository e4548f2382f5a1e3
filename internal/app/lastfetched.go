package app

import (
	"context"
	"errors"
	"time"

	"herald/internal/recipients"
	"herald/internal/redis/redisx"
	"herald/patterns/cache"
)

const (
	recipientsNamespace = "recipients"
	// lastFetchedLife is how long the preferences from HERALD_RECIPIENTS_URL apply if they cannot be fetched again.
	lastFetchedLife = 7 * 24 * time.Hour
)

// lastFetched reads and erases the cached preferences from HERALD_RECIPIENTS_URL. It cannot ask the app instead, so it
// waits longer for Redis than the cache that fetches them.
type lastFetched struct {
	cache *cache.Cache[recipients.Preferences]
}

func newLastFetched(g *Gateway) lastFetched {
	o := cacheOptions(g, cache.Options[recipients.Preferences]{})
	o.Budget = g.budget

	return lastFetched{cache.New(g.commands, recipientsNamespace, o)}
}

// read returns nil if there are none.
func (l lastFetched) read(ctx context.Context, userID string) (*recipients.Preferences, error) {
	p, err := l.cache.Last(ctx, userID)
	if errors.Is(err, cache.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, redisx.Unavailable("read the last fetched preferences", err)
	}

	return &p, nil
}

func (l lastFetched) forget(ctx context.Context, userID string) error {
	return redisx.Wrap("forget preferences", l.cache.Delete(ctx, userID))
}
