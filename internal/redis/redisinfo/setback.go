package redisinfo

import (
	"context"
	"embed"
	"time"

	"herald/internal/redis/redisx"
)

const (
	// maxLoss is how far Redis may go back without a pause of sending.
	maxLoss = 30 * time.Second
	// minOverlap is how far the beats on a primary must be ahead to show that other nodes were running there. It is well
	// above the few seconds by which the running times of two nodes can differ.
	minOverlap = 15 * time.Second
	// Once a primary has the beats of more than maxNodes nodes, those older than beatsKept are removed. That must be
	// longer than any outage that a node sits through.
	maxNodes  = 1000
	beatsKept = 30 * 24 * time.Hour
	// checkRetry is how long Checked leaves Redis alone after a check has failed.
	checkRetry = time.Second
)

//go:embed *.lua
var luaFiles embed.FS

var (
	lua = &redisx.Lua{Name: "pulse", Files: luaFiles, Defaults: redisx.Settings{
		"MAX_LOSS": maxLoss.Milliseconds(), "MAX_STEP": maxStep.Milliseconds(), "MIN_OVERLAP": minOverlap.Milliseconds(),
		"MAX_NODES": maxNodes, "KEPT": beatsKept.Milliseconds(),
	}}

	setbackScript = lua.Script("eval", "setback.lua")
)

// check says how recently a primary was found to be intact.
type check struct {
	key, shard string
	at         time.Time // when the last successful beat began; zero before the first
	unsettled  bool      // a later beat has found a loss or a new mark, and has failed to handle it
	failed     bool      // the last beat has failed
}

// Checked reports whether this node may act on what it has read from Redis so far. After a reconnect, it first beats,
// which pauses sending if Redis has gone back. So call it before you look at the pause.
func (p *Pulse) Checked() bool {
	asked := time.Now()
	if p.covers(asked) {
		return true
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	if !p.covers(asked) && time.Since(p.checkFailed) > checkRetry {
		p.beatLocked(context.Background())

		if !p.covers(asked) {
			p.checkFailed = time.Now()
		}
	}

	return p.covers(asked)
}

// Overdue reports whether a primary needs a check, and its last beat has failed. It never waits for a beat.
func (p *Pulse) Overdue() bool {
	for _, c := range *p.checks.Load() {
		if c.failed && p.isStale(c) {
			return true
		}
	}

	return false
}

// covers reports whether the checks apply to everything that the node has read before a time.
func (p *Pulse) covers(read time.Time) bool {
	for _, c := range *p.checks.Load() {
		if c.at.Before(read) && p.isStale(c) {
			return false
		}
	}

	return true
}

// isStale reports whether a key's primary may have other data than at its last check. A shard of a Cluster is not stale
// while it is down, so that it does not stop the messages of the others.
func (p *Pulse) isStale(c check) bool {
	if c.unsettled || c.at.IsZero() {
		return c.unsettled
	}

	shard := redisx.Shard(context.Background(), p.rdb, c.key)
	reconnected := p.o.Reconnected(shard)

	return !reconnected.IsZero() && (shard != c.shard || reconnected.After(c.at))
}

// settle runs setback.lua, and pauses sending if any node has found that necessary. surviving is this node's running
// time as the primary had it before the current beat.
func (p *Pulse) settle(ctx context.Context, c *counter, surviving int64) error {
	limited, cancel := context.WithTimeout(ctx, p.o.Budget)
	defer cancel()

	missingFrom := max(surviving, c.since)
	idle := time.Since(c.at)

	// A snapshot of release 0.14.0 has no beats, so only the age of its keys tells it from an empty Redis. The length of
	// such a loss is unknown. Take it as long, unless this node has run for no longer than a crash can undo.
	hasOldData := false
	if surviving < c.since && c.confirmed-c.since > maxStep.Milliseconds() {
		age, err := p.o.DataAge(limited, redisx.Shard(limited, p.rdb, c.key))
		if err != nil {
			return err
		}

		hasOldData = age > idle+maxLoss
	}

	now := p.wallTime()
	keys := []string{c.key, setbackFamily.Key(p.o.Keys, c.tag)}
	reply, err := setbackScript.Run(limited, p.rdb, keys, p.node, now, c.confirmed, missingFrom, idle.Milliseconds(), c.mark, hasOldData).Int64Slice()
	if err != nil {
		return err
	}

	running := reply[0]
	mark := reply[1]
	pending := reply[2]
	c.last = running

	if mark != c.mark || pending != 0 {
		c.unsettled = true

		err = p.applyPause(ctx, c.tag, pending)
		if err != nil {
			return err
		}
	}

	// A node that is new or was cut off continues from the running time of the others. Its own beats begin there.
	if running > c.confirmed+2*maxStep.Milliseconds() {
		c.since = running
	}

	c.mark = mark
	c.offset = now - running

	return nil
}

// applyPause stores a pending pause, if there is one, and makes this node read the pause.
func (p *Pulse) applyPause(ctx context.Context, tag string, pending int64) error {
	if pending != 0 {
		err := p.o.Pause(ctx, tag, pending)
		if err != nil {
			return err
		}

		limited, cancel := context.WithTimeout(ctx, p.o.Budget)
		defer cancel()

		p.rdb.HDel(limited, setbackFamily.Key(p.o.Keys, tag), "pending") // otherwise a node calls Pause again, which is harmless
	}

	return p.o.ReloadPause(ctx)
}
