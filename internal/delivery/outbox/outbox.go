// Package outbox sends items to servers outside, such as webhooks, at least once.
//
// Add stores an item in Redis. One node at a time sends the items of a user, in their order.
// It has a lease for that, so another node continues if it dies. An item that
// cannot be sent is tried again, less and less often, and given up after a day. Until then the
// later ones of its queue wait. A receiver can pause all queues, on all nodes (Pause).
//
// While Redis is down nothing is accepted (redisx.ErrUnavailable) and nothing is sent. An item
// may be sent twice: the receiver recognizes it by its ID.
//
// Before another package's script stores an item, an intent is scheduled, which makes the queue due if
// the node dies in between.
package outbox

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/queue/delayed"
	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

// Item is one thing to send.
type Item struct {
	UserID string // whom it is about
	ID     string // for the receiver, who ignores an ID that it has seen; without a line break
	Body   []byte
	While  string // for Add: a key in the slot of the user's other keys. Without that key the item is not stored. Optional
	Source string // for Add: the party that has caused the item, such as a workspace; see sources.go

	Attempts int           // set for Send: failed attempts until now
	Age      time.Duration // set for Send: since Add
}

// Outcome is what became of an attempt: Done, Drop, or the result of Retry, Untried, Pause or GiveUp.
type Outcome struct {
	verdict verdict
	after   time.Duration
	reason  error
	pause   time.Duration // of all queues
}

type verdict uint8

const (
	done verdict = iota
	drop
	retry
	paused
	untried
	hopeless
)

var (
	// Done means that the receiver has the item.
	Done = Outcome{verdict: done}
	// Drop means that the item is not wanted any more, and another attempt would not help.
	Drop = Outcome{verdict: drop}
)

// Retry means that the item must be sent again, after the given time or later. 0 leaves the
// time to the outbox. The reason is logged if the item is given up.
func Retry(reason error, after time.Duration) Outcome {
	return Outcome{verdict: retry, after: after, reason: reason}
}

// GiveUp means that the item is still wanted, but no attempt can succeed. It is reported like one that is too old.
func GiveUp(reason error) Outcome { return Outcome{verdict: hopeless, reason: reason} }

// Untried is Retry for an item that was not offered to the receiver, so no attempt is counted.
func Untried(reason error, after time.Duration) Outcome {
	return Outcome{verdict: untried, after: after, reason: reason}
}

// Pause means that the receiver wants no items from any node for the given time, of which a quarter
// of Options.MaxAge is granted at most. The item is sent again then, and the attempt does not count.
func Pause(reason error, d time.Duration) Outcome {
	return Outcome{verdict: paused, reason: reason, pause: d}
}

// Pausing returns o with a pause of all queues, as after Pause. The attempt counts.
func (o Outcome) Pausing(d time.Duration) Outcome {
	o.pause = d
	return o
}

// Send makes one attempt. It is called at the same time for different queues. If ctx ends, it
// must return soon.
type Send func(ctx context.Context, it Item) Outcome

// Options configures an Outbox. The zero value works for a single node.
type Options struct {
	MaxPerUser int             // maximum items of one user; default 5,000. The largest source loses its oldest
	MaxItems   int             // maximum items of all users, 1/16 for each shard; default 100,000. The largest source loses its oldest
	MaxAge     time.Duration   // of retries; default 24 h. With outages and pauses an item is kept seven times as long
	Backoff    time.Duration   // about the pause after the first failure, which then doubles; default 1 s
	MaxBackoff time.Duration   // default 15 min
	Timeout    time.Duration   // of one attempt; default 15 s
	Concurrent int             // attempts at the same time on this node; default 128
	Lease      time.Duration   // after which another node continues; default five times Budget, at least 2 s
	Budget     time.Duration   // time limit of one call to Redis; default 400 ms
	Recheck    time.Duration   // between looks for what a dead node has left; default 1 min
	Receiver   string          // where items go, such as a URL: a pause holds only for this one
	Keys       redisx.Keyspace // names of the keys
	Log        *slog.Logger    // default: discarded
	Paused     bool            // this node stores items and gives up old ones, but sends none
	Held       func() bool     // reports that the same applies for now; optional

	OnGiveUp func(it Item, reason error) // for each item that is too old or too many; may take as long as a call to Redis; optional
	Turn     func(shard int) int         // this node's place among those that look for what others left; default: always 0
	Added    func()                      // tells the other nodes to call Look. It must not block; optional
	While    delayed.While               // for Stored; an erasure must delete its key before it calls Forget. Optional

	// OnPauseChange is called when this node has begun, lengthened or ended a pause. It must not block. Optional.
	OnPauseChange func()
}

// pending is the pause between two looks while there are items. A node that sends them may die.
const pending = time.Second

// outagePause is short, so that an item that was sent is removed before another node claims its queue.
const outagePause = 100 * time.Millisecond

