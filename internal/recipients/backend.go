package recipients

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// Limit: While your app does not respond, the inbox ignores its preferences for a user unless Herald has fetched them
// within seven days. After 17 timeouts in a row, the publishes that are waiting use only cached preferences, and each
// new publish tries your app again. Store the preferences in Herald if a mute must always hold in the inbox too.
//
// Limit: Fetching them slows a large publish. A publish runs 16 lookups at a time and a node 32, so 1,000 uncached
// recipients take about 63 times your app's response time. A lookup queues for up to a minute, and publishes get
// 503 overloaded while a new one would wait over 10 s. Raise HERALD_RECIPIENTS_TTL, or store the preferences.

const (
	// maxRequests is the number of requests that a node sends to the backend at the same time. As many
	// again may continue after their timeout.
	maxRequests = 32
	// maxLateForMessages is how many requests for waiting messages may continue after their timeout. With the default
	// timeout, a node cannot start that many within lateLimit.
	maxLateForMessages = 1024
	// downAfter is the number of timeouts in a row after which the backend counts as down. It is more
	// than the first lookups of one publish, which may all be for users whose requests hang.
	downAfter = 17
	// lateLimit is how long a request may take whose result only the cache gets.
	lateLimit = 10 * time.Second
	// maxBacklog is the expected wait for a slot from which on the Directory is Overloaded.
	maxBacklog = 10 * time.Second
)

var errDown = errors.New("the backend does not respond")

// backend limits the requests for preferences, and notices when the backend hangs. A lookup waits for
// its turn as long as the backend responds: a queue on this node is no reason to ignore a mute.
type backend struct {
	// Static after construction.
	slots chan struct{} // one value per request that is within its timeout; never closed
	late  chan struct{} // one value per request that continues after it; never closed

	lateForMessages chan struct{} // late, for Directory.ForMessage

	queued atomic.Int64 // lookups that wait for a slot
	took   atomic.Int64 // by the latest request, ns; 0 if it timed out

	mu       sync.Mutex
	timeouts int           // guarded by mu: in a row
	down     chan struct{} // guarded by mu: closed and replaced at each timeout from downAfter on
}

func newBackend() *backend {
	return &backend{
		slots: make(chan struct{}, maxRequests), late: make(chan struct{}, maxRequests), down: make(chan struct{}),
		lateForMessages: make(chan struct{}, maxLateForMessages),
	}
}

// enter waits for a slot, which leave frees.
func (b *backend) enter(ctx context.Context) error {
	b.mu.Lock()
	down := b.down
	b.mu.Unlock()
	b.queued.Add(1)
	defer b.queued.Add(-1)
	select {
	case b.slots <- struct{}{}:
		return nil
	case <-down:
		return errDown
	case <-ctx.Done():
		return ctx.Err()
	}
}

// leave reports whether the backend counts as down.
func (b *backend) leave(timedOut bool) (down bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.timeouts++; !timedOut {
		b.timeouts = 0
	}
	if down = b.timeouts >= downAfter; down {
		close(b.down)
		b.down = make(chan struct{})
	}
	<-b.slots
	return down
}

// Overloaded reports whether lookups arrive so much faster than the backend responds that publishes
// should be rejected: waiting longer would end with failing open against a healthy backend.
func (d *Directory) Overloaded() bool {
	return time.Duration(d.backend.queued.Load()*d.backend.took.Load())/maxRequests > maxBacklog
}

// get returns a user's preferences from the cache or the backend. The lookups of one publish share
// down. Once one of them has found the backend down, the others use only the cache. The next publish
// tries again, so none fails open after the backend has recovered.
func (d *Directory) get(ctx context.Context, userID string, down *atomic.Bool, late chan struct{}) (p Preferences, err error) {
	load := func(ctx context.Context) (Preferences, error) { return d.load(ctx, userID, down, late) }
	if d.o.Cache != nil {
		p, err = d.o.Cache.Get(ctx, userID, load)
	} else {
		p, err = load(ctx)
	}
	if errors.Is(err, ErrNotFound) {
		err = nil
	}

	if err != nil && d.o.Last != nil {
		last, _ := d.o.Last(ctx, userID) // the backend's error is the one to report
		if last != nil {
			p = *last
			err = fmt.Errorf("%w; %w", err, ErrLastFetched)
		}
	}

	if p.QuietHours.usesUserZone() && d.StoredZone != nil {
		name, unread := d.StoredZone(ctx, userID)
		err = cmp.Or(err, unread)
		p.QuietHours = p.QuietHours.withUserZone(name)
	}

	return p, err
}

// load sends one request. Options.Timeout starts when it is sent.
func (d *Directory) load(ctx context.Context, userID string, down *atomic.Bool, late chan struct{}) (Preferences, error) {
	if down.Load() {
		return Preferences{}, errDown
	}
	if err := d.backend.enter(ctx); err != nil {
		down.Store(true)
		return Preferences{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, LongestRequest(d.o.Timeout))
	defer cancel()
	sent := time.Now()
	timer := time.AfterFunc(d.o.Timeout, func() {
		d.backend.took.Store(0)
		if d.backend.leave(true) {
			down.Store(true)
		}
		if d.o.Cache == nil || !linger(ctx, late) {
			cancel()
		}
	})
	defer func() {
		if timer.Stop() {
			d.backend.took.Store(int64(time.Since(sent)))
			d.backend.leave(false)
		}
	}()
	if d.o.Cache != nil {
		d.o.Cache.LimitWait(ctx, d.o.Timeout)
	}
	p, err := d.lookup(ctx, userID)
	if err != nil && ctx.Err() != nil {
		err = errDown
	}
	if err == nil && time.Since(sent) > d.o.Timeout && d.o.Late != nil {
		d.o.Late(userID)
	}
	return p, err
}

// linger reports whether a request may continue after its timeout, until ctx ends.
func linger(ctx context.Context, late chan struct{}) bool {
	select {
	case late <- struct{}{}:
		context.AfterFunc(ctx, func() { <-late })
		return true
	default:
		return false
	}
}

// LongestRequest returns how long a request to the backend may last with an Options.Timeout.
func LongestRequest(timeout time.Duration) time.Duration { return max(2*timeout, lateLimit) }
