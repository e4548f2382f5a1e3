package redisinfo

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

// Pulse notices that Redis has lost data, and pauses sending if Redis has gone back by more than maxLoss. It is safe
// for concurrent use.
//
// With each beat, a node adds the time since its last beat to a counter of its own on each primary, and remembers the
// reply. Whatever takes writes away takes those too: a restart without persistence or from an older file, FLUSHALL, a
// failover. A clean restart and a slot migration keep them. It increments instead of setting a value, because a command
// that has timed out may still run later.
//
// The counters hold the running time, which leaves out outages and ignores the wall clock. A node continues where the
// others are, and its counter outlives it, so a loss can reach back before the node's start. A usual beat is one
// command. Only a node that is new, has reconnected or has lost something also calls settle, in setback.go.
type Pulse struct {
	// Static after construction.
	rdb      redisx.Commands
	node     string
	o        PulseOptions
	soon     chan struct{} // holds one token after Soon; never closed
	wallTime func() int64  // Unix ms

	mu          sync.Mutex          // held during a beat
	counters    map[string]*counter // guarded by mu; by key
	current     []string            // guarded by mu: one key for each primary
	placed      time.Time           // guarded by mu: when current was chosen
	checkFailed time.Time           // guarded by mu: when a beat of Checked last failed

	checks atomic.Pointer[[]check] // of all counters, after the last beat
	losses atomic.Uint64
}

// PulseOptions configures a Pulse. All fields but Keys and Unfit are required. The functions must not call Checked.
type PulseOptions struct {
	Keys   redisx.Keyspace
	Budget time.Duration // timeout of one round trip
	Lost   func(Loss)
	// Unfit reports that Redis cannot serve the node. Run tries no beat then, because each write that a
	// replica rejects costs new connections.
	Unfit func() bool

	// Reconnected is redisx.Connector.Reconnected.
	Reconnected func(shard string) time.Time
	// Pause pauses sending on all nodes, unless it has done so before with the same arguments.
	Pause func(ctx context.Context, tag string, id int64) error
	// ReloadPause makes this node read the pause from Redis.
	ReloadPause func(context.Context) error
	// DataAge returns how long ago some key of Herald's on a shard was written, or 0 if that is unknown.
	DataAge func(ctx context.Context, shard string) (time.Duration, error)
}

// Loss describes what one beat has found.
type Loss struct {
	Empty  bool     // nothing is left of this node's counts; otherwise only the newest are missing
	Shards []string // addresses of the primaries; nil for a single server
}

// counter is what a node knows of its running time on one primary. Times are in ms.
type counter struct {
	check
	tag string

	last      int64 // the last running time that Redis has returned
	confirmed int64 // the running time after the last successful beat
	since     int64 // the running time that this node last took over from others; what follows is its own
	offset    int64 // the wall time minus the running time, at the last settle
	mark      int64 // see setback.lua
}

const (
	pulseEvery = 2 * time.Second
	pulseGap   = 100 * time.Millisecond // least time between two beats
	placeEvery = 5 * time.Second        // how often the primaries of a cluster are listed
	maxStep    = 3 * time.Second        // the most that one beat adds to the running time
)

// NewPulse returns the Pulse of a node, whose name must be unique to this process. Run starts it.
func NewPulse(rdb redisx.Commands, node string, o PulseOptions) *Pulse {
	p := &Pulse{rdb: rdb, node: node, o: o, soon: make(chan struct{}, 1), counters: map[string]*counter{}}
	p.wallTime = func() int64 { return time.Now().UnixMilli() }
	p.checks.Store(new([]check))

	return p
}

// Losses returns how often Redis was found empty or set back.
func (p *Pulse) Losses() uint64 { return p.losses.Load() }

// Soon brings the next beat forward. The loss of a write is noticed only if a beat has followed it. It never
// blocks.
func (p *Pulse) Soon() { wakeup.Send(p.soon) }

// Run beats until ctx ends.
func (p *Pulse) Run(ctx context.Context) {
	for p.beat(ctx); redisx.Sleep(ctx, pulseGap); p.beat(ctx) {
		wakeup.Wait(ctx, pulseEvery-pulseGap, p.soon)
	}
}

// place follows changes of a cluster: a primary that is new, or whose key has moved away, gets a key.
func (p *Pulse) place(ctx context.Context) {
	if time.Since(p.placed) < placeEvery {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, p.o.Budget)
	defer cancel()

	p.placed, p.current = time.Now(), nil
	for _, tag := range redisx.ShardTags(ctx, p.rdb, redisx.AllSlots) {
		key := beatsFamily.Key(p.o.Keys, tag)
		p.current = append(p.current, key)
		p.counters[key] = cmp.Or(p.counters[key], &counter{key: key, tag: tag})
	}
}

func (p *Pulse) beat(ctx context.Context) {
	if p.o.Unfit != nil && p.o.Unfit() {
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	p.beatLocked(ctx)
}

func (p *Pulse) beatLocked(ctx context.Context) {
	p.place(ctx)

	keys := slices.Sorted(maps.Keys(p.counters))
	lost, empty := make([]bool, len(keys)), make([]bool, len(keys))
	redisx.EachShard(ctx, p.rdb, keys, func(indexes []int) {
		for _, i := range indexes {
			lost[i], empty[i] = p.count(ctx, p.counters[keys[i]])
		}
	})

	var checks []check
	var shards []string

	for i, key := range keys {
		c := p.counters[key]
		if lost[i] && redisx.Clustered(p.rdb) {
			shards = append(shards, redisx.Shard(ctx, p.rdb, key))
		}

		if c.failed || slices.Contains(p.current, key) {
			checks = append(checks, c.check)
		} else { // it has been checked a last time
			delete(p.counters, key)
		}
	}

	p.checks.Store(&checks)

	if slices.Contains(lost, true) {
		p.losses.Add(1)
		p.o.Lost(Loss{Empty: slices.Contains(empty, true), Shards: shards})
	}
}

// count makes one beat on a primary, also in a full Redis. It reports whether earlier beats are lost, and whether all
// of them are.
func (p *Pulse) count(ctx context.Context, c *counter) (lost, empty bool) {
	limited, cancel := context.WithTimeout(ctx, p.o.Budget)
	defer cancel()

	began, shard := time.Now(), redisx.Shard(limited, p.rdb, c.key)

	step := int64(1) // an outage does not count
	if !c.failed {
		step = max(step, min(began.Sub(c.at), maxStep).Milliseconds())
	}

	c.failed = true

	increment := p.rdb.Do(limited, "zadd", c.key, "incr", step, p.node)
	_ = redisx.Insist(limited, p.rdb, increment) // it stores the error in the command

	score, err := increment.Float64()
	if err != nil {
		return false, false
	}

	surviving := int64(score) - step
	lost = surviving < c.last
	empty = lost && surviving == 0
	c.last = int64(score)
	c.unsettled = c.unsettled || lost

	// The offset changes with an outage, and with a jump of the wall clock.
	drift := time.Duration(p.wallTime()-c.last-c.offset) * time.Millisecond
	if c.at.IsZero() || drift.Abs() > maxStep || p.isStale(c.check) {
		err = p.settle(ctx, c, surviving)
	}
	if err != nil {
		return lost, empty
	}

	c.check = check{key: c.key, shard: shard, at: began}
	c.confirmed = c.last

	// The beat itself may have reconnected. A shard that then rejected the next beat would hold all messages.
	if p.isStale(c.check) {
		p.Soon()
	}

	return lost, empty
}
