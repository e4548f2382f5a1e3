package pubsub_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/pubsub"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/brokertest"
	"herald/internal/testing/redistest"
)

// These tests need the scripts that announce. Those of the subscription alone are in package pubsub.

// quick are options under which a test need not wait for leases and canaries.
func quick(routing pubsub.Routing) broker.Options {
	return broker.Options{Budget: 5 * time.Second, CanaryEvery: 100 * time.Millisecond, Linger: 50 * time.Millisecond, Routing: routing}
}

// shardedNode is a node of a cluster in a test.
type shardedNode struct {
	*node
	here     *pubsub.Local
	messages chan brokertest.Addressed
	stop     func()
}

// joinCluster starts a node and waits until it hears.
func joinCluster(t *testing.T, c *redistest.Cluster, o broker.Options, users ...string) *shardedNode {
	t.Helper()
	n := &shardedNode{node: newNode(clusterClient(t, c), o), here: pubsub.Sockets(users...), messages: make(chan brokertest.Addressed, 1000)}
	h := pubsub.Handlers{Subscribed: func() {}, Missed: func([]string) {}, Users: n.here}
	h.Deliver = func(user string, m notify.Frame) {
		m.JSON = strings.Clone(m.JSON)
		n.messages <- brokertest.Addressed{User: strings.Clone(user), Frame: m}
	}
	sub := brokertest.Subscriber(t, c.Primaries[0].Addr)
	ctx, cancel := context.WithCancel(t.Context())
	var listening sync.WaitGroup
	listening.Go(func() { n.Listen(ctx, sub, h) })
	n.stop = func() { cancel(); listening.Wait() }
	t.Cleanup(n.stop)
	await.True(t, "the node hears", n.Hears)
	return n
}

// join is a user's first socket.
func (n *shardedNode) join(t *testing.T, user string) {
	t.Helper()
	n.here.Join(user)
	if err := n.Follow(t.Context(), user); err != nil {
		t.Error(err)
	}
}

// next returns what the node hears next.
func (n *shardedNode) next(t *testing.T) brokertest.Addressed {
	t.Helper()
	select {
	case m := <-n.messages:
		return m
	case <-time.After(patience):
		t.Fatal("it hears nothing")
		panic("not reached")
	}
}

// awaitLease waits until the node announces with SPUBLISH.
func (n *shardedNode) awaitLease(t *testing.T) {
	t.Helper()
	await.True(t, "a lease", func() bool { return n.SubscriptionStats().Sharded })
}

// Publishers use SPUBLISH while every node hears it, and PUBLISH from before a node is ready that
// does not. Each message comes once, whichever of them carries it.
func TestNodesOfBothKindsHearEverythingOnce(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, false)
	users := []string{"1", "2", "3", "auth0|4", "5"}
	a, b := joinCluster(t, cluster, quick(pubsub.RouteUser), users...), joinCluster(t, cluster, quick(pubsub.RouteUser), users...)
	nodes := []*shardedNode{a, b}
	for _, n := range nodes {
		for _, user := range users {
			if err := n.Follow(t.Context(), user); err != nil {
				t.Fatal(err)
			}
		}
	}
	check := func(what string, hearers int) {
		t.Helper()
		for i, user := range users {
			d := draft(user, strconv.Itoa(i))
			d.Ephemeral = i%2 == 1
			r := publish(t, nodes[i%2], d)[0]
			for _, n := range nodes {
				if m := n.next(t); m.User != user || m.ID != r.ID {
					t.Errorf("%s: heard %+v, want %+v for %s", what, m, r, user)
				}
			}
			if r.Nodes > hearers {
				t.Errorf("%s: announced to %d nodes", what, r.Nodes)
			}
			if r.ID != 0 {
				if _, err := nodes[i%2].readUpTo(t.Context(), user, "token", r.ID); err != nil {
					t.Fatal(err)
				}
				for _, n := range nodes {
					if m := n.next(t); m.User != user || m.Event != "read" {
						t.Errorf("%s: heard %+v, want a read frame for %s", what, m, user)
					}
				}
			}
			a.rdb.Publish(t.Context(), "user:"+user+":events", `"from another program"`)
			for _, n := range nodes {
				if m := n.next(t); m.User != user || !strings.Contains(m.JSON, "another program") {
					t.Errorf("%s: heard %+v, want what another program has published for %s", what, m, user)
				}
			}
		}
	}
	a.awaitLease(t)
	b.awaitLease(t)
	check("all hear SPUBLISH", 2)

	plain := joinCluster(t, cluster, quick(pubsub.RoutePattern), users...)
	if a.SubscriptionStats().Sharded || b.SubscriptionStats().Sharded {
		t.Error("a node that hears only PUBLISH is ready, and others still use SPUBLISH")
	}
	nodes = append(nodes, plain)
	check("one hears only PUBLISH", 3)

	plain.stop()
	nodes = nodes[:2]
	a.awaitLease(t)
	b.awaitLease(t)
	check("it has stopped", 2)
	for _, n := range append(nodes, plain) {
		if len(n.messages) > 0 {
			t.Errorf("heard %+v too", <-n.messages)
		}
	}
}

