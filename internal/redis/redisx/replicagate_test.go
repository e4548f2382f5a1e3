package redisx

import (
	"net"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// scriptedSentinels stands for three Sentinels, whose replies a test chooses.
type scriptedSentinels struct {
	j        *judged
	replicas int
	reports  SentinelReports
}

func scriptSentinels(j *judged) *scriptedSentinels {
	s := &scriptedSentinels{j: j, replicas: 1, reports: SentinelReports{primary: "primary", answers: make([]answer, 3)}}
	j.o.Sentinels = func(bool) SentinelReports { return s.reports }
	s.vote(0, 1, 2)

	return s
}

// vote makes some Sentinels name the primary now.
func (s *scriptedSentinels) vote(indexes ...int) {
	for _, i := range indexes {
		s.reports.answers[i] = answer{addr: s.reports.primary, at: s.j.now(), replicas: s.replicas, otherSentinels: 2}
	}
}

func (j *judged) expectBlocked(when string) {
	j.t.Helper()
	j.expectWrite(when, ErrUnconfirmed)
	j.Probe(j.t.Context())

	if got, _ := j.Protection(); !got.Blocked || got.Cause == "" || !j.servers.Only().failing.Load() {
		j.t.Fatalf("%s: %+v", when, got)
	}
}

func TestReplicaCountsUntilTheSentinelsRuleOutAFailover(t *testing.T) {
	t.Parallel()

	for name, dropOut := range map[string]func(j *judged, primary, replica *redistest.Server){
		"it disconnects": func(j *judged, primary, replica *redistest.Server) {
			replica.Kill()
			awaitConnected(j.t, primary, "connected_slaves:0")
		},
		"it freezes": func(j *judged, _, replica *redistest.Server) {
			j.freeze(replica)
			for range 5 {
				j.expectWrite("in the first ten seconds", ErrUnconfirmed)
				j.pass(2 * time.Second)
			}
		},
		"the primary restarts": func(j *judged, primary, replica *redistest.Server) {
			replica.Kill()
			primary.Kill()
			primary.Restart()
			await.True(j.t, "the node has reconnected", func() bool { return j.rdb.Ping(j.t.Context()).Err() == nil })
		},
		"WAIT is forbidden": func(j *judged, primary, _ *redistest.Server) {
			primary.Client().Do(j.t.Context(), "acl", "setuser", "default", "-wait")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			primary, replicas := redistest.StartReplicated(t, 1)
			j := newJudged(t, primary.URL(), AutoReplicas)
			s := scriptSentinels(j)
			j.expectCause("at the start", "")

			dropOut(j, primary, replicas[0])
			j.o.Timeout = failingWait
			j.expectBlocked("at first")

			j.pass(1999 * time.Millisecond)
			s.vote(0, 1, 2)
			j.expectBlocked("with votes that come too early")

			j.pass(time.Hour)
			s.vote(0)
			j.expectBlocked("with one vote of three")

			s.vote(1, 2)
			s.reports.answers[1].unreachable = true
			s.reports.answers[2].addr = "other"
			j.expectBlocked("if the others miss the primary, or name another one")

			s.vote(1, 2)
			s.reports.answers[2].failingOver = true
			j.expectBlocked("if one reports a failover")

			j.pass(2 * time.Second)
			s.vote(0, 1)
			j.expectWrite("with two votes, after the third Sentinel has died", nil)
			j.expectNoWait(primary)

			j.pass(time.Hour)
			j.Probe(t.Context())
			j.expectWrite("if the Sentinels are lost afterwards", nil)
		})
	}
}

func TestNewNodeThatFindsNoReplicaNeedsAMajorityButNoDelay(t *testing.T) {
	t.Parallel()
	primary := redistest.StartAlone(t)

	start := func(votes ...int) (*judged, *scriptedSentinels) {
		j := newJudged(t, primary.URL(), AutoReplicas)
		j.o.Timeout = failingWait

		s := scriptSentinels(j)
		clear(s.reports.answers)
		s.vote(votes...)

		return j, s
	}

	j, _ := start(0, 1)
	j.expectNoWait(primary)

	j, _ = start(0)
	j.expectBlocked("with one vote")

	j, s := start(0)
	s.reports.answers[0].replicas = 0
	j.expectNoWait(primary)
}

