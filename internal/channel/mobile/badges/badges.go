// Package badges lowers the badge on a user's iPhones when the unread count falls.
//
// A user's record (record.go) has the highest badge that a phone may show. The inbox's scripts read it with the
// rest of the user's state, and report a count below it. That plans a check (queue.go), which compares the two
// again and sends the count. A user with a badge also has checks at growing intervals. They find what nobody
// reports: an expiry, or a mark whose node has died before it could plan.
//
// Pushes can overtake each other, and one without a response may have arrived. So the record is raised before a
// request, and lowered only after a response that no other push has overlapped:
//
//	a message with 3 is slow, a check sends 1 and lowers the record, the message arrives
//	    → the message raises the record again when it ends, and a check sends 1 again
//	a check with 0 is slow, a message with 1 overtakes it, the 0 arrives
//	    → the message has changed the record, so it stays unknown, and a check sends 1
package badges

import (
	"cmp"
	"context"
	"embed"
	"log/slog"
	"time"

	"herald/internal/delivery"
	"herald/internal/queue/delayed"
	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

var lua = &redisx.Lua{Name: "badges", Files: luaFiles, Uses: []*redisx.Lua{due.Lua}}

// Inboxes are those of the users.
type Inboxes interface {
	// Unread returns the count, and the time until the next notification expires, 0 if none does.
	Unread(ctx context.Context, userID string) (n int, expiresIn time.Duration, _ error)
	// BadgeField returns the hash that a user has until an erasure, and its field for the record.
	BadgeField(userID string) (key, field string)
}

// Send sends only the count to a user's phones that take it, except to some receivers. It returns an outcome for
// each of the others.
type Send func(ctx context.Context, userID string, count int, except []string) ([]delivery.Outcome, error)

// Options configures Badges. The zero value works for a single node.
type Options struct {
	Keys   redisx.Keyspace
	Budget time.Duration // timeout of one call to Redis; default 400 ms
	Log    *slog.Logger  // default: discarded
	Added  func()        // makes the other nodes call Look, without blocking; optional
	Behind string        // the channel whose queued messages go first; optional
	Paused bool          // this node plans checks, but makes none
	Held   func() bool   // reports that this is so for now; optional

	gather time.Duration // from the first mark of a burst to its check; default 4 s
	hold   time.Duration // the longest that a message waits for a badge of 0; default 5 s
}

// Badges is safe for concurrent use.
type Badges struct {
	// Static after construction.
	rdb     redisx.Commands
	inboxes Inboxes
	send    Send
	o       Options
	lease   time.Duration
	runner  *due.Runner

	failures redisx.Throttle // of log lines
}

// New returns Badges. Call Run on the nodes that can send.
func New(rdb redisx.Commands, inboxes Inboxes, send Send, o Options) *Badges {
	o.Budget = cmp.Or(o.Budget, delayed.DefaultBudget)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	o.gather, o.hold = cmp.Or(o.gather, 4*time.Second), cmp.Or(o.hold, 5*time.Second)
	if o.Added == nil {
		o.Added = func() {}
	}
	b := &Badges{rdb: rdb, inboxes: inboxes, send: send, o: o, lease: max(2*time.Second, 5*o.Budget)}
	b.runner = due.New(rdb, b.dueKey, b.claim, due.Options{
		Concurrent: concurrent, Lease: b.lease, Budget: o.Budget, Pending: 2 * time.Second, Log: o.Log, Late: late, Paused: o.Paused,
		Held: o.Held,
	})
	return b
}

// Run makes the checks until ctx ends.
func (b *Badges) Run(ctx context.Context) { b.runner.Run(ctx) }

// Look makes Run check for what other nodes have planned. It never blocks.
func (b *Badges) Look() { b.runner.Look() }

// Fell must be called when a user's count is below the record. A failure is logged, and left to a later check.
func (b *Badges) Fell(ctx context.Context, userID string) { b.warn(b.plan(ctx, userID, true)) }

// Sending must be called before a message with a badge is sent, and done afterwards, whatever the response. Failures
// are logged, and do not stop the message.
//
// Apple keeps one push for an offline phone, so a badge of 0 that arrives after the message would displace it. While
// one is being sent, Sending waits for a few seconds at most.
func (b *Badges) Sending(ctx context.Context, userID string, count int) (done func()) {
	r, err := b.raise(ctx, userID, count)
	if r.stored {
		err = b.plan(ctx, userID, false) // the count may have fallen since it was read
	}
	for err == nil && r.clearing && redisx.Sleep(ctx, pause) {
		r, err = b.raise(ctx, userID, count)
	}
	b.warn(err)
	return func() { b.warn(b.arrived(ctx, userID, count)) }
}

// arrived notes that a badge may have reached a phone after all others.
func (b *Badges) arrived(ctx context.Context, userID string, count int) error {
	r, err := b.raise(ctx, userID, count)
	if !r.higher {
		return err
	}
	return b.plan(ctx, userID, false)
}

const late = "badges of mobile apps are delayed"

func (b *Badges) warn(err error) {
	if err != nil && b.failures.Allow() {
		b.o.Log.Warn(late, "error", err)
	}
}

// budget outlasts ctx, because what a request or a push has done must be noted even if its caller has left.
func (b *Badges) budget(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), b.o.Budget)
}
