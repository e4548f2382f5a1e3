// Package fallback reaches users who do not have a notification: some time after it was published
// it sends a message on the channels that the publisher named (internal/delivery), unless a device of
// theirs has acknowledged it.
//
// The script that stores a notification also adds its fallback to a queue in Redis (package broker).
// Any node handles it when it is due. While Redis is down nothing is sent; it is sent afterwards. If a
// node dies while it sends, the same message may be sent again.
//
// Package sendpolicy decides what is sent. This package locks, sends and records.
//
// A queued channel, such as webhooks, gets the messages of one user that are due together in the order
// of the notifications' ids. Other channels get them concurrently.
//
// What a channel cannot take at once waits in the channel's queue (turn.go), and what comes in quiet hours
// until they end (quiet.go).
//
// Fallbacks with a digest are collected in a window, and sent in one message when it closes (window.go and close.go).
//
// Such a fallback joins the window, adds the window's timer to the queue, and only then ends. Both
// steps are idempotent, so no transaction has to span slots. The timer seals the window before the
// first attempt.
//
// A notification's receipt has the outcome of its digest. A retried digest keeps its webhook-id, Message-ID or
// push tag. After an unsubscribe, an e-mail digest lists only locked kinds, and one with only those has no
// unsubscribe link. In a backlog a digest has the rank of its most urgent
// notification. A push may replace only the earlier
// pushes of its own notification, collapseKey, group or digest.
package fallback

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/base/recent"
	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify/via"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
	"herald/internal/recipients"
	"herald/internal/recipients/workspaces"
	"herald/internal/redis/redisx"
	"herald/limiter"
)

// Deps are what a Fallback works with.
type Deps struct {
	Broker *broker.Broker // Required.
	// Channels are those that this node can send on. What is for another is left to a node that has
	// it, and skipped if there is none.
	Channels []delivery.Channel
	// Preferences fetches a user's preferences from the app. nil: the app has none.
	Preferences func(ctx context.Context, userID string) (recipients.Preferences, error)
	// InAudience reports whether a broadcast is still for a user who has its copy. nil: it always is.
	InAudience func(ctx context.Context, userID, broadcastID string) (bool, error)
	// HasFewRecipients reports whether a broadcast's messages may overtake scheduled digests and other broadcasts in a
	// backlog. nil: none may.
	HasFewRecipients func(ctx context.Context, broadcastID string) bool
	// EndSuppression lets a user's address be e-mailed again after a bounce. Resend calls it. Optional.
	EndSuppression func(ctx context.Context, userID string) error
	// WriteThrough returns once Redis has what record adds to a user's history. Only the items of a Lister need it.
	WriteThrough func(ctx context.Context, userID string, record func()) error
}

// Options configures a Fallback. The zero value works.
type Options struct {
	Keys  redisx.Keyspace // names of the Redis keys
	Queue delayed.Options
	Log   *slog.Logger // default: nothing is logged

	History *history.Log // is told why messages are not sent; default: nothing is

	Troubled func() // is called when Reports may have another Trouble; it must not block. Optional

	// Paused makes this node put all messages into their channels' queues, and take none out.
	Paused bool
	// Held reports that this is so for now. It must return within Queue.Budget. Optional.
	Held func() bool
	// Discarded reports whether the operator has discarded the messages of the notification with a frame.
	// locked is set for an e-mail that its reader cannot turn off. Optional.
	Discarded func(ctx context.Context, frame string, locked bool) (bool, error)
	// Stops has the messages that the repair after a restore has stopped. Optional.
	Stops *sendcontrol.Store
	// FloodLimit bounds the e-mails that a reader gets of one workspace and kind. The rest join a digest. Default: none.
	FloodLimit limiter.Limit

	// QuietSummary collects the push notifications that quiet hours hold in one digest.
	QuietSummary bool
	// Kept returns how long notifications are kept, which bounds how long a user's pause holds one. Default: the retention.
	Kept func() time.Duration
	// LogLength returns how many notifications a user's history holds. A pause holds at most half as many. Optional.
	LogLength func() int
}

