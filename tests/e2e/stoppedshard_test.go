package e2e

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

var shardLong = flag.Bool("shard.long", false, "publish for a minute before, while and after a shard is stopped")

// stopwatch publishes at a fixed rate, whatever the answers are, and measures how long each
// notification takes to its socket.
type stopwatch struct {
	to    *gatewaytest.Gateway // where it publishes
	users []string             // in turn
	began time.Time

	mu       sync.Mutex
	accepted int       // guarded by mu
	refused  []string  // guarded by mu: answers other than 200
	arrived  []arrival // guarded by mu
}

// arrival is a notification that has come. Its times are since stopwatch.began.
type arrival struct{ due, at time.Duration }

// publish publishes 100 a second until ctx ends, and returns when all are answered.
func (w *stopwatch) publish(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	t := time.NewTicker(10 * time.Millisecond)
	defer t.Stop()
	for n := 0; ; n++ {
		select {
		case <-ctx.Done():
			return
		case <-t.C:
		}
		due := time.Since(w.began)
		all.Go(func() { w.publishOne(w.users[n%len(w.users)], due) })
	}
}

func (w *stopwatch) publishOne(user string, due time.Duration) {
	a, err := w.to.Try("POST", "/notify", fmt.Sprintf(`{"userId":%q,"message":%d}`, user, due), gatewaytest.BearerKey)
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil || a.Status != http.StatusOK {
		w.refused = append(w.refused, fmt.Sprintf("%s after %v: %d %s %v", user, due, a.Status, a.Body, err))
		return
	}
	w.accepted++
}

// counts returns how many publishes have completed, and how many of them failed.
func (w *stopwatch) counts() (completed, failed int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.accepted + len(w.refused), len(w.refused)
}

// receive returns when the socket is closed.
func (w *stopwatch) receive(s *socket) {
	for {
		m, err := s.next()
		if err != nil {
			return
		}
		if due, err := strconv.ParseInt(string(m.Message), 10, 64); err == nil {
			w.mu.Lock()
			w.arrived = append(w.arrived, arrival{time.Duration(due), time.Since(w.began)})
			w.mu.Unlock()
		}
	}
}

// quantiles describes the notifications that were due between two times.
func (w *stopwatch) quantiles(from, to time.Duration) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var took []time.Duration
	for _, a := range w.arrived {
		if from <= a.due && a.due < to {
			took = append(took, a.at-a.due)
		}
	}
	if len(took) == 0 {
		return "none"
	}
	slices.Sort(took)
	n := len(took)
	return fmt.Sprintf("p50 %.1f ms, p99 %.1f ms, max %.1f ms of %d", ms(took[n/2]), ms(took[n*99/100]), ms(took[n-1]), n)
}

var subscribes = regexp.MustCompile(` name=herald-sub-.* sub=[1-9]`)

// subscribedAt returns the server that the only gateway has its ordinary subscription at.
func subscribedAt(t *testing.T, c *redistest.Cluster) int {
	t.Helper()
	at := -1
	eventually(t, "a server has the subscription", func() bool {
		at = slices.IndexFunc(c.Primaries, func(s *redistest.Server) bool {
			return subscribes.MatchString(s.Client().ClientList(t.Context()).Val())
		})
		return at >= 0
	})
	return at
}

// TestIntegrationAStoppedShardFailsNoOtherUsers publishes for users of all shards while one is stopped. With
// -shard.long it prints their latencies.
func TestIntegrationAStoppedShardFailsNoOtherUsers(t *testing.T) {
	if !*shardLong { // other tests would distort the figures
		t.Parallel()
	}
	for _, test := range []struct {
		routing    string
		subscribed bool // the node with the sockets has its ordinary subscription at the stopped server
	}{{"user", true}, {"pattern", true}, {"user", false}, {"pattern", false}} {
		if !test.subscribed && !*shardLong {
			continue
		}
		t.Run(fmt.Sprintf("%s, subscribed there %t", test.routing, test.subscribed), func(t *testing.T) {
			c := redistest.StartCluster(t, 3, false)
			settings := sharded(c, test.routing)
			if *shardLong {
				settings = append(settings, gatewaytest.ProductTimeout)
			}
			near := gatewaytest.Start(t, settings...)
			sick := subscribedAt(t, c)
			if !test.subscribed {
				sick = (sick + 1) % 3
			}
			far := gatewaytest.Start(t, settings...)
			if test.routing == "user" {
				awaitSharded(t, 1, near, far)
			}
			stopShard(t, c, sick, near, far)
		})
	}
}

// stopShard stops a server for some time. near has the sockets, far gets the publishes.
func stopShard(t *testing.T, c *redistest.Cluster, sick int, near, far *gatewaytest.Gateway) {
	phase := 100 // publishes for the other users, at 100 a second
	if *shardLong {
		phase = 6000
	}
	began := time.Now()
	its, others := &stopwatch{to: far, began: began}, &stopwatch{to: far, began: began}
	for i := range 60 {
		w, user := others, "user"+strconv.Itoa(i)
		if c.Owner("user:{"+user+"}:log") == c.Primaries[sick] {
			w = its
		}
		w.users = append(w.users, user)
	}
	var receiving, publishing sync.WaitGroup
	defer receiving.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for _, w := range []*stopwatch{its, others} {
		for _, user := range w.users {
			s := connectAs(t, near, user)
			defer func() { _ = s.conn.Close() }()
			receiving.Go(func() { w.receive(s) })
		}
		publishing.Go(func() { w.publish(ctx) })
	}
	var times []time.Duration
	for i, act := range []func(){func() {}, c.Primaries[sick].Stop, c.Primaries[sick].Continue} {
		act()
		times = append(times, time.Since(began))
		if i == 1 {
			eventually(t, "a failed publish for a user of the stopped shard", func() bool { _, failed := its.counts(); return failed > 0 })
		}
		before, _ := others.counts()
		eventually(t, "more publishes", func() bool { n, _ := others.counts(); return n >= before+phase })
	}
	cancel()
	publishing.Wait()
	eventually(t, "everything accepted has arrived", func() bool {
		others.mu.Lock()
		defer others.mu.Unlock()
		return len(others.arrived) >= others.accepted
	})
	if n := len(others.refused); n > 0 {
		t.Errorf("%d refused for users of other shards: %q", n, others.refused[:min(n, 3)])
	}
	t.Logf("others, before: %s", others.quantiles(times[0], times[1]))
	t.Logf("while stopped:  %s", others.quantiles(times[1], times[2]))
	t.Logf("afterwards:     %s", others.quantiles(times[2], time.Since(began)))
	t.Logf("%d accepted, %d refused; %d refused for users of the shard", others.accepted, len(others.refused), len(its.refused))
}
