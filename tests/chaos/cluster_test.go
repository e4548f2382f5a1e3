package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/faultproxy"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// pingEvery is the gateways' ping interval. It bounds how soon a dead connection is
// noticed. A long soak has longer ones.
var pingEvery = 3 * time.Second

// With these settings Redis keeps every acknowledged write when its process is killed, since it
// writes its file before it responds. With fsync, a busy disk would add faults that no scenario
// has planned.
var durable = []string{"--appendonly", "yes", "--appendfsync", "no"}

// links are the proxies between one gateway and Redis, one for each of its servers.
type links []*faultproxy.Proxy

// servers are the processes of one Redis.
type servers interface {
	Addrs() []string
	URL() string
}

// connect returns the links of gateway i, and its REDIS_URL. They have the ports of the servers,
// on a loopback address of their own. Sentinels and clusters name the servers to their clients:
// the proxies put that address into their answers.
func connect(t testing.TB, r servers, i int) (url string, list links) {
	t.Helper()
	const real = "127.0.0.1"
	own := "127.0.0." + strconv.Itoa(2+i)
	for _, addr := range r.Addrs() {
		p := faultproxy.StartAt(t, strings.Replace(addr, real, own, 1), addr)
		p.Rename(real, own)
		list = append(list, p)
	}
	return strings.ReplaceAll(r.URL(), real, own), list
}

func (l links) each(do func(*faultproxy.Proxy)) {
	for _, p := range l {
		do(p)
	}
}

func (l links) delay(least, most time.Duration) {
	l.each(func(p *faultproxy.Proxy) { p.Delay(least, most) })
}

// cluster is one Redis and some gateways, each with proxies on either side:
//
//	clients → front → gateway → links → Redis
type cluster struct {
	t     testing.TB
	h     *history
	kind  redistest.Topology
	redis *redistest.Server
	admin redis.Cmdable // past the proxies
	keys  *keys
	nodes []*node
}

// node is one gateway. Its addresses outlive its process.
type node struct {
	c      *cluster
	index  int
	front  *faultproxy.Proxy
	direct string // host:port of the gateway; "" if it changes with each process
	links  links

	program string
	env     []string
	gateway atomic.Pointer[gatewaytest.Gateway]

	recorded atomic.Int64 // the last status of /health/ready in the history
}

func startCluster(t testing.TB, h *history, program string, nodes int, s scenario) *cluster {
	t.Helper()
	kind := cmp.Or(s.topology, redistest.Chosen())
	c := &cluster{t: t, h: h, kind: kind, redis: redistest.StartTopology(t, kind, s.redis...), keys: newKeys(t)}
	c.admin = c.redis.Client()
	settings := []string{
		"HERALD_PING=" + pingEvery.String(), "HERALD_DRAIN=1s", "HERALD_LOG_LENGTH=100000",
		gatewaytest.ProductTimeout,          // the faults are timed for it
		"HERALD_MAX_CONNECTIONS_PER_USER=0", // reset connections may still be counted
	}
	if kind != redistest.OneServer { // else a replica that takes over may lack what was acknowledged
		settings = append(settings, "HERALD_WAIT_REPLICAS=1")
	}
	for i := range nodes {
		url, list := connect(t, c.redis, i)
		list.delay(s.slow, s.slow)
		n := &node{c: c, index: i, program: program, links: list}
		n.env = slices.Concat(gatewaytest.Settings(url, settings...), c.keys.settings(), []string{"HERALD_ROUTING=" + []string{"pattern", "user"}[i%2]}, s.settings)
		if s.direct {
			n.listen(t)
		}
		g := gatewaytest.Launch(t, program, n.env...)
		n.gateway.Store(g)
		n.front = faultproxy.Start(t, g.Addr())
		c.nodes = append(c.nodes, n)
	}
	for _, n := range c.nodes {
		n.gateway.Load().AwaitReady()
	}
	return c
}

// listen gives all gateways of the node the same address.
func (n *node) listen(t testing.TB) {
	n.direct = redistest.FreeAddr(t)
	n.env = append(n.env, "HERALD_LISTEN="+n.direct)
}

// restart starts the node's gateway again. The previous process must have exited.
func (n *node) restart() {
	g := gatewaytest.Launch(n.c.t, n.program, n.env...)
	n.gateway.Store(g)
	n.front.SetTarget(g.Addr())
}

// fronts returns the addresses for publishers and clients.
func (c *cluster) fronts() (addrs []string) {
	for _, n := range c.nodes {
		addrs = append(addrs, n.front.Addr)
	}
	return addrs
}

// doors returns the addresses for clients: those of the gateways if these stay the same.
func (c *cluster) doors() (addrs []string) {
	for _, n := range c.nodes {
		addrs = append(addrs, cmp.Or(n.direct, n.front.Addr))
	}
	return addrs
}

