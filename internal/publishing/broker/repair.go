package broker

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/base/retry"
	"herald/internal/base/wakeup"
	"herald/internal/notify"
	"herald/internal/pubsub"
)

// Local is the access of a repair to the sockets of this node (hub.Hub). While the broker checks all local
// users after a resubscription, the hub holds back newer frames.
type Local interface {
	pubsub.Users
	HoldBack(userIDs []string) // delivers nothing newer until Repair
	TellMissed(userIDs []string)
	Repair(userID string, newest notify.ID) bool
	Position(userID string) (last notify.ID, ok bool)
	Target(userID string) notify.ID
	Backfill(userID string, entries []notify.Frame)
	Repaired(userID string, target, newest notify.ID) bool
	Tell(userID string, frame notify.Frame) // sends a frame that has no place in the log
	// AwaitRoom returns when the user's sockets can take more, or ctx ends.
	AwaitRoom(ctx context.Context, userID string)
}

// Repairer fills gaps in local users' streams from the log, while their sockets stay open. It also
// tells them what has changed in the inbox while this node could not hear that, before anything newer.
// At most eight repairs run at once. Where Redis does not answer, it tries again after at most
// a second, and goes on with other users meanwhile.
type Repairer struct {
	b     *Broker
	local Local

	subscriptions atomic.Uint64 // their number at the last call of Subscribed, which also follows a loss of data

	mu       sync.Mutex
	waiting  []repairTask         // guarded by mu: what to repair, each user at most once (Local sees to it)
	sweep    bool                 // guarded by mu: compare every local user with the log
	again    []string             // guarded by mu: users to compare with the log
	changed  []string             // guarded by mu: users to tell what has changed since deaf
	deaf     notify.ID            // guarded by mu: when this node may first have missed a change, Unix ms; 0: it has not
	suspect  map[string]notify.ID // guarded by mu: users to compare, with an announced id that may be made up
	overflow bool                 // guarded by mu: more suspects than are remembered
	checked  time.Time            // guarded by mu: when suspects were last compared
	failed   later                // guarded by mu
	wake     chan struct{}        // holds one token while there may be work; never closed
}

// repairTask is a user whose sockets lack something from the log.
type repairTask struct {
	userID string
	since  notify.ID // Unix ms; this node has heard of all changes before
}

// onItsWay is how long an announcement may take from Redis to this node. A repair must not overtake it.
const onItsWay = 250 * time.Millisecond

// later has the users for whom Redis gave no answer, until the next try.
type later struct {
	repair  []repairTask
	compare []string
	retries int  // planned since the last success
	planned bool // there is a next try
}

// repairers is the most users repaired at once.
const repairers = 8

// comparedAtOnce is the number of users whose newest ids are read in one round trip. Tests lower it.
var comparedAtOnce = 500

// NewRepairer returns a repairer. It repairs while Run runs.
func NewRepairer(b *Broker, local Local) *Repairer {
	return &Repairer{b: b, local: local, wake: make(chan struct{}, 1)}
}

// User queues the repair of one user whom Local has marked. It never blocks.
func (r *Repairer) User(userID string) {
	ms, _ := r.b.bus.Clock().At(time.Now().Add(-onItsWay))
	r.mu.Lock()
	r.waiting = append(r.waiting, repairTask{userID, notify.ID(ms)})
	r.mu.Unlock()
	r.signal()
}

// All queues a comparison of every local user with the log, and a repair of those who
// missed something. It never blocks.
//
// Without users, as at the start, it queues nothing. Whoever joins later reads the state later, and the
// comparison would send that state a second time.
func (r *Repairer) All() {
	empty := true
	r.local.UserIDs(func(string) bool { empty = false; return false })
	if empty {
		return
	}
	r.mu.Lock()
	r.sweep = true
	r.deafSinceLocked(r.b.bus.DeafSince())
	r.mu.Unlock()
	r.signal()
}

// Subscribed is All, and tells the open sockets if this node has subscribed again since the last call.
func (r *Repairer) Subscribed() {
	count := r.b.bus.SubscriptionStats().Subscriptions
	before := r.subscriptions.Swap(count)
	if count > max(before, 1) {
		r.local.TellMissed(nil)
	}

	r.All()
}

