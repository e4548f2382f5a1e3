package redisinfo

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// deployment runs the pulses of several nodes on a real Redis, in simulated time.
type deployment struct {
	t      *testing.T
	server *redistest.Server // the one that save and goBack apply to
	clock  *redistest.Clock
	url    string
	nodes  []*Pulse

	ahead   time.Duration // of the nodes' wall clock
	dataAge time.Duration

	mu       sync.Mutex
	pauses   map[string]bool // guarded by mu; by the arguments of Pause
	pauseErr error           // guarded by mu
}

func newDeployment(t *testing.T, args ...string) *deployment {
	server, clock := redistest.StartWithClock(t, args...)

	return &deployment{t: t, server: server, clock: clock, url: server.URL()}
}

func (d *deployment) options(lost func(Loss)) PulseOptions {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.pauses == nil {
		d.pauses = map[string]bool{}
	}

	return PulseOptions{
		Budget: time.Minute, Lost: lost,
		Reconnected: func(string) time.Time { return time.Time{} },
		ReloadPause: func(context.Context) error { return nil },
		DataAge:     func(context.Context, string) (time.Duration, error) { return d.dataAge, nil },
		Pause: func(_ context.Context, tag string, id int64) error {
			d.mu.Lock()
			defer d.mu.Unlock()

			if d.pauseErr == nil {
				d.pauses[fmt.Sprint(tag, " ", id)] = true
			}

			return d.pauseErr
		},
	}
}

// start returns a new node after its first beat.
func (d *deployment) start() *Pulse {
	topology, err := redisx.Parse(d.url)
	if err != nil {
		d.t.Fatal(err)
	}

	connector := redisx.NewConnector(topology, redisx.ConnectOptions{Timeout: 10 * time.Second})
	rdb := connector.Client()
	d.t.Cleanup(func() {
		_ = rdb.Close()
		connector.Close()
	})

	o := d.options(func(Loss) {})
	o.Reconnected = connector.Reconnected

	p := NewPulse(rdb, fmt.Sprint("node", len(d.nodes)), o)
	p.wallTime = func() int64 { return time.Now().Add(d.ahead).UnixMilli() }
	d.nodes = append(d.nodes, p)
	d.beat(p)

	return p
}

// beat makes each node beat until that has succeeded on all primaries.
func (d *deployment) beat(nodes ...*Pulse) {
	for _, p := range nodes {
		await.True(d.t, "a beat", func() bool {
			p.beat(d.t.Context())

			for _, c := range p.counters {
				if c.failed {
					return false
				}
			}

			return true
		})
	}
}

// pass lets time pass without a beat.
func (d *deployment) pass(length time.Duration) {
	d.ahead += length

	for _, p := range d.nodes {
		for _, c := range p.counters {
			c.at = c.at.Add(-length)
		}
	}
}

// run lets time pass, in which these nodes beat as usual.
func (d *deployment) run(length time.Duration, nodes ...*Pulse) {
	for range length / pulseEvery {
		d.pass(pulseEvery)
		d.beat(nodes...)
	}
}

func (d *deployment) do(args ...any) {
	d.t.Helper()

	rdb := d.server.Client()
	await.True(d.t, "Redis has loaded its data", func() bool { return rdb.DBSize(d.t.Context()).Err() == nil })

	err := rdb.Do(d.t.Context(), args...).Err()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d *deployment) save() { d.do("save") }

// goBack restarts Redis with what was last saved, or empty.
func (d *deployment) goBack() { d.server.Restart() }

func (d *deployment) expectPauses(want int) {
	d.t.Helper()

	if len(d.pauses) != want {
		d.t.Errorf("sending was paused %d times, want %d", len(d.pauses), want)
	}
}

// check returns p.Checked after the node has read from Redis.
func (d *deployment) check(p *Pulse) bool {
	await.True(d.t, "a read", func() bool { return p.rdb.Exists(d.t.Context(), p.current[0]).Err() == nil })
	p.checkFailed = time.Time{}

	return p.Checked()
}

