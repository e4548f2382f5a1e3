// Package live plays seeded scenarios of live resources against three gateway processes, and judges what pages receive by
// the promises of the manual. It knows the gateway only through HTTP, streams and Redis's connections.
//
// A scenario (scenario_test.go) is a series of rounds. Each round mixes updates, appends, grants, denials and watches
// with one fault. Then the fault ends, and every page of a user or a visitor must reach the right state without the help
// of a further update. A seed fixes the choice of steps, but not their timing, so a failure may take several runs to
// repeat.
//
//	go test ./tests/live -live.seeds=100 -run 'Seeds/seed_17_'
package live

import (
	"flag"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/semaphore"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

var (
	seeds = flag.Int("live.seeds", len(setups), "play the seeds from 1 to this one")
	mixed = flag.Bool("live.mixed", false, "in every other round of setups, the first node runs the last release until it is killed")

	// On a Cluster, a node notices a lost message by itself within 90 seconds, so a long timeout would hide it.
	timeout = flag.Duration("live.timeout", 20*time.Second, "how long pages may take to reach the right state")
)

func TestMain(m *testing.M) { gatewaytest.Main(m) }

type setup struct{ redis, routing string }

// The seeds take turns with these.
var setups = []setup{
	{"server", "pattern"}, {"server", "user"}, {"server", "auto"},
	{"sentinel", "user"}, {"cluster", "pattern"}, {"cluster", "user"},
}

func TestSeeds(t *testing.T) {
	gatewaytest.Build(t)

	// A scenario mostly waits, so more of them run at once than t.Parallel would allow.
	slots := semaphore.NewWeighted(int64(len(setups)))

	var playing sync.WaitGroup
	defer playing.Wait()

	for seed := 1; seed <= *seeds; seed++ {
		err := slots.Acquire(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}

		chosen := setups[(seed-1)%len(setups)]
		name := fmt.Sprintf("seed %d %s %s", seed, chosen.redis, chosen.routing)
		withRelease := *mixed && (seed-1)/len(setups)%2 == 1

		playing.Go(func() {
			defer slots.Release(1)

			t.Run(name, func(t *testing.T) { newScenario(deploy(t, chosen, withRelease), seed).play() })
		})
	}
}

const nodeCount = 3

// deployment is the gateway's nodes and their Redis, with a proxy in front of each primary.
type deployment struct {
	t         *testing.T
	primaries []*redistest.Server
	network   *network
	settings  []string
	redisURL  string

	nodes [nodeCount]atomic.Pointer[gatewaytest.Gateway]
	old   *gatewaytest.Gateway // the node of the last release, if there is one
}

func deploy(t *testing.T, chosen setup, withRelease bool) *deployment {
	d := &deployment{t: t, network: newNetwork(t)}
	d.settings = []string{"HERALD_ROUTING=" + chosen.routing, "HERALD_LIVE_LIMIT=off"}

	var users []string
	for node := range nodeCount {
		users = append(users, "--user", redisUser(node), "on", ">secret", "~*", "&*", "+@all")
	}

	switch chosen.redis {
	case "server":
		server := redistest.StartAlone(t, users...)
		d.primaries = []*redistest.Server{server}
		d.redisURL = "redis://" + d.network.proxy(server.Addr)
	case "sentinel":
		d.startSentinels(users)
	case "cluster":
		d.startCluster(users)
	}

	if withRelease {
		d.old = gatewaytest.Launch(t, gatewaytest.LastRelease(t).Build(t, "cmd/gateway"), d.settingsOf(0)...)
		d.old.AwaitReady()
		d.nodes[0].Store(d.old)
	}

	for node := range nodeCount {
		if d.node(node) == nil {
			d.startNode(node)
		}
	}

	return d
}

func (d *deployment) startSentinels(args []string) {
	sentinels := redistest.StartSentinels(d.t, 1, args...)
	d.primaries = []*redistest.Server{sentinels.Primary}
	d.redisURL = sentinels.URL()

	// All forget the primary first, or they would tell each other its own address again.
	for _, sentinel := range sentinels.Watchers {
		d.command(sentinel, "SENTINEL", "REMOVE", redistest.SentinelMaster)
	}

	host, port, _ := net.SplitHostPort(d.network.proxy(sentinels.Primary.Addr))
	for _, sentinel := range sentinels.Watchers {
		d.command(sentinel, "SENTINEL", "MONITOR", redistest.SentinelMaster, host, port, 2)
	}
}

func (d *deployment) startCluster(args []string) {
	d.primaries = redistest.StartCluster(d.t, 3, false, args...).Primaries

	var proxies []string
	for _, primary := range d.primaries {
		address := d.network.proxy(primary.Addr)
		proxies = append(proxies, address)

		_, port, _ := net.SplitHostPort(address)
		d.command(primary, "CONFIG", "SET", "cluster-announce-port", port)
	}

	for _, primary := range d.primaries {
		client := primary.Client()

		for _, address := range proxies {
			_, port, _ := net.SplitHostPort(address)

			await.True(d.t, "the Cluster to name its proxies", func() bool {
				return strings.Contains(client.ClusterNodes(d.t.Context()).Val(), ":"+port+"@")
			})
		}
	}

	d.redisURL = "redis+cluster://" + strings.Join(proxies, ",")
}

func (d *deployment) command(server *redistest.Server, args ...any) {
	d.t.Helper()

	err := server.Client().Do(d.t.Context(), args...).Err()
	if err != nil {
		d.t.Fatalf("%v: %v", args, err)
	}
}

// redisUser is the name by which the proxies recognize a node's connections.
func redisUser(node int) string { return fmt.Sprint("live-node-", node) }

func (d *deployment) settingsOf(node int) []string {
	address := strings.Replace(d.redisURL, "://", "://"+redisUser(node)+":secret@", 1)

	return gatewaytest.Settings(address, d.settings...)
}

func (d *deployment) startNode(node int) {
	settings := append(d.settingsOf(node), "HERALD_LIVE_PUBLIC=lot:*,status") // the last release would reject it

	d.nodes[node].Store(gatewaytest.Start(d.t, settings...))
}

// isOld reports whether a node runs the last release, which knows no appends, visitors or noWorkspace, and takes a
// missing viewers for false.
func (d *deployment) isOld(node int) bool { return d.node(node) == d.old }

func (d *deployment) node(node int) *gatewaytest.Gateway { return d.nodes[node].Load() }
