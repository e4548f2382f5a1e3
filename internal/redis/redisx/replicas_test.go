package redisx

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// judged is a node's Replicas, with a clock that only the test moves.
type judged struct {
	*Replicas
	t       *testing.T
	elapsed atomic.Int64
}

// Timeouts of WAIT. A healthy replica gets the long one, because the machine may be busy.
const (
	healthyWait = 20 * time.Second
	failingWait = 20 * time.Millisecond
)

func newJudged(t *testing.T, url string, count int) *judged {
	_, rdb := connectTo(t, url, ConnectOptions{Timeout: time.Minute})
	j := &judged{t: t, Replicas: NewReplicas(rdb, ReplicaOptions{Count: count, Timeout: healthyWait, Budget: time.Minute})}

	began := time.Now()
	j.now = func() time.Time { return began.Add(time.Duration(j.elapsed.Load())) }

	return j
}

func (j *judged) pass(d time.Duration) { j.elapsed.Add(int64(d)) }

// freeze and thaw act on a replica, and choose the timeout that suits it.
func (j *judged) freeze(replica *redistest.Server) {
	replica.Stop()
	j.o.Timeout = failingWait
}

func (j *judged) thaw(replica *redistest.Server) {
	replica.Continue()
	j.o.Timeout = healthyWait
}

// write writes a key, and returns what the replicas say about it.
func (j *judged) write(key string) error {
	j.t.Helper()

	p, err := j.servers.Of(j.t.Context(), key)
	if err != nil {
		j.t.Fatal(err)
	}

	cmd := redis.NewCmd(j.t.Context(), "incr", key)
	unconfirmed := p.Write(j.t.Context(), []*redis.Cmd{cmd})

	return errors.Join(cmd.Err(), unconfirmed)
}

func (j *judged) expectWrite(when string, want error) {
	j.t.Helper()

	if err := j.write("key"); !errors.Is(err, want) {
		j.t.Fatalf("%s: a write returns %v, want %v", when, err, want)
	}
}

// expectCause probes, and checks why writes are unprotected; "" expects that they are protected.
func (j *judged) expectCause(when, want string) {
	j.t.Helper()
	j.Probe(j.t.Context())

	if got, known := j.Protection(); !known || got.Cause != want {
		j.t.Fatalf("%s: %+v (known: %t), want the cause %q", when, got, known, want)
	}
}

// expectNoWait checks that neither kind of write sends WAIT to a server.
func (j *judged) expectNoWait(server *redistest.Server) {
	j.t.Helper()

	admin := server.Client()
	admin.ConfigResetStat(j.t.Context())

	j.expectWrite("without a replica that counts", nil)
	if err := j.Await(j.t.Context(), AllSlots); err != nil {
		j.t.Fatal(err)
	}

	if stats := admin.Info(j.t.Context(), "commandstats").Val(); strings.Contains(stats, "cmdstat_wait") {
		j.t.Fatalf("a write has waited:\n%s", stats)
	}
}

func awaitConnected(t *testing.T, primary *redistest.Server, text string) {
	t.Helper()

	admin := primary.Client()
	await.True(t, text, func() bool { return strings.Contains(admin.Info(t.Context(), "replication").Val(), text) })
}

func TestFirstWriteWaitsForAHealthyReplica(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)
	j := newJudged(t, primary.URL(), AutoReplicas)

	j.expectWrite("before any probe", nil)

	j.freeze(replicas[0])
	j.expectWrite("with a frozen replica", ErrUnconfirmed)
	if err := j.Await(t.Context(), AllSlots); !errors.Is(err, ErrUnconfirmed) {
		t.Errorf("Await: %v", err)
	}
}

func TestFrozenReplicaStopsCountingAfterTenSecondsAndCountsAgainAfterAMinute(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)
	j := newJudged(t, primary.URL(), AutoReplicas)
	j.expectCause("at the start", "")

	j.freeze(replicas[0])
	for range 10 {
		j.expectWrite("in the first ten seconds", ErrUnconfirmed)
		j.pass(time.Second)
	}
	j.expectWrite("after ten seconds", nil)
	j.expectCause("after ten seconds", causeFailing)
	j.expectNoWait(primary)

	j.thaw(replicas[0])
	j.pass(40 * time.Second)
	j.expectCause("40 seconds after a failure", causeRecovering)

	j.freeze(replicas[0])
	j.expectCause("after another failure", causeFailing)

	j.thaw(replicas[0])
	j.pass(59 * time.Second)
	j.expectCause("59 seconds after that", causeRecovering)
	j.expectNoWait(primary)

	j.pass(time.Second)
	j.expectCause("a minute after that", "")

	j.freeze(replicas[0])
	j.expectWrite("when it counts again", ErrUnconfirmed)
}