func TestWhichLossesPauseSending(t *testing.T) {
	t.Parallel()

	// Real time adds to the simulated time, so a loss that must not pause is far below the limit.
	const short, long = 4 * time.Second, maxLoss + pulseEvery

	// Each scene begins with a node that has run for a minute. Afterwards Redis goes back, and the nodes that the scene
	// returns beat in that order.
	for _, row := range []struct {
		name   string
		pauses int
		scene  func(d *deployment, a *Pulse) []*Pulse
	}{
		{"an old snapshot", 1, func(d *deployment, a *Pulse) []*Pulse {
			d.save()
			d.run(long, a)
			return []*Pulse{a}
		}},
		{"a recent snapshot", 0, func(d *deployment, a *Pulse) []*Pulse {
			d.save()
			d.run(short, a)
			return []*Pulse{a}
		}},
		{"an empty Redis", 0, func(d *deployment, a *Pulse) []*Pulse {
			b := d.start()
			d.run(long, a, b)
			return []*Pulse{a, b}
		}},
		{"an empty Redis that a new node finds first", 0, func(d *deployment, a *Pulse) []*Pulse {
			d.goBack()
			d.run(short, d.start())
			d.save()
			return []*Pulse{a}
		}},
		{"an outage within the lost time", 0, func(d *deployment, a *Pulse) []*Pulse {
			d.save()
			d.server.Kill()
			for range 100 {
				d.pass(pulseEvery)
				a.beat(d.t.Context())
			}
			d.goBack()
			d.run(short, a)
			return []*Pulse{a}
		}},
		{"a node that was frozen", 0, func(d *deployment, a *Pulse) []*Pulse {
			d.save()
			d.pass(time.Hour)
			d.run(short, a)
			return []*Pulse{a}
		}},
		{"a node that was cut off while another ran", 0, func(d *deployment, a *Pulse) []*Pulse {
			b := d.start()
			d.run(2*time.Minute, b)
			d.save()
			d.run(short, a, b)
			return []*Pulse{a, b}
		}},
		{"both clocks jump forward", 0, func(d *deployment, a *Pulse) []*Pulse {
			d.save()
			d.ahead += 400 * 24 * time.Hour
			d.clock.Set(d.ahead)
			d.run(short, a)
			return []*Pulse{a}
		}},
		{"a node starts after the clocks have jumped", 0, func(d *deployment, a *Pulse) []*Pulse {
			d.ahead += time.Hour
			d.clock.Set(d.ahead)
			d.run(pulseEvery, a)
			d.save()
			return []*Pulse{d.start(), a}
		}},
		{"an old snapshot, although both clocks jump back", 1, func(d *deployment, a *Pulse) []*Pulse {
			d.save()
			d.run(long/2, a)
			d.ahead -= time.Hour
			d.clock.Set(d.ahead)
			d.run(long/2, a)
			return []*Pulse{a}
		}},
		{"a recent snapshot from before the node's start", 0, func(d *deployment, _ *Pulse) []*Pulse {
			d.save()
			b := d.start()
			d.run(short, b)
			return []*Pulse{b}
		}},
		{"an old snapshot from before the node's start", 1, func(d *deployment, a *Pulse) []*Pulse {
			d.save()
			d.run(long, a)
			return []*Pulse{d.start()}
		}},
		{"an old snapshot, after which no node has run", 1, func(d *deployment, _ *Pulse) []*Pulse {
			d.save()
			d.pass(long)
			return []*Pulse{d.start()}
		}},
		{"a snapshot without beats", 1, func(d *deployment, a *Pulse) []*Pulse {
			d.dataAge = time.Hour
			return []*Pulse{a}
		}},
		{"a snapshot without beats, just after an update", 0, func(d *deployment, _ *Pulse) []*Pulse {
			d.do("flushall")
			d.dataAge = time.Hour
			return []*Pulse{d.start()}
		}},
		{"a node notices long after a new node has started", 1, func(d *deployment, a *Pulse) []*Pulse {
			d.save()
			d.run(long, a)
			d.goBack()
			d.run(time.Minute, d.start())
			d.save()
			return []*Pulse{a}
		}},
		{"a node that has lost more notices late", 1, func(d *deployment, a *Pulse) []*Pulse {
			b := d.start()
			d.save()
			d.run(long, a, b)
			d.run(2*time.Minute, b)
			d.goBack()
			d.run(short, a)
			d.save()
			return []*Pulse{b, a}
		}},
		{"a node that was cut off finds the snapshot long before the other", 1, func(d *deployment, a *Pulse) []*Pulse {
			b := d.start()
			d.save()
			d.run(maxLoss-10*time.Second, a, b)
			d.run(maxLoss-10*time.Second, a)
			d.goBack()
			d.run(time.Minute, b)
			d.save()
			return []*Pulse{a}
		}},
		{"a node that was cut off runs on the snapshot before the other notices", 1, func(d *deployment, a *Pulse) []*Pulse {
			b := d.start()
			d.save()
			d.run(long, a)
			d.goBack()
			d.run(time.Minute, b)
			d.save()
			return []*Pulse{a}
		}},
		{"the same snapshot twice", 2, func(d *deployment, a *Pulse) []*Pulse {
			b := d.start()
			d.save()
			d.run(long, a, b)
			d.goBack()
			d.run(short, a, b)
			return []*Pulse{b, a}
		}},
		{"a crash after a pause", 1, func(d *deployment, a *Pulse) []*Pulse {
			d.save()
			d.run(long, a)
			d.goBack()
			d.run(short, a)
			d.save()
			d.run(short, a)
			return []*Pulse{a}
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			d := newDeployment(t)
			first := d.start()
			d.run(time.Minute, first)

			nodes := row.scene(d, first)
			d.goBack()
			d.run(short, nodes...)

			d.expectPauses(row.pauses)
		})
	}
}

