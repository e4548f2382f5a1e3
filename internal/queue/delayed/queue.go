// Package delayed is a queue in Redis whose entries are handled some time after they were added.
//
// An entry is a line of text about a user. Entries with the same delay are in one list, so each
// takes little more than its text. A publish adds one in the script that stores the notification
// (package broker), so there is none without the other.
//
// A node claims what is due, for the time of a lease that it extends. If it dies, another node
// handles its entries when the lease is over. While Redis is down nothing is handled. An entry is
// handled twice only if a node dies, or does not reach Redis, between handling and removing it.
//
// In an ordered queue the handlers of one user's entries can take turns (Entry.Await).
//
// While entries exist, nodes poll every 250 ms, or every 900 ms if none is due soon, or every second on a Redis
// Cluster. There the publish script cannot reach the list, so a fallback is added first under a random reference,
// which the publish then confirms. Unconfirmed entries are dropped after 10 s.
package delayed

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

// Entry is a line of text about a user that is due.
type Entry struct {
	UserID string
	Text   string
	Added  int64         // by Redis's clock, Unix ms
	Age    time.Duration // since then

	place *place // nil unless the queue is ordered
}

// Next is an entry that follows one that was handled: the same text for another attempt.
type Next struct {
	Text  string
	After time.Duration
}

// Handle handles an entry. What it returns replaces the entry. It is called at the same time for
// many entries. If ctx ends, it must return soon.
type Handle func(ctx context.Context, e Entry) []Next

// Options configures a Queue. The zero value works for a single node.
type Options struct {
	Concurrent int           // entries handled at the same time on this node; default 256
	Lease      time.Duration // after which another node continues; default five times Budget, at least 2 s
	Budget     time.Duration // time limit of one call to Redis; default 400 ms
	Pending    time.Duration // between two looks while there are entries; must be shorter than their delays. Default: see the package comment
	Log        *slog.Logger  // default: discarded
	While      While         // for Queue.AddDated, and for a Next with a new text; optional

	// Sift gets the entries of most claims before Handle, and reports those that it has handled itself. It
	// must return soon after ctx ends. The others wait for it, so it is for what a few round trips can tell about
	// all of them, such as that there is nothing to do. Optional.
	Sift func(ctx context.Context, entries []Entry) (handled []bool)

	Ordered bool          // handlers use Entry.Await and Entry.Leave
	Slow    time.Duration // see due.Options.Slow

	Turn  func(shard int) int // this node's place among those that look at a shard; default: always 0
	Added func()              // called when the queue is no longer empty; makes the other nodes call Look. Default: nothing
}

// Queue handles the entries of a queue. It is safe for concurrent use.
type Queue struct {
	// Static after construction.
	rdb    redisx.Commands
	keys   Keys
	handle Handle
	o      Options
	runner *due.Runner
	node   string // random; "" unless the queue is ordered

	lines     lines
	unsifted  atomic.Int32 // claims that are still to go without Options.Sift
	abandoned atomic.Bool  // a handler was still running when its time after the end of Run was up

	mu     sync.Mutex
	delays [due.Shards][]string // guarded by mu: of the lists that were there at the last look
	ours   map[string]bool      // guarded by mu: entries that this node handles

	scannedDelays []string              // guarded by mu: of the lists that scans have found, in any shard
	rebuilt       [due.Shards]time.Time // guarded by mu: when this node last rebuilt each index
}

// DefaultBudget is the default of Options.Budget.
const DefaultBudget = 400 * time.Millisecond

const (
	lookPause   = 100 * time.Millisecond // between two looks at a shard, so that one finds more entries
	outagePause = 20 * time.Millisecond  // short, so that an entry is removed before another node claims it again

	// distantPause is shorter than the shortest delay, a second, so a poll finds a new entry before it is due.
	distantPause = 900 * time.Millisecond
)

