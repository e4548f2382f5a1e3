package membership

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"

	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// subscribe passes a node what is published to its channels, as the broker does.
func (n *node) subscribe(t *testing.T, addr string) {
	t.Helper()
	handlers := n.Channels()
	sub := client(t, addr).Subscribe(t.Context(), slices.Collect(maps.Keys(handlers))...)
	for range handlers {
		if _, err := sub.Receive(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for m := range sub.Channel() {
			handlers[m.Channel](m.Payload)
		}
	}()
	t.Cleanup(func() { _ = sub.Close(); <-done })
}

// reachable starts nodes that hear each other. Each answers who with its name and the arguments,
// and fail with an error. They send no further heartbeats, so none is taken for dead when it is slow.
func reachable(t *testing.T, addr string, keys redisx.Keyspace, names ...string) (nodes []*node) {
	t.Helper()
	for _, name := range names {
		n := joinWith(t, client(t, addr), name, Options{Every: time.Hour, Keys: keys, About: About{Host: "host-of-" + name, Version: "1"}, Patience: 2 * time.Minute})
		nodes = append(nodes, n)
		n.subscribe(t, addr)
		await.True(t, name+" to join", func() bool { return n.signals.Load() > 0 })
	}
	for _, n := range nodes {
		beat(t, n.Membership)
	}
	return nodes
}

func who(n *Membership) Function {
	return func(_ context.Context, args []byte) ([]byte, error) { return append([]byte(n.node+" "), args...), nil }
}

func TestAQuestionIsAnsweredByAllNodes(t *testing.T) {
	for name, addr := range map[string]string{"miniredis": miniredis.RunT(t).Addr(), "redis": redistest.Start(t).Addr} {
		t.Run(name, func(t *testing.T) {
			nodes := reachable(t, addr, redisx.Keyspace{Prefix: "shop:", DB: 1}, "a", "b", "c")
			other := reachable(t, addr, redisx.Keyspace{}, "a") // of another deployment
			for _, args := range []string{"", "with spaces\nand lines"} {
				answers := nodes[1].Ask(t.Context(), "who", []byte(args))
				for i, want := range []string{"b", "a", "c"} {
					if len(answers) != 3 || string(answers[i].Body) != want+" "+args || answers[i].Err != nil ||
						answers[i].About.Host != "host-of-"+want || answers[i].Self != (i == 0) {
						t.Fatalf("%q: answers %+v", args, answers)
					}
				}
			}
			if alone := other[0].Ask(t.Context(), "who", nil); len(alone) != 1 || string(alone[0].Body) != "a " {
				t.Errorf("the other deployment: %+v", alone)
			}
			for question, want := range map[string]string{"fail": "it failed", "much": "the limit is 65536", "new": ErrOld.Error()} {
				for _, a := range nodes[0].Ask(t.Context(), question, nil) {
					if a.Err == nil || !strings.Contains(a.Err.Error(), want) || len(a.Body) > 0 {
						t.Errorf("%s: %+v", question, a)
					}
				}
			}
		})
	}
}

// A node that does not hear the question is silent, and one of an older version is known as such.
func TestNodesThatDoNotAnswer(t *testing.T) {
	server := redistest.Start(t)
	direct := server.Client()
	o := Options{Every: time.Minute, Patience: 300 * time.Millisecond} // no node dies
	start := func(name string) *node {
		o.About.Host = "host-of-" + name
		n := joinWith(t, client(t, server.Addr), name, o)
		await.True(t, name+" to join", func() bool { return direct.HExists(t.Context(), n.nodesKey(), name).Val() })
		return n
	}
	start("b").subscribe(t, server.Addr)
	deaf := start("deaf")
	direct.HSet(t.Context(), deaf.nodesKey(), "old", 7)
	a := start("a")
	a.subscribe(t, server.Addr)
	await.True(t, "the others to be seen", func() bool { return len(a.living()) == 3 })
	await.True(t, "each node to be what it is", func() bool {
		got := a.Ask(t.Context(), "who", nil)
		return got[1].Err == nil && string(got[1].Body) == "b " && errors.Is(got[2].Err, ErrSilent) && got[2].About.Host == "host-of-deaf" && errors.Is(got[3].Err, ErrOld)
	})
	server.Stop()
	defer server.Continue()
	if got := a.Ask(t.Context(), "who", nil); string(got[0].Body) != "a " || len(got) != 4 || !errors.Is(got[1].Err, redisx.ErrUnavailable) {
		t.Errorf("answers without Redis: %+v", got)
	}
}

func TestArgumentsAreLimited(t *testing.T) {
	nodes := reachable(t, miniredis.RunT(t).Addr(), redisx.Keyspace{}, "a", "b")
	if got := nodes[0].Ask(t.Context(), "who", bytes.Repeat([]byte("x"), MaxArgs+1)); got[1].Err == nil || got[1].Body != nil {
		t.Errorf("answer %+v", got[1])
	}
}

func hosts(lost []About) (list []string) {
	for _, a := range lost {
		list = append(list, a.Host)
	}
	return list
}

// A node that died is remembered. One that has stopped, or only paused, is not.
func TestDeadNodesAreLost(t *testing.T) {
	addr := redistest.Start(t).Addr
	direct := client(t, addr)
	start := func(name string) *node {
		n := joinWith(t, client(t, addr), name, Options{About: About{Host: "host-of-" + name}})
		await.True(t, name+" to join", func() bool { return n.signals.Load() > 0 })
		return n
	}
	a, paused, stopped := start("a"), start("b"), start("c")
	direct.HSet(t.Context(), a.aboutKey(), "killed", `{"host":"host-of-killed"}`)
	direct.HSet(t.Context(), a.nodesKey(), "killed", 7) // its count does not move
	lostAre := func(want ...string) func() bool {
		return func() bool {
			lost, err := a.Lost(t.Context())
			return err == nil && slices.Equal(hosts(lost), want)
		}
	}
	stopped.stop()
	await.True(t, "the killed node to be lost", lostAre("host-of-killed"))
	if err := a.Condemn(t.Context(), "b"); err != nil {
		t.Fatal(err)
	}
	await.True(t, "the paused node to return", func() bool { return paused.Name() == "b.2" && slices.Contains(a.living(), "b.2") })
	for _, name := range []string{"killed", "b", "c"} {
		if err := a.Forget(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	await.True(t, "the dead nodes to be forgotten", func() bool { return a.Leftovers() == nil })
	if !lostAre("host-of-killed")() {
		t.Error("the killed node is not lost after it was forgotten, or others are")
	}
	paused.stop()
	await.True(t, "the paused node to stop", func() bool { return a.Dead("b.2") })
	if !lostAre("host-of-killed")() {
		t.Error("a node that has stopped is lost")
	}
	long := time.Now().Add(-2 * remembered).Format(time.RFC3339)
	direct.HSet(t.Context(), a.aboutKey(), "killed", `{"host":"host-of-killed","died":"`+long+`"}`)
	if !lostAre()() {
		t.Error("a node is lost for ever")
	}
}

// Nobody asks before the outage, as when an operator opens the dashboard because of it.
func TestNodesAreRememberedWhileRedisIsDown(t *testing.T) {
	server := redistest.StartAlone(t)
	direct := client(t, server.Addr)
	a := joinWith(t, client(t, server.Addr), "a", Options{Shared: Shared{}})
	joinWith(t, client(t, server.Addr), "b", Options{About: About{Host: "host-of-b"}})
	direct.HSet(t.Context(), a.aboutKey(), "killed", `{"host":"host-of-killed"}`)
	direct.HSet(t.Context(), a.nodesKey(), "killed", 7)

	await.True(t, "a to notice both", func() bool {
		known := *a.lastRead.Load()
		return !known["killed"].Died.IsZero() && known["b"].Host != ""
	})
	server.Kill()

	lost, err := a.Lost(t.Context())
	if err == nil || !slices.Equal(hosts(lost), []string{"host-of-killed"}) {
		t.Errorf("lost: %v, %v", hosts(lost), err)
	}

	answers := a.Ask(t.Context(), "who", nil)
	if len(answers) != 2 || answers[1].About.Host != "host-of-b" || answers[1].Err == nil {
		t.Errorf("answers: %+v", answers)
	}
}

func TestANodeIsAskedBeforeItsFirstHeartbeatIsSeen(t *testing.T) {
	server := redistest.Start(t)
	o := Options{Every: time.Hour, Patience: 2 * time.Minute}
	var nodes []*node
	for _, name := range []string{"a", "b"} {
		n := joinWith(t, client(t, server.Addr), name, o)
		n.subscribe(t, server.Addr)
		await.True(t, name+" to join", func() bool { return n.signals.Load() > 0 })
		nodes = append(nodes, n)
	}
	if got := nodes[0].Ask(t.Context(), "who", nil); len(got) != 2 || string(got[1].Body) != "b " {
		t.Errorf("answers %+v", got)
	}
}

// A backend may log out or erase many users at once, and each is a question.
func TestABurstOfQuestionsIsAnswered(t *testing.T) {
	m := New(client(t, miniredis.RunT(t).Addr()), "a", Options{Budget: time.Minute, Patience: time.Minute})
	var inTime, late atomic.Int32
	m.Answer("burst", func(ctx context.Context, _ []byte) ([]byte, error) {
		if ctx.Err() != nil { // slow work ends at once, so that a backlog does not delay new questions
			late.Add(1)
		} else {
			inTime.Add(1)
		}
		return nil, nil
	})
	const burst = 300
	m.asking.heard <- question{node: "b", name: "burst", heard: time.Now().Add(-time.Hour)}
	for range burst {
		m.hearQuestion("b 1 burst ana")
	}
	ctx, cancel := context.WithCancel(t.Context())
	var answering sync.WaitGroup
	defer answering.Wait()
	defer cancel()
	answering.Go(func() { m.answerOthers(ctx) })
	await.True(t, "all to be answered", func() bool { return inTime.Load() == burst && late.Load() == 1 })
}
