// Package watch sends live updates to the pages on this node. It knows which connection watches which resource, checks
// their grants, and keeps each page up to date from one copy of each resource's list.
//
// One goroutine owns all watches, so there are no locks around them. Connections, the subscription and finished reads
// hand it their work, and it never waits for Redis or a socket. The more arrives while it writes, the more updates share
// the next write to each socket.
//
// Whenever a watch is in doubt, it is suspended and checked again: Redis is asked for its grant and what the list has gained.
// That covers a new watch, a denial, a grant's end and a lost subscription alike. Read watch.go first.
package watch

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"herald/hub"
	"herald/internal/base/wakeup"
	"herald/internal/live"
)

// Store reads live resources. live.Store implements it.
type Store interface {
	Read(ctx context.Context, tag string, userIDs []string, have int64) (live.Snapshot, error)
	Peek(ctx context.Context, tags []string) []live.Head
	Leave(ctx context.Context, users map[string][]string) (failed []string)
	RenewNode(ctx context.Context, hasViewers bool)
	Term() live.Term
}

// Options configures a Dispatcher.
type Options struct {
	// Admit counts a watch toward its user's request limit, and returns false if it must wait.
	Admit func(userID string) bool
	// Charge counts work that is already done toward that limit.
	Charge func(userID string, requests int)
	// Lossy says that Redis can lose a message without telling any subscriber, as a Cluster can between its servers.
	Lossy bool
	// Public lists what visitors may watch.
	Public live.Public
}

// Dispatcher holds this node's watches. Its exported methods are safe for concurrent use, and only Open blocks.
type Dispatcher struct {
	// Static after construction.
	store Store
	o     Options
	start time.Time
	work  chan struct{} // holds a token while inbox or tasks may have something; never closed

	// Run changes resources and clients with mu held, and reads them without it.
	mu        sync.Mutex
	resources map[string]*resource // by tag
	clients   map[*hub.Socket]*client
	inbox     map[*resource]*received // guarded by mu
	tasks     []func()                // guarded by mu

	// Owned by Run.
	ctx        context.Context
	now        time.Duration // since start
	cork       *hub.Cork
	pending    map[*resource][]*watch // the watches that wait for a read; an entry stays while its resource is being read
	unread     []*resource            // the resources of pending that are not being read, oldest first
	retries    []*resource            // like unread, for those whose last read has failed
	reading    int
	heard      map[*resource][]*update    // for each resource that is being read, the announcements since the read began
	polled     map[bool]int               // bytes that the open polls have been sent, by whether they are visitors'
	lagging    []*watch                   // the watches that wait for their turn to catch up
	pieces     map[[2]*update]*hub.Frames // by their first and last update
	oldPieces  map[[2]*update]*hub.Frames // the same, before the last tick
	vacancies  vacancies
	leases     leases
	peeks      int32         // rounds of peekAtQuiet so far
	peekAt     time.Duration // of the next round
	background sync.WaitGroup

	watches, sent, skipped atomic.Int64
}

// received are the messages of one resource that Run has not handled yet.
type received struct {
	messages       []*update
	bytes          int
	life           time.Duration // of the last update, if its ttl ends soon
	viewersChanged bool
}

// maxReceivedBytes limits a received. Beyond it the oldest messages are dropped. That is safe for a denial too, because the
// messages behind it have a new epoch. Dropped appends are read from Redis.
const maxReceivedBytes = live.MaxListBytes

// tickInterval is how precisely grants end, and viewers are renewed.
const tickInterval = 200 * time.Millisecond

// New returns a Dispatcher. Run must be called.
func New(h *hub.Hub, store Store, o Options) *Dispatcher {
	return &Dispatcher{
		store: store, o: o, start: time.Now(), work: make(chan struct{}, 1), cork: h.NewCork(),
		resources: map[string]*resource{}, clients: map[*hub.Socket]*client{},
		inbox: map[*resource]*received{}, pending: map[*resource][]*watch{},
		pieces: map[[2]*update]*hub.Frames{}, oldPieces: map[[2]*update]*hub.Frames{},
		polled: map[bool]int{}, heard: map[*resource][]*update{},
		vacancies: vacancies{holders: map[*resource]string{}, ofAddress: map[string]int{}},
	}
}