func TestTheBeatsOfFormerNodesAreTrimmed(t *testing.T) {
	t.Parallel()

	d := newDeployment(t)
	first := d.start()
	key := first.current[0]

	for i := range 1000 {
		d.do("zadd", key, first.counters[key].last, fmt.Sprint("former", i))
	}

	d.pass(31 * 24 * time.Hour)
	d.start()
	d.start()

	nodes := first.rdb.ZRange(t.Context(), key, 0, -1).Val()
	if len(nodes) != 2 {
		t.Errorf("the beats of %d nodes are left, want those of the two new ones", len(nodes))
	}

	d.expectPauses(0)
}

func TestACrashWithAnAppendOnlyFilePausesNothing(t *testing.T) {
	t.Parallel()

	d := newDeployment(t, "--appendonly", "yes", "--appendfsync", "everysec")
	a := d.start()
	d.run(time.Minute, a)

	d.server.Restart()
	d.pass(time.Hour)
	d.beat(a)

	d.expectPauses(0)
}

func TestOnlyAFailoverToAStaleReplicaPauses(t *testing.T) {
	t.Parallel()

	for pauses, lag := range []time.Duration{pulseEvery, time.Minute} {
		primary, replicas := redistest.StartReplicated(t, 1)
		d := &deployment{t: t, server: replicas[0], url: primary.URL()}
		a := d.start()
		d.run(time.Minute, a)

		promoted, key := replicas[0].Client(), a.current[0]
		await.True(t, "the replica has the beats", func() bool {
			return int64(promoted.ZScore(t.Context(), key, a.node).Val()) == a.counters[key].last
		})

		d.do("replicaof", "no", "one")
		d.run(lag, a)
		a.rdb = promoted
		d.beat(a)

		d.expectPauses(pauses)
	}
}

// The nodes that follow the failover lose nothing, and their beats survive.
func TestNodesThatReturnFromAReplacedPrimaryPauseNothing(t *testing.T) {
	t.Parallel()

	for _, failover := range []time.Duration{4 * time.Second, 40 * time.Second} {
		primary, replicas := redistest.StartReplicated(t, 1)
		d := &deployment{t: t, server: replicas[0], url: primary.URL()}
		follower := d.start()
		a, b := d.start(), d.start()
		d.run(time.Minute, follower, a, b)

		promoted, key := replicas[0].Client(), b.current[0]
		await.True(t, "the replica has the beats", func() bool {
			return int64(promoted.ZScore(t.Context(), key, b.node).Val()) == b.counters[key].last
		})

		d.do("replicaof", "no", "one")
		d.run(failover, a, b)
		follower.rdb = promoted
		d.run(time.Minute, follower, a, b)

		a.rdb, b.rdb = promoted, promoted
		d.run(2*pulseEvery, a, b, follower)

		d.expectPauses(0)
		if a.Losses() != 1 || b.Losses() != 1 {
			t.Errorf("the nodes have reported %d and %d losses, want 1 each", a.Losses(), b.Losses())
		}
	}
}

func TestANodeSendsNothingUntilThePauseIsStored(t *testing.T) {
	t.Parallel()

	d := newDeployment(t)
	a := d.start()
	d.save()
	d.run(time.Minute, a)
	d.goBack()

	d.do("replicaof", "127.0.0.1", redistest.FreePort(t))
	if d.check(a) || !a.Overdue() {
		t.Error("a read-only Redis counts as checked")
	}

	d.do("replicaof", "no", "one")
	d.do("config", "set", "maxmemory", 1)
	d.pauseErr = errors.New("the pause's shard is down")
	if d.check(a) || !a.Overdue() {
		t.Error("the node may send although the pause is not stored")
	}

	// Another node finishes the work, also in a full Redis.
	d.pauseErr = nil
	d.start()
	d.expectPauses(1)

	if !d.check(a) || a.Overdue() || a.Losses() != 1 {
		t.Errorf("the node is still held, or has counted %d losses", a.Losses())
	}
	d.expectPauses(1)
}

func TestOneShardGoingBackPauses(t *testing.T) {
	t.Parallel()

	cluster := redistest.StartCluster(t, 3, false, "--cluster-require-full-coverage", "no")
	d := &deployment{t: t, url: cluster.URL()}
	a := d.start()
	d.server = cluster.Owner(a.current[0])
	d.save()
	d.run(time.Minute, a)

	// A pool that grows has not reconnected.
	var holding sync.WaitGroup
	for range 4 {
		holding.Go(func() { a.rdb.Process(t.Context(), redis.NewCmd(t.Context(), "blpop", a.current[0]+"list", 0.05)) })
	}
	holding.Wait()

	d.server.Kill()
	a.beat(t.Context())
	if !a.Checked() {
		t.Error("a shard that is down holds the messages of the others")
	}

	// The shard responds once, and is down again before the next beat.
	d.goBack()
	await.True(t, "a read", func() bool { return a.rdb.Exists(t.Context(), a.current[0]).Err() == nil })
	d.server.Kill()
	a.beat(t.Context())
	if !a.Checked() || a.Overdue() {
		t.Error("a shard that has failed again holds the messages of the others")
	}

	d.goBack()
	await.True(t, "the check", func() bool { return d.check(a) })
	d.expectPauses(1)
}
