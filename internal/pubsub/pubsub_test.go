package pubsub

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"go.uber.org/goleak"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(redistest.Settled(m)) }

// patience is what tests allow a busy machine.
const patience = 2 * time.Minute

// The names without a prefix, on database 0.
var (
	plainNames     = NamesOf(redisx.Keyspace{})
	channelPattern = plainNames.pattern
)

func channel(userID string) string { return (&Bus{names: plainNames}).channel(userID) }

// client returns a client as the gateway configures it.
func client(t testing.TB, addr string) *redis.Client {
	rdb := redis.NewClient(redisx.Configure(&redis.Options{
		Addr: addr, DialTimeout: patience, ReadTimeout: patience, WriteTimeout: patience, PoolTimeout: patience,
	}, 0))
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

func newBus(rdb redis.UniversalClient, o Options) *Bus {
	return New(rdb, redisx.NewShards(rdb, func(server redisx.Commands) *Server {
		return NewServer(server, redisx.NewClock(), &redisx.Silence{})
	}), o)
}

// calm are options under which nothing times out, and no subscription is renewed by itself.
func calm(routing Routing) Options {
	return Options{Budget: patience, CanaryEvery: patience, Linger: patience, Routing: routing}
}

// listen runs Listen until stop is called or the test ends.
func listen(t *testing.T, b *Bus, sub *Subscriber, h Handlers) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var listening sync.WaitGroup
	listening.Go(func() { b.Listen(ctx, sub, h) })
	stop = func() { cancel(); listening.Wait() }
	t.Cleanup(stop)
	return stop
}

// node is a Bus that listens, with what its handlers have got.
type node struct {
	*Bus
	here       *local
	messages   chan addressed
	subscribed chan struct{}
	missed     chan string  // users to repair
	repaired   atomic.Int64 // ns since Bus.start of the last repair of all users
}

type addressed struct {
	user string
	notify.Frame
}

// startNode makes b listen at addr, with sockets of these users.
func startNode(t *testing.T, b *Bus, addr string, users ...string) *node {
	const room = 10_000
	n := &node{
		Bus: b, here: sockets(users...),
		messages: make(chan addressed, room), subscribed: make(chan struct{}, room), missed: make(chan string, room),
	}
	listen(t, b, NewSubscriber(client(t, addr).Options()), Handlers{
		Users: n.here,
		Deliver: func(user string, m notify.Frame) {
			m.JSON = strings.Clone(m.JSON)
			offer(n.messages, addressed{strings.Clone(user), m})
		},
		Subscribed: func() { n.repaired.Store(int64(b.now())); offer(n.subscribed, struct{}{}) },
		Missed: func(users []string) {
			if users == nil {
				n.repaired.Store(int64(b.now()))
			}
			for _, user := range users {
				offer(n.missed, user)
			}
		},
	})
	return n
}

// offer drops v if c is full, because a handler must not block.
func offer[T any](c chan T, v T) {
	select {
	case c <- v:
	default:
	}
}

// next returns the next value of c.
func next[T any](t *testing.T, c <-chan T) (v T) {
	t.Helper()
	select {
	case v = <-c:
	case <-time.After(patience):
		t.Fatalf("no %T has arrived", v)
	}
	return v
}

// joinServer starts a node on a single server and waits for its subscription.
func joinServer(t *testing.T, s *redistest.Server, o Options, users ...string) *node {
	t.Helper()
	n := startNode(t, newBus(client(t, s.Addr), o), s.Addr, users...)
	next(t, n.subscribed)
	return n
}

func clusterBus(t *testing.T, c *redistest.Cluster, o Options) *Bus {
	rdb := redisx.NewCluster(&redis.ClusterOptions{Addrs: c.Addrs()}, patience)
	t.Cleanup(func() { _ = rdb.Close() })
	return newBus(rdb, o)
}

// joinCluster starts a node with the ordinary channels at the first primary, and waits until it hears.
func joinCluster(t *testing.T, c *redistest.Cluster, o Options, users ...string) *node {
	t.Helper()
	n := startNode(t, clusterBus(t, c, o), c.Primaries[0].Addr, users...)
	n.awaitHears(t, true)
	return n
}

func (n *node) awaitHears(t *testing.T, want bool) {
	t.Helper()
	await.True(t, fmt.Sprint("Hears is ", want), func() bool { return n.Hears() == want })
}

// join is a user's first socket.
func (n *node) join(t *testing.T, user string) {
	t.Helper()
	n.here.join(user)
	if err := n.Follow(t.Context(), user); err != nil {
		t.Error(err)
	}
}

// admit is join under a short Options.Budget, which a busy machine may exceed.
func (n *node) admit(t *testing.T, user string) {
	t.Helper()
	n.here.join(user)
	await.True(t, user+" is followed", func() bool { return n.Follow(t.Context(), user) == nil })
}

// reaches checks that a message for the user arrives.
func (n *node) reaches(t *testing.T, user string) {
	t.Helper()
	if err := n.rdb.Publish(t.Context(), channel(user), "1").Err(); err != nil {
		t.Fatal(err)
	}
	if m := next(t, n.messages); m.user != user {
		t.Errorf("heard %+v, want user %s", m, user)
	}
}

// cut closes all subscriptions at a server.
func cut(t *testing.T, s *redistest.Server) {
	t.Helper()
	if err := s.Client().ClientKillByFilter(t.Context(), "TYPE", "pubsub").Err(); err != nil {
		t.Fatal(err)
	}
}

// local is the users with sockets on a node, as a hub has them.
type local struct {
	mu    sync.Mutex
	users map[string]int // guarded by mu: sockets
}

func sockets(ids ...string) *local {
	l := &local{users: map[string]int{}}
	for _, id := range ids {
		l.join(id)
	}
	return l
}

func (l *local) join(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.users[id]++
}

func (l *local) leave(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.users[id]--; l.users[id] == 0 {
		delete(l.users, id)
	}
}

func (l *local) ids() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Sorted(maps.Keys(l.users))
}

func (l *local) UserIDs(f func(string) bool) {
	for _, id := range l.ids() {
		if !f(id) {
			return
		}
	}
}

func (l *local) Connections(id string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.users[id]
}