// After a crash, the other Sentinels take up to two seconds to learn the new primary from the one that has promoted it.
func TestPromotedPrimaryNeedsNoMajority(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)
	j := newJudged(t, primary.URL(), AutoReplicas)
	s := scriptSentinels(j)
	j.expectCause("at the start", "")

	replicas[0].Kill()
	awaitConnected(t, primary, "connected_slaves:0")
	p := j.servers.Only()
	old, _ := p.readInfo(t.Context())

	s.reports.primary = "promoted"
	s.vote(0)
	j.expectCause("with one vote", causeNoReplica)
	j.expectNoWait(primary)

	p.record(old, nil)
	if p.gate.addr != "promoted" {
		t.Errorf("a late reply of the old primary was recorded: %+v", p.gate)
	}
}

type closeHook struct {
	net.Conn
	closed func()
}

func (c closeHook) Close() error {
	c.closed()

	return nil
}

func TestNewPrimaryIsNotVisibleWhileAConnectionToTheOldOneIsOpen(t *testing.T) {
	c := &Connector{open: map[*link]struct{}{}}
	p := &primary{c: c, addr: "old", answers: make([]answer, 1), asked: make(chan struct{})}

	var visible string
	conn := closeHook{closed: func() {
		if p.mu.TryLock() {
			visible = p.addr
			p.mu.Unlock()
		}
	}}
	c.open[&link{Conn: conn, addr: "old"}] = struct{}{}

	p.hear(0, answer{addr: "new", epoch: 1, at: time.Now()})
	if visible == "new" || p.addr != "new" {
		t.Errorf("the primary was %q during the close, and is %q", visible, p.addr)
	}
}

func TestOneReplicaOfTwoIsEnoughOnlyIfNoFailoverCanBeRunning(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 2)
	j := newJudged(t, primary.URL(), AutoReplicas)
	s := scriptSentinels(j)
	j.expectCause("at the start", "")

	replicas[0].Kill()
	awaitConnected(t, primary, "connected_slaves:1")
	j.expectWrite("if all Sentinels have just voted", nil)

	j.pass(3 * time.Second)
	s.vote(0, 1)
	j.o.Timeout = 3 * time.Second // the other replica must confirm
	j.expectBlocked("if a Sentinel is silent")

	j.pass(2 * time.Second)
	s.vote(0, 1)
	j.expectCause("two seconds later", "")
	j.expectWrite("two seconds later", nil)
}

// In each scene one of two replicas has stopped following the primary, as it does when it is promoted.
func TestTheOtherReplicaCannotConfirmAloneDuringAnUnheardFailover(t *testing.T) {
	t.Parallel()

	for name, scene := range map[string]func(j *judged, s *scriptedSentinels, primary *redistest.Server){
		"the votes become old during the write": func(j *judged, s *scriptedSentinels, _ *redistest.Server) {
			j.expectCause("at the start", "")
			j.o.Sentinels = func(refresh bool) SentinelReports {
				if refresh {
					j.pass(time.Second)
				}

				return s.reports
			}
		},
		"a Sentinel is not listed": func(j *judged, s *scriptedSentinels, _ *redistest.Server) {
			j.expectCause("at the start", "")
			s.reports.answers = s.reports.answers[:2]
		},
		"the node starts with one vote": func(_ *judged, s *scriptedSentinels, _ *redistest.Server) {
			clear(s.reports.answers[1:])
		},
		"the primary hides INFO": func(j *judged, _ *scriptedSentinels, primary *redistest.Server) {
			primary.Client().Do(j.t.Context(), "acl", "setuser", "default", "-info")
			j.expectCause("at the start", "")
			j.pass(time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			primary, replicas := redistest.StartReplicated(t, 2)
			j := newJudged(t, primary.URL(), AutoReplicas)
			s := scriptSentinels(j)
			s.replicas = 2
			s.vote(0, 1, 2)

			scene(j, s, primary)
			replicas[0].Client().Do(t.Context(), "replicaof", "no", "one")
			j.o.Timeout = 500 * time.Millisecond
			j.expectWrite("with one replica of two", ErrUnconfirmed)
		})
	}
}

