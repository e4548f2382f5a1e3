package deploy

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

var rollingLong = flag.Bool("rolling.long", false, "2,000 clients, 500 publishes a second, the default times of a drain")

// fleetSize is how much a test does.
type fleetSize struct {
	visitors      int
	rate          int           // publishes per second
	passes        int           // how often each gateway is replaced
	delay, window time.Duration // HERALD_DRAIN_DELAY and HERALD_DRAIN
	probe         time.Duration // how often the publisher asks which gateways are ready
}

func sizeOfFleet() fleetSize {
	if *rollingLong {
		return fleetSize{visitors: 2000, rate: 500, passes: 2, delay: 5 * time.Second, window: 20 * time.Second, probe: time.Second}
	}
	return fleetSize{visitors: 30, rate: 30, passes: 1, delay: 6 * time.Second, window: time.Second, probe: 200 * time.Millisecond}
}

// parallelUnlessLong lets the long form run alone, so that its figures are comparable.
func parallelUnlessLong(t *testing.T) {
	if !*rollingLong {
		t.Parallel()
	}
}

// fleet is three gateways behind nginx, and the clients of their users.
type fleet struct {
	fleetSize
	redis    *redistest.Server
	env      []string
	gateways [3]*gatewaytest.Gateway
	visitors []*visitor // those that are not half-open
	leave    func()     // ends all visitors
}

// newFleet returns when all visitors are connected. halfOpen of 100 are half-open: they keep their
// connection and read nothing after hello, as a phone that has lost its network.
func newFleet(t *testing.T, size fleetSize, halfOpen int, tickets bool) *fleet {
	t.Helper()
	redistest.Require(t, "nginx")
	f := &fleet{fleetSize: size, redis: redistest.Start(t)}
	f.env = patientSettings(f.redis.URL(), "HERALD_TRUSTED_PROXIES=127.0.0.1/32",
		"HERALD_DRAIN_DELAY="+size.delay.String(), "HERALD_DRAIN="+size.window.String())
	var addrs []string
	for i := range f.gateways {
		f.gateways[i] = gatewaytest.Start(t, f.env...)
		addrs = append(addrs, f.gateways[i].Addr())
	}
	n := startNginx(t, addrs...)
	f.visit(t, n.Addr, func(i int, v *visitor) {
		v.tickets = tickets
		v.frozen = i*halfOpen%100 < halfOpen
	})
	return f
}

// visit starts the visitors of a proxy, each as prepare has left it, and returns when all are connected.
func (f *fleet) visit(t *testing.T, proxy string, prepare func(i int, v *visitor)) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	f.leave = func() { cancel(); running.Wait() }
	t.Cleanup(f.leave)
	var all []*visitor
	for i := range f.fleetSize.visitors {
		user := fmt.Sprintf("u%d", i)
		v := &visitor{user: user, proxy: proxy, cookie: f.gateways[i%3].CreateSession(user).Cookie(), heard: map[int]int{}}
		prepare(i, v)
		all = append(all, v)
		if !v.frozen {
			f.visitors = append(f.visitors, v)
		}
		running.Go(func() { v.run(ctx) })
	}
	await.True(t, "all visitors are connected", func() bool { return connected(all) == len(all) })
}

func connected(all []*visitor) (n int) {
	for _, v := range all {
		v.mu.Lock()
		if v.open {
			n++
		}
		v.mu.Unlock()
	}
	return n
}

// replace restarts a gateway as a deployment does, and returns when its clients have returned.
func (f *fleet) replace(t *testing.T, i int) {
	t.Helper()
	began := time.Now()
	addr := f.gateways[i].Addr()
	if code := f.gateways[i].Stop(); code != 0 {
		t.Errorf("gateway %d: exit code %d, want 0", i, code)
	}
	took := time.Since(began)
	f.gateways[i] = gatewaytest.Start(t, append(slices.Clip(f.env), "HERALD_LISTEN="+addr)...)
	await.True(t, "the clients are back", func() bool { return connected(f.visitors) == len(f.visitors) })
	returned := f.returned(began)
	if len(returned) == 0 {
		t.Fatalf("gateway %d had no clients", i)
	}
	perSecond := map[time.Duration]int{}
	for _, after := range returned {
		perSecond[after.Truncate(time.Second)]++
	}
	peak := slices.Max(slices.Collect(maps.Values(perSecond)))
	t.Logf("gateway %d: ended after %.1f s; %d clients returned, at most %d in a second, which is %.2f of the average over the window",
		i, took.Seconds(), len(returned), peak, float64(peak)*f.window.Seconds()/float64(len(returned)))
}

