package pubsub

import (
	"time"

	"herald/internal/net/tracing"
	"herald/internal/notify"
)

// Handlers are called by Listen, all on its receive loop. None may block, or Redis drops
// the subscription because its output buffer is full.
type Handlers struct {
	// Deliver gets each message for a user: a stored or ephemeral notification, or a read
	// frame. userID and m.JSON are valid until it returns, m.Event also later. Required.
	Deliver func(userID string, m notify.Frame)
	// Quiet makes Deliver get the notifications that are stored in quiet hours too (notify.IsQuiet).
	Quiet bool
	// Suspect gets the id of a stored notification's frame in place of Deliver if the id is
	// ahead of Redis's time: only the log tells whether it is real. userID is valid until it
	// returns. Optional; without it Deliver gets these frames too.
	Suspect func(userID string, id notify.ID)
	// Subscribing is called on each new connection before the first notification comes: what was
	// announced since the last connection broke may have been missed. Optional.
	Subscribing func()
	// Subscribed is called after each new subscription, and before Hears is true: messages may
	// have been missed. Required.
	Subscribed func()
	// Lost is called when the connection with Channels has ended after Subscribing. On a Redis Cluster,
	// the sharded channels may still deliver. Optional.
	Lost func()
	// Idle is called when everything received has been delivered, before the next read.
	// Optional.
	Idle func()
	// Channels are further channels to subscribe to (Keyspace.Channel), with the handler of each.
	// Optional; no handler may be nil.
	Channels map[string]func(payload string)
	// Patterns are further patterns to subscribe to, with the handler of each. Where Redis
	// rejects one, Listen goes on without it. Optional; no handler may be nil.
	Patterns map[string]func(channel, payload string)
	// Loop returns Deliver and Idle of a further receive loop: on a Redis Cluster with RouteUser each
	// primary has one. Default: Deliver and Idle, which must then be safe for concurrent use.
	Loop func() (deliver func(userID string, m notify.Frame), idle func())
	// Missed gets users for whom messages may have been missed though the subscription has not
	// broken; nil means all. It happens on a Redis Cluster only, where Missed is required. It must
	// be safe for concurrent use.
	Missed func(userIDs []string)
	// Users are asked for whom to subscribe. Required unless Options.Routing is RoutePattern.
	Users Users
	// Resources gets the messages of live resources, and is asked which to subscribe to. Optional; it needs Users and
	// Missed.
	Resources Resources
	// Dropped returns how many messages Deliver has got for users without a socket here.
	// Required if Options.Routing is RouteAuto.
	Dropped func() uint64
}

// check panics if a required handler is missing.
func (h Handlers) check(routing Routing, clustered bool) {
	if h.Users == nil && routing != RoutePattern || h.Dropped == nil && routing == RouteAuto {
		panic("broker: Handlers.Users and Handlers.Dropped are required")
	}
	if h.Deliver == nil || h.Subscribed == nil {
		panic("broker: Handlers.Deliver and Handlers.Subscribed are required")
	}
	for name, f := range h.Channels {
		if f == nil {
			panic("broker: Handlers.Channels has no handler for " + name)
		}
	}
	for name, f := range h.Patterns {
		if f == nil {
			panic("broker: Handlers.Patterns has no handler for " + name)
		}
	}
	if h.Missed == nil && clustered {
		panic("broker: Handlers.Missed is required")
	}
}

// withDefaults fills in the optional handlers that are called without a check.
func (h Handlers) withDefaults() Handlers {
	if h.Idle == nil {
		h.Idle = func() {}
	}
	if h.Subscribing == nil {
		h.Subscribing = func() {}
	}
	if h.Loop == nil {
		deliver, idle := h.Deliver, h.Idle
		h.Loop = func() (func(string, notify.Frame), func()) { return deliver, idle }
	}
	return h
}

// traceDeliveries returns handlers that report a span for each traced notification of a user with a
// socket on this node.
func (b *Bus) traceDeliveries(h Handlers) Handlers {
	loop := h.Loop
	h.Deliver, h.Idle = b.traceLoop(h.Users, h.Deliver, h.Idle)
	h.Loop = func() (func(string, notify.Frame), func()) {
		deliver, idle := loop()
		return b.traceLoop(h.Users, deliver, idle)
	}
	return h
}

// traceLoop does that for one receive loop. The spans end after idle, which writes to the sockets.
func (b *Bus) traceLoop(users Users, deliver func(string, notify.Frame), idle func()) (func(string, notify.Frame), func()) {
	var spans []*tracing.Span
	return func(userID string, m notify.Frame) {
			if parent := notify.TraceParentOf(m.JSON); parent != "" && m.Event == "notification" && users.Connections(userID) > 0 {
				spans = append(spans, b.o.Tracer.Step(tracing.Deliver, parent, time.Now()))
			}
			deliver(userID, m)
		}, func() {
			idle()
			for _, s := range spans {
				s.End(nil)
			}
			clear(spans)
			spans = spans[:0]
		}
}
