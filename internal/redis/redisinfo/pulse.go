package redisinfo

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

// Pulse notices that Redis has lost data. A node counts in a key of its own on each primary, and remembers
// the last reply. Whatever takes writes away takes those too: a restart without persistence or from an older
// file, FLUSHALL, a failover. A clean restart and a slot migration keep them.
//
// It increments instead of setting a value, because a command that has timed out may still run later.
type Pulse struct {
	// Static after construction.
	rdb  redisx.Commands
	node string
	o    PulseOptions
	soon chan struct{} // holds one token after Soon; never closed

	// Owned by Run.
	counters map[string]*counter // by key
	current  []string            // one key for each primary
	placed   time.Time           // when current was chosen

	losses atomic.Uint64
}

// PulseOptions configures a Pulse.
type PulseOptions struct {
	Keys   redisx.Keyspace
	Budget time.Duration // timeout of one round trip; required
	Lost   func(Loss)    // called by Run; required
	// Unfit reports that Redis cannot serve the node. No beat is tried then, because each write that a
	// replica rejects costs new connections. Optional.
	Unfit func() bool
}

// Loss describes what one beat has found.
type Loss struct {
	Empty  bool     // nothing is left of this node's counts; otherwise only the newest are missing
	Shards []string // addresses of the primaries; nil for a single server
}

type counter struct {
	last    int64     // the highest count that Redis has confirmed
	renewed time.Time // when the key got its expiry
}

const (
	pulseEvery = 2 * time.Second
	pulseGap   = 100 * time.Millisecond // least time between two beats
	placeEvery = 5 * time.Second        // how often the primaries of a cluster are listed
	pulseLife  = 30 * 24 * time.Hour    // longer than any outage that a node sits through
)

// key: hash; `beats` counts a node's beats on the primary that has the tag. The node deletes it when it
// stops, and otherwise it expires pulseLife later.
func (p *Pulse) key(tag string) string { return pulseFamily.Key(p.o.Keys, tag, p.node) }

// NewPulse returns the Pulse of a node, whose name must be unique to this process. Run starts it.
func NewPulse(rdb redisx.Commands, node string, o PulseOptions) *Pulse {
	return &Pulse{rdb: rdb, node: node, o: o, soon: make(chan struct{}, 1), counters: map[string]*counter{}}
}

// Losses returns how often Redis was found empty or set back.
func (p *Pulse) Losses() uint64 { return p.losses.Load() }

// Soon brings the next beat forward. The loss of a write is noticed only if a beat has followed it. It never
// blocks.
func (p *Pulse) Soon() { wakeup.Send(p.soon) }

// Run beats until ctx ends, and then removes its keys.
func (p *Pulse) Run(ctx context.Context) {
	for p.beat(ctx); redisx.Sleep(ctx, pulseGap); p.beat(ctx) {
		wakeup.Wait(ctx, pulseEvery-pulseGap, p.soon)
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), min(p.o.Budget, pulseGap))
	defer cancel()
	keys := slices.Collect(maps.Keys(p.counters))
	redisx.PipelineEach(last, p.rdb, keys, func(pipe redisx.Pipeline, i int) { pipe.Del(last, keys[i]) })
}

// place follows changes of a cluster: a primary that is new, or whose key has moved away, gets a key.
func (p *Pulse) place(ctx context.Context) {
	if time.Since(p.placed) < placeEvery {
		return
	}
	p.placed, p.current = time.Now(), nil
	for _, tag := range redisx.ShardTags(ctx, p.rdb, redisx.AllSlots) {
		key := p.key(tag)
		p.current, p.counters[key] = append(p.current, key), cmp.Or(p.counters[key], new(counter))
	}
}

func (p *Pulse) beat(ctx context.Context) {
	if p.o.Unfit != nil && p.o.Unfit() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, p.o.Budget)
	defer cancel()
	p.place(ctx)
	keys := slices.Sorted(maps.Keys(p.counters))
	counts := make([]int64, len(keys))
	redisx.EachShard(ctx, p.rdb, keys, func(indexes []int) {
		for _, i := range indexes {
			counts[i] = p.count(ctx, keys[i])
		}
	})
	var loss *Loss
	for i, key := range keys {
		c := p.counters[key]
		if counts[i] == 0 {
			continue
		}
		if counts[i] <= c.last {
			loss = cmp.Or(loss, new(Loss))
			loss.Empty = loss.Empty || counts[i] == 1
			if shard := redisx.Shard(ctx, p.rdb, key); shard != "" {
				loss.Shards = append(loss.Shards, shard)
			}
		}
		if c.last = counts[i]; !slices.Contains(p.current, key) { // it has been checked a last time
			delete(p.counters, key)
			p.rdb.Del(ctx, key) // or it expires
		}
	}
	if loss != nil {
		p.losses.Add(1)
		p.o.Lost(*loss)
	}
}

// count increments a key, also in a full Redis. It returns 0 if that fails.
func (p *Pulse) count(ctx context.Context, key string) int64 {
	c, pipe := p.counters[key], redisx.NewPipeline(p.rdb)
	n, renew := pipe.HIncrBy(ctx, key, "beats", 1), time.Since(c.renewed) > time.Hour
	if renew {
		redisx.Renew(ctx, pipe, key, pulseLife)
	}
	cmds, _ := pipe.Exec(ctx) // Insist returns the error
	if redisx.Insist(ctx, p.rdb, cmds...) != nil {
		c.renewed = time.Time{} // the command may have created the key
		return 0
	}
	if renew {
		c.renewed = time.Now()
	} else if n.Val() == 1 && p.rdb.Expire(ctx, key, pulseLife).Err() != nil {
		c.renewed = time.Time{}
	}
	return n.Val()
}
