package redisx

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/wakeup"
)

// This file finds out, for AutoReplicas, which primaries have a replica that keeps up.

const (
	probeEvery = 2 * time.Second
	// lookEvery replaces probeEvery until Redis shows a replica, so that an idle node stays cheap.
	lookEvery = 5 * time.Second
	// retryEvery replaces probeEvery while writes fail, so that the length of a stall is known.
	retryEvery = 250 * time.Millisecond
	// undecided is the value of Replication.required until a probe has judged the primary.
	undecided = AutoReplicas
)

// Protection says whether a failover could lose the writes that are accepted now.
type Protection struct {
	Cause       string    // why the writes to some primary are unprotected; "" if there is no such primary
	Unprotected int       // such primaries, unless this Redis has never shown a replica
	Since       time.Time // when the primary of Cause became unprotected
	Blocked     bool      // instead of being unprotected, writes fail until the Sentinels rule out a failover
}

// BlockedAdvice explains Protection.Blocked to operators.
const BlockedAdvice = "writes get 503 until a majority of the Sentinels in REDIS_URL confirm that no failover is running; " +
	"HERALD_WAIT_REPLICAS=0 ends the waiting, but a failover can then lose accepted writes"

// Run probes each primary until ctx ends. Without Run, a primary is judged at its first write and by failures only.
func (r *Replicas) Run(ctx context.Context) {
	for r.o.Count == AutoReplicas && ctx.Err() == nil {
		r.Probe(ctx)

		interval := probeEvery
		if protection, _ := r.Protection(); protection.Cause != "" && protection.Unprotected == 0 {
			interval = lookEvery
		}
		if slices.ContainsFunc(*r.primaries.Load(), func(p *Replication) bool { return p.failing.Load() }) {
			interval = retryEvery
		}

		wakeup.Wait(ctx, interval, r.failure)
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
		health, gate := p.health, p.gate
		since := p.changed
		p.mu.Unlock()

		if gate.keepingUp < gate.counted && p.failing.Load() {
			cause := health.cause
			if health.counts {
				cause = "one of the replicas has stopped confirming writes"
			}

			return Protection{Cause: cause, Unprotected: 1, Since: cmp.Or(gate.dropped, since), Blocked: true}, true
		}

		known = known || health.counts || health.cause != ""
		if gate.counted > 0 || health.cause == "" {
			continue
		}

		protection.Cause = health.cause
		protection.Since = since
		if r.everCounted.Load() || len(health.info.offsets) > 0 {
			protection.Unprotected++
		}
	}

	if known && protection.Cause == "" && r.o.Sentinels(false).unequalReplicas() > max(r.o.Count, 1) {
		protection = Protection{Cause: causeUnequal, Unprotected: 1, Since: r.started}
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
		if wait = p.tryWait(ctx, info); wait == nil {
			return
		}
		if info, err = p.readInfo(ctx); err != nil {
			return
		}
	}

	p.record(info, wait)
}

// tryWait makes a write, and returns the WAIT that followed it. It returns nil if that says nothing about the replicas.
func (p *Replication) tryWait(ctx context.Context, info replicationInfo) *redis.Cmd {
	replicas := 1
	if info.addr != "" { // replicaGate needs their number, and the server may hide INFO
		replicas = cmp.Or(len(info.offsets), p.r.o.Sentinels(false).replicas(), 1)
	}

	write := confirmCommand(ctx, p.r.randomKey(ctx, Addr(p.server)))
	wait := p.r.waitCommand(ctx, replicas)
	RoundTrip(ctx, p.server, []*redis.Cmd{write, wait})

	if write.Err() == nil && (wait.Err() == nil || forbidsWait(wait.Err())) {
		return wait
	}

	return nil
}

// readInfo fails only if the server does not reply.
func (p *Replication) readInfo(ctx context.Context) (replicationInfo, error) {
	addr := p.r.o.Sentinels(false).primary
	cmd := redis.NewCmd(ctx, "INFO", "replication")
	err := p.server.Process(ctx, cmd)

	if IsReply(err) && !redis.HasErrorPrefix(err, "BUSY") {
		return parseReplicationInfo(addr, ""), nil
	}

	text, err := cmd.Text()

	return parseReplicationInfo(addr, text), err
}

// record updates the judgment with the reply to a WAIT, which may be nil, and with the INFO that was read after it.
func (p *Replication) record(info replicationInfo, wait *redis.Cmd) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if info.addr != p.r.o.Sentinels(false).primary { // it has been replaced since
		return
	}

	h, now := &p.health, p.r.now()
	counted, waited := h.counts, p.gate.counted > 0
	h.observe(info, now)

	var confirmed int
	switch {
	case wait == nil:
	case wait.Err() != nil:
		h.stopCounting(causeForbidden, now)
	case checkWait(wait, 1) != nil:
		h.failed(now)
	default:
		confirmed, _ = wait.Int() // checkWait has read it
		h.confirmed(now)
	}

	var keepingUp int
	if h.counts {
		keepingUp = cmp.Or(confirmed, p.gate.keepingUp, 1)
		p.r.everCounted.Store(true)
	}

	sentinels := p.r.o.Sentinels(keepingUp < p.gate.counted)
	p.gate.update(info.addr, keepingUp, sentinels, now)
	p.required.Store(int64(min(p.gate.counted, 1)))
	p.failing.Store(confirmed < p.gate.required(sentinels, now.Add(-helloPeriod)))

	waits := p.gate.counted > 0
	if waits != waited || p.changed.IsZero() {
		p.changed = now
	}

	if waited && !waits && p.r.everCounted.Load() {
		p.r.o.Log.Warn("writes are unprotected: a failover of Redis could lose them", "cause", h.cause, "primary", Addr(p.server))
	} else if h.counts && !counted {
		p.r.o.Log.Info("writes wait for a Redis replica", "primary", Addr(p.server))
	}
}

// excuses records a WAIT that has failed, and reports whether the write may succeed anyway, because it needs fewer
// replicas by now. id is that of the primary before the write, and since is as for replicaGate.required.
func (p *Replication) excuses(ctx context.Context, wait *redis.Cmd, id string, since time.Time) bool {
	if forbidsWait(wait.Err()) { // unless Redis rejects all commands, as it does while it is loading
		wait = p.tryWait(ctx, replicationInfo{})
	} else if wait.Err() != nil {
		wait = nil
	}

	if wait == nil {
		p.recheck()
		return false
	}

	info, err := p.readInfo(ctx)
	if err != nil || info.id != id { // the write may have been lost with the old primary
		p.recheck()
		return false
	}

	p.record(info, wait)
	wakeup.Send(p.r.failure)

	p.mu.Lock()
	defer p.mu.Unlock()
	confirmed, _ := wait.Int() // 0 if WAIT is forbidden

	return p.gate.addr == info.addr && confirmed >= p.gate.required(p.r.o.Sentinels(false), since)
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
