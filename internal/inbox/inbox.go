// Package inbox is what a user sees of the log that package broker appends to: pages, marks, counts,
// receipts and expiry. It also names the keys of both, and has the Lua that their scripts share.
//
// Errors of Redis are redisx.ErrUnavailable.
//
// Unread counts need no counting. Sequence numbers give the total, and one sorted string of 8-byte marks gives the
// exceptions. The counts by workspace and kind are counters in the user's state (sources.lua). Retention
// applies on read: a publish renews only the log and the state, and every other key outlives what it describes. A
// log with more removals than entries is renumbered, unless it exceeds 8 MiB.
//
// A group is a collapse key that publishers cannot write. Each event replaces the group's item and carries its
// count and actors over. The actors' digests are in the zset of changes, so they need no key, expiry or erase step
// of their own. The frames of the last events stay beside the item, so one event can be recalled by revising it.
// Its frame has an opaque collapseKey, so a client that knows no groups shows one item too.
//
// An import appends with ids that follow from the file alone, and only above the user's newest id, so a retry needs
// no record of its own (import.lua). Its frames are quiet, which released clients already show
// without a toast.
//
// Recalls, edits and changes of read state are not in the log. They are stored separately with their times, and a
// connection that resumes gets them before any newer notifications.
//
// A publish does not touch the counters by workspace and kind. The next badge adds the new entries, and marks and
// recalls subtract. If the counters' sum is not the unread count, they are counted again from an index of the log's
// labels.
//
// # Terms
//
//   - Boxes is the store of all users' inboxes. In a script, box is one user's inbox, op is the current operation, and
//     tell announces a change to the user's devices.
//   - An item is what an inbox shows as one row, which is a notification or a group.
//   - A mark records that one notification is read, unread, archived or gone, where the user's read position does not
//     say so.
//   - A hole records that notifications were removed on purpose, so that a client that lacks them has missed nothing.
//   - The horizon is the oldest ID that is still within the retention. IDs are times in Unix ms.
//   - A receipt records who has seen a notification, and what each channel did.
//   - A sort is a type of record in a user's sorted set of changes, such as GROUP or HOLE. Each has its own range of
//     scores, which span returns. inbox.lua lists them.
//
// Groups have these terms:
//
//   - The origin is the ID of a group's first event, which identifies the group while its item's ID changes.
//   - A group stores, or holds, some of its events. It only counts the forgotten ones.
//   - A class is the events of a group that have the same kind, fallback and urgency.
//   - A planner is an event that has an entry in the queue of fallbacks. Later events of its class can share that entry.
//   - An event is overtaken if a newer one came before its fallback was due.
package inbox

import (
	"cmp"
	"context"
	"log/slog"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/semaphore"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Options configures Boxes. The fields have the meanings and defaults of those in broker.Options, but
// Budget and Log are required.
type Options struct {
	LogLength     int
	LogRetention  time.Duration
	Stored        time.Duration // see Boxes.Keep; default, and at least, LogRetention
	Budget        time.Duration
	States        redis.Scripter
	ReadEvents    Events
	ExpiryEvents  Events
	ActionEvents  Events
	Log           *slog.Logger
	Keys          redisx.Keyspace
	Turn          func(shard int) int
	ExpiryPlanned func()
	BelowBadge    func(ctx context.Context, userID string)
	Recalled      func(userID, frame string)
	SyncedWrites  bool
}

func (o Options) withDefaults() Options {
	o.LogLength, o.LogRetention = cmp.Or(o.LogLength, 1000), cmp.Or(o.LogRetention, 7*24*time.Hour)
	if o.ExpiryPlanned == nil {
		o.ExpiryPlanned = func() {}
	}
	return o
}

// Node is what this process knows about Redis from its other calls. All fields but Reserve and Acked are required.
type Node struct {
	Clock       func(ctx context.Context, userID string) (*redisx.Clock, error) // of the user's server; it knows the time
	LatestClock func() *redisx.Clock                                            // of the server whose time is the latest
	Sharded     func() bool                                                     // whether all nodes hear sharded channels
	Failed      func(error)                                                     // gets the errors of reading states and pages, which may show that Redis lacks a command

	Reserve func(ctx context.Context, bytes int) (release func(), _ error) // waits until so many bytes may be announced
	Acked   func(userID string, after, upTo notify.ID)                     // gets each ack that was stored; it must not block
}

// Boxes reads and changes the inboxes of all users. It is safe for concurrent use.
type Boxes struct {
	// Static after construction.
	rdb      redisx.Commands
	writes   redisx.Commands // for changes whose scripts take one user
	acking   *batcher
	changing map[*redisx.Script]*batcher // for the scripts that include changeeach.lua or reviseeach.lua
	gatherer gatherer
	reads    *reads
	indexing *semaphore.Weighted
	node     Node
	o        Options
	keys     Keys
	scripts  scripts
	expiries *expiries // nil without Options.ExpiryEvents

	scans  scans
	limits atomic.Pointer[limits]
	shown  atomic.Int64 // a time.Duration; see Retention
}

// New returns the inboxes on rdb, which must never retry a write.
func New(rdb redisx.Commands, node Node, o Options) *Boxes {
	o = o.withDefaults()
	if o.States == nil {
		o.States = rdb
	}
	b := &Boxes{rdb: rdb, writes: redisx.NewPatient(rdb), node: node, o: o, keys: Keys{o.Keys}}
	b.shown.Store(int64(o.LogRetention))
	b.Keep(o.stored(), o.LogLength)
	b.scripts = b.newScripts()
	b.acking = newBatcher(rdb, b.scripts.ack, maxAckBatch)
	b.changing = map[*redisx.Script]*batcher{
		b.scripts.mark: newBatcher(rdb, b.scripts.mark, maxChangeBatch),
		b.scripts.read: newBatcher(rdb, b.scripts.read, maxChangeBatch),
		b.scripts.seen: newBatcher(rdb, b.scripts.seen, maxChangeBatch),

		b.scripts.recall: newBatcher(rdb, b.scripts.recall, maxChangeBatch),
		b.scripts.update: newBatcher(rdb, b.scripts.update, maxChangeBatch),

		b.scripts.recallItems: newBatcher(rdb, b.scripts.recallItems, MaxRecalled),
	}
	b.gatherer.longest = min(maxGather, o.Budget/8)
	b.reads = newReads(rdb)
	b.indexing = semaphore.NewWeighted(concurrentIndexing)
	b.scans.slots = make(chan struct{}, concurrentScans)
	b.expiries = b.newExpiries()
	return b
}

// Retention returns for how long notifications are shown: Options.LogRetention, or what Show has set.
func (b *Boxes) Retention() time.Duration { return time.Duration(b.shown.Load()) }

func (b *Boxes) budget(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, b.o.Budget)
}

func integers(texts []string) ([]int64, error) {
	n := make([]int64, len(texts))
	for i, t := range texts {
		var err error
		if n[i], err = strconv.ParseInt(t, 10, 64); err != nil {
			return nil, err
		}
	}
	return n, nil
}
