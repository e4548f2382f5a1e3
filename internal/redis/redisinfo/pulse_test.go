package redisinfo

import (
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// pulseOn returns a Pulse that has begun, and a function that returns what its next successful beat finds.
func pulseOn(t *testing.T, rdb redisx.Commands) (*Pulse, func() []Loss) {
	var found []Loss
	p := NewPulse(rdb, "node", new(deployment).options(func(l Loss) { found = append(found, l) }))
	next := func() []Loss {
		found, p.placed = nil, time.Time{}
		await.True(t, "Redis responds", func() bool { return rdb.Ping(t.Context()).Err() == nil })
		p.beat(t.Context())
		return found
	}
	if got := append(next(), next()...); got != nil {
		t.Errorf("at the first start: %+v", got)
	}
	return p, next
}

func TestAPulseTellsALossFromARestart(t *testing.T) {
	t.Parallel()
	r, ctx := redistest.StartAlone(t), t.Context()
	rdb := r.Client()
	p, next := pulseOn(t, rdb)
	for _, step := range []struct {
		name        string
		do          func()
		lost, empty bool
	}{
		{"a restart without persistence", r.Restart, true, true},
		{"a restart with all data", func() { rdb.Save(ctx); r.Restart() }, false, false},
		{"a restart from an older dump", r.Restart, true, false},
		{"a full Redis", func() { rdb.ConfigSet(ctx, "maxmemory", "1") }, false, false},
		{"FLUSHALL of a full Redis", func() { rdb.FlushAll(ctx) }, true, true},
	} {
		step.do()
		if got := next(); len(got) > 0 != step.lost || step.lost && got[0].Empty != step.empty {
			t.Errorf("%s: %+v", step.name, got)
		}
		if got := next(); got != nil {
			t.Errorf("after %s: %+v", step.name, got)
		}
	}
	if p.Losses() != 3 {
		t.Errorf("counted %d", p.Losses())
	}
}

func TestAPulseNoticesAFailoverThatLostWrites(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)
	p, next := pulseOn(t, primary.Client())
	promoted := replicas[0].Client()
	await.True(t, "the replica has the count", func() bool {
		return int64(promoted.ZScore(t.Context(), p.current[0], "node").Val()) == p.counters[p.current[0]].last
	})
	promoted.Do(t.Context(), "replicaof", "no", "one")
	next()
	p.rdb = promoted
	if got := next(); len(got) != 1 || got[0].Empty {
		t.Errorf("found %+v", got)
	}
}

func TestAPulseWatchesEachShard(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, 3, false)
	rdb := c.Client()
	p, next := pulseOn(t, rdb)
	moved := p.current[0]
	to := c.Primaries[(slices.Index(c.Primaries, c.Owner(moved))+1)%3]
	quiet := func() {
		if got := next(); got != nil {
			t.Errorf("a migration counts as %+v", got)
		}
	}
	c.MoveSlot(t, moved, to, quiet)
	await.True(t, "the client knows of the move", func() bool { quiet(); return redisx.Shard(t.Context(), rdb, moved) == to.Addr })
	quiet()
	for _, shard := range c.Primaries {
		shard.Client().FlushAll(t.Context())
		if got := next(); len(got) != 1 || !slices.Equal(got[0].Shards, []string{shard.Addr}) {
			t.Errorf("%s was emptied: %+v", shard.Addr, got)
		}
	}
}

// Otherwise an ACL that satisfies the doctor would turn the alarm off unnoticed.
func TestAPulseNeedsOnlyTheCommandsOfTheTrial(t *testing.T) {
	t.Parallel()
	r, ctx := redistest.StartAlone(t), t.Context()
	rdb, rules := r.Client(), []any{"acl", "setuser", "default", "-@write", "+flushall"}
	for _, line := range trial {
		rules = append(rules, "+"+strings.Fields(line)[0])
	}
	if err := rdb.Do(ctx, rules...).Err(); err != nil {
		t.Fatal(err)
	}
	p, next := pulseOn(t, rdb)
	rdb.FlushAll(ctx)
	if got := next(); len(got) != 1 || !p.Checked() {
		t.Errorf("found %+v", got)
	}
}
