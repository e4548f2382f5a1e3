package redisx

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/redis/go-redis/v9"
)

// This file finds out, for AutoReplicas, which primaries have a replica that keeps up.

const (
	probeEvery = 2 * time.Second
	// lookEvery replaces probeEvery until Redis shows a replica, so that an idle node stays cheap.
	lookEvery = 5 * time.Second
	// undecided is the value of Replication.required until a probe has judged the primary.
	undecided = AutoReplicas
)

// Protection says whether a failover could lose the writes that are accepted now.
type Protection struct {
	Cause       string    // why the writes to some primary are unprotected; "" if there is no such primary
	Unprotected int       // such primaries, unless this Redis has never shown a replica
	Since       time.Time // when the primary of Cause became unprotected
}

// Run probes each primary until ctx ends. Without Run, a primary is judged at its first write and by failures only.
func (r *Replicas) Run(ctx context.Context) {
	for r.o.Count == AutoReplicas {
		r.Probe(ctx)

		interval := probeEvery
		if protection, _ := r.Protection(); protection.Cause != "" && protection.Unprotected == 0 {
			interval = lookEvery
		}

		if !Sleep(ctx, interval) {
			return
		}
	}
}

// Probe judges each primary once.
func (r *Replicas) Probe(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, r.o.Budget+r.o.Timeout+AnswerTime)
	defer cancel()

	keys := r.o.Keys.ScratchKeys(ctx, r.rdb, AllSlots)
	primaries := make([]*Replication, len(keys))
	for i, key := range keys {
		var err error
		if primaries[i], err = r.servers.Of(ctx, key); err != nil {
			return
		}
	}
	r.primaries.Store(&primaries)

	EachShard(ctx, r.rdb, keys, func(indexes []int) { primaries[indexes[0]].probe(ctx, true) })
}

// Recheck makes the next write probe its primary before it waits. Call it when a primary may have been replaced.
func (r *Replicas) Recheck() {
	for _, p := range *r.primaries.Load() {
		p.recheck()
	}
}

// Protection returns this node's judgment of the primaries. known is false before the first one, and if
// ReplicaOptions.Count is 0.
func (r *Replicas) Protection() (protection Protection, known bool) {
	known = r.o.Count > 0

	for _, p := range *r.primaries.Load() {
		p.mu.Lock()
		health, since := p.health, p.changed
		p.mu.Unlock()

		known = known || health.counts || health.cause != ""
		if health.counts || health.cause == "" {
			continue
		}

		protection.Cause = health.cause
		protection.Since = since
		if r.everCounted.Load() || len(health.info.offsets) > 0 {
			protection.Unprotected++
		}
	}

	return protection, known
}

func (p *Replication) recheck() {
	if p.r.o.Count == AutoReplicas {
		p.required.CompareAndSwap(1, undecided)
	}
}

// probe judges the primary, unless it is judged already and always is false. If the primary does not respond, the
// judgment stays as it was.
func (p *Replication) probe(ctx context.Context, always bool) {
	select {
	case p.probing <- struct{}{}:
		defer func() { <-p.probing }()
	case <-ctx.Done():
		return
	}

	if !always && p.required.Load() != undecided {
		return
	}

	info, err := p.readInfo(ctx)
	if err != nil {
		p.recheck()
		return
	}

	// Writes must not go unprotected while a new primary is being probed, so only the outcome is recorded.
	var wait *redis.Cmd
	if !info.alone {
		if wait = p.tryWait(ctx); wait == nil {
			return
		}
		if info, err = p.readInfo(ctx); err != nil {
			return
		}
	}

	p.record(info, wait)
}

// tryWait makes a write, and returns the WAIT that followed it. It returns nil if that says nothing about the replicas.
func (p *Replication) tryWait(ctx context.Context) *redis.Cmd {
	write := confirmCommand(ctx, p.r.randomKey(ctx, Addr(p.server)))
	wait := p.r.waitCommand(ctx, 1)
	RoundTrip(ctx, p.server, []*redis.Cmd{write, wait})

	if Forbidden(wait.Err()) || (write.Err() == nil && wait.Err() == nil) {
		return wait
	}

	return nil
}

// readInfo fails only if the server does not reply.
func (p *Replication) readInfo(ctx context.Context) (replicationInfo, error) {
	cmd := redis.NewCmd(ctx, "INFO", "replication")
	err := p.server.Process(ctx, cmd)

	if _, rejected := errors.AsType[redis.Error](err); rejected && !redis.HasErrorPrefix(err, "BUSY") {
		return replicationInfo{}, nil
	}

	text, err := cmd.Text()

	return parseReplicationInfo(text), err
}

// record updates the judgment with the reply to a WAIT, which may be nil, and with the INFO that was read after it.
func (p *Replication) record(info replicationInfo, wait *redis.Cmd) {
	p.mu.Lock()
	defer p.mu.Unlock()

	h, now := &p.health, p.r.now()
	before := *h
	h.observe(info, now)

	switch {
	case wait == nil:
	case wait.Err() != nil:
		h.stopCounting(causeForbidden, now)
	case checkWait(wait, 1) != nil:
		h.failed(now)
	default:
		h.confirmed(now)
	}

	if h.counts {
		p.r.everCounted.Store(true)
		p.required.Store(1)
	} else {
		p.required.Store(0)
	}

	if before.counts != h.counts || p.changed.IsZero() {
		p.changed = now
	}

	if before.counts && !h.counts {
		p.r.o.Log.Warn("writes are unprotected: a failover of Redis could lose them", "cause", h.cause, "primary", Addr(p.server))
	} else if h.counts && !before.counts {
		p.r.o.Log.Info("writes wait for a Redis replica", "primary", Addr(p.server))
	}
}

// excuses records a WAIT that has failed, and reports whether the write may succeed anyway, because the primary's
// replica has just stopped counting. id is that of the primary before the write.
func (p *Replication) excuses(ctx context.Context, wait *redis.Cmd, id string) bool {
	if err := wait.Err(); err != nil && !Forbidden(err) {
		p.recheck()
		return false
	}

	info, err := p.readInfo(ctx)
	if err != nil || info.id != id { // the write may have been lost with the old primary
		p.recheck()
		return false
	}

	p.record(info, wait)

	return p.required.Load() == 0
}

// randomKey returns a scratch key on the primary with an address. A fixed one would fail for as long as its slot moves.
func (r *Replicas) randomKey(ctx context.Context, addr string) string {
	tag := "0"
	for tries := 0; tries < Slots && Clustered(r.rdb); tries++ {
		tag = SlotTag(rand.N(Slots))
		if shard := Shard(ctx, r.rdb, tag); shard == addr || shard == "" {
			break
		}
	}

	return r.o.Keys.scratchKey(tag)
}
