// Package schedule stores notifications until they are due and then delivers each once,
// in the order of their times for each user.
//
// An accepted notification is stored in Redis, in its user's hash. That makes it scheduled. Its id
// is also in a shard of the schedule, by time, from before. When it is due, one
// node claims the shard under a lease and passes a batch to a Deliver function, which
// must publish the entries and remove them in one step. The lease only divides the work.
// A node that dies with it delays its shard by the length of the lease. A node that is
// paused beyond it finds that the entries are gone.
//
// A node knows when the entries that it has accepted are due. Of others it reads that when it is
// told (Look), and every minute. So an idle schedule costs nearly nothing.
//
// Redis's clock decides what is due. While Redis is down nothing is accepted
// (redisx.ErrUnavailable), and accepted notifications are delivered late.
//
// A request that takes several steps stores pending entries, which name the key whose existence
// commits them.
package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"herald/internal/base/histogram"
	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

var (
	// ErrNotFound means that the entry does not exist: it was delivered, cancelled or
	// never scheduled.
	ErrNotFound = errors.New("schedule: entry not found")
	// ErrFenced means that a later attempt has claimed the request (Fence).
	ErrFenced = errors.New("schedule: a later attempt has claimed this request")
)

// FullError means that nothing was scheduled, because a user would exceed the limit of
// scheduled notifications.
type FullError struct {
	UserID string
	Most   int // Options.MaxPerUser
}

func (e *FullError) Error() string {
	return fmt.Sprintf("%s would have more than %d scheduled notifications", e.UserID, e.Most)
}

// Due is an entry whose time has come. Publishing must remove Field from the hash Key in
// the same step, and must not happen if Field is gone.
type Due struct {
	Entry
	Key, Field string
}

// Deliver publishes the due entries in order and returns how many it published, which
// excludes those already gone. It may be called again with the same entries, together or
// one by one, until they are gone. An error reply of Redis (redis.Error) concerns the
// entries: a single entry that causes it is postponed for a minute. Any other error means
// that nothing can be delivered now.
type Deliver func(ctx context.Context, due []Due) (published int, err error)

// Options configures a Scheduler. The zero value works for a single node.
type Options struct {
	MaxPerUser int              // maximum entries of one user; default 1000
	Budget     time.Duration    // time limit of one call to Redis; default 400 ms. Add waits redisx.AnswerTime longer for the answer
	Lease      time.Duration    // of a shard, and so the delay after a crash; default 3 s, must be well over twice Budget
	Recheck    time.Duration    // maximum pause between two looks at the whole schedule; default 1 min
	RecordLife time.Duration    // of the records of requests (Fence.Key); default 24 h
	Replicas   *redisx.Replicas // that must confirm an entry; default none
	Keys       redisx.Keyspace  // names of the keys
	Log        *slog.Logger     // default: discarded

	// Turn returns this node's place among those that deliver a shard: the first one looks when
	// an entry is due, the second one half a second later, in case the first has died. Others
	// deliver only what they have accepted shortly before. Default: always 0.
	Turn func(shard int) int
	// Added tells the other nodes to call Look, because entries were added. It must not block.
	// Default: nothing.
	Added func()
	// Adding is called with the items of each request before they are stored. After an error they are not. Optional.
	Adding func(ctx context.Context, items []Item) error
	// Replaced is called with each entry that a newer one has replaced through its scheduleKey. It must not block.
	// Optional.
	Replaced func(old Entry, newID string)
}

// Scheduler keeps the schedule of one Redis.
type Scheduler struct {
	// Static after construction.
	rdb       redisx.Commands
	clustered bool
	node      string
	deliver   Deliver
	o         Options
	clock     *redisx.Clock
	runner    *due.Runner

	counts               counts
	unconfirmed, removed redisx.Throttle // of log lines
}

// New returns a scheduler. The node name must be unique in the cluster. Call Run to
// deliver. rdb must not retry (MaxRetries -1) and must obey contexts
// (ContextTimeoutEnabled).
func New(rdb redisx.Commands, node string, deliver Deliver, o Options) *Scheduler {
	o.MaxPerUser = cmp.Or(o.MaxPerUser, 1000)
	o.Budget = cmp.Or(o.Budget, 400*time.Millisecond)
	o.Lease = cmp.Or(o.Lease, 3*time.Second)
	if o.Replicas == nil {
		o.Replicas = redisx.NewReplicas(rdb, redisx.ReplicaOptions{})
	}
	o.RecordLife = cmp.Or(o.RecordLife, 24*time.Hour)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Added == nil {
		o.Added = func() {}
	}
	s := &Scheduler{rdb: rdb, clustered: redisx.Clustered(rdb), node: node, deliver: deliver, o: o, clock: redisx.NewClock()}
	s.counts.late = histogram.New(lateBounds...)
	s.runner = due.New(rdb, s.dueKey, s.take, due.Options{
		Budget: o.Budget, Recheck: o.Recheck, Turn: o.Turn, Clock: s.clock, Log: o.Log, Late: "scheduled notifications are delayed",
		SecondKey: s.newerKey,
	})
	return s
}

// Run delivers due notifications until ctx ends. While Redis is down it retries every
// second.
func (s *Scheduler) Run(ctx context.Context) { s.runner.Run(ctx) }

// Look makes the worker read the schedule soon, because another node has added to it. It never
// blocks.
func (s *Scheduler) Look() { s.runner.Look() }

// expectEach notes when new entries are due, and tells the other nodes.
func (s *Scheduler) expectEach(list []Placed) {
	now := time.Now()
	redisNow, _ := s.clock.At(now)
	for _, p := range list {
		_, user, _ := ParseID(p.ID)
		s.runner.Note(s.shardOf(context.Background(), user), now.Add(time.Duration(p.At.UnixMilli()-redisNow)*time.Millisecond))
	}
	s.o.Added()
}

func (s *Scheduler) budget(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, s.o.Budget)
}

// unexpected quotes no part of the reply, which may be a user's message.
func unexpected(parts int) error { return fmt.Errorf("unexpected reply of %d parts", parts) }
