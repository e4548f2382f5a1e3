// Package membership tells the nodes of a deployment which of them are alive, with two
// commands to Redis every 2.5 seconds. A node that is killed is known as dead within ten
// seconds.
//
// Each node counts its heartbeats in one hash, and reads those of the others. A node whose count
// does not move for 7.5 seconds is dead. No clocks are compared. Time during which Redis does not
// answer is not counted, so no node counts as dead because of an outage.
//
// A dead node leaves things behind, such as its users' presence. The first of the living nodes
// cleans up (Leftovers, Forget). A node that was only paused finds its count marked, and continues
// under a new name, so the cleaning cannot reach what it writes from then on.
//
// A node can also ask all living nodes a question (Ask, Answer), and send a number with each
// heartbeat (SendStatus, Statuses).
package membership

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/capacity"
	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

// Options configures a Membership. The zero value works.
type Options struct {
	Every  time.Duration   // between two heartbeats; default 2.5 s. A node is dead after three without one
	Budget time.Duration   // time limit of one call to Redis; default 400 ms
	Keys   redisx.Keyspace // names of the keys
	Log    *slog.Logger    // default: discarded

	About     About         // what the others get to know about this node
	Shared    Shared        // this node warns if another differs in these; optional
	Abilities []string      // what this node can take part in, for AllHave; optional
	Patience  time.Duration // the longest that Ask waits for answers; default 1 s
	// Signalled is called after any node has called Signal, at the next heartbeat, and once at
	// the start. It is also called after a node has died, which may have had no time to signal. It
	// must not block. Optional.
	Signalled func()
}

// silentBeats is how many heartbeats a dead node has missed.
const silentBeats = 3

// Membership is this node among the others. It is safe for concurrent use.
type Membership struct {
	// Static after construction.
	rdb  redisx.Commands
	node string
	o    Options
	wake chan struct{} // holds one token after Signal; never closed

	status func() int // see SendStatus; static after Run
	asking asking
	shared atomic.Pointer[Shared] // Options.Shared, or what SetShared has set

	ceilings atomic.Pointer[[]capacity.ReachedLimit] // what SetCeilings has set
	lastRead atomic.Pointer[map[string]About]        // see abouts; the map is never changed

	mu        sync.Mutex
	name      string           // guarded by mu: of this node at present
	lives     int              // guarded by mu: names that it has had
	beats     int64            // guarded by mu: of this name
	heard     time.Time        // guarded by mu: when Redis last answered a heartbeat
	others    map[string]*peer // guarded by mu, by name
	signalled string           // guarded by mu: the last value of signalField
	pending   bool             // guarded by mu: Signal was called
	stored    int64            // guarded by mu: the status in Redis at the last heartbeat
}

// peer is another node.
type peer struct {
	count  string
	silent time.Duration // that Redis answered, and the count did not move
	moved  bool          // this node has seen the count move
	dead   bool
}

// nodesKey: hash; name of a node → its status and number of heartbeats (splitCount), or deadMark
// until the node is forgotten; signalField → number of signals. Lives for a day after the last heartbeat.
func (m *Membership) nodesKey() string { return nodesFamily.Key(m.o.Keys) }

const (
	deadMark    = "dead"
	signalField = "!signals" // no node has this name
	nodesLife   = 24 * time.Hour
)