// Outbox is the queue of one kind of items. It is safe for concurrent use.
type Outbox struct {
	// Static after construction.
	rdb    redisx.Commands
	name   string
	send   Send
	o      Options
	runner *due.Runner

	*shared

	rotations   [due.Shards]rotation
	competition competition
	trimming    sync.Mutex // held by trim

	overflows, failures redisx.Throttle // of log lines
}

// shared is what an outbox and its lanes have in common.
type shared struct {
	pauseName string // of the outbox whose keys hold the pause
	throttle  throttle
	counts    counts
	lanes     []*Outbox     // including the first outbox; static after Run
	resumed   chan struct{} // holds a token after Resume; never closed

	// resuming is held while Resume ends a pause. Code that copies a pause to or from Redis holds it for reading, so
	// that no copy outlives the pause.
	resuming sync.RWMutex
}

// Lane returns a second outbox for the same receiver, with its own Send and Options.Held. It shares the pauses and
// counters of b, and must be run separately.
func (b *Outbox) Lane(suffix string, send Send, held func() bool) *Outbox {
	o := b.o
	o.Held = held

	lane := New(b.rdb, b.name+suffix, send, o)
	lane.shared = b.shared
	b.lanes = append(b.lanes, lane)

	return lane
}

// Stats holds this node's counters, and the number of queues in Redis at its last look.
type Stats struct {
	Queues  int64
	Added   uint64
	Sent    uint64
	Retried uint64 // failed attempts that are followed by another one
	Refused uint64 // items that Send dropped
	GivenUp uint64
	Dropped uint64 // because there were too many
}

type counts struct{ added, sent, retried, refused, givenUp, dropped atomic.Uint64 }

const defaultMaxPerUser = 5000

// DefaultMaxAge is the default of Options.MaxAge.
const DefaultMaxAge = 24 * time.Hour

// New returns an outbox. Its name is part of the keys, and the same on all nodes. Call Run to
// send. rdb must not retry.
func New(rdb redisx.Commands, name string, send Send, o Options) *Outbox {
	o.MaxPerUser = cmp.Or(o.MaxPerUser, defaultMaxPerUser)
	o.MaxItems = cmp.Or(o.MaxItems, 100_000)
	o.MaxAge = cmp.Or(o.MaxAge, DefaultMaxAge)
	o.Backoff = cmp.Or(o.Backoff, time.Second)
	o.MaxBackoff = cmp.Or(o.MaxBackoff, 15*time.Minute)
	o.Timeout = cmp.Or(o.Timeout, 15*time.Second)
	o.Concurrent = cmp.Or(o.Concurrent, 128)
	o.Budget = cmp.Or(o.Budget, 400*time.Millisecond)
	o.Lease = cmp.Or(o.Lease, max(2*time.Second, 5*o.Budget))
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.OnGiveUp == nil {
		o.OnGiveUp = func(Item, error) {}
	}
	if o.Added == nil {
		o.Added = func() {}
	}
	if o.OnPauseChange == nil {
		o.OnPauseChange = func() {}
	}

	b := &Outbox{rdb: rdb, name: name, send: send, o: o, shared: &shared{pauseName: name, resumed: make(chan struct{}, 1)}}
	b.lanes = []*Outbox{b}
	b.runner = due.New(rdb, b.dueKey, b.claim, due.Options{
		Concurrent: o.Concurrent, Limit: func() int { return b.throttle.concurrency(o.Concurrent) }, Lease: o.Lease,
		Budget: o.Budget, Recheck: o.Recheck, Pending: pending, Turn: o.Turn, Log: o.Log, Late: "items of the outbox " + name + " are delayed",
		Share: max(o.Concurrent/due.Shards, 1), Paused: o.Paused, Held: o.Held, WhilePaused: b.expire, OutagePause: outagePause,
	})
	return b
}

// Run sends items until ctx ends. Attempts that run then have another second, or the rest of a
// due.Drain. Other nodes continue with what is left.
func (b *Outbox) Run(ctx context.Context) {
	var resumes sync.WaitGroup
	resumes.Go(func() { b.resumeOnRequest(ctx) })

	b.runner.Run(ctx)
	resumes.Wait()
}

// Add stores an item. After a nil error it is sent, even if this node dies. It fails with
// redisx.ErrUnavailable; then the item may be sent nevertheless.
func (b *Outbox) Add(ctx context.Context, it Item) error {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()
	keys := []string{b.itemsKey(it.UserID)}
	if it.While != "" {
		keys = append(keys, it.While)
	}
	stored, err := storeScript.Run(ctx, b.rdb, keys,
		it.ID+"\n"+string(it.Body), b.o.MaxPerUser, b.keep()).StringSlice()
	if err != nil {
		return redisx.Unavailable("add to the outbox", err)
	}
	if len(stored) == 0 {
		return nil
	}
	if err := b.arm(ctx, it.UserID, sourceScore(it.Source), stored); err != nil {
		return redisx.Unavailable("add to the outbox", err)
	}
	b.counts.added.Add(1)
	if it.While == "" {
		return nil
	}
	if n, err := b.rdb.Exists(ctx, it.While).Result(); err == nil && n == 0 { // an erasure may have come between the two steps
		return b.forget(ctx, it.UserID, stored[0])
	}
	return nil
}

