package chaos

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// TestIntegrationDefaultsLoseNothingWhenALaggingReplicaTakesOver kills a Sentinel primary under load, once or in the
// long form ten times, while replication takes 50 ms.
func TestIntegrationDefaultsLoseNothingWhenALaggingReplicaTakesOver(t *testing.T) {
	parallelUnlessLong(t)

	kills := 1
	if *long {
		kills = 10
	}

	// A name without a value restores the gateway's default.
	if lost := killLaggingPrimaries(t, kills, "protected", "HERALD_WAIT_TIMEOUT"); lost > 0 {
		t.Errorf("%d accepted notifications are lost", lost)
	}
}

// TestIntegrationALaggingReplicaLosesWhatNobodyWaitedFor shows that the scenario can lose notifications.
func TestIntegrationALaggingReplicaLosesWhatNobodyWaitedFor(t *testing.T) {
	if !*long {
		t.Skip("needs -chaos.long")
	}

	if lost := killLaggingPrimaries(t, 2, "", "HERALD_WAIT_REPLICAS=0"); lost == 0 {
		t.Error("nothing is lost")
	}
}

// killLaggingPrimaries kills each primary when `writes` in /health has the given value. It returns how many accepted
// notifications the last primary lacks.
func killLaggingPrimaries(t *testing.T, kills int, writes, setting string) (lost int) {
	s := redistest.StartLaggingSentinels(t, 50*time.Millisecond)
	downAfter := func(d time.Duration) {
		for _, w := range s.Watchers {
			err := w.Client().Do(t.Context(), "sentinel", "set", redistest.SentinelMaster, "down-after-milliseconds", d.Milliseconds()).Err()
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	downAfter(time.Hour) // a busy machine must not cause a failover

	g := gatewaytest.Start(t, gatewaytest.Settings(s.URL(), gatewaytest.ProductTimeout, setting)...)
	load := startOnePerUser(t, g)

	for range kills {
		old := s.Current(t)
		admin := old.Client()
		await.True(t, "both replicas are online", func() bool {
			return strings.Count(admin.Info(t.Context(), "replication").Val(), "state=online") == 2
		})

		load.awaitMore(t, 500)
		awaitWrites(t, g, writes)

		old.Kill()
		downAfter(time.Second)
		await.True(t, "a replica has taken over", func() bool { return s.Current(t) != old })
		downAfter(time.Hour)

		load.awaitMore(t, 100)
		old.Restart()
	}

	return load.countLost(t, s.Current(t))
}

// awaitWrites returns when `writes` in /health has a value.
func awaitWrites(t *testing.T, g *gatewaytest.Gateway, want string) {
	t.Helper()

	await.True(t, "writes are "+want, func() bool {
		var health struct{ Writes string }
		g.Do("GET", "/health", "").Decode(t, &health)

		return health.Writes == want
	})
}

// onePerUser publishes each notification once, to a user of its own.
type onePerUser struct {
	stop func()
	sent atomic.Int64

	mu       sync.Mutex
	accepted []string // guarded by mu until stop returns: the users
}

func startOnePerUser(t *testing.T, g *gatewaytest.Gateway) *onePerUser {
	ctx, cancel := context.WithCancel(t.Context())
	var publishers sync.WaitGroup

	l := &onePerUser{stop: func() { cancel(); publishers.Wait() }}
	t.Cleanup(l.stop)

	for range 16 {
		publishers.Go(func() {
			pace := time.NewTicker(20 * time.Millisecond) // the failover needs CPU too
			defer pace.Stop()

			for ctx.Err() == nil {
				l.publish(g)
				<-pace.C
			}
		})
	}

	return l
}

func (l *onePerUser) publish(g *gatewaytest.Gateway) {
	userID := fmt.Sprint("user", l.sent.Add(1))

	a, err := g.Try("POST", "/notify", `{"userId":"`+userID+`","message":1}`, gatewaytest.BearerKey, "Idempotency-Key: "+userID)
	if err != nil || a.Status != http.StatusOK {
		return
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.accepted = append(l.accepted, userID)
}

func (l *onePerUser) awaitMore(t *testing.T, n int) {
	t.Helper()

	count := func() int {
		l.mu.Lock()
		defer l.mu.Unlock()

		return len(l.accepted)
	}

	before := count()
	await.True(t, "more notifications are accepted", func() bool { return count() >= before+n })
}

// countLost stops the load, and returns how many accepted notifications a server lacks.
func (l *onePerUser) countLost(t *testing.T, server *redistest.Server) (lost int) {
	l.stop()

	rdb := server.Client()
	for _, userID := range l.accepted {
		if rdb.XLen(t.Context(), "user:{"+userID+"}:log").Val() != 1 {
			lost++
		}
	}
	t.Logf("%d accepted, %d rejected, %d lost", len(l.accepted), l.sent.Load()-int64(len(l.accepted)), lost)

	return lost
}