// Fallback is safe for concurrent use. A nil Fallback has nothing to forget.
type Fallback struct {
	// Static after construction.
	d         Deps
	log       *slog.Logger
	past      *history.Log
	rdb       redisx.Commands
	keys      redisx.Keyspace
	budget    time.Duration
	channels  []*channel // all that are registered
	postponed [delivery.NumPartitions]*postponed
	queues    []*delayed.Queue // one for each of via.Lanes, and then scheduledQueue
	windows   *digests.Store
	sources   sendpolicy.FactLoader
	counts    map[string]*atomic.Uint64 // by outcome

	boxes       *inbox.Boxes
	preferences *recipients.Store
	while       delayed.While

	changed     changes
	appOutage   appOutage
	dropped     recent.Map[string, bool]   // by droppedKey or headKey: what Refresh has just left out of a message
	followed    recent.Map[string, string] // by headKey: the event ID that Refresh has just given a replaced message
	failures    redisx.Throttle            // of log lines
	unaddressed redisx.Throttle
}

// named returns the channel of a name, or nil.
func named(list []*channel, name string) *channel {
	if i := slices.IndexFunc(list, func(ch *channel) bool { return ch.Name == name }); i >= 0 {
		return list[i]
	}
	return nil
}

// The outcomes that all channels share.
const (
	needless  = "needless"  // the user had it in time, or has muted its kind, or it was recalled or had expired
	unreached = "unreached" // no channel had a receiver for the user
	refused   = "refused"   // every receiver of a channel refused the message
	givenUp   = "given_up"  // Redis or a channel failed for a day after it was due
)

const (
	quietPause   = 15 * time.Minute       // between two checks of a user's quiet hours
	unknownPause = time.Minute            // until another node may take a fallback via a channel that this one does not know
	retryPause   = time.Second            // after a failure of Redis
	lineTimeout  = 30 * time.Second       // that a user's later messages wait for one that fails
	slowAfter    = 500 * time.Millisecond // see delayed.Options.Slow
)

// New returns a Fallback. Call Run to send. rdb must not retry.
func New(rdb redisx.Commands, d Deps, o Options) *Fallback {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	f := &Fallback{d: d, log: o.Log, past: o.History, rdb: rdb, keys: o.Keys, budget: cmp.Or(o.Queue.Budget, delayed.DefaultBudget)}
	f.dropped.Life = droppedFor
	f.followed.Life = droppedFor
	f.changed.wake, f.changed.users = make(chan struct{}, 1), map[string]bool{}

	f.boxes = d.Broker.Boxes()
	f.preferences = d.Broker.Preferences()
	f.preferences.OnQuietChange(f.changed.add)
	f.while = inbox.Keys{Keyspace: o.Keys}.State

	o.Queue.While = f.while
	o.Queue.Sift = f.sift
	for lane := range delivery.NumPartitions {
		f.postponed[lane] = newPostponed(f, lane, o)
	}
	f.counts = map[string]*atomic.Uint64{needless: {}, unreached: {}, refused: {}, givenUp: {}}
	configured := map[string]delivery.Channel{}
	for _, ch := range d.Channels {
		configured[ch.Spec().Name] = ch
	}
	for _, s := range via.All() {
		ch := &channel{Spec: s, here: configured[s.Name] != nil, oldest: new(atomic.Int64), discards: make(chan struct{}, 1)}
		handle := func(ctx context.Context, t *delivery.Turn) []delayed.Next { return f.handleTurn(ctx, *ch, t) }

		ch.queue = delivery.NewQueue(rdb, s, configured[s.Name], handle, delivery.QueueOptions{
			Keys: o.Keys, Budget: f.budget, Log: o.Log, Added: o.Queue.Added, Changed: o.Troubled, While: f.while, Paused: o.Paused,
			Held: o.Held,
		})
		f.channels, f.counts[s.Sent.Label] = append(f.channels, ch), new(atomic.Uint64)
	}
	o.Queue.Ordered, o.Queue.Slow = anyInLine(f.channels), cmp.Or(o.Queue.Slow, slowAfter)
	f.windows = digests.New(rdb, o.Keys, f.budget)
	keys := broker.Fallbacks(o.Keys)
	for _, lane := range via.Lanes {
		f.queues = append(f.queues, delayed.New(rdb, *keys.In(lane), f.handle, o.Queue))
	}

	o.Queue.Ordered, o.Queue.Sift = false, nil
	f.queues = append(f.queues, delayed.New(rdb, delayed.Keys{Keyspace: o.Keys, Queue: scheduledQueue}, f.handle, o.Queue))

	f.sources = sendpolicy.FactLoader{
		Inbox: f.boxes, Preferences: f.preferences, Workspaces: workspaces.New(rdb, o.Keys, f.budget), InAudience: d.InAudience,
		Kept: o.Kept, LogLength: o.LogLength, QuietSummary: o.QuietSummary, Channels: d.Channels,
		Discarded: o.Discarded, Stops: o.Stops, Flood: sendcontrol.NewFloodLimit(rdb, o.Keys, f.budget, o.FloodLimit),
		Fetch: d.Preferences, Windows: f.windows,
		Served: func(ctx context.Context, name string) (bool, error) { return named(f.channels, name).queue.Served(ctx) },
	}
	f.windows.OldAge = f.sources.OldAge

	return f
}