// deafSinceLocked notes that changes since t may not have been heard.
func (r *Repairer) deafSinceLocked(t time.Time) {
	since := notify.ID(1)
	if ms, known := r.b.bus.Clock().At(t); known { // not known: this node has just started
		since = notify.ID(ms)
	}
	if r.deaf == 0 || since < r.deaf {
		r.deaf = since
	}
}

// missedFor is the longest that a node hears nothing of single users before Missed is called.
const missedFor = time.Minute

// Missed is All for these users; nil means all. They get nothing newer before that.
func (r *Repairer) Missed(userIDs []string) {
	r.local.HoldBack(userIDs)
	r.local.TellMissed(userIDs)
	if userIDs == nil {
		r.All()
		return
	}
	r.mu.Lock()
	r.again = append(r.again, userIDs...)
	r.deafSinceLocked(time.Now().Add(-missedFor))
	r.mu.Unlock()
	r.signal()
}

// Suspect queues a comparison of a local user with the log, because the id of an announcement
// may be made up. It moves no one's position: if the log has something new, the user is
// repaired. However many ids are made up, the log is read at most ten times a second, for at
// most comparedAtOnce users; beyond that it queues All, once a second. It never blocks.
func (r *Repairer) Suspect(userID string, id notify.ID) {
	if r.local.Connections(userID) == 0 {
		return
	}
	r.mu.Lock()
	if before, ok := r.suspect[userID]; ok || len(r.suspect) < comparedAtOnce {
		if r.suspect == nil {
			r.suspect = map[string]notify.ID{}
		}
		r.suspect[strings.Clone(userID)] = max(before, id)
	} else {
		r.overflow = true
	}
	r.mu.Unlock()
	r.signal()
}

// The least time between two comparisons of suspects, and after one of every local user.
const (
	checkEvery = 100 * time.Millisecond
	sweepEvery = time.Second
)

// takeSuspects returns the suspects if their time has come, or sees to it that Run wakes up.
func (r *Repairer) takeSuspects() map[string]notify.ID {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.suspect) == 0 {
		return nil
	}
	if wait := checkEvery - time.Since(r.checked); wait > 0 {
		time.AfterFunc(wait, r.signal)
		return nil
	}
	list := r.suspect
	r.suspect, r.checked = nil, time.Now()
	if r.overflow {
		r.overflow, r.sweep = false, true
		r.checked = r.checked.Add(sweepEvery - checkEvery)
	}
	return list
}

// checkSuspects compares the suspects with the log, and repairs those who missed something.
func (r *Repairer) checkSuspects(ctx context.Context) {
	list := r.takeSuspects()
	if len(list) == 0 {
		return
	}
	r.compare(ctx, slices.Collect(maps.Keys(list)), func(userID string, newest notify.ID) {
		if newest < list[userID] {
			r.b.bus.Drop(userID, "its id is ahead of Redis's time, and not in the user's history")
		}
	})
}

// compare reads the newest ids of users and queues those who missed something. check, if not
// nil, gets each id that Redis has answered.
func (r *Repairer) compare(ctx context.Context, users []string, check func(userID string, newest notify.ID)) {
	var unknown []string
	for i, at := range r.b.positions(ctx, users) {
		if at.newest == Unknown {
			unknown = append(unknown, users[i])
			continue
		}
		if check != nil {
			check(users[i], at.newest)
		}
		if !r.queueChanged(users[i], at) {
			r.compared(users[i], at.newest)
		}
	}
	if len(unknown) > 0 {
		r.tryLater(func(f *later) { f.compare = append(f.compare, unknown...) })
	}
}

// queueChanged returns false unless a user's inbox has changed while this node could not hear that. Then
// it queues a task that tells the user's sockets first, and compares them afterwards.
func (r *Repairer) queueChanged(userID string, at position) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.deaf == 0 || at.touched < r.deaf {
		return false
	}
	r.changed = append(r.changed, strings.Clone(userID))
	return true
}

