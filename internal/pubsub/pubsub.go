// Package pubsub keeps a node subscribed to what all nodes announce through Redis. It chooses the
// channels (Routing), renews subscriptions that break or fall silent, and publishes a canary that
// shows whether Redis can serve the node. On a Redis Cluster it also agrees with the other nodes on
// whether to announce with SPUBLISH.
//
// It stores no notifications and announces none. Whoever does builds the channels from Names, and
// reads what was missed when Handlers are told that a subscription was interrupted.
//
// While a node switches its routing it receives each message twice, and the replies to PSUBSCRIBE and
// PUNSUBSCRIBE show which copies to deliver.
package pubsub

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"herald/internal/base/random"
	"herald/internal/net/tracing"
	"herald/internal/redis/redisx"
)

// Options configures a Bus. The zero value works.
type Options struct {
	Budget      time.Duration   // timeout of a call to Redis, and how long after it is sent an announcement may run; default 400 ms
	CanaryEvery time.Duration   // between canaries; default 1 s. A subscription that has not heard one for twice this, or for this and Budget, is renewed
	Node        string          // this node's name, in its canary; default random
	Routing     Routing         // which messages Redis sends to this node; default RoutePattern
	Linger      time.Duration   // how long a user's channels stay subscribed after the last socket, and up to half as long again; default 30 s
	Keys        redisx.Keyspace // names of the keys and channels
	Log         *slog.Logger    // default: nothing is logged
	Tracer      *tracing.Tracer // of the deliveries of traced notifications; default: none is traced

	// Vital are commands, in the form of redisx.Try, without which a server cannot serve this node.
	// Default: none.
	Vital []string
	// TrialKey returns a key with the given hash tag, on which the canary tries them. Required with Vital.
	TrialKey func(tag string) string
}

// Bus is one node's subscriptions and canary, on one Redis primary or a Redis Cluster. It is safe for
// concurrent use.
type Bus struct {
	// Static after construction.
	rdb       redisx.Commands
	o         Options
	names     Names
	start     time.Time
	servers   Servers
	only      *Server // nil on a cluster
	routes    *routes
	sharded   *sharded // nil unless on a cluster with RouteUser
	agreement *agreement
	window    *window
	acks      *ackWaits

	afterCanary func() // for tests: called before each pause of publishCanary

	sub subscription

	clock    atomic.Pointer[redisx.Clock] // of the server whose time is the latest
	rejected atomic.Int64                 // ns since start when FoundFull was last called; 0: never
	mute     atomic.Int64                 // ns since start when Redis last refused to announce; 0: never
	trouble  atomic.Pointer[Trouble]      // what the last canary found
	replied  atomic.Pointer[Trouble]      // what the last canary with a reply found
	said     atomic.Pointer[Trouble]      // the trouble that report has logged, until it ends
	examined atomic.Bool                  // false: the next canary examines the servers
	sick     atomic.Pointer[[]SickShard]
	served   atomic.Int64 // ns since start when a shard of a cluster last served its users

	examinedAt time.Duration // since start; owned by publishCanary
}

// New returns a Bus on rdb, whose primaries are servers. It sends nothing until Listen is called.
func New(rdb redisx.Commands, servers Servers, o Options) *Bus {
	o.Budget = cmp.Or(o.Budget, 400*time.Millisecond)
	o.CanaryEvery = cmp.Or(o.CanaryEvery, time.Second)
	o.Node = cmp.Or(o.Node, random.Hex(8))
	o.Routing = cmp.Or(o.Routing, RoutePattern)
	if o.Routing == RouteAuto && servers.Only() == nil {
		o.Routing = RouteUser
	}
	o.Linger = cmp.Or(o.Linger, 30*time.Second)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	b := &Bus{rdb: rdb, o: o, names: NamesOf(o.Keys), start: time.Now(), servers: servers, only: servers.Only()}
	b.routes = newRoutes(b.names, o)
	b.window = newWindow(b)
	b.acks = &ackWaits{byUser: map[string]map[*ackWait]bool{}}
	b.clock.Store(redisx.NewClock())
	if b.only != nil {
		b.clock.Store(b.only.clock)
	} else if o.Routing == RouteUser {
		b.sharded = newSharded(b)
	}
	b.agreement = newAgreement(b)
	return b
}

// Clock returns the clock of the server whose time is the latest.
func (b *Bus) Clock() *redisx.Clock { return b.clock.Load() }

func (b *Bus) now() time.Duration { return time.Since(b.start) }

func (b *Bus) budget(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, b.o.Budget)
}