// all returns the numbers of all nodes.
func (c *cluster) all() (indexes []int) {
	for i := range c.nodes {
		indexes = append(indexes, i)
	}
	return indexes
}

// links calls do for the Redis proxies of these nodes.
func (c *cluster) links(nodes []int, do func(*faultproxy.Proxy)) {
	for _, i := range nodes {
		c.nodes[i].links.each(do)
	}
}

// forEach sends a command for each user, in pipelines, and returns the commands in the order of the users.
func forEach[C redis.Cmder](c *cluster, users []string, command func(p redis.Pipeliner, prefix string) C) (list []C) {
	c.t.Helper()

	for some := range slices.Chunk(users, 500) {
		pipeline := c.admin.Pipeline()
		for _, user := range some {
			list = append(list, command(pipeline, "user:{"+user+"}:"))
		}

		_, _ = pipeline.Exec(context.Background()) // each command has its error
	}

	for _, cmd := range list {
		if err := cmd.Err(); err != nil && err != redis.Nil {
			c.t.Fatalf("%v: %v", cmd.Args(), err)
		}
	}

	return list
}

// newest returns each user's newest id in Redis; 0 if there is none.
func (c *cluster) newest(users []string) map[string]int64 {
	c.t.Helper()

	replies := forEach(c, users, func(p redis.Pipeliner, prefix string) *redis.StringCmd {
		return p.HGet(context.Background(), prefix+"state", "last")
	})

	newest := map[string]int64{}
	for i, user := range users {
		id, err := replies[i].Int64()
		if err != nil && err != redis.Nil {
			c.t.Fatalf("newest id of %s: %v", user, err)
		}

		newest[user] = id
	}

	return newest
}

// logs returns the entries of each user's log in Redis.
func (c *cluster) logs(users []string) (list []event) {
	c.t.Helper()

	replies := forEach(c, users, func(p redis.Pipeliner, prefix string) *redis.XMessageSliceCmd {
		return p.XRange(context.Background(), prefix+"log", "-", "+")
	})

	for i, user := range users {
		for _, e := range replies[i].Val() {
			list = append(list, logged(user, e))
		}
	}

	return list
}

func logged(user string, entry redis.XMessage) event {
	text, _ := entry.Values["f"].(string)
	number, _ := entry.Values["n"].(string)
	e := event{Kind: logEntry, User: user, Frame: text}
	var f frame
	if err := json.Unmarshal([]byte(text), &f); err != nil {
		e.Error = err.Error()
	}
	e.ID, e.Prev, e.TS, e.Message = f.ID, f.Prev, f.TS, string(f.Message)
	e.Count, _ = strconv.ParseInt(number, 10, 64)
	return e
}

// info returns a counter of Redis's INFO; "" if it is 0.
func (c *cluster) info(field string) string {
	c.t.Helper()
	text, err := c.admin.Info(context.Background(), "everything").Result()
	if err != nil {
		c.t.Fatalf("INFO: %v", err)
	}
	for line := range strings.Lines(text) {
		if name, value, _ := strings.Cut(strings.TrimSpace(line), ":"); name == field && value != "0" {
			return value
		}
	}
	return ""
}

// config sets a parameter of Redis and returns its previous value.
func (c *cluster) config(name, value string) (was string) {
	c.t.Helper()
	old, err := c.admin.ConfigGet(context.Background(), name).Result()
	if err != nil {
		c.t.Fatalf("CONFIG GET %s: %v", name, err)
	}
	if err := c.admin.ConfigSet(context.Background(), name, value).Err(); err != nil {
		c.t.Fatalf("CONFIG SET %s %s: %v", name, value, err)
	}
	return old[name]
}

// readinessEvery is the polling interval of /health/ready, and so the precision of the
// table's readiness columns.
const readinessEvery = 20 * time.Millisecond

// watchReadiness records each change of /health/ready until ctx ends.
func (n *node) watchReadiness(ctx context.Context) {
	client := http.Client{Transport: &http.Transport{}, Timeout: 10 * time.Second}
	defer client.CloseIdleConnections()
	for last := -1; ctx.Err() == nil; rest(ctx, readinessEvery) {
		status := readiness(ctx, &client, n.gateway.Load().URL)
		if status != last && ctx.Err() == nil {
			n.c.h.add(event{Kind: readinessMoved, Node: n.index, Status: status})
			last = status
			n.recorded.Store(int64(status))
		}
	}
}

// readiness returns the status of /health/ready; 0 if there is no answer.
func readiness(ctx context.Context, client *http.Client, url string) int {
	req, err := http.NewRequestWithContext(ctx, "GET", url+"/health/ready", nil)
	if err != nil {
		return 0
	}
	resp, err := client.Do(req)
	if err != nil {
		return 0
	}
	_, _ = io.Copy(io.Discard, resp.Body) // or the connection is not reused
	_ = resp.Body.Close()
	return resp.StatusCode
}