func TestFlappingReplicaStopsCountingThoughSomeConfirmationsSucceed(t *testing.T) {
	t.Parallel()

	for gap, want := range map[time.Duration]string{2 * time.Second: causeRecovering, 9 * time.Second: ""} {
		primary, replicas := redistest.StartReplicated(t, 1)
		j := newJudged(t, primary.URL(), AutoReplicas)
		j.expectCause("at the start", "")

		for range 6 {
			j.freeze(replicas[0])
			_ = j.write("key") // the last one may succeed

			j.thaw(replicas[0])
			j.expectWrite("between two failures", nil)
			j.Probe(t.Context())
			j.pass(gap)
		}

		j.expectCause("with a failure every "+gap.String(), want)
	}
}

func TestFailuresThatAddUpToTenSecondsWithinAMinuteEndTheWaiting(t *testing.T) {
	for _, c := range []struct {
		stall, period, stopsAt int // seconds; stopsAt is 0 if the replica must go on counting
	}{
		{stall: 8, period: 14, stopsAt: 17},
		{stall: 4, period: 15, stopsAt: 46},
		{stall: 8, period: 70},
		{stall: 3, period: 20},
		{stall: 1, period: 6},
	} {
		var h replicaHealth
		start := time.Now()
		h.confirmed(start)

		stoppedAt := 0
		for second := 0; second < 600 && h.counts; second++ {
			now := start.Add(time.Duration(second) * time.Second)
			if second%c.period < c.stall {
				h.failed(now)
			} else {
				h.confirmed(now)
			}

			if !h.counts {
				stoppedAt = second
			}
		}

		if stoppedAt != c.stopsAt {
			t.Errorf("%+v: it stops counting at %d", c, stoppedAt)
		}
	}
}

func TestReplicaThatWasFrozenAtTheStartCountsOnlyOnceItConfirms(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)
	j := newJudged(t, primary.URL(), AutoReplicas)

	j.freeze(replicas[0])
	j.expectWrite("the first write", nil)
	j.expectCause("while it is online", causeFailing)
	j.expectNoWait(primary)

	j.thaw(replicas[0])
	j.expectCause("after its first confirmation", "")
}

// A backup with `redis-cli --rdb` sends SYNC, reads what it gets, and confirms nothing.
func TestBackupClientNeverCounts(t *testing.T) {
	t.Parallel()
	primary := redistest.StartAlone(t, "--repl-diskless-sync-delay", "0")
	j := newJudged(t, primary.URL(), AutoReplicas)
	j.o.Timeout = failingWait
	j.expectCause("at the start", causeNoReplica)

	backup, err := new(net.Dialer).DialContext(t.Context(), "tcp", primary.Addr)
	if err != nil {
		t.Fatal(err)
	}
	defer backup.Close()

	_, _ = io.WriteString(backup, "SYNC\r\n")
	go func() { _, _ = io.Copy(io.Discard, backup) }()
	awaitConnected(t, primary, "state=online")

	j.expectCause("during the backup", causeFailing)
	j.expectNoWait(primary)
}

func TestDisconnectedReplicaStopsCountingAtOnce(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)
	j := newJudged(t, primary.URL(), AutoReplicas)
	j.expectCause("at the start", "")

	replicas[0].Kill()
	awaitConnected(t, primary, "connected_slaves:0")
	j.o.Timeout = failingWait
	j.expectWrite("before the next probe", nil)
	j.expectNoWait(primary)

	if got, _ := j.Protection(); got.Unprotected != 1 || got.Cause != causeNoReplica {
		t.Errorf("%+v", got)
	}

	replicas[0].Restart()
	awaitConnected(t, primary, "state=online")
	j.o.Timeout = healthyWait
	j.expectCause("when it is back", causeRecovering)

	j.pass(time.Minute)
	j.expectCause("a minute later", "")
}

func TestFrozenReplicaDoesNotHideThatTheOtherHasDisconnected(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 2)
	j := newJudged(t, primary.URL(), AutoReplicas)

	replicas[0].Stop()
	j.expectCause("with one healthy replica", "")

	replicas[1].Kill()
	awaitConnected(t, primary, "connected_slaves:1")
	j.o.Timeout = failingWait
	j.expectWrite("after the disconnect", nil)

	j.thaw(replicas[0])
	j.expectCause("after the first confirmation of the other", "")
}

func TestNoWriteWaitsWithoutReplicas(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t)
	j := newJudged(t, server.URL(), AutoReplicas)

	j.expectNoWait(server)
	j.expectCause("without replicas", causeNoReplica)

	if got, _ := j.Protection(); got.Unprotected != 0 || j.Delay() != 0 {
		t.Errorf("%+v, and writes may wait for %v", got, j.Delay())
	}
}

func TestNoWriteFailsIfWaitIsForbidden(t *testing.T) {
	t.Parallel()
	primary, _ := redistest.StartReplicated(t, 1)
	running := newJudged(t, primary.URL(), AutoReplicas)
	running.expectCause("at the start", "")

	if err := primary.Client().Do(t.Context(), "acl", "setuser", "default", "-wait").Err(); err != nil {
		t.Fatal(err)
	}

	for _, j := range []*judged{running, newJudged(t, primary.URL(), AutoReplicas)} {
		j.expectWrite("the first write", nil)
		j.expectCause("afterwards", causeForbidden)
		j.expectNoWait(primary)
	}
}

