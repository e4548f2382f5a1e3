package app

import (
	"herald/internal/net/fetch"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/patterns/cache"
)

// cacheOptions returns what all caches that the nodes share have in common.
func cacheOptions[T any](g *Gateway, o cache.Options[T]) cache.Options[T] {
	o.Budget, o.Prefix, o.ChannelPrefix, o.Log = g.budget, g.keys.Prefix, g.keys.Channel(""), g.log
	if !g.cfg.embedded {
		o.Budget /= 3 // after that a cache fetches from the other server
	}
	return o
}

// cacheModule returns the module of a cache that clients fill from other servers.
func cacheModule[T any](g *Gateway, name string, c *cache.Cache[T], clients ...*fetch.Client) module.Module {
	g.lookups[name] = func() (hits, misses uint64) {
		st := c.Stats()
		return st.Hits + st.Stale, st.Misses
	}
	m := sharedCache(name, c)
	m.Close = func() {
		c.Close()
		for _, client := range clients {
			client.Close()
		}
	}
	return m
}

// sharedCache is cacheModule without clients, and without warnings of a low hit ratio.
func sharedCache[T any](name string, c *cache.Cache[T]) module.Module {
	m := api.Cache(name, c.Stats)
	m.Channels, m.Subscribed, m.Close = map[string]func(string){c.Channel(): c.Filled}, c.Resubscribed, c.Close
	return m
}
