package deploy

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

var rebalanceLong = flag.Bool("rebalance.long", false, "every balancer, 1,200 clients, and a bystander of the last release")

// balancer starts a proxy in front of gateways, of which the last does not run yet, and returns its address.
type balancer func(t *testing.T, gateways []string) string

// haproxyWith runs haproxy.cfg with other lines for its algorithm.
func haproxyWith(algorithm string) balancer {
	return func(t *testing.T, gateways []string) string {
		var servers string
		for i, addr := range gateways {
			servers += fmt.Sprintf("server g%d %s cookie g%[1]d\n", i, addr)
		}

		addr := redistest.FreeAddr(t)
		file := shipped(t, "haproxy.cfg", []substitution{
			{"log /dev/log local0", "", 1},
			{"bind :80 ", "bind " + addr + " ", 1},
			{"balance leastconn", algorithm + "\ntimeout check 1m", 1},
			{"server gateway1 127.0.0.1:3000\n", servers, 1},
		})
		runServer(t, exec.Command(redistest.Require(t, "haproxy"), "-db", "-f", file), addr)

		return addr
	}
}

// nginxWith runs nginx.conf with another line for its algorithm.
func nginxWith(algorithm string) balancer {
	return func(t *testing.T, gateways []string) string {
		return launchNginx(t, "nginx", func(n *nginx, dir string) string {
			return substitute(t, n.confFor(t, dir, gateways), []substitution{{"least_conn;", algorithm, 2}})
		}).Addr
	}
}

// growingFleet is a fleet that has got a fourth gateway under traffic.
type growingFleet struct {
	*fleet
	nodes    []*gatewaytest.Gateway
	grown    time.Time
	webhooks record[webhookEvent]
	finish   func() // ends the traffic, and checks what the clients and the backend have noticed
}

type webhookEvent struct {
	Type string
	Data struct{ UserID string }
}

// grow connects clients to three gateways, every third with server-sent events, and then starts the fourth.
func grow(t *testing.T, start balancer, sticky bool) *growingFleet {
	t.Helper()

	size := fleetSize{visitors: 240, rate: 30, probe: time.Second}
	if *rebalanceLong {
		size = fleetSize{visitors: 1200, rate: 100, probe: time.Second}
	}
	f := &growingFleet{fleet: &fleet{fleetSize: size, redis: redistest.Start(t)}}

	receiver := backend(t, func(_ http.ResponseWriter, r *http.Request) {
		var e webhookEvent
		_ = json.NewDecoder(r.Body).Decode(&e) // without a type it fails the wait for user.online
		f.webhooks.add(e)
	})
	env := patientSettings(f.redis.URL(), "HERALD_TRUSTED_PROXIES=127.0.0.1", "HERALD_WEBHOOK_URL=http://"+receiver,
		"HERALD_WEBHOOK_SECRET=whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u", "HERALD_WEBHOOK_EVENTS=user.online,user.offline")
	f.env = slices.Concat(env, []string{"HERALD_REBALANCE=on"})

	// A bystander shares Redis, but has neither the setting nor clients. It must not count.
	program := gatewaytest.Build(t)
	if *rebalanceLong {
		program = gatewaytest.LastRelease(t).Build(t, "./cmd/gateway")
	}
	gatewaytest.Launch(t, program, env...).AwaitReady()

	var addrs []string
	for i := range f.gateways {
		f.gateways[i] = gatewaytest.Start(t, f.env...)
		addrs = append(addrs, f.gateways[i].Addr())
	}
	fourth := redistest.FreeAddr(t)

	f.visit(t, start(t, append(addrs, fourth)), func(i int, v *visitor) {
		v.tickets = true
		v.events = i/3%3 == 0
		if sticky {
			v.affinity = fmt.Sprintf("; node=g%d", i%3)
		}
	})
	await.True(t, "all users are reported online", func() bool { return len(f.reported("user.online")) == size.visitors })

	p := newPublisher(f.fleet)
	ctx, cancel := context.WithCancel(t.Context())
	var publishing sync.WaitGroup
	publishing.Go(func() { p.run(ctx, f.rate, f.probe) })
	t.Cleanup(publishing.Wait)

	f.finish = func() {
		cancel()
		publishing.Wait()

		offline := f.reported("user.offline")
		f.check(t, p)

		for _, v := range f.visitors {
			late := slices.ContainsFunc(v.away, func(d time.Duration) bool { return d > 4*time.Second })
			if offline[v.user] && !late {
				t.Errorf("%s was reported offline, but was away for %v", v.user, v.away)
			}
		}
		t.Logf("%d users were reported offline", len(offline))
	}

	f.nodes = append(f.gateways[:], gatewaytest.Start(t, append(f.env, "HERALD_LISTEN="+fourth)...))
	f.grown = time.Now()

	return f
}

