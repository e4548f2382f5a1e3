// Package broker publishes notifications through Redis: it appends them to each user's log
// and announces them, and repairs streams from the log. A Broker also creates the users' inboxes
// (Boxes) and the node's subscription (Bus).
//
// While Redis is down it accepts nothing (redisx.ErrUnavailable: callers answer 503) and
// loses nothing it accepted: Listen subscribes again until it succeeds, and a Repairer reads
// what was announced meanwhile from the log.
//
// With routing by user, a node has one subscription per connected user, which pays off once users
// receive one or two notifications per connection. With auto, a node switches to that when it drops
// more messages than it uses, and back when that ends.
//
// On a Cluster, auto always routes by user. That costs each node one more connection to each primary,
// and when idle, seven commands a second to each server instead of four or five. A node that routes by
// pattern there needs about 5 s to become ready, and keeps the others from sharding their messages
// until a minute after it has crashed. It subscribes through one random server. If that hangs, its
// deliveries pause for about 0.5 s, or up to 2 s on an idle node. A node that finds no SSUBSCRIBE at
// its start must be restarted after Redis is upgraded.
//
// # Terms
//
// docs/architecture.md explains the units of a publish, from a job to a row. In addition:
//
//   - A draft is a parsed notification that has no ID yet. In a script, n is the current row's notification.
//   - The tail is the end of a frame, which Go encodes before the script runs.
//   - A receipt is the result of a publish for one user.
//   - A ticket lets a scheduled notification be published only once.
//   - A copy is one user's notification from a broadcast.
package broker

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/inbox/resources"
	"herald/internal/net/tracing"
	"herald/internal/notify"
	"herald/internal/pubsub"
	"herald/internal/queue/delayed"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
)

// ErrMismatch means that an idempotency key was used before with another request.
var ErrMismatch = errors.New("broker: idempotency key used with another request")

const defaultIdempotencyTTL = 24 * time.Hour

// Options configures a Broker. The zero value works.
type Options struct {
	LogLength      int            // notifications kept per user; default 1000
	LogRetention   time.Duration  // how long they are kept; default 7 days
	Budget         time.Duration  // the longest a call to Redis may take; default 400 ms. Writes wait redisx.AnswerTime longer for their answers
	IdempotencyTTL time.Duration  // how long an idempotency key is kept; default 24 h
	WaitReplicas   int            // replicas that must have a publish before it is acknowledged, or redisx.AutoReplicas; default none
	WaitTimeout    time.Duration  // how long they may take, beside Budget; default 250 ms
	Admit          string         // Lua that defines admit(key, n, clock), for Job.AdmitKey; see limit.lua. Not used on a Redis Cluster. Default: everything is admitted
	CanaryEvery    time.Duration  // between canaries; default 1 s. A subscription that has not heard one for twice this, or for this and Budget, is renewed
	Node           string         // this node's name, in its canary; default random
	Routing        pubsub.Routing // which messages Redis sends to this node; default RoutePattern
	Linger         time.Duration  // how long a user's channels stay subscribed after the last socket, and up to half as long again; default 30 s
	States         redis.Scripter // client for State; default the broker's
	ReadEvents     inbox.Events   // tells the backend what users have read; optional
	ExpiryEvents   inbox.Events   // tells the backend what has expired unread; optional. Call ReportExpired
	ActionEvents   inbox.Events   // tells the backend which actions users have taken; optional. It must have the Lua and Key of ReadEvents
	Log            *slog.Logger   // default: nothing is logged

	Tracer *tracing.Tracer // of the scripts and deliveries of traced publishes; default: none is traced

	Sentinels func(refresh bool) redisx.SentinelReports // see redisx.ReplicaOptions

	Keys redisx.Keyspace     // names of the keys and channels
	Turn func(shard int) int // this node's place among those that look for what has expired; default: always 0

	// IsHere reports whether this node holds a connection of a user. So Redis need not look for one.
	// Default: always false.
	IsHere func(userID string) bool

	Planned       func() // called after a notification with a fallback was stored; must not block. Default: nothing
	ExpiryPlanned func() // makes the other nodes call LookForExpired; must not block. Default: nothing

	// BelowBadge is called before a mark, an action or a recall returns, if it leaves fewer notifications unread
	// than a phone of the user may show. Optional.
	BelowBadge func(ctx context.Context, userID string)

	// Recalled gets the frame of each notification that a recall has removed, without its message. It must not block.
	// Optional.
	Recalled func(userID, frame string)

	// SyncedWrites says that Redis syncs every write to disk. A badge then stores a user's counts only once they lack 32
	// notifications, and otherwise reads those from the log.
	SyncedWrites bool

	// StoredFallback gets each draft that was stored with a fallback, and when, in Unix ms by Redis's clock. It must
	// neither block nor keep the draft. Optional.
	StoredFallback func(d *notify.Draft, at int64)
}

// commitLife is how long a record lives that scheduled entries depend on (Idempotency.First).
func (o Options) commitLife() time.Duration { return max(o.IdempotencyTTL, defaultIdempotencyTTL) }

// Broker uses one Redis primary, or a Redis Cluster. Its clients must never retry a write.
type Broker struct {
	rdb redisx.Commands
	o   Options

	fallbacks delayed.Keys     // static
	keys      inbox.Keys       // static
	boxes     *inbox.Boxes     // static
	things    *resources.Store // static

	preferences *recipients.Store // static

	scripts scripts

	shards *redisx.Shards[shard]
	bus    *pubsub.Bus // static

	replicas *redisx.Replicas // static

	unflushed unflushed
	published atomic.Uint64 // see Published

	lacksExpireNX atomic.Bool  // a server has rejected that option of PEXPIRE
	inherited     atomic.Int32 // inheritedNone, inheritedUnknown or inheritedFound
}

// New returns a broker on rdb, which must never retry (MaxRetries -1) and must respect
// contexts' deadlines (ContextTimeoutEnabled); see redisx.Configure and redisx.NewCluster.
func New(rdb redisx.Commands, o Options) *Broker {
	o.Budget = cmp.Or(o.Budget, 400*time.Millisecond)
	o.IdempotencyTTL = cmp.Or(o.IdempotencyTTL, defaultIdempotencyTTL)
	o.WaitTimeout = cmp.Or(o.WaitTimeout, 250*time.Millisecond)
	if o.IsHere == nil {
		o.IsHere = func(string) bool { return false }
	}
	if o.Planned == nil {
		o.Planned = func() {}
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	b := &Broker{rdb: rdb, o: o, fallbacks: Fallbacks(o.Keys), keys: inbox.Keys{Keyspace: o.Keys}}
	b.replicas = redisx.NewReplicas(rdb, redisx.ReplicaOptions{Count: o.WaitReplicas, Timeout: o.WaitTimeout, Budget: o.Budget, Keys: o.Keys, Log: o.Log, Sentinels: o.Sentinels})
	b.preferences = recipients.NewStore(rdb, o.Keys, o.Budget)
	b.shards = redisx.NewShards(rdb, b.newShard)
	b.bus = b.newBus()
	b.boxes = b.newBoxes()
	b.scripts.boxes = b.boxes
	b.things = resources.New(rdb, b.o.Keys, b.o.Budget, b.boxes)
	b.scripts.settings = settings(o, redisx.Clustered(rdb))
	return b
}

func (b *Broker) budget(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, b.o.Budget)
}