// Run serves the watches until ctx ends.
func (d *Dispatcher) Run(ctx context.Context) {
	d.ctx = ctx
	defer d.background.Wait()

	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()

	for {
		ticks := ticker.C
		if len(d.resources)+len(d.pieces)+len(d.oldPieces)+len(d.vacancies.postponed) == 0 && d.leases.idle() {
			ticks = nil
		}

		select {
		case <-ctx.Done():
			return
		case <-ticks:
			d.do(d.tick)
		case <-d.work:
			d.round()
		}
	}
}

// round handles everything that has arrived, and then writes to the sockets.
func (d *Dispatcher) round() {
	d.mu.Lock()
	inbox, tasks := d.inbox, d.tasks
	d.inbox, d.tasks = make(map[*resource]*received, len(inbox)), nil
	d.mu.Unlock()

	d.now = time.Since(d.start)

	// The messages come first. A read that starts in this round then knows at least as much as all of them.
	for r, in := range inbox {
		d.deliver(r, in.messages)

		if in.life > 0 {
			r.checkBy(d.now + in.life)
		}
		if in.viewersChanged {
			_, reading := d.pending[r]
			r.overtaken = r.overtaken || reading
			r.renewViewersBy(d.now)
		}
	}

	for _, task := range tasks {
		task()
	}

	d.catchUp()
	d.startReads()
	d.cork.Uncork()
}

// do has Run call a function.
func (d *Dispatcher) do(task func()) {
	d.mu.Lock()
	d.tasks = append(d.tasks, task)
	d.mu.Unlock()

	wakeup.Send(d.work)
}

// Receive implements pubsub.Resources.
func (d *Dispatcher) Receive(tag, payload string) (watched bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	r := d.resources[tag]
	if r == nil {
		return false
	}

	message, ok := live.ParseMessage(strings.Clone(payload))
	if !ok {
		return true
	}

	in := d.inbox[r]
	if in == nil {
		in = &received{}
		d.inbox[r] = in
	}

	in.add(message)
	wakeup.Send(d.work)

	return true
}

func (in *received) add(message live.Message) {
	switch message.Kind {
	case live.Expiring: // it stays out of the list, so that consecutive updates can be sent as one piece
		ms, _ := strconv.Atoi(message.Text)
		in.life = time.Duration(ms) * time.Millisecond

		return
	case live.ViewersChanged:
		in.viewersChanged = true

		return
	case live.AccessChanged:
		in.viewersChanged = true
	case live.Updated, live.Appended:
		in.life = 0
	}

	in.messages = append(in.messages, &update{Message: message})
	in.bytes += len(message.Text) + frameOverhead

	for in.bytes > maxReceivedBytes {
		in.bytes -= len(in.messages[0].Text) + frameOverhead
		in.messages = in.messages[1:]
	}
}

// Missed implements pubsub.Resources.
func (d *Dispatcher) Missed(tags []string) {
	if tags == nil {
		tags = d.Tags()
	}

	d.do(func() {
		for _, tag := range tags {
			if r := d.resources[tag]; r != nil {
				for _, w := range r.watches {
					w.missed = true
					d.suspend(w)
				}
			}
		}
	})
}

// Watched implements pubsub.Resources.
func (d *Dispatcher) Watched(tag string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	return d.resources[tag] != nil
}

// Tags implements pubsub.Resources.
func (d *Dispatcher) Tags() []string {
	d.mu.Lock()
	defer d.mu.Unlock()

	return slices.Collect(maps.Keys(d.resources))
}

// Stats describes a Dispatcher.
type Stats struct {
	Resources, Watches int64 // now
	Sent, Skipped      int64 // updates for one connection each, since the start
}

// Stats returns the current figures.
func (d *Dispatcher) Stats() Stats {
	d.mu.Lock()
	defer d.mu.Unlock()

	return Stats{Resources: int64(len(d.resources)), Watches: d.watches.Load(), Sent: d.sent.Load(), Skipped: d.skipped.Load()}
}