// reported returns the users for whom a webhook of that type has arrived.
func (f *growingFleet) reported(event string) map[string]bool {
	users := map[string]bool{}
	for _, e := range f.webhooks.all() {
		if e.Type == event {
			users[e.Data.UserID] = true
		}
	}

	return users
}

// metric returns each node's value, and their sum.
func (f *growingFleet) metric(name string) (values []float64, sum float64) {
	for _, g := range f.nodes {
		value := g.Metric(name)
		values = append(values, value)
		sum += value
	}

	return values, sum
}

// even is the promise of HERALD_REBALANCE.
func (f *growingFleet) even() bool {
	counts, _ := f.metric("herald_connections")
	mean := float64(len(f.visitors)) / float64(len(counts))

	return !slices.ContainsFunc(counts, func(n float64) bool { return math.Abs(n-mean) > max(mean/5, 25) })
}

// allLogged reports whether each of the first three nodes has logged a text.
func (f *growingFleet) allLogged(text string) bool {
	return !slices.ContainsFunc(f.gateways[:], func(g *gatewaytest.Gateway) bool { return !strings.Contains(g.Log(), text) })
}

func TestNewNodeTakesItsShare(t *testing.T) {
	balancers := map[string]balancer{"nginx, least connections": nginxWith("least_conn;")}
	if *rebalanceLong {
		balancers["nginx, round robin"] = nginxWith("")
		balancers["HAProxy, least connections"] = haproxyWith("balance leastconn")
		balancers["HAProxy, round robin"] = haproxyWith("balance roundrobin")
	} else {
		t.Parallel()
	}

	for name, start := range balancers {
		t.Run(name, func(t *testing.T) {
			f := grow(t, start, false)

			await.True(t, "the nodes are even", f.even)
			t.Logf("even after %.0f s and %d reconnects", time.Since(f.grown).Seconds(), len(f.returned(f.grown)))

			await.True(t, "rebalancing has ended", func() bool { return f.allLogged("rebalancing has ended") })
			await.True(t, "the metric counts each reconnect", func() bool {
				_, moved := f.metric("herald_rebalance_moved_total")
				return connected(f.visitors) == len(f.visitors) && int(moved) >= len(f.returned(f.grown))
			})

			counts, _ := f.metric("herald_connections")
			returned := f.returned(f.grown)
			t.Logf("%v connections after %d reconnects, the last after %.0f s", counts, len(returned), returned[len(returned)-1].Seconds())

			if !f.even() || len(returned) > 2*len(f.visitors) {
				t.Error("the nodes have moved too many clients")
			}
			f.finish()
		})
	}
}

func TestRebalancingBacksOffBehindAStickyBalancer(t *testing.T) {
	if !*rebalanceLong {
		t.Parallel()
	}
	f := grow(t, haproxyWith("balance leastconn\ncookie node"), true)

	await.True(t, "the full nodes back off", func() bool { return f.allLogged("rebalancing backs off") })

	returned := f.returned(f.grown)
	t.Logf("backed off after %.0f s and %d reconnects, the last after %.0f s",
		time.Since(f.grown).Seconds(), len(returned), returned[len(returned)-1].Seconds())
	if len(returned) > len(f.visitors)/2 {
		t.Error("the nodes have moved too many clients")
	}

	if stalled, _ := f.metric("herald_rebalance_stalled"); !slices.Equal(stalled, []float64{1, 1, 1, 0}) {
		t.Errorf("herald_rebalance_stalled is %v", stalled)
	}
	await.True(t, "the doctor gives advice", func() bool {
		doctor := exec.Command(gatewaytest.Build(t), "doctor")
		doctor.Env = f.env
		output, _ := doctor.CombinedOutput() // its exit code is about Redis too

		return strings.Contains(string(output), "affinity")
	})

	if *rebalanceLong { // the advice helps, after a backoff of a minute
		for _, v := range f.visitors {
			v.mu.Lock()
			v.affinity = ""
			v.mu.Unlock()
		}

		await.True(t, "the nodes are even, and none is stalled", func() bool {
			_, stalled := f.metric("herald_rebalance_stalled")
			return f.even() && stalled == 0
		})
		t.Logf("without affinity, closing resumed after %.0f s, and the nodes were even after %.0f s",
			f.returned(f.grown)[len(returned)].Seconds(), time.Since(f.grown).Seconds())
	}

	f.finish()
}
