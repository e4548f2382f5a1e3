package membership

import (
	"cmp"
	"context"
	"errors"
	"slices"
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

func TestMain(m *testing.M) { goleak.VerifyTestMain(redistest.Settled(m)) }

const every = 100 * time.Millisecond

// node is a member with a life that the test ends.
type node struct {
	*Membership
	signals atomic.Int32
	stop    func()
}

func join(t *testing.T, rdb redis.UniversalClient, name string) *node {
	t.Helper()
	return joinWith(t, rdb, name, Options{})
}

func joinWith(t *testing.T, rdb redis.UniversalClient, name string, o Options) *node {
	t.Helper()
	n := &node{}
	o.Every, o.Budget, o.Signalled = cmp.Or(o.Every, every), time.Minute, func() { n.signals.Add(1) }
	n.Membership = New(rdb, name, o)
	n.Answer("who", who(n.Membership))
	n.Answer("fail", func(context.Context, []byte) ([]byte, error) { return nil, errors.New("it failed") })
	n.Answer("much", func(context.Context, []byte) ([]byte, error) { return make([]byte, MaxBody+1), nil })
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); n.Run(ctx) }()
	n.stop = sync.OnceFunc(func() { cancel(); <-done })
	t.Cleanup(n.stop)
	return n
}

// beat sends one heartbeat. Any goroutine may call it.
func beat(t *testing.T, m *Membership) {
	t.Helper()
	if _, err := m.beat(t.Context()); err != nil {
		t.Error(err)
	}
}

func client(t *testing.T, addr string) *redis.Client {
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: addr}, time.Minute))
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// turns returns the places of the nodes for a part, in the order of the nodes.
func turns(part int, nodes ...*node) (list []int) {
	for _, n := range nodes {
		list = append(list, n.Turn(part))
	}
	return list
}

func TestNodesShareTheirWorkAndTakeItOver(t *testing.T) {
	for name, addr := range map[string]string{"miniredis": miniredis.RunT(t).Addr(), "redis": redistest.Start(t).Addr} {
		t.Run(name, func(t *testing.T) {
			a, b, c := join(t, client(t, addr), "a"), join(t, client(t, addr), "b"), join(t, client(t, addr), "c")
			for part, want := range map[int][]int{0: {0, 1, 2}, 1: {2, 0, 1}, 5: {1, 2, 0}} {
				await.True(t, "all nodes to agree", func() bool { return slices.Equal(turns(part, a, b, c), want) })
			}
			a.stop() // which tells the others
			await.True(t, "the others to take over", func() bool { return slices.Equal(turns(0, b, c), []int{0, 1}) })
			await.True(t, "one of them to clean up", func() bool { return slices.Equal(b.Leftovers(), []string{"a"}) && c.Leftovers() == nil })
			if err := b.Forget(t.Context(), "a"); err != nil {
				t.Error(err)
			}
			await.True(t, "the dead node to be forgotten", func() bool { return b.Leftovers() == nil && !c.Dead("a") })
		})
	}
}

// A killed node says nothing. Its count stops.
func TestASilentNodeIsDead(t *testing.T) {
	addr := redistest.Start(t).Addr
	signals := 0
	a := New(client(t, addr), "a", Options{Every: every, Budget: time.Minute, Signalled: func() { signals++ }})
	client(t, addr).HSet(t.Context(), a.nodesKey(), "b", 7)
	if beat(t, a); a.Turn(1) != 1 || signals != 1 {
		t.Fatalf("b is not seen: turn %d, %d signals", a.Turn(1), signals)
	}
	await.True(t, "b to be dead", func() bool { beat(t, a); return a.Dead("b") })
	if signals != 2 {
		t.Errorf("%d signals, want a second one for a look at what b has left", signals)
	}
	if dead := a.Leftovers(); len(dead) != 1 || dead[0] != "b" || a.Turn(1) != 0 {
		t.Errorf("leftovers %q", dead)
	}
}

// A node that was paused has been taken for dead. It continues under a new name, so that what
// it writes from then on is not removed with the rest.
func TestAPausedNodeTakesANewName(t *testing.T) {
	addr := redistest.Start(t).Addr
	a, b := join(t, client(t, addr), "a"), join(t, client(t, addr), "b")
	await.True(t, "b to be seen", func() bool { return a.Turn(1) == 1 })
	if err := a.Condemn(t.Context(), "b"); err != nil {
		t.Fatal(err)
	}
	await.True(t, "a new name", func() bool { return b.Name() == "b.2" })
	await.True(t, "the others to know it", func() bool { return a.Dead("b") && !a.Dead("b.2") && a.Turn(1) == 1 })
	if err := a.Forget(t.Context(), "b"); err != nil {
		t.Fatal(err)
	}
	if all, err := a.All(t.Context()); err != nil || len(all) != 2 || !slices.Contains(all, "b.2") {
		t.Errorf("nodes %q, %v", all, err)
	}
	client(t, addr).FlushAll(t.Context())
	await.True(t, "new names after a loss of data", func() bool { return a.Name() == "a.2" && b.Name() == "b.3" })
}

// While Redis does not answer, no node is heard, and none is dead.
func TestAnOutageOfRedisKillsNoNode(t *testing.T) {
	server := redistest.Start(t)
	// The test sends the heartbeats: a node that is slow while Redis answers is rightly taken for dead.
	o := Options{Every: every, Budget: time.Minute}
	a, b := New(client(t, server.Addr), "a", o), New(client(t, server.Addr), "b", o)
	for _, m := range []*Membership{a, b, a} {
		beat(t, m)
	}
	server.Stop()
	var held sync.WaitGroup
	held.Go(func() { beat(t, a) })
	time.Sleep(3 * silentBeats * every) // the length of the outage
	server.Continue()
	held.Wait()
	for _, m := range []*Membership{b, a, b, a, b} {
		if a.Dead("b") || b.Dead("a") || a.Turn(1) != 1 || b.Turn(0) != 1 {
			t.Fatal("a node is dead or not seen after an outage of Redis")
		}
		beat(t, m)
	}
	if a.Name() != "a" || b.Name() != "b" {
		t.Errorf("new names %s, %s", a.Name(), b.Name())
	}
}

func TestASignalReachesAllNodes(t *testing.T) {
	addr := redistest.Start(t).Addr
	a, b := join(t, client(t, addr), "a"), join(t, client(t, addr), "b")
	await.True(t, "the signals of the start", func() bool { return a.signals.Load() > 0 && b.signals.Load() > 0 })
	before := b.signals.Load()
	a.Signal()
	await.True(t, "the signal", func() bool { return b.signals.Load() > before })
}

func TestADeadNodeIsForgottenInAFullRedis(t *testing.T) {
	rdb := client(t, redistest.StartAlone(t, "--maxmemory", "0").Addr)
	a := New(rdb, "a", Options{Every: every, Budget: time.Minute})
	rdb.HSet(t.Context(), a.nodesKey(), "b", deadMark)
	rdb.HSet(t.Context(), a.aboutKey(), "b", `{"host":"b"}`)
	beat(t, a)

	if err := rdb.ConfigSet(t.Context(), "maxmemory", "1").Err(); err != nil {
		t.Fatal(err)
	}
	if err := a.Forget(t.Context(), "b"); err != nil {
		t.Fatal(err)
	}

	if left := a.Leftovers(); left != nil {
		t.Errorf("%q is cleaned up again before the next heartbeat", left)
	}

	beat(t, a)
	if left := a.Leftovers(); left != nil {
		t.Errorf("%q is cleaned up again", left)
	}
}