func TestSecondReplicaThatFlapsCountsAgainAfterAMinuteIfASentinelIsSilent(t *testing.T) {
	var g replicaGate
	now := time.Now()

	for _, step := range []struct{ after, keepingUp, want int }{{0, 2, 2}, {1, 1, 2}, {1, 2, 2}, {1, 2, 1}, {57, 2, 1}, {1, 2, 2}} {
		now = now.Add(time.Duration(step.after) * time.Second)
		vote := answer{addr: "primary", at: now, replicas: 2}
		g.update("primary", step.keepingUp, SentinelReports{answers: []answer{vote, vote, {}}}, now)

		if g.counted != step.want {
			t.Fatalf("%+v: %d count", step, g.counted)
		}
	}
}

func TestErrorReplyToWaitMeansForbiddenUnlessThePrimaryWasDemoted(t *testing.T) {
	t.Parallel()

	for reply, want := range map[string]error{
		"wait command not found":                              nil,
		"ERR Command is not available: 'WAIT'":                nil,
		"ERR replicas are managed for you, WAIT is disabled":  nil,
		"ERR WAIT cannot be used with replica instances.":     ErrUnconfirmed,
		"READONLY You can't write against a read only slave.": ErrUnconfirmed,
		"UNBLOCKED force unblock from blocking operation":     ErrUnconfirmed,
	} {
		m := miniredis.RunT(t)
		m.Server().SetPreHook(func(c *server.Peer, name string, _ ...string) bool {
			if name == "WAIT" {
				c.WriteError(reply)
			}

			return name == "WAIT"
		})

		newJudged(t, "redis://"+m.Addr(), AutoReplicas).expectWrite(reply, want)
	}
}

func TestErrorThatAllCommandsGetDoesNotEndTheWaiting(t *testing.T) {
	t.Parallel()
	m := miniredis.RunT(t)
	m.SetError("LOADING Redis is loading the dataset in memory")

	j := newJudged(t, "redis://"+m.Addr(), AutoReplicas)
	j.expectWrite("while Redis is loading", ErrUnconfirmed)

	if j.Delay() == 0 || j.servers.Only().Delay() == 0 {
		t.Error("writes do not wait")
	}
}

func TestIntegrationWritesOutliveBothReplicasWhileTheSentinelsAreHealthy(t *testing.T) {
	t.Parallel()
	s := redistest.StartSentinels(t, 2)
	c, rdb := connectTo(t, s.URL(), ConnectOptions{Timeout: time.Minute})

	o := ReplicaOptions{Count: AutoReplicas, Timeout: 3 * time.Second, Budget: time.Minute, Sentinels: c.SentinelReports}
	j := &judged{t: t, Replicas: NewReplicas(rdb, o)}
	for _, w := range s.Watchers { // a busy machine must not cause a failover
		w.Client().Do(t.Context(), "sentinel", "set", redistest.SentinelMaster, "down-after-milliseconds", time.Hour.Milliseconds())
	}
	j.expectCause("at the start", "")

	s.Replicas[0].Kill()
	j.expectWrite("without the first replica", nil)
	j.expectCause("without the first replica", "")

	s.Replicas[1].Kill()
	j.o.Timeout = failingWait
	j.expectWrite("right after the last replica has died", ErrUnconfirmed)

	until(t, "a write without replicas", func() error { return j.write("key") })
	j.expectCause("without replicas", causeNoReplica)
}