// returned lists when visitors connected after that time, in ascending order.
func (f *fleet) returned(since time.Time) (after []time.Duration) {
	for _, v := range f.visitors {
		v.mu.Lock()
		for _, at := range v.joined {
			if at.After(since) {
				after = append(after, at.Sub(since))
			}
		}
		v.mu.Unlock()
	}
	slices.Sort(after)
	return after
}

// TestARollingRestartLosesNothing replaces three gateways, one after the other, while a backend
// publishes. With -rolling.long it prints what clients noticed.
func TestARollingRestartLosesNothing(t *testing.T) {
	parallelUnlessLong(t)
	shares := []int{10}
	if *rollingLong {
		shares = []int{0, 10}
	}
	for _, halfOpen := range shares {
		t.Run(fmt.Sprintf("%d of 100 clients are half-open", halfOpen), func(t *testing.T) {
			parallelUnlessLong(t)
			f := newFleet(t, sizeOfFleet(), halfOpen, true)
			p := newPublisher(f)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var publishing sync.WaitGroup
			publishing.Go(func() { p.run(ctx, f.rate, f.probe) })
			for range f.passes {
				for i := range f.gateways {
					f.replace(t, i)
				}
			}
			cancel()
			publishing.Wait()
			f.check(t, p)
		})
	}
}

// check compares what the gateways accepted with what arrived.
func (f *fleet) check(t *testing.T, p *publisher) {
	t.Helper()
	if len(p.failures) > 0 {
		t.Errorf("%d publishes failed, the first: %s", len(p.failures), p.failures[0])
	}
	await.True(t, "every accepted notification has arrived", func() bool {
		return !slices.ContainsFunc(p.accepted, func(n int) bool { return f.visitors[n%len(f.visitors)].count(n) == 0 })
	})
	f.leave()
	var away []time.Duration
	for _, v := range f.visitors {
		for n, times := range v.heard {
			if times > 1 {
				t.Errorf("%s heard notification %d %d times", v.user, n, times)
			}
		}
		if v.reordered > 0 {
			t.Errorf("%s heard %d notifications after a newer one", v.user, v.reordered)
		}
		away = append(away, v.away...)
	}
	slices.Sort(away)
	t.Logf("%d publishes accepted, %d failed; clients were away for %.2f s (median), %.2f s (99th percentile)",
		len(p.accepted), len(p.failures), away[len(away)/2].Seconds(), away[len(away)*99/100].Seconds())
}

// TestClientsOfAKilledGatewayReturn kills one of three gateways. With -rolling.long it prints how
// long its clients were disconnected.
func TestClientsOfAKilledGatewayReturn(t *testing.T) {
	parallelUnlessLong(t)
	for _, tickets := range []bool{true, false} {
		t.Run(fmt.Sprintf("tickets %t", tickets), func(t *testing.T) {
			parallelUnlessLong(t)
			f := newFleet(t, sizeOfFleet(), 0, tickets)
			commands := f.countCommands(t)
			killed := time.Now()
			f.gateways[0].Kill()
			await.True(t, "the clients are back", func() bool {
				return len(f.returned(killed)) > 0 && connected(f.visitors) == len(f.visitors)
			})
			peak := commands()
			after := f.returned(killed)
			t.Logf("%d clients returned, 99 %% of them within %.2f s; Redis served at most %d commands in 100 ms",
				len(after), after[len(after)*99/100].Seconds(), peak)
		})
	}
}

// countCommands counts the commands of Redis until the returned function is called, which returns
// the most within 100 ms.
func (f *fleet) countCommands(t *testing.T) (most func() int) {
	t.Helper()
	rdb := f.redis.Client()
	ctx, cancel := context.WithCancel(t.Context())
	peak := make(chan int, 1)
	go func() {
		ticks := time.NewTicker(100 * time.Millisecond)
		defer ticks.Stop()
		before, highest := 0, 0
		for {
			text, err := rdb.InfoMap(ctx, "stats").Result()
			if err != nil {
				peak <- highest
				return
			}
			var n int
			_, _ = fmt.Sscan(text["Stats"]["total_commands_processed"], &n)
			if before > 0 {
				highest = max(highest, n-before)
			}
			before = n
			select {
			case <-ctx.Done():
				peak <- highest
				return
			case <-ticks.C:
			}
		}
	}()
	return func() int { cancel(); return <-peak }
}
