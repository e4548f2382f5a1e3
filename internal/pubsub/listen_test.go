package pubsub_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/pubsub"
	"herald/internal/testing/await"
	"herald/internal/testing/brokertest"
	"herald/internal/testing/redistest"
)

func TestListen(t *testing.T) {
	t.Parallel()
	for _, routing := range []pubsub.Routing{pubsub.RoutePattern, pubsub.RouteUser} {
		t.Run(string(routing), func(t *testing.T) { testListen(t, routing) })
	}
}

func testListen(t *testing.T, routing pubsub.Routing) {
	brokertest.OnBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience, Routing: routing})
		ids := []string{"auth0|1", "org:42", "李", "x:events"} // as other programs name channels
		e := brokertest.Listen(t, b.Bus, brokertest.Subscriber(t, rdb.Options().Addr), pubsub.Sockets(append(ids, "42")...))
		next := func() brokertest.Addressed { t.Helper(); return <-e.Messages }

		r := publish(t, b, draft("42", `{"a" : 1}`))[0]
		if r.Nodes != 1 {
			t.Errorf("announced to %d nodes", r.Nodes)
		}
		if m := next(); m.User != "42" || m.ID != r.ID || m.Prev != 0 || !strings.HasSuffix(m.JSON, `"message":{"a" : 1}}`) {
			t.Errorf("heard %+v", m)
		}
		await.True(t, "canaries to be counted, but not as messages for users", func() bool {
			s := b.SubscriptionStats()
			return s.ForUsers == 1 && s.Received > 1
		})
		eph := draft("42", `2`)
		eph.Ephemeral = true
		publish(t, b, eph)
		if m := next(); m.ID != 0 || !strings.HasSuffix(m.JSON, `"message":2}`) {
			t.Errorf("heard %+v", m)
		}
		if _, err := b.readUpTo(t.Context(), "42", "token", r.ID); err != nil {
			t.Fatal(err)
		}
		if m := next(); m.Event != "read" || m.User != "42" || m.JSON != string(inbox.State{Last: r.ID}.ReadFrame(r.ID)) {
			t.Errorf("heard %+v", m)
		}

		for _, foreign := range []string{`{"any":"json"}`, `{"type":"notification","id":1}`, ` 5 `} {
			rdb.Publish(t.Context(), "user:42:events", foreign)
			if m := next(); m.ID != 0 || !strings.HasSuffix(m.JSON, `"message":`+foreign+`}`) || notify.CheckJSON([]byte(m.JSON)) != nil {
				t.Errorf("heard %+v", m)
			}
		}
		for _, id := range ids {
			rdb.Publish(t.Context(), "user:"+id+":events", `6`)
			if m := next(); m.User != id {
				t.Errorf("heard %+v, want user %s", m, id)
			}
			r := publish(t, b, draft(id, `7`))[0]
			if m := next(); m.User != id || m.ID != r.ID || r.Nodes != 1 {
				t.Errorf("heard %+v of %+v, want user %s", m, r, id)
			}
			if _, err := b.readUpTo(t.Context(), id, "token", r.ID); err != nil {
				t.Fatal(err)
			}
			if m := next(); m.User != id || m.Event != "read" {
				t.Errorf("heard %+v, want a read frame of %s", m, id)
			}
		}
		dropped := b.SubscriptionStats().Malformed
		rdb.Publish(t.Context(), "user:42:events", `{"not json`)
		rdb.Publish(t.Context(), "user:42:events", "\"\xff\"")
		rdb.Publish(t.Context(), "user:42:events", `"`+strings.Repeat("x", notify.MaxMessageBytes)+`"`)
		rdb.Publish(t.Context(), "user:!read:42:events", `nonsense`)
		want := uint64(4)
		if routing == pubsub.RoutePattern {
			rdb.Publish(t.Context(), "user:a%7cb:events", `1`)
			rdb.Publish(t.Context(), "user::events", `1`)
			want += 2
		}
		rdb.Publish(t.Context(), "user:!read:42:events", `42 {"type":"read","upTo":1}`)
		if m := next(); m.User != "42" || m.Event != "read" || m.JSON != `{"type":"read","upTo":1}` {
			t.Errorf("heard %+v", m)
		}
		rdb.Publish(t.Context(), "other", "payload")
		if p := <-e.Other; p != "payload" {
			t.Errorf("heard %q", p)
		}
		// miniredis keeps no order between channels and patterns.
		await.Within(patience, func() bool { return b.SubscriptionStats().Malformed-dropped >= want })
		if n := b.SubscriptionStats().Malformed - dropped; n != want {
			t.Errorf("%d dropped, want %d", n, want)
		}
		if len(e.Messages) != 0 {
			t.Errorf("also heard %+v", <-e.Messages)
		}
	})
}

func awaitHears(t *testing.T, b *node, want bool) {
	t.Helper()
	await.True(t, fmt.Sprint("Hears is ", want), func() bool { return b.Hears() == want })
}

// TestReadyWhileOneShardServes: the subscription and the canary outlive a shard.
func TestReadyWhileOneShardServes(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, false)
	b := newNode(clusterClient(t, cluster), broker.Options{Budget: 2 * time.Second, CanaryEvery: 200 * time.Millisecond})
	e := listen(t, b, cluster.Primaries[2].Addr)
	awaitTrouble := func(want string) {
		t.Helper()
		var cause string
		if !await.Within(patience, func() bool {
			cause = b.Cause()
			return strings.Contains(cause, want) && (cause == "") == (want == "")
		}) {
			t.Fatalf("the trouble is %q, want %q", cause, want)
		}
	}
	users := usersOf(cluster, 1)
	awaitHears(t, b, true)
	awaitTrouble("")
	cluster.Primaries[0].Stop()
	await.True(t, "a sick shard", func() bool { return len(b.SickShards()) > 0 })
	r := publish(t, b, draft(users[1][0], `1`))[0]
	if m := <-e.Messages; m.ID != r.ID || m.User != users[1][0] {
		t.Errorf("heard %+v, want %+v", m, r)
	}
	awaitTrouble("")
	awaitHears(t, b, true)
	for _, s := range cluster.Primaries[1:] {
		s.Stop()
	}
	awaitTrouble("respond")
	for _, s := range cluster.Primaries {
		s.Continue()
	}
	awaitTrouble("")
	awaitHears(t, b, true)
}