// A PUBLISH goes to all servers, over the cluster's bus.
func TestAMessageStaysInItsShard(t *testing.T) {
	t.Parallel()
	const messages = 500
	cluster := redistest.StartCluster(t, 3, false)
	o := quick(pubsub.RouteUser)
	o.Budget, o.CanaryEvery = patience, patience // and the lease lasts
	n := joinCluster(t, cluster, o)
	passedOn := func() (all int) {
		for _, s := range cluster.Primaries {
			for line := range strings.Lines(s.Client().ClusterInfo(t.Context()).Val()) {
				if count, ok := strings.CutPrefix(line, "cluster_stats_messages_publish_sent:"); ok {
					passed, err := strconv.Atoi(strings.TrimSpace(count))
					if err != nil {
						t.Fatal(err)
					}
					all += passed
				}
			}
		}
		return all
	}
	n.join(t, "1")
	n.awaitLease(t)
	before := passedOn()
	for range messages {
		publish(t, n, draft("1", `1`))
		n.next(t)
	}
	if passed := passedOn() - before; passed > messages/10 { // canaries are
		t.Errorf("%d of %d messages went to other servers", passed, messages)
	}
}

// While a node that holds a connection of the user is not subscribed at the user's server, because
// the slot has just come there or a connection was lost, all nodes get a PUBLISH.
func TestAnUnheardChannelIsNotUsed(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 2, false)
	o := quick(pubsub.RouteUser)
	o.Budget, o.CanaryEvery = patience, patience // and the lease lasts
	n := joinCluster(t, cluster, o)
	n.awaitLease(t)
	for i := range 10 {
		user := strconv.Itoa(i)
		n.here.Join(user)
		if err := n.FollowEach(t.Context(), []string{user}); err != nil { // not to the sharded channel
			t.Fatal(err)
		}
		d := draft(user, `"unheard"`)
		d.Ephemeral = true
		publish(t, n, d) // the user is not online
		lease := fmt.Sprint("1 ", time.Now().Add(time.Hour).UnixMilli())
		if err := n.rdb.HSet(t.Context(), redisx.UserKey(user, "presence"), "node", lease).Err(); err != nil {
			t.Fatal(err)
		}
		d.Message = []byte(`"heard"`)
		publish(t, n, d)
		if m := n.next(t); m.User != user || !strings.HasSuffix(m.JSON, `"heard"}`) {
			t.Errorf("heard %+v", m)
		}
	}
}

