package presence

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"go.uber.org/goleak"

	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// The parallel tests mostly wait for Redis, so more of them run at once than there are CPUs.
func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "8")
	goleak.VerifyTestMain(redistest.Settled(m))
}

// node is a Tracker with connections that the test sets.
type node struct {
	*Tracker
	place *place
	mu    sync.Mutex
	users map[string]int // guarded by mu
	stop  func()
}

func (n *node) Connections(userID string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.users[userID]
}

func (n *node) UserIDs(f func(string) bool) {
	n.mu.Lock()
	users := maps.Clone(n.users)
	n.mu.Unlock()
	for userID := range users {
		if !f(userID) {
			return
		}
	}
}

func (n *node) set(userID string, connections int) {
	n.mu.Lock()
	n.users[userID] = connections
	if connections == 0 {
		delete(n.users, userID)
	}
	n.mu.Unlock()
	n.Changed(userID)
}

// group is what the nodes of a test know of each other.
type group struct {
	mu    sync.Mutex
	names map[string]bool // guarded by mu: whether the node is dead
}

// place is a node's view of its group.
type place struct {
	*group
	name   string
	checks atomic.Int64 // calls of Leftovers: the tracker makes one in each check
}

func (p *place) Name() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.name
}

func (p *place) rename(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.names[p.name], p.names[name], p.name = true, false, name
}

func (p *place) Dead(name string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.names[name]
}

func (p *place) Leftovers() (dead []string) {
	p.checks.Add(1)
	p.mu.Lock()
	defer p.mu.Unlock()
	for name, isDead := range p.names {
		if isDead && name != p.name {
			dead = append(dead, name)
		}
	}
	return dead
}

func (p *place) Condemn(context.Context, string) error { return nil }

func (p *place) Forget(_ context.Context, name string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.names, name)
	return nil
}

func (p *place) All(context.Context) ([]string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Keys(p.names)), nil
}

func newGroup() *group { return &group{names: map[string]bool{}} }

// outage are the options of a node that waits for a stopped Redis. Other nodes have a budget that a
// busy machine keeps to.
var outage = Options{Budget: 400 * time.Millisecond}

// start runs a node. n.stop shuts it down cleanly.
func start(t *testing.T, rdb redis.UniversalClient, g *group, name string, o Options) *node {
	n := &node{users: map[string]int{}, place: &place{group: g}}
	g.mu.Lock()
	g.names[name], n.place.name = false, name
	g.mu.Unlock()
	o.Check, o.Budget = cmp.Or(o.Check, 10*time.Millisecond), cmp.Or(o.Budget, time.Minute)
	n.Tracker = New(rdb, n.place, n, o)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); n.Run(ctx) }()
	n.stop = sync.OnceFunc(func() { cancel(); <-done })
	t.Cleanup(n.stop)
	return n
}

// onAll runs a test on miniredis, on a real Redis and on a cluster.
func onAll(t *testing.T, f func(t *testing.T, rdb redis.UniversalClient)) {
	t.Run("miniredis", func(t *testing.T) { f(t, client(t, miniredis.RunT(t).Addr())) })
	t.Run("redis", func(t *testing.T) { f(t, client(t, redistest.Start(t).Addr)) })
	t.Run("cluster", func(t *testing.T) { f(t, redistest.StartCluster(t, 3, false).Client()) })
}

func client(t *testing.T, addr string) *redis.Client {
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: addr}, time.Minute))
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// await waits until Get returns the wanted presence of the user.
func (n *node) await(t *testing.T, userID string, want Presence) {
	t.Helper()
	var got Presence
	var err error
	if !await.Within(2*time.Minute, func() bool {
		got, err = n.Get(t.Context(), userID)
		return err == nil && got == want
	}) {
		t.Fatalf("presence of %s: %+v, %v; want %+v", userID, got, err, want)
	}
}

func TestPresenceSumsAllNodes(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		g := newGroup()
		a, b := start(t, rdb, g, "a", Options{}), start(t, rdb, g, "b", Options{})
		a.await(t, "42", Presence{})
		a.set("42", 2)
		if got, err := a.Get(t.Context(), "42"); err != nil || got != (Presence{2, 1}) {
			t.Errorf("on the same node: %+v, %v", got, err)
		}
		b.await(t, "42", Presence{2, 1})
		b.set("42", 1)
		a.await(t, "42", Presence{3, 2})
		a.set("42", 0)
		b.await(t, "42", Presence{1, 1})
		b.set("42", 0)
		b.stop()
		a.await(t, "42", Presence{})
	})
}

func TestThousandsOfConcurrentChanges(t *testing.T) {
	rdb, g := client(t, redistest.Start(t).Addr), newGroup()
	a, b := start(t, rdb, g, "a", Options{}), start(t, rdb, g, "b", Options{})
	var wg sync.WaitGroup
	var users []string
	for i := range 3 * batchSize {
		users = append(users, fmt.Sprint(i))
		wg.Go(func() { a.set(fmt.Sprint(i), i%3) })
	}
	wg.Wait()
	for i, userID := range users {
		b.await(t, userID, Presence{i % 3, min(1, i%3)})
	}
	list, errs := b.GetEach(t.Context(), users)
	for i := range users {
		if want := (Presence{i % 3, min(1, i%3)}); list[i] != want || errs[i] != nil {
			t.Fatalf("user %d of many: %+v, %v; want %+v", i, list[i], errs[i], want)
		}
	}
}