// Run sends until ctx ends.
func (f *Fallback) Run(ctx context.Context) {
	var running sync.WaitGroup
	for _, q := range f.queues {
		running.Go(func() { q.Run(ctx) })
	}
	for _, ch := range f.channels {
		running.Go(func() { ch.queue.Run(ctx) })
		running.Go(func() { f.reviewQueue(ctx, ch) })
	}
	for _, p := range f.postponed {
		running.Go(func() { p.alarms.Run(ctx) })
	}
	running.Go(func() { f.watchAges(ctx) })
	f.FollowChanges(ctx)
	running.Wait()
}

// ForgetTraced removes what waits for a user. It searches only where the user's notifications can have left something.
// It fails with redisx.ErrUnavailable.
func (f *Fallback) ForgetTraced(ctx context.Context, userID string, where delayed.Trace) (err error) {
	if f == nil {
		return nil
	}
	for _, q := range f.queues {
		err = errors.Join(err, q.ForgetWithin(ctx, userID, where.Spans))
	}
	for _, key := range []string{f.resendsKey(userID), f.postponed[delivery.MainPartition].key(userID), f.postponed[delivery.ResendPartition].key(userID)} {
		if e := f.rdb.Del(ctx, key).Err(); e != nil {
			err = errors.Join(err, redisx.Unavailable("forget pending fallbacks", e))
		}
	}
	if where.Stored {
		for _, ch := range f.channels {
			err = errors.Join(err, ch.queue.Forget(ctx, userID))
		}
		unknown, unlisted := delivery.UnknownChannels(ctx, f.rdb, f.keys)
		err = errors.Join(err, unlisted)
		for _, name := range unknown {
			queue := delivery.NewQueue(f.rdb, via.Of(name), nil, nil, delivery.QueueOptions{Keys: f.keys, Budget: f.budget})
			err = errors.Join(err, queue.Forget(ctx, userID))
		}
		for _, p := range f.postponed {
			err = errors.Join(err, p.alarms.Forget(ctx, userID))
		}
	}
	return errors.Join(err, f.windows.Erase(ctx, userID))
}

// Notice must be called after a notification with a fallback was stored. It never blocks.
func (f *Fallback) Notice() { f.queues[0].Notice() }

// Look makes Run look for what other nodes have stored. It never blocks.
func (f *Fallback) Look() {
	for _, q := range f.queues {
		q.Look()
	}
	for _, ch := range f.channels {
		ch.queue.Look()
	}
	for _, p := range f.postponed {
		p.alarms.Look()
	}
}

// Outcomes returns this node's counters by their labels in herald_fallback_total. Each registered
// channel has one for the messages that it has sent.
func (f *Fallback) Outcomes() map[string]uint64 {
	counts := map[string]uint64{}
	for outcome, n := range f.counts {
		counts[outcome] = n.Load()
	}
	return counts
}
