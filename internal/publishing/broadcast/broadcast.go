// Package broadcast publishes one notification to the members of topics, or to everyone.
//
// A broadcast to topics is a job in Redis, which any node can continue (job.go). One to everyone is copied
// when a user makes contact (everyone.go). Both end in the users' own logs, through broker.PublishCopies,
// so repeating a step stores nothing twice. An ephemeral one goes from Redis to each node, which finds its
// own members (ephemeral.go).
//
// While Redis is down nothing is accepted, and jobs continue afterwards.
//
// A job visits members in the order of their ids, so several topics merge without a set in memory. It
// stores each page before it serves it, and a node that takes over repeats that page. Whatever the old
// node still publishes is then a duplicate, or meets a recall's tombstone. Unfinished jobs are in one
// slot, because their order spans topics, and finished ones leave it on a Redis Cluster (spread.go). A job
// for small topics is begun by the node that accepts it (leased.go), and those that queue up share their steps
// (followers.go).
//
// For ephemeral broadcasts, nodes keep no index of their users' topics, which would cost every connect
// a round trip and could go stale. They read the topic or ask about their own users, whichever is
// fewer.
package broadcast

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"herald/hub"
	"herald/internal/base/recent"
	"herald/internal/inbox/resources"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/queue/due"
	"herald/internal/recipients/topics"
	"herald/internal/redis/redisx"
)

// Publisher applies the recipients' preferences (publishing.Copier).
type Publisher interface {
	// Copy is broker.PublishCopies for drafts that are not marked yet.
	Copy(ctx context.Context, drafts []notify.Draft, copies []broker.Copy) ([]broker.Receipt, error)
	// Mark sets Skip of ephemeral drafts that their recipients do not want now.
	Mark(ctx context.Context, drafts []notify.Draft) error
	// Direct returns how many other publishes this node has had.
	Direct() uint64
}

// Nodes are the gateways that share this Redis (membership.Membership).
type Nodes interface {
	Turn(shard int) int
	Signal()
}

// Options configures Broadcasts. The zero value works.
type Options struct {
	Keys    redisx.Keyspace
	Budget  time.Duration // timeout of one call to Redis; default 400 ms
	KeyLife time.Duration // of idempotency records; default 24 h
	Backlog int           // most broadcasts that are scheduled, and most that run, but see share.go; default 10,000
	Lease   time.Duration // after which another node continues a job; default 5 s
	Log     *slog.Logger  // default: discarded

	// AnnouncementTTL returns how long an announcement without a ttl lasts. Default, for 0, and at most: the retention.
	AnnouncementTTL func() time.Duration
	// FallbackOf returns that of the copies from topics. Announcements get none: their users are here.
	FallbackOf func(*notify.Draft) *notify.Fallback
	// Announced makes all nodes call Changed, and waits for them. Default: they hear of it a moment later.
	Announced func(ctx context.Context)
	// Recalled is called in the background with users whose badges may count a recalled announcement. Their copies stay
	// until Contact or ApplyRecalls. It is retried after an error. Optional.
	Recalled func(ctx context.Context, userIDs []string) error
}

// Broadcasts accepts and delivers broadcasts. It is safe for concurrent use.
type Broadcasts struct {
	// Static after construction.
	rdb       redisx.Commands
	broker    *broker.Broker
	hub       *hub.Hub
	publisher Publisher
	nodes     Nodes
	o         Options
	topics    topics.Keys
	members   *topics.Store
	things    *resources.Store
	clock     *redisx.Clock
	runner    *due.Runner
	steps     *semaphore.Weighted // of the copies that are on their way to Redis
	heard     chan string         // ephemeral broadcasts; never closed

	heardBytes atomic.Int64
	stepped    atomic.Bool // a job may have ended since spreadFinished has looked
	leased     leasedJobs
	memory     memory
	live       announcements
	adoption   adoption
	censuses   backlogSnapshots
	audiences  recent.Map[string, *record] // see readAudience
	failures   redisx.Throttle             // of log lines
	counts     counts
}

// concurrentJobs is how many jobs a node works on. Beyond that they take turns, page by page.
const concurrentJobs = 32