// A dead node's users no longer count, and none of its entries stay in Redis, for programs that
// read only the users' hashes.
func TestADeadNodesUsersAreRemoved(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		g := newGroup()
		dead, other := start(t, rdb, g, "dead", Options{}), start(t, rdb, g, "other", Options{})
		const users = 2*batchSize + 3
		for i := range users {
			dead.set(fmt.Sprint(i), 1)
		}
		other.set("1", 1)
		for i := range users {
			other.await(t, fmt.Sprint(i), Presence{1 + b2i(i == 1), 1 + b2i(i == 1)})
		}
		dead.mu.Lock()
		clear(dead.users) // its end writes nothing
		dead.mu.Unlock()
		dead.stop()
		g.mu.Lock()
		g.names["dead"] = true
		g.mu.Unlock()
		other.await(t, "0", Presence{})
		await.True(t, "the dead node to be forgotten", func() bool { return len(other.place.Leftovers()) == 0 })
		for i := range users {
			if n := rdb.HLen(t.Context(), presenceKey(fmt.Sprint(i))).Val(); n != int64(b2i(i == 1)) {
				t.Fatalf("user %d has %d entries", i, n)
			}
		}
		if n := rdb.Exists(t.Context(), other.usersKey("dead")).Val(); n != 0 {
			t.Error("the dead node's list of users is left")
		}
	})
}

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}

// A node that the others took for dead writes its users again under its new name.
func TestANodeWithANewNameWritesItsUsersAgain(t *testing.T) {
	rdb, g := client(t, redistest.Start(t).Addr), newGroup()
	a, b := start(t, rdb, g, "a", Options{}), start(t, rdb, g, "b", Options{})
	a.set("42", 1)
	b.await(t, "42", Presence{1, 1})
	a.place.rename("a.2")
	await.True(t, "only the new entry to be left", func() bool {
		names := rdb.HKeys(t.Context(), presenceKey("42")).Val()
		return len(names) == 1 && names[0] == "a.2"
	})
	b.await(t, "42", Presence{1, 1})
}

func TestLostCountsAreWrittenAgain(t *testing.T) {
	rdb, g := client(t, redistest.Start(t).Addr), newGroup()
	a, b := start(t, rdb, g, "a", Options{}), start(t, rdb, g, "b", Options{})
	a.set("42", 1)
	b.await(t, "42", Presence{1, 1})
	rdb.FlushAll(t.Context())
	b.await(t, "42", Presence{1, 1})
}

// A connection that stays open causes no writes.
func TestAnIdleUserCostsNothing(t *testing.T) {
	rdb, g := client(t, redistest.Start(t).Addr), newGroup()
	a := start(t, rdb, g, "a", Options{Check: time.Millisecond})
	for i := range 100 {
		a.set(fmt.Sprint(i), 1)
	}
	await.True(t, "the counts to be written", func() bool { return rdb.SCard(t.Context(), a.usersKey("a")).Val() == 100 })
	writes := func() string {
		for line := range strings.Lines(rdb.Info(t.Context(), "commandstats").Val()) {
			if strings.HasPrefix(line, "cmdstat_hset:") {
				calls, _, _ := strings.Cut(line, ",")
				return calls
			}
		}
		return ""
	}
	awaitChecks := func(n int64) {
		n += a.place.checks.Load()
		await.True(t, "further checks", func() bool { return a.place.checks.Load() >= n })
	}
	await.True(t, "the writes to end", func() bool { before := writes(); awaitChecks(20); return writes() == before })
	before := writes()
	awaitChecks(200)
	if after := writes(); after != before || before == "" {
		t.Errorf("%s before, %s after a time without changes", before, after)
	}
}

func TestCountsRecoverAfterARedisOutage(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	rdb, g := client(t, srv.Addr), newGroup()
	a, b := start(t, rdb, g, "a", outage), start(t, rdb, g, "b", outage)
	srv.Stop()
	if _, err := a.Get(t.Context(), "42"); !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("Get: %v", err)
	}
	a.set("42", 1)
	a.set("42", 3)
	srv.Continue()
	b.await(t, "42", Presence{3, 1})
}

// A shard of a cluster that does not answer fails only its users.
func TestAShardThatIsDownFailsOnlyItsUsers(t *testing.T) {
	t.Parallel()
	cluster, g := redistest.StartCluster(t, 3, false), newGroup()
	a := start(t, cluster.Client(), g, "a", outage)
	b := start(t, cluster.Client(), g, "b", outage)
	users, down := []string{"a", "b", "c", "d", "e", "f"}, map[string]bool{}
	stopped := cluster.Owner(presenceKey("a"))
	for _, u := range users {
		down[u] = cluster.Owner(presenceKey(u)) == stopped
		a.set(u, 1)
		b.await(t, u, Presence{1, 1})
	}
	stopped.Stop()
	var list []Presence
	var errs []error
	await.True(t, "the other shards to respond within the budget", func() bool {
		list, errs = b.GetEach(t.Context(), users)
		return !slices.ContainsFunc(users, func(u string) bool { return !down[u] && errs[slices.Index(users, u)] != nil })
	})
	for i, u := range users {
		if down[u] != errors.Is(errs[i], redisx.ErrUnavailable) || !down[u] && list[i] != (Presence{1, 1}) {
			t.Errorf("%s, whose shard is down: %t, %+v, %v", u, down[u], list[i], errs[i])
		}
	}
	a.set("b", 2)
	b.await(t, "b", Presence{2, 1})
	stopped.Continue()
}