func TestReplicaCountsIfInfoIsForbidden(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)
	if err := primary.Client().Do(t.Context(), "acl", "setuser", "default", "-info").Err(); err != nil {
		t.Fatal(err)
	}

	j := newJudged(t, primary.URL(), AutoReplicas)
	j.expectCause("at the start", "")

	j.freeze(replicas[0])
	for range 5 {
		j.expectWrite("in the first ten seconds", ErrUnconfirmed)
		j.pass(2 * time.Second)
	}
	j.expectWrite("after ten seconds", nil)

	j.thaw(replicas[0])
	j.expectCause("when it confirms again", causeRecovering)
}

func TestExplicitCountIgnoresWhetherReplicasKeepUp(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)

	never := newJudged(t, primary.URL(), 0)
	never.Run(t.Context()) // returns at once
	never.expectNoWait(primary)

	always := newJudged(t, primary.URL(), 1)
	always.expectWrite("with a replica", nil)

	replicas[0].Kill()
	awaitConnected(t, primary, "connected_slaves:0")
	always.o.Timeout = failingWait
	for range 10 {
		always.expectWrite("without a replica", ErrUnconfirmed)
		always.pass(2 * time.Second)
	}
}

func TestEachPrimaryOfAClusterIsJudgedByItself(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, 2, true, "--cluster-replica-no-failover", "yes")
	for _, s := range append(c.Primaries, c.Replicas...) {
		s.Client().ConfigSet(t.Context(), "cluster-node-timeout", "300000")
	}

	keys := keysOf(c)
	j := newJudged(t, c.URL(), AutoReplicas)
	j.expectCause("at the start", "")

	c.Replicas[0].Kill()
	awaitConnected(t, c.Primaries[0], "connected_slaves:0")
	j.expectCause("without the first replica", causeNoReplica)

	j.freeze(c.Replicas[1])
	if err := errors.Join(j.write(keys[0]), j.AwaitKeys(t.Context(), keys[:1])); err != nil {
		t.Errorf("the primary without a replica: %v", err)
	}
	if err := j.write(keys[1]); !errors.Is(err, ErrUnconfirmed) {
		t.Errorf("the other primary: %v", err)
	}
	if got, _ := j.Protection(); got.Unprotected != 1 {
		t.Errorf("%+v", got)
	}
}

func TestReplicasConfirmWhileASlotMoves(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, 2, true, "--cluster-replica-no-failover", "yes")
	j := newJudged(t, c.URL(), AutoReplicas)

	key := keysOf(c)[0]
	j.expectCause("at the start", "")

	source, target := c.Primaries[0].Client(), c.Primaries[1].Client()
	err := errors.Join(
		target.Do(t.Context(), "cluster", "setslot", Slot(key), "importing", source.ClusterMyID(t.Context()).Val()).Err(),
		source.Do(t.Context(), "cluster", "setslot", Slot(key), "migrating", target.ClusterMyID(t.Context()).Val()).Err(),
	)
	if err != nil {
		t.Fatal(err)
	}

	if err := j.AwaitKeys(t.Context(), []string{key}); err != nil {
		t.Error(err)
	}

	j.freeze(c.Replicas[1])
	if err := j.AwaitKeys(t.Context(), []string{key}); !errors.Is(err, ErrUnconfirmed) {
		t.Errorf("without the replica of the slot's next owner: %v", err)
	}
}

// The old primary's record must not delay the protection of the new one.
func TestIntegrationNewPrimaryOfSentinelsIsProtectedWithoutTheMinute(t *testing.T) {
	t.Parallel()
	s := redistest.StartSentinels(t, 2)
	j := newJudged(t, s.URL(), AutoReplicas)
	until(t, "the first write", func() error { return j.write("key") })

	old := s.Current(t)
	old.Kill()
	await.True(t, "another primary", func() bool { return s.Current(t) != old })
	awaitConnected(t, s.Current(t), "state=online")

	await.True(t, "writes are protected", func() bool {
		j.Probe(context.Background())
		got, _ := j.Protection()

		return j.write("key") == nil && got.Cause == "" && j.servers.Only().required.Load() == 1
	})
}

// The reply to WAIT may come from a primary that is gone when the node asks for its replicas.
func TestUnconfirmedWriteIsNotExcusedByAnotherPrimary(t *testing.T) {
	t.Parallel()
	j := newJudged(t, redistest.StartAlone(t).URL(), AutoReplicas)

	wait := redis.NewCmd(t.Context())
	wait.SetVal(int64(0))

	if j.servers.Only().excuses(t.Context(), wait, "role:master master_replid:old", time.Now()) {
		t.Error("a write that the new primary lacks was accepted")
	}
}