// New returns the broadcasts of a node. Call Run, and pass what Channel receives to Hear.
func New(rdb redisx.Commands, br *broker.Broker, h *hub.Hub, p Publisher, nodes Nodes, o Options) *Broadcasts {
	o.Budget = cmp.Or(o.Budget, 400*time.Millisecond)
	o.KeyLife = cmp.Or(o.KeyLife, 24*time.Hour)
	o.Backlog = cmp.Or(o.Backlog, 10_000)
	o.Lease = cmp.Or(o.Lease, 5*time.Second)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Announced == nil {
		o.Announced = func(context.Context) {}
	}
	b := &Broadcasts{
		rdb: rdb, broker: br, hub: h, publisher: p, nodes: nodes, o: o, topics: topics.Keys{Keyspace: o.Keys},
		clock: redisx.NewClock(), steps: semaphore.NewWeighted(stepsInFlight * stepWeight), heard: make(chan string, maxHeard),
	}
	b.members = topics.New(rdb, topics.Options{Keys: o.Keys, Budget: o.Budget})
	b.things = resources.New(rdb, o.Keys, o.Budget, br.Boxes())
	b.audiences.Life = time.Second
	b.live.wake = make(chan struct{}, 1)
	b.live.changes.Store(1) // nothing is loaded yet
	b.runner = due.New(rdb, func(int) string { return b.dueKey() }, b.claim, due.Options{
		Shards: 1, Budget: o.Budget, Late: "broadcasts are delayed", Log: o.Log, Clock: b.clock, Turn: nodes.Turn,
		Concurrent: concurrentJobs, Lease: o.Lease,
	})
	return b
}

// Run works on jobs, announcements and ephemeral broadcasts until ctx ends.
func (b *Broadcasts) Run(ctx context.Context) {
	var others sync.WaitGroup
	defer others.Wait()
	others.Go(func() { b.serveConnected(ctx) })
	others.Go(func() { b.serveEphemeral(ctx) })
	others.Go(func() { b.reviveJobs(ctx) })
	others.Go(func() { b.spreadFinished(ctx) })
	others.Go(func() { b.leased.run(ctx) })
	b.runner.Run(ctx)
}

// Look makes Run check for jobs that another node has added or left. It never blocks.
func (b *Broadcasts) Look() { b.runner.Look() }

// Hear takes a message of Channel. It never blocks.
func (b *Broadcasts) Hear(payload string) {
	if payload == "" {
		b.Changed()
	} else {
		b.queueEphemeral(payload)
	}
}

// Stats are the counters of this node.
type Stats struct {
	Accepted map[string]uint64 // broadcasts, by mode
	Copies   map[string]uint64 // by result
	Pauses   map[string]uint64 // of jobs, by reason
	Retries  uint64            // attempts of paused jobs that have failed again
	Dropped  uint64            // ephemeral broadcasts that this node could not deliver

	Announcements int // that reach users now
}

type counts struct {
	topics, everyone, ephemeral atomic.Uint64
	delivered, skipped, failed  atomic.Uint64
	full, unavailable, retries  atomic.Uint64
	dropped                     atomic.Uint64
}

// Stats returns the counters.
func (b *Broadcasts) Stats() Stats {
	c := &b.counts
	return Stats{
		Accepted: map[string]uint64{modeTopics: c.topics.Load(), modeEveryone: c.everyone.Load(), modeEphemeral: c.ephemeral.Load()},
		Copies:   map[string]uint64{"delivered": c.delivered.Load(), "skipped": c.skipped.Load(), "failed": c.failed.Load()},
		Pauses:   map[string]uint64{ReasonMemory: c.full.Load(), ReasonUnavailable: c.unavailable.Load()},
		Retries:  c.retries.Load(), Dropped: c.dropped.Load(), Announcements: len(b.current()),
	}
}

func (b *Broadcasts) budget(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, b.o.Budget)
}

// now returns Redis's time in Unix ms, or this machine's while that is not known.
func (b *Broadcasts) now() int64 {
	if ms, known := b.clock.At(time.Now()); known {
		return ms
	}
	return time.Now().UnixMilli()
}

func (b *Broadcasts) warn(ctx context.Context, text string, err error) {
	if ctx.Err() == nil && b.failures.Allow() {
		b.o.Log.Warn(text, "error", err)
	}
}