// keep returns how long items live in Redis, ms.
func (b *Outbox) keep() int64 { return (b.lifetime() + time.Hour).Milliseconds() }

// arm makes a user's queue due. stored is what item.lua returned for the new item. source is the item's sourceScore, or
// "" if that is unknown.
func (b *Outbox) arm(ctx context.Context, userID, source string, stored []string) error {
	q, shard := redisx.Escape(userID), shardOf(userID)
	excess, err := b.runInShard(ctx, armScript, shard,
		q, stored[0]+"/"+q, source, max(b.o.MaxItems/due.Shards, 1), b.keep()).StringSlice()
	b.dropped(b.remove(ctx, excess))
	if len(stored) > 1 {
		b.trim(ctx, userID)
	}
	if err != nil {
		return err
	}
	b.runner.Visit(shard, time.Now())
	b.o.Added()
	return nil
}

// runInShard runs a script on a shard's due queues, its list of all items and its index of sources. While their slot
// migrates, Redis runs no script on several keys unless all are in one place. Then the list and the index go without
// the change, which only makes the limit of all items and the turns inexact.
func (b *Outbox) runInShard(ctx context.Context, script *redisx.Script, shard int, args ...any) *redis.Cmd {
	reply := script.Run(ctx, b.rdb, []string{b.dueKey(shard), b.allKey(shard), b.sourcesKey(shard)}, args...)
	if redisx.Moving(reply.Err()) { // waiting for the slot has used up the time
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), b.o.Budget)
		defer cancel()
		return script.Run(ctx, b.rdb, []string{b.dueKey(shard)}, args...)
	}
	return reply
}

// Forget removes all items of a user. One that is added meanwhile may be lost too. It fails with
// redisx.ErrUnavailable.
func (b *Outbox) Forget(ctx context.Context, userID string) error { return b.forget(ctx, userID) }

// forget also takes the fields of items that only the list of all may still have.
func (b *Outbox) forget(ctx context.Context, userID string, fields ...string) error {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()
	// First, because a node that has claimed the queue can add to the list of all (release.lua).
	if err := b.rdb.ZRem(ctx, b.dueKey(shardOf(userID)), redisx.Escape(userID)).Err(); err != nil {
		return redisx.Unavailable("forget items", err)
	}
	stored, err := b.rdb.HKeys(ctx, b.itemsKey(userID)).Result()
	if fields = append(stored, fields...); err == nil {
		err = b.unlist(ctx, userID, fields)
	}
	if err == nil { // only now, so that a retry finds the names
		err = b.rdb.Del(ctx, b.itemsKey(userID)).Err()
	}
	if err == nil { // until then, fulfil can list them again
		err = b.unlist(ctx, userID, fields)
	}

	return redisx.Wrap("forget items", err)
}

// unlist removes items of a user from the list of all, and from the index of sources.
func (b *Outbox) unlist(ctx context.Context, userID string, fields []string) error {
	if len(fields) == 0 {
		return nil
	}
	names := make([]any, len(fields))
	for i, field := range fields {
		names[i] = itemOf(userID, field)
	}
	if err := b.rdb.ZRem(ctx, b.allKey(shardOf(userID)), names...).Err(); err != nil {
		return err
	}
	return b.rdb.ZRem(ctx, b.sourcesKey(shardOf(userID)), fields).Err()
}

// Look makes Run look for due items soon, because another node has called Options.Added. It
// never blocks.
func (b *Outbox) Look() { b.runner.Look() }

// Stats returns the counters without contacting Redis.
func (b *Outbox) Stats() Stats {
	c := &b.counts
	return Stats{
		Queues: b.runner.Pending(), Added: c.added.Load(), Sent: c.sent.Load(), Retried: c.retried.Load(),
		Refused: c.refused.Load(), GivenUp: c.givenUp.Load(), Dropped: c.dropped.Load(),
	}
}

// backoff returns the pause after a failure. asked is the receiver's wish, 0 if it has none.
func (b *Outbox) backoff(attempts int, asked time.Duration) time.Duration {
	return due.Backoff(b.o.Backoff, b.o.MaxBackoff, attempts, min(asked, b.longestWait()))
}

// longestWait limits what a receiver may ask for. Some ask for a day during maintenance, after which
// every item would be given up.
func (b *Outbox) longestWait() time.Duration { return b.o.MaxAge / 4 }
