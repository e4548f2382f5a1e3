package redistest

import (
	"cmp"
	"context"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"

	"herald/internal/redis/clusterslots"
	"herald/internal/testing/await"
)

// Cluster is a Redis Cluster of processes on free loopback ports.
type Cluster struct {
	Primaries []*Server // in the order of their slots
	Replicas  []*Server // one for each primary, in the same order; empty without replicas
}

const slots = 16384

// StartCluster starts a Redis Cluster with this many primaries, each with a replica if
// replicas is set, and waits until every process sees all slots served. A primary that is
// down is replaced after about a second, if it has a replica. Slots without a primary fail alone,
// while more than half of the primaries are up.
func StartCluster(t testing.TB, primaries int, replicas bool, args ...string) *Cluster {
	t.Helper()
	return startCluster(t, nil, primaries, replicas, args)
}

func startCluster(t testing.TB, env []string, primaries int, replicas bool, args []string) *Cluster {
	t.Helper()
	c := &Cluster{}
	args = append([]string{
		"--cluster-enabled", "yes", "--cluster-node-timeout", "1000", "--cluster-require-full-coverage", "no",
		"--cluster-replica-validity-factor", "0", "--repl-diskless-sync-delay", "0",
	}, args...)
	member := func() *Server {
		return start(t, env, append([]string{"--cluster-port", strconv.Itoa(FreePort(t))}, args...))
	}
	for range primaries {
		c.Primaries = append(c.Primaries, member())
	}
	if replicas {
		for range primaries {
			c.Replicas = append(c.Replicas, member())
		}
	}
	c.join(t)
	if !replicas { // nothing replaces a primary, and one that a busy machine delays must not stop the cluster
		for _, s := range c.Primaries {
			do(t, s.Client(), "config", "set", "cluster-node-timeout", 30000)
		}
	}
	return c
}

// join gives each primary its slots, and introduces the processes to each other.
func (c *Cluster) join(t testing.TB) {
	t.Helper()
	first := c.Primaries[0].Client()
	all := append(append([]*Server{}, c.Primaries...), c.Replicas...)
	var clients []*redis.Client
	for i, s := range all {
		rdb := s.Client()
		clients = append(clients, rdb)
		do(t, rdb, "cluster", "set-config-epoch", i+1)
		if n := len(c.Primaries); i < n {
			do(t, rdb, "cluster", "addslotsrange", i*slots/n, (i+1)*slots/n-1)
		}
	}
	// Redis forgets a handshake that takes longer than cluster-node-timeout, so it may take several.
	await.True(t, "the processes know each other", func() bool {
		for _, s := range all[1:] {
			host, port, _ := net.SplitHostPort(s.Addr)
			bus, err := s.Client().ConfigGet(context.Background(), "cluster-port").Result()
			if err != nil {
				t.Fatal(err)
			}
			do(t, first, "cluster", "meet", host, port, bus["cluster-port"])
		}
		return await.Within(5*time.Second, func() bool {
			return !slices.ContainsFunc(clients, func(rdb *redis.Client) bool {
				nodes := rdb.ClusterNodes(context.Background()).Val()
				return strings.Count(nodes, "\n") != len(all) || strings.Contains(nodes, "handshake")
			})
		})
	})
	for _, s := range all {
		s.await(t, "cluster info", "cluster_state:ok", "cluster_slots_ok:"+strconv.Itoa(slots))
	}
	for i, s := range c.Replicas {
		id := do(t, c.Primaries[i].Client(), "cluster", "myid")
		eventually(t, "a replica knows its primary", func(ctx context.Context) bool {
			return s.Client().Do(ctx, "cluster", "replicate", id).Err() == nil
		})
	}
	for _, s := range c.Replicas {
		s.await(t, "info replication", "role:slave", "master_link_status:up")
	}
	for _, s := range c.Primaries[:len(c.Replicas)] {
		s.awaitReplicas(t, 1)
	}
	for i := range c.Replicas { // a client that asks any process learns of the replicas
		for _, s := range all {
			s.await(t, "cluster nodes", strings.TrimPrefix(c.Replicas[i].Addr, "127.0.0.1"))
		}
	}
}

// URL returns the cluster's address in the form of REDIS_URL.
func (c *Cluster) URL() string { return "redis+cluster://" + strings.Join(c.Addrs(), ",") }

// Addrs returns the addresses of the primaries.
func (c *Cluster) Addrs() []string {
	var list []string
	for _, s := range c.Primaries {
		list = append(list, s.Addr)
	}
	return list
}

// Client returns a client that never retries, closed with the test.
func (c *Cluster) Client() *redis.ClusterClient {
	rdb := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: c.Addrs(), MaxRetries: -1, MaxRedirects: 3, ContextTimeoutEnabled: true, Protocol: 2,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	})
	clusterslots.Use(rdb)
	c.Primaries[0].t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// Owner returns the primary whose slots, as the cluster was started, have the key.
func (c *Cluster) Owner(key string) *Server {
	slot := do(c.Primaries[0].t, c.Primaries[0].Client(), "cluster", "keyslot", key).(int64)
	n := len(c.Primaries)
	for i := range c.Primaries {
		if int(slot) < (i+1)*slots/n {
			return c.Primaries[i]
		}
	}
	panic("no such slot")
}