// New returns the membership of a node, whose name must be unique and without '.' and '!'. Call
// Run to join. rdb must not retry.
func New(rdb redisx.Commands, node string, o Options) *Membership {
	if o.Every <= 0 {
		o.Every = 2500 * time.Millisecond
	}
	if o.Budget <= 0 {
		o.Budget = 400 * time.Millisecond
	}
	if o.Patience <= 0 {
		o.Patience = time.Second
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Signalled == nil {
		o.Signalled = func() {}
	}
	m := &Membership{
		rdb: rdb, node: node, o: o, wake: make(chan struct{}, 1), asking: newAsking(), name: node, lives: 1, others: map[string]*peer{},
	}
	m.remember(nil)
	m.SetShared(o.Shared)
	m.SendStatus(func() int { return 0 })
	return m
}

// Run sends heartbeats and answers other nodes until ctx ends, and then marks this node as dead.
func (m *Membership) Run(ctx context.Context) {
	var answering sync.WaitGroup
	answering.Go(func() { m.answerOthers(ctx) })
	defer answering.Wait()
	failing, introduced, compared := false, introduction{}, comparison{}
	for ctx.Err() == nil {
		joined, err := m.announce(ctx, &introduced)
		if err != nil && !failing && ctx.Err() == nil {
			m.o.Log.Warn("heartbeat failed, other nodes are not seen", "error", err)
		}
		if failing = err != nil; joined || failing {
			m.compare(ctx, &compared)
			m.sleep(ctx)
		}
	}

	if err := m.leave(context.WithoutCancel(ctx)); err != nil {
		m.o.Log.Info("cannot announce the stop; the other nodes notice it within ten seconds", "error", err)
	}
}

// sleep waits for the next heartbeat. A signal brings it forward, to a third of the interval.
func (m *Membership) sleep(ctx context.Context) {
	if redisx.Sleep(ctx, m.o.Every/3) {
		wakeup.Wait(ctx, m.o.Every-m.o.Every/3, m.wake)
	}
}

// beat counts a heartbeat and reads the hash. joined is false if this node has taken a new name,
// which the hash does not have yet.
func (m *Membership) beat(ctx context.Context) (joined bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()
	name, signal, renew := m.begin()
	increment := m.increment()
	var count *redis.IntCmd
	var all *redis.MapStringStringCmd
	cmds, _ := redisx.Pipelined(ctx, m.rdb, func(p redisx.Pipeline) error {
		count = p.HIncrBy(ctx, m.nodesKey(), name, increment)
		if signal {
			p.HIncrBy(ctx, m.nodesKey(), signalField, 1)
		}
		if renew {
			redisx.Renew(ctx, p, m.nodesKey(), nodesLife)
		}
		all = p.HGetAll(ctx, m.nodesKey())
		return nil
	})
	if err := redisx.Insist(ctx, m.rdb, cmds...); err != nil && (all.Err() != nil || !isDead(count.Err())) {
		m.failed(signal)
		return false, redisx.Unavailable("heartbeat", err)
	}
	joined, signalled := m.see(name, count, all.Val())
	if !joined && count.Val() == increment { // this heartbeat has brought a forgotten name back
		_ = m.Condemn(ctx, name) // or it dies of its silence
	}
	if signalled {
		m.o.Signalled()
	}
	return joined, nil
}

// isDead reports whether Redis could not count a heartbeat because the count is deadMark.
func isDead(err error) bool { return err != nil && strings.Contains(err.Error(), "not an integer") }

// begin returns what a heartbeat sends. One of a thousand renews the life of the hash.
func (m *Membership) begin() (name string, signal, renew bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	signal, m.pending = m.pending, false
	return m.name, signal, m.beats%1000 == 0
}

func (m *Membership) failed(signal bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pending = m.pending || signal
	m.heard = time.Time{}
}

// see takes over what a heartbeat has read.
func (m *Membership) see(name string, count *redis.IntCmd, all map[string]string) (joined, signalled bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now, passed := time.Now(), time.Duration(0)
	if !m.heard.IsZero() {
		passed = min(now.Sub(m.heard), m.o.Every) // this node may have been paused too
	}
	m.heard = now
	// A count that is not a number is deadMark. One that begins again was forgotten, or Redis has
	// lost its data.
	status, n := splitCount(count.Val())
	if joined = count.Err() == nil && n > m.beats; joined {
		m.beats = n
		m.stored = status
	} else {
		m.lives++
		m.name, m.beats = m.nameOf(m.lives), 0
		m.stored = 0
		m.o.Log.Warn("the other nodes considered this node dead, or its heartbeat is missing; rejoining", "name", m.name)
	}
	died := m.seeOthersLocked(all, passed)
	signalled = joined && (n == 1 || died || all[signalField] != m.signalled)
	m.signalled = all[signalField]
	return joined, signalled
}

// seeOthersLocked reports whether a node has died since the last heartbeat.
func (m *Membership) seeOthersLocked(all map[string]string, passed time.Duration) (died bool) {
	for other := range m.others {
		if _, ok := all[other]; !ok {
			delete(m.others, other)
		}
	}
	for other, count := range all {
		if other == m.name || other == signalField {
			continue
		}
		p := m.others[other]
		switch {
		case p == nil:
			p = &peer{count: count}
			m.others[other] = p
		case p.count != count:
			p.count, p.silent = count, 0
			p.moved = true
		default:
			p.silent += passed
		}
		was := p.dead
		p.dead = count == deadMark || p.silent >= silentBeats*m.o.Every
		died = died || p.dead && !was
	}
	return died
}

// Name returns the name of this node. It changes if the others may have taken the node for
// dead; then what it has written under the old name is removed.
func (m *Membership) Name() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.name
}

// Dead reports whether a node is known to be dead. It is false for a name that was never seen.
func (m *Membership) Dead(name string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.others[name]
	return p != nil && p.dead
}

// Turn returns the place of this node in the order in which the living nodes are responsible
// for a part of their common work: 0 for the first. Each part has another order. For some
// seconds after a change, nodes may disagree.
func (m *Membership) Turn(part int) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	alive := []string{m.name}
	for name, p := range m.others {
		if !p.dead {
			alive = append(alive, name)
		}
	}
	slices.Sort(alive)
	n := len(alive)
	return (slices.Index(alive, m.name) + n - part%n) % n
}

// Leftovers returns the dead nodes that this node must clean up after, and then Forget. Only the
// first of the living nodes has any.
func (m *Membership) Leftovers() (dead []string) {
	if m.Turn(0) != 0 {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for name, p := range m.others {
		if p.dead {
			dead = append(dead, name)
		}
	}
	return dead
}

// Condemn marks a dead node, so that it takes a new name if it was only paused. Call it before
// what the node has written is removed.
func (m *Membership) Condemn(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()
	return redisx.Wrap("mark a dead node", m.set(ctx, m.nodesKey(), name, deadMark))
}

// Forget removes a dead node, of which nothing is left.
func (m *Membership) Forget(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()
	if err := m.bury(ctx, name); err != nil {
		return err
	}
	if err := m.rdb.HDel(ctx, m.nodesKey(), name).Err(); err != nil {
		return redisx.Wrap("forget a dead node", err)
	}

	// Otherwise it stays among the Leftovers until the next heartbeat, and Condemn writes it back.
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.others, name)

	return nil
}

// All reads the names of all nodes that are not forgotten from Redis.
func (m *Membership) All(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()
	names, err := m.rdb.HKeys(ctx, m.nodesKey()).Result()
	return names, redisx.Wrap("read the nodes", err)
}

// set writes a field, also in a full Redis: erasing a user needs to know which nodes are alive.
func (m *Membership) set(ctx context.Context, key, field string, value any) error {
	return redisx.Insist(ctx, m.rdb, m.rdb.HSet(ctx, key, field, value))
}

// Signal makes Options.Signalled be called on every node, within about the time between two
// heartbeats. It never blocks, and is repeated while Redis is down.
func (m *Membership) Signal() {
	m.mu.Lock()
	m.pending = true
	m.mu.Unlock()
	wakeup.Send(m.wake)
}
