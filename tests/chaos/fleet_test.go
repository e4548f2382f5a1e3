//go:build linux

package chaos

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/childtest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

var fleetFlag = flag.Int("chaos.fleet", 0, "connections of TestIntegrationFleetRestartsWithoutLoss on eight nodes, from 1,000 to 1,000,000 (default: 200 on two)")

const defaultPing = 25 * time.Second

// fleetSize is the load and the timing of a rolling restart.
type fleetSize struct {
	connections int
	nodes       int
	processes   int           // of clients, because each has a limit on open files
	publishes   float64       // per second, at most
	drain       time.Duration // HERALD_DRAIN
	steady      time.Duration // of traffic before the restarts, over which CPU is measured
	rebalance   time.Duration // longest wait for even connections afterwards
}

var smallFleet = fleetSize{connections: 200, nodes: 2, processes: 2, publishes: 100, drain: 500 * time.Millisecond, steady: time.Second}

func largeFleet(connections int) fleetSize {
	return fleetSize{
		connections: connections, nodes: 8, processes: 1 + connections/13_000, publishes: 500,
		drain: 20 * time.Second, steady: defaultPing, rebalance: 2 * time.Minute,
	}
}

// Each gateway is restarted in turn, while clients reconnect and backends publish.
func TestIntegrationFleetRestartsWithoutLoss(t *testing.T) {
	if config := os.Getenv(clientsVariable); config != "" {
		serveAsClients(t, config)
		return
	}

	z := smallFleet
	switch n := *fleetFlag; {
	case n == 0:
		t.Parallel()
	case n < 1000 || n > 1_000_000:
		t.Fatalf("-chaos.fleet must be from 1000 to 1000000, not %d", n)
	default:
		z = largeFleet(n)
	}

	f := startFleet(t, z)
	steady := f.measureFor(z.steady)
	f.restartEachNode()
	f.awaitEvenConnections()

	end := f.usage()
	result := f.finish()
	f.report(result, steady, end)

	if len(result.Violations) > 0 {
		t.Errorf("seed %d: violations: %v\n%s", seed, result.Violations, result.Examples)
	}
	if result.Reconnects < z.connections || result.Notifications == 0 {
		t.Errorf("%d reconnects of %d clients, and %d notifications: the run shows nothing", result.Reconnects, z.connections, result.Notifications)
	}
}

func TestIntegrationFleetCountsALoss(t *testing.T) {
	t.Parallel()

	f := startFleet(t, smallFleet)
	rdb := f.redis.Client()
	log := "user:{" + fleetUser(1, 0) + "}:log"
	await.True(t, "a user has two notifications", func() bool { return rdb.XLen(t.Context(), log).Val() >= 2 })

	if err := rdb.XTrimMaxLen(t.Context(), log, 1).Err(); err != nil {
		t.Fatal(err)
	}

	result := f.finish()
	if _, history, found := strings.Cut(result.Examples, "history: "); found {
		defer os.Remove(strings.TrimSpace(history))
	}

	if result.Violations[ruleLost] == 0 {
		t.Errorf("a notification was deleted, and the checker found %v", result.Violations)
	}
}

// fleet is some gateways on a Cluster of three shards, and the processes of their clients.
type fleet struct {
	t       *testing.T
	size    fleetSize
	program string
	redis   *redistest.Cluster
	addrs   []string
	nodes   []*gatewaytest.Gateway
	clients []clientProcess
	began   time.Time
}

type clientProcess struct {
	in  io.Writer
	out *bufio.Scanner
}

// startFleet returns when all clients are connected, and publishing has begun.
func startFleet(t *testing.T, z fleetSize) *fleet {
	redistest.Require(t, "redis-server")

	if perNode := z.connections / (z.nodes - 1); mostConnections(perNode) < perNode {
		t.Fatalf("a node needs %d connections, but the hard limit on open files allows %d", perNode, mostConnections(perNode))
	}

	f := &fleet{t: t, size: z, program: gatewaytest.Build(t), redis: redistest.StartCluster(t, 3, false), began: time.Now()}
	for i := range z.nodes {
		f.addrs = append(f.addrs, redistest.FreeAddr(t))
		f.nodes = append(f.nodes, f.startNode(i))
	}

	for i := range z.processes {
		f.startClients(i)
	}
	for _, p := range f.clients {
		f.expect(p, "connected")
	}
	f.logConnections("all are connected")

	return f
}

