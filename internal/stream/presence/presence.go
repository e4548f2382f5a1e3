// Package presence tracks which users are online, and on how many nodes. Each node
// writes its users' connection counts to Redis soon after they change, and nothing
// while they don't. The entries of a node that died are removed by another one.
//
// While Redis is down, Get fails with redisx.ErrUnavailable. Changes are kept, the
// newest count of each user only, and written when Redis is back. On a Redis Cluster that
// holds for the users of each shard on their own.
package presence

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/inbox"
	"herald/internal/redis/redisx"
)

// presenceKey: hash; node → "<connections> <Unix ms until which the entry is valid>". An entry is
// written when the number of connections changes, and removed with the last one. That of a node
// that died is removed within 15 seconds, long before it is invalid. So a user is online if the
// hash has a valid entry. TTL: that of its newest entry.
func (t *Tracker) presenceKey(userID string) string {
	return inbox.Keys{Keyspace: t.o.Keys}.Presence(userID)
}

// usersKey: set; the ids of the users who may have an entry of the node. TTL as for presenceKey.
func (t *Tracker) usersKey(node string) string { return usersFamily.Key(t.o.Keys, node) }

// Local is the source of this node's connection counts; *hub.Hub implements it.
type Local interface {
	Connections(userID string) int
	// UserIDs calls f with every user who is connected here until f returns false.
	UserIDs(f func(userID string) bool)
}

// Nodes tells which nodes are alive; *membership.Membership implements it.
type Nodes interface {
	// Name is this node's name. After a change of it, entries under the old one are removed.
	Name() string
	Dead(node string) bool
	// Leftovers are the dead nodes that this node cleans up after: it condemns the node,
	// removes its entries, and forgets it.
	Leftovers() []string
	Condemn(ctx context.Context, node string) error
	Forget(ctx context.Context, node string) error
	// All has the nodes that are not forgotten.
	All(ctx context.Context) ([]string, error)
}

// Options configures a Tracker. The zero value works.
type Options struct {
	Lifetime time.Duration   // of an entry, renewed after a third of it; default 30 days
	Check    time.Duration   // between two looks for dead nodes; default 1 s
	Budget   time.Duration   // the longest a call to Redis may take; default 400 ms
	Keys     redisx.Keyspace // names of the keys
	Log      *slog.Logger    // default: nothing is logged

	// Alone says that no other node runs, and that every publisher knows this node's connections.
	// Counts are then not written to Redis.
	Alone bool

	// Report is called when a user has come online or gone offline, on all nodes together, and that
	// has lasted for Settle, which is 5 s by default, or up to twice as long. n counts the reports
	// of the user. Some are repeated with the same n: after an error, and if nodes fail. Optional;
	// all nodes must have it.
	Report func(ctx context.Context, userID string, online bool, n int) error
	Settle time.Duration
}

// Tracker writes this node's entries and reads those of all nodes. It is safe for
// concurrent use.
type Tracker struct {
	rdb   redisx.Commands
	nodes Nodes
	local Local
	o     Options

	mu      sync.Mutex
	changed map[string]struct{} // guarded by mu: users whose count in Redis is stale
	wake    chan struct{}       // holds one token while changed is not empty; never closed

	reports reports // empty without Options.Report
}

// New returns a tracker; Run must be called to write its counts. rdb must not retry.
func New(rdb redisx.Commands, nodes Nodes, local Local, o Options) *Tracker {
	o.Lifetime = cmp.Or(o.Lifetime, 30*24*time.Hour)
	o.Check = cmp.Or(o.Check, time.Second)
	o.Budget = cmp.Or(o.Budget, 400*time.Millisecond)
	o.Settle = cmp.Or(o.Settle, 5*time.Second)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	return &Tracker{rdb: rdb, nodes: nodes, local: local, o: o, changed: map[string]struct{}{}, wake: make(chan struct{}, 1)}
}

// Changed marks the user's count as stale; Run writes it soon. It never blocks.
func (t *Tracker) Changed(userID string) {
	if t.o.Report != nil {
		t.reports.add(userID)
	}
	if t.o.Alone {
		return
	}
	t.mu.Lock()
	t.changed[userID] = struct{}{}
	t.mu.Unlock()
	wakeup.Send(t.wake)
}

// Run writes changed counts, and cleans up after dead nodes, until ctx ends. Then it writes the
// last changes, within a second; what cannot be written, another node removes.
func (t *Tracker) Run(ctx context.Context) {
	var checks sync.WaitGroup
	checks.Go(func() { t.check(ctx) })
	if t.o.Report != nil {
		checks.Go(func() { t.report(ctx) })
	}
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-t.wake:
			wait := debounce
			if err := t.flush(ctx); err != nil && ctx.Err() == nil {
				t.o.Log.Warn("presence not written, will retry", "error", err)
				wait = time.Second
			}
			redisx.Sleep(ctx, wait)
		}
	}
	checks.Wait()
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), withdrawWithin)
	defer cancel()
	if err := errors.Join(t.flush(last), t.leaveReports(last)); err != nil {
		t.o.Log.Warn("presence not withdrawn, another node will do it", "error", err)
	}
}

// withdrawWithin is how long Run may take after ctx ends.
const withdrawWithin = time.Second

// debounce is the pause after a flush in which further changes accumulate.
const debounce = 10 * time.Millisecond