// A Redis without sharded pub/sub, such as 6.2, does what worked before.
func TestRedisWithoutShardedPubSub(t *testing.T) {
	t.Parallel()
	var without []string
	for _, command := range []string{"SSUBSCRIBE", "SUNSUBSCRIBE", "SPUBLISH"} {
		without = append(without, "--rename-command", command, "")
	}
	cluster := redistest.StartCluster(t, 2, false, without...)
	refusal := &logged{text: "sharded pub/sub"}
	o := quick(pubsub.RouteUser)
	o.Log = slog.New(slog.NewTextHandler(refusal, nil))
	n := joinCluster(t, cluster, o)
	await.True(t, "the log reports the refusal", refusal.seen.Load)
	await.True(t, "the node hears", n.Hears)
	n.join(t, "1")
	r := publish(t, n, draft("1", `1`))[0]
	if m := n.next(t); m.ID != r.ID {
		t.Errorf("heard %+v, want %+v", m, r)
	}
	if n.SubscriptionStats().Sharded {
		t.Error("it announces with SPUBLISH")
	}
}

// logged notices a log line that contains text.
type logged struct {
	text string
	seen atomic.Bool
}

func (l *logged) Write(p []byte) (int, error) {
	if strings.Contains(string(p), l.text) {
		l.seen.Store(true)
	}
	return len(p), nil
}

// counted counts what is read from connections.
type counted struct {
	net.Conn
	read *atomic.Int64
}

func (c counted) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.read.Add(int64(n))
	return n, err
}

// With RouteUser a message for a user elsewhere costs a node nothing, not even a byte.
func TestANodeReceivesOnlyWhatIsForItsUsers(t *testing.T) {
	t.Parallel()
	const nodes, users, messages = 4, 1000, 500
	addr := redistest.Start(t).Addr
	var read [nodes]atomic.Int64
	var ears [nodes]*brokertest.Ear
	var brokers [nodes]*node
	for n := range nodes {
		here := pubsub.Sockets()
		for i := range users {
			here.Join(fmt.Sprintf("%d-%d", n, i))
		}
		o := client(t, addr).Options()
		dial := redis.NewDialer(o)
		o.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
			c, err := dial(ctx, network, addr)
			return counted{c, &read[n]}, err
		}
		brokers[n] = newNode(client(t, addr), broker.Options{Budget: patience, CanaryEvery: patience, Routing: pubsub.RouteUser})
		ears[n] = brokertest.Listen(t, brokers[n].Bus, pubsub.NewSubscriber(o), here)
	}
	await.True(t, "each node has published the two canaries and the hint of its start", func() bool {
		stats := brokers[0].rdb.Info(t.Context(), "commandstats").Val()
		return strings.Contains(stats, fmt.Sprintf("cmdstat_publish:calls=%d,", 3*nodes))
	})
	for n, b := range brokers { // this arrives after them
		publish(t, b, draft(fmt.Sprintf("%d-0", n), `"first"`))
		<-ears[n].Messages
	}
	before := make([]int64, nodes)
	for n := range read {
		before[n] = read[n].Load()
	}
	for i := range messages {
		user := fmt.Sprintf("0-%d", i%users)
		if r := publish(t, brokers[1], draft(user, `"x"`))[0]; r.Nodes != 1 {
			t.Fatalf("announced to %d nodes", r.Nodes)
		}
		if i%10 == 0 {
			if _, err := brokers[1].readUpTo(t.Context(), user, "token", notify.MaxID); err != nil {
				t.Fatal(err)
			}
		}
	}
	for range messages + messages/10 {
		<-ears[0].Messages
	}
	for n := range read {
		if got := read[n].Load() - before[n]; (got != 0) != (n == 0) {
			t.Errorf("node %d received %d bytes", n, got)
		}
	}
}

// The canary tries the commands that the log needs.
func TestAMissingCommandOfTheLogIsATrouble(t *testing.T) {
	t.Parallel()
	addr := redistest.Start(t, "--rename-command", "XREVRANGE", "").Addr
	b := newNode(client(t, addr), broker.Options{Budget: patience, CanaryEvery: patience})
	listen(t, b, addr)
	if trouble := b.Trouble(); trouble == nil || !strings.Contains(trouble.Cause, "XREVRANGE") || b.Cause() != trouble.Cause {
		t.Errorf("trouble %+v, cause %q", trouble, b.Cause())
	}
}
