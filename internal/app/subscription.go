package app

import (
	"context"
	"maps"

	"herald/internal/notify"
	"herald/internal/pubsub"
	"herald/internal/server/api/module"
)

// subscription receives from Redis, for the hub and for the modules.
func subscription(g *Gateway) module.Module {
	return module.Module{Run: func(ctx context.Context) {
		ctx = unblocked(ctx) // the canary touches no user's data, and names what is wrong with Redis
		g.broker.Bus().Listen(ctx, pubsub.NewSubscriber(g.connector.Subscriber(g.subscriber())), g.handlers())
	}}
}

// subscriber is the client name of the subscription's connection in CLIENT LIST.
func (g *Gateway) subscriber() string { return pubsub.SubscriberName(g.node) }

func (g *Gateway) handlers() pubsub.Handlers {
	cork := g.hub.NewCork()
	h := pubsub.Handlers{
		Deliver: cork.Deliver, Idle: cork.Uncork, Suspect: g.repairer.Suspect, Missed: g.repairer.Missed,
		Loop:        func() (func(string, notify.Frame), func()) { c := g.hub.NewCork(); return c.Deliver, c.Uncork },
		Subscribing: func() { g.notify(func(m module.Module) func() { return m.Subscribing }) },
		Subscribed:  func() { g.notify(func(m module.Module) func() { return m.Subscribed }) },
		Lost:        func() { g.notify(func(m module.Module) func() { return m.Unsubscribed }) },
		Channels:    map[string]func(string){}, Patterns: map[string]func(string, string){},
		Quiet: true, Users: g.hub, Resources: g.watches, Dropped: func() uint64 { return g.hub.Stats().Absent },
	}
	for _, m := range g.modules {
		maps.Copy(h.Channels, m.Channels)
		maps.Copy(h.Patterns, m.Patterns)
	}
	return h
}