// compared queues a repair if the user's sockets lack something up to the newest id.
func (r *Repairer) compared(userID string, newest notify.ID) {
	if r.local.Repair(userID, newest) {
		r.User(userID)
	}
}

// tryLater plans another try, with what add adds to it.
func (r *Repairer) tryLater(add func(*later)) {
	r.mu.Lock()
	defer r.mu.Unlock()

	f := &r.failed
	add(f)

	if !f.planned {
		f.planned = true
		f.retries++
		time.AfterFunc(repairBackoff.Delay(f.retries), r.tryAgain)
	}
}

func (r *Repairer) tryAgain() {
	r.mu.Lock()
	f := &r.failed
	r.waiting = append(r.waiting, f.repair...)
	r.again = append(r.again, f.compare...)
	*f = later{retries: f.retries}
	r.mu.Unlock()
	r.signal()
}

// compareAgain compares the users of Missed, and those for whom Redis gave no answer before.
func (r *Repairer) compareAgain(ctx context.Context) {
	r.mu.Lock()
	users := r.again
	r.again = nil
	r.mu.Unlock()
	for page := range slices.Chunk(users, comparedAtOnce) {
		if ctx.Err() != nil {
			return
		}
		r.compare(ctx, page, nil)
	}
}

func (r *Repairer) signal() { wakeup.Send(r.wake) }

// Run repairs until ctx ends, and returns when its goroutines have exited.
func (r *Repairer) Run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	slots := make(chan struct{}, repairers)
	for wakeup.Next(ctx, r.wake) {
		r.checkSuspects(ctx)
		r.compareAgain(ctx)
		for {
			task, sweep, ok := r.next()
			if !ok {
				break
			}
			if sweep {
				r.compareAll(ctx)
				continue
			}
			select {
			case slots <- struct{}{}:
			case <-ctx.Done():
				return
			}
			wg.Go(func() {
				defer func() { <-slots }()
				task(ctx)
			})
		}
	}
}

// next returns what to do for a user, or sweep if all users are to be compared.
func (r *Repairer) next() (task func(context.Context), sweep, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sweep {
		r.sweep = false
		r.again, r.failed.compare = nil, nil              // the sweep covers them
		r.waiting = append(r.waiting, r.failed.repair...) // perhaps Redis is back
		r.failed.repair = nil
		return nil, true, true
	}
	if len(r.changed) > 0 {
		userID, since := r.changed[0], r.deaf
		r.changed = r.changed[1:]
		return func(ctx context.Context) {
			if newest, ok := r.tell(ctx, userID, since); ok {
				r.compared(userID, newest)
			} else {
				r.tellLater(userID, since)
			}
		}, false, true
	}
	r.changed = nil
	if len(r.waiting) > 0 {
		g := r.waiting[0]
		r.waiting = r.waiting[1:]
		return func(ctx context.Context) { r.repair(ctx, g) }, false, true
	}
	r.waiting = nil
	if !r.failed.planned && len(r.again) == 0 { // those are still to be compared with deaf
		r.failed.retries = 0
		r.deaf = 0
	}
	return nil, false, false
}

// tellLater plans to tell a user what has changed since a time.
func (r *Repairer) tellLater(userID string, since notify.ID) {
	r.tryLater(func(f *later) {
		f.compare = append(f.compare, userID)
		if r.deaf == 0 || since < r.deaf {
			r.deaf = since
		}
	})
}

// compareAll reads the newest id of every local user and queues those who missed something.
func (r *Repairer) compareAll(ctx context.Context) {
	users := make([]string, 0, comparedAtOnce)
	r.local.UserIDs(func(userID string) bool {
		users = append(users, userID)
		if len(users) == comparedAtOnce {
			r.compare(ctx, users, nil)
			users = users[:0]
		}
		return ctx.Err() == nil
	})
	if len(users) > 0 {
		r.compare(ctx, users, nil)
	}
}

// repairBackoff delays another try after Redis did not respond.
var repairBackoff = retry.Backoff{Initial: 50 * time.Millisecond, Max: time.Second}