// New returns a Queue. Call Run to handle what is due. rdb must not retry.
func New(rdb redisx.Commands, keys Keys, handle Handle, o Options) *Queue {
	o.Concurrent = cmp.Or(o.Concurrent, 256)
	o.Budget = cmp.Or(o.Budget, DefaultBudget)
	o.Lease = cmp.Or(o.Lease, max(2*time.Second, 5*o.Budget))

	var distant time.Duration
	if o.Pending == 0 { // a node that adds an entry may die before it can tell the others
		o.Pending = time.Second // on a Cluster each shard takes a call
		if !redisx.Clustered(rdb) {
			o.Pending = 250 * time.Millisecond
			distant = distantPause
		}
	}

	if o.Added == nil {
		o.Added = func() {}
	}
	q := &Queue{rdb: rdb, keys: keys, handle: handle, o: o, ours: map[string]bool{}}
	if o.Ordered {
		q.node = rand.Text()
	}
	q.lines.emptied = func(shard int) { q.runner.Visit(shard, time.Now().Add(lookPause)) } // take gives the shard up
	claims := due.MaxClaims
	if o.Sift != nil && !redisx.Clustered(rdb) { // on a Cluster, a shard that is down would hold all slots
		claims = siftedClaims
	}
	q.runner = due.New(rdb, keys.dueKey, q.claim, due.Options{
		Concurrent: o.Concurrent, Claims: claims, Slow: o.Slow, Lease: o.Lease, OutagePause: outagePause,
		Budget: o.Budget, Pending: o.Pending, Distant: distant, Turn: o.Turn, Log: o.Log,
		Late:  "scheduled work in the queue " + keys.Queue + " is delayed",
		Batch: redisx.NewBatch(rdb, o.Budget),
	})
	return q
}

// Notice must be called after an entry was added in a script. While there are others it does nothing,
// because Run then looks often (Options.Pending). It never blocks.
func (q *Queue) Notice() {
	if q.runner.Pending() == 0 || q.runner.Stopped() {
		q.runner.Look()
		q.o.Added()
	}
}

// Look makes Run look for what other nodes have added. It never blocks.
func (q *Queue) Look() { q.runner.Look() }

// Run handles what is due until ctx ends. Handlers that run then have another second, or the rest of a due.Drain. Other nodes
// continue with what is left.
func (q *Queue) Run(ctx context.Context) {
	q.runner.Run(ctx)
	if !q.abandoned.Load() { // else later entries must wait for the leases of those
		q.disown(ctx)
	}
}

// disown lets other nodes claim at once in the shards that this node may own.
func (q *Queue) disown(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), min(q.o.Budget, due.Grace))
	defer cancel()
	for _, shard := range q.lines.used() {
		_, _, _ = q.take(ctx, shard, 0) // at worst the lease runs out
	}
}

// claim is a due.Claim.
func (q *Queue) claim(ctx context.Context, shard, most int) (jobs []due.Job, more bool, err error) {
	list, more, err := q.take(ctx, shard, most)
	list, jobs = q.sift(ctx, shard, list)
	for _, j := range list {
		if q.o.Ordered {
			j.entry.place = q.lines.join(shard, j.entry.UserID, ctx.Done())
		}
		jobs = append(jobs, j)
	}
	return jobs, more, err
}

// take claims due entries. more is true if the shard may have others that are due.
func (q *Queue) take(ctx context.Context, shard, most int) (list []*job, more bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, q.o.Budget)
	defer cancel()
	q.mu.Lock()
	delays := slices.Clone(q.delays[shard])
	q.mu.Unlock()
	keys, args := []string{q.keys.dueKey(shard), q.keys.ownerKey(shard)}, []any{q.o.Lease.Milliseconds(), most, q.node, q.lines.empty(shard)}
	for _, delay := range delays {
		keys, args = append(keys, q.keys.listKey(shard, delay)), append(args, delay)
	}
	v, err := takeScript.Run(ctx, q.rdb, keys, args...).StringSlice()
	if err == nil && len(v) < 3 {
		err = fmt.Errorf("unexpected reply %q", v)
	}
	if err != nil {
		return nil, false, fmt.Errorf("claim: %w", err)
	}
	now, err := strconv.ParseInt(v[0], 10, 64)
	if err != nil {
		return nil, false, fmt.Errorf("claim: %w", err)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, text := range v[3:] {
		if !q.ours[text] { // else this node could not extend the lease in time
			q.ours[text] = true
			list = append(list, q.newJob(shard, text, now))
		}
	}
	unknown := strings.Fields(v[2])
	q.delays[shard] = append(delays, unknown...)
	if len(q.delays[shard]) > maxDelays {
		q.delays[shard] = unknown
	}
	if more = len(unknown) > 0 || len(v)-3 == most; !more {
		if at, ok := due.Time(v[1], now); ok {
			soonest := time.Now().Add(lookPause)
			if at.Before(soonest) {
				at = soonest
			}
			q.runner.Note(shard, at)
		}
	}
	return list, more, nil
}

// maxDelays is how many lists of a shard are remembered. Most queues have a few.
const maxDelays = 64

// cut splits an entry as it is in Redis.
func cut(entry string) (added int64, user, text string) {
	head, rest, _ := strings.Cut(entry, " ")
	user, text, _ = strings.Cut(rest, " ")
	added, _ = strconv.ParseInt(head, 10, 64)
	return added, user, text
}