func (f *fleet) startNode(i int) *gatewaytest.Gateway {
	settings := gatewaytest.Settings(f.redis.URL(),
		"HERALD_LISTEN="+f.addrs[i], "HERALD_ROUTING=user", "HERALD_REBALANCE=on", "HERALD_DRAIN="+f.size.drain.String(),
		"HERALD_CONNECT_RATE") // the default

	g := gatewaytest.Launch(f.t, f.program, settings...)
	g.AwaitReady()

	return g
}

func (f *fleet) startClients(index int) {
	z := f.size
	config, err := json.Marshal(clientsConfig{
		Index:     index,
		Users:     z.connections*(index+1)/z.processes - z.connections*index/z.processes,
		Publishes: z.publishes / float64(z.processes),
		Nodes:     f.addrs,
		Shards:    f.redis.Addrs(),
	})
	if err != nil {
		f.t.Fatal(err)
	}

	cmd := exec.Command(os.Args[0], "-test.run=^TestIntegrationFleetRestartsWithoutLoss$", fmt.Sprint("-chaos.seed=", seed))
	cmd.Env = append(os.Environ(), clientsVariable+"="+string(config))

	in, out := childtest.Start(f.t, cmd)
	f.clients = append(f.clients, clientProcess{in, out})

	f.t.Cleanup(func() {
		if f.t.Failed() {
			_ = cmd.Process.Kill()
		}

		_ = in.Close()
		_ = cmd.Wait()
	})
}

// expect returns the rest of the process's line that begins with word.
func (f *fleet) expect(p clientProcess, word string) string {
	for p.out.Scan() {
		if rest, found := strings.CutPrefix(p.out.Text(), word+" "); found {
			return rest
		}

		f.t.Log(p.out.Text())
	}

	f.t.Fatalf("a client process ended before it printed %q: %v", word, p.out.Err())

	return ""
}

func (f *fleet) tellClients(command any) {
	for _, p := range f.clients {
		if _, err := fmt.Fprintln(p.in, command); err != nil {
			f.t.Fatal(err)
		}
	}
}

// restartEachNode goes on to the next node when nearly all clients are back.
func (f *fleet) restartEachNode() {
	for i, g := range f.nodes {
		f.tellClients(i)
		if code := g.Stop(); code != 0 {
			f.t.Errorf("node %d exited with %d:\n%s", i+1, code, g.Log())
		}

		f.nodes[i] = f.startNode(i)
		f.tellClients(-1)

		for deadline := time.Now().Add(startPatience); sum(f.connections()) < 0.98*float64(f.size.connections); time.Sleep(time.Second) {
			if time.Now().After(deadline) {
				f.t.Fatalf("the clients have not returned after the restart of node %d: %v", i+1, f.connections())
			}
		}

		f.logConnections(fmt.Sprintf("node %d is restarted", i+1))
	}
}

// awaitEvenConnections waits until all clients are back, and each node is within 20% of the mean. It gives up without
// failing, because an overloaded machine may take longer.
func (f *fleet) awaitEvenConnections() {
	mean := float64(f.size.connections) / float64(f.size.nodes)

	for deadline := time.Now().Add(f.size.rebalance); time.Now().Before(deadline); time.Sleep(time.Second) {
		counts := f.connections()
		if slices.Min(counts) >= 0.8*mean && slices.Max(counts) <= 1.2*mean && sum(counts) >= float64(f.size.connections) {
			f.logConnections("the nodes are even")
			return
		}
	}

	f.logConnections("stopped waiting for even nodes")
}

func (f *fleet) connections() (counts []float64) {
	for _, g := range f.nodes {
		counts = append(counts, g.Metric("herald_connections"))
	}

	return counts
}

func (f *fleet) logConnections(when string) {
	f.t.Logf("%3.0f s: %s: %v", time.Since(f.began).Seconds(), when, f.connections())
}

// finish stops publishing, and returns what the checkers found.
func (f *fleet) finish() tally {
	f.tellClients("finish")

	all := tally{Violations: map[rule]int{}}
	for _, p := range f.clients {
		var one tally
		if err := json.Unmarshal([]byte(f.expect(p, "tally")), &one); err != nil {
			f.t.Fatal(err)
		}

		all.add(one)
	}

	return all
}

func sum(values []float64) (total float64) {
	for _, v := range values {
		total += v
	}

	return total
}
