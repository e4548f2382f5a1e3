package app

import (
	"context"
	"reflect"
	"slices"

	"herald/hub"
	"herald/internal/recipients"
	"herald/internal/server/api/module"
)

// The tests of modules are in package app_test, because apptest imports this package.

// PublicSetting returns the setting which shows that the gateway is public.
func (c *Config) PublicSetting() string { return c.public }

// UseAnyPort replaces the default port with a free one.
func (c *Config) UseAnyPort() { c.places[0].Address = ":0" }

// Signal wakes the modules of all nodes.
func (g *Gateway) Signal() { g.members.Signal() }

// Routes returns the patterns of the modules' routes.
func (g *Gateway) Routes() (patterns []string) {
	for _, m := range g.modules {
		for _, r := range m.Routes {
			if !r.AdminOnly {
				patterns = append(patterns, r.Pattern)
			}
		}
	}
	return patterns
}

// BackendRoutes returns the modules' routes for backends, on either listener.
func (g *Gateway) BackendRoutes() (routes []module.Route) {
	for _, m := range g.modules {
		for _, r := range m.Routes {
			if r.Guard.Caller == module.ByBackend {
				routes = append(routes, r)
			}
		}
	}
	return routes
}

// AdminPatterns returns the patterns of all routes of the admin listener.
func (g *Gateway) AdminPatterns() (patterns []string) {
	for _, pattern := range reflect.ValueOf(g.admin).Elem().FieldByName("access").MapKeys() {
		patterns = append(patterns, pattern.String())
	}

	return patterns
}

// Announce publishes on a channel of Redis.
func (g *Gateway) Announce(ctx context.Context, channel, payload string) error {
	return g.commands.Publish(ctx, channel, payload).Err()
}

// Subscribed reports whether the node hears its subscription.
func (g *Gateway) Subscribed() bool { return g.broker.Bus().Hears() }

// AllLive reports whether the user has connections on this node, and none of them still reads the log.
func (g *Gateway) AllLive(userID string) bool {
	views := g.hub.Views(userID)
	return len(views) > 0 && !slices.ContainsFunc(views, func(v hub.View) bool { return !v.Live })
}

// FetchForMessage fetches a user's preferences as a fallback does.
func (g *Gateway) FetchForMessage(ctx context.Context, userID string) (recipients.Preferences, error) {
	return g.directory.ForMessage(ctx, userID)
}