// Sentinels is a primary with replicas that Sentinel processes watch. If the primary is
// down for a second, they promote a replica.
type Sentinels struct {
	Primary  *Server // the first one; Current tells the present one
	Replicas []*Server
	Watchers []*Server // the Sentinel processes

	announced map[*Server]string // the addresses under which the Sentinels know servers, if those differ
}

// SentinelMaster is the name under which the Sentinels know the primary.
const SentinelMaster = "herald"

// StartReplicated starts a primary with replicas, and waits until WAIT counts them. args are of all.
func StartReplicated(t testing.TB, replicas int, args ...string) (primary *Server, list []*Server) {
	t.Helper()
	args = append([]string{"--repl-diskless-sync-delay", "0"}, args...)
	primary = start(t, nil, args)
	host, port, _ := net.SplitHostPort(primary.Addr)
	for range replicas {
		s := start(t, nil, args)
		do(t, s.Client(), "replicaof", host, port)
		do(t, s.Client(), "config", "rewrite") // it stays a replica across restarts, until a Sentinel says otherwise
		list = append(list, s)
	}
	primary.awaitReplicas(t, replicas)
	return primary, list
}

// StartSentinels starts a primary, replicas and three Sentinels, and waits until all know
// each other. args are of the data servers.
func StartSentinels(t testing.TB, replicas int, args ...string) *Sentinels {
	t.Helper()
	skipOnKvrocks(t, "Sentinel mode")
	c := &Sentinels{}
	c.Primary, c.Replicas = StartReplicated(t, replicas, args...)
	host, port, _ := net.SplitHostPort(c.Primary.Addr)
	c.watch(t, host, port)
	return c
}

// watch starts the Sentinels for the primary at an address.
func (c *Sentinels) watch(t testing.TB, host, port string) {
	t.Helper()
	for range 3 {
		c.Watchers = append(c.Watchers, startSentinel(t, host, port))
	}
	for _, w := range c.Watchers {
		w.await(t, "info sentinel", "slaves="+strconv.Itoa(len(c.Replicas)), "sentinels=3")
	}
}

// startSentinel starts a Sentinel that needs another one to agree that the primary is down.
func startSentinel(t testing.TB, host, port string) *Server {
	t.Helper()
	s := newServer(t)
	_, own, _ := net.SplitHostPort(s.Addr)
	file := filepath.Join(s.dir, "sentinel.conf") // Sentinel writes to it
	watch := "sentinel monitor " + SentinelMaster + " " + host + " " + port + " 2\n"
	for _, option := range []string{"down-after-milliseconds", "failover-timeout"} {
		watch += "sentinel " + option + " " + SentinelMaster + " 1000\n"
	}
	if err := os.WriteFile(file, []byte("port "+own+"\nbind 127.0.0.1\ndir "+s.dir+"\n"+watch), 0o600); err != nil {
		t.Fatal(err)
	}
	s.args = []string{file, "--sentinel"}
	s.Restart()
	return s
}

// Current returns the server that the Sentinels name as the primary.
func (c *Sentinels) Current(t testing.TB) *Server {
	t.Helper()
	addr := do(t, c.Watchers[0].Client(), "sentinel", "get-master-addr-by-name", SentinelMaster).([]any)
	for _, s := range append([]*Server{c.Primary}, c.Replicas...) {
		if cmp.Or(c.announced[s], s.Addr) == net.JoinHostPort(addr[0].(string), addr[1].(string)) {
			return s
		}
	}
	t.Fatalf("the Sentinels name %v, which is none of ours", addr)
	return nil
}

// URL returns the address of the Sentinels in the form of REDIS_URL.
func (c *Sentinels) URL() string {
	var list []string
	for _, w := range c.Watchers {
		list = append(list, w.Addr)
	}
	return "redis+sentinel://" + strings.Join(list, ",") + "/" + SentinelMaster
}

// await waits until an answer of the server contains all texts.
func (s *Server) await(t testing.TB, command string, texts ...string) {
	t.Helper()
	rdb := s.Client()
	var args []any
	for _, word := range strings.Fields(command) {
		args = append(args, word)
	}
	eventually(t, command+" has "+strings.Join(texts, " and "), func(ctx context.Context) bool {
		answer, err := rdb.Do(ctx, args...).Text()
		for _, text := range texts {
			if err != nil || !strings.Contains(answer, text) {
				return false
			}
		}
		return true
	})
}

// awaitReplicas waits until WAIT counts n replicas. A replica says that it is connected up to a
// second earlier. The server must have no data yet.
func (s *Server) awaitReplicas(t testing.TB, n int) {
	t.Helper()
	rdb := s.Client()
	eventually(t, "WAIT counts the replicas", func(ctx context.Context) bool {
		var count *redis.Cmd
		_, err := rdb.Pipelined(ctx, func(p redis.Pipeliner) error {
			p.FlushAll(ctx) // a write that needs no key
			count = p.Do(ctx, "WAIT", n, 1000)
			return nil
		})
		has, _ := count.Int()
		return err == nil && has >= n
	})
}

func eventually(t testing.TB, what string, holds func(context.Context) bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	await.True(t, what, func() bool { return holds(ctx) })
}

func do(t testing.TB, rdb *redis.Client, args ...any) any {
	t.Helper()
	v, err := rdb.Do(context.Background(), args...).Result()
	if err != nil {
		t.Fatalf("%v: %v", args, err)
	}
	return v
}
