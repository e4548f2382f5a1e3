package pubsub

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// quick are options under which a test notices a stopped server, or a lease, within seconds.
func quick(routing Routing) Options {
	return Options{Budget: 500 * time.Millisecond, CanaryEvery: 100 * time.Millisecond, Linger: 50 * time.Millisecond, Routing: routing}
}

// usersAt returns n users of a primary.
func usersAt(c *redistest.Cluster, primary, n int) (users []string) {
	for i := 0; len(users) < n; i++ {
		if user := "u" + strconv.Itoa(i); c.Owner(keyOf(user)) == c.Primaries[primary] {
			users = append(users, user)
		}
	}
	return users
}

// keyOf returns a key in a user's slot.
func keyOf(user string) string { return redisx.UserKey(user, "state") }

// shardedUsers returns the users whose sharded channels have a subscription at a server.
func shardedUsers(t *testing.T, rdb *redis.Client) (users []string) {
	t.Helper()
	channels, err := rdb.PubSubShardChannels(t.Context(), "*").Result()
	if err != nil {
		t.Fatal(err)
	}
	for _, ch := range channels {
		if tag, ok := plainNames.cutSharded(ch); ok && tag[0] != canaryMark[0] {
			users = append(users, tag)
		}
	}
	slices.Sort(users)
	return users
}

// Random joins and leaves, while slots move and connections are killed: each user whom Follow has
// confirmed is subscribed at the right server, and at the end exactly those who are here.
func TestEachShardHasExactlyTheSubscriptionsOfItsUsers(t *testing.T) {
	t.Parallel()
	const workers, pairs, users = 8, 75, 200
	cluster := redistest.StartCluster(t, 3, false)
	o := quick(RouteUser)
	o.Budget, o.Linger = patience, time.Millisecond
	n := joinCluster(t, cluster, o)
	var all sync.WaitGroup
	var moved atomic.Bool
	for w := range uint64(workers) {
		all.Go(func() {
			random := rand.New(rand.NewPCG(1, w))
			for i := 0; i < pairs || !moved.Load(); i++ {
				stay := []string{strconv.Itoa(random.IntN(users)), strconv.Itoa(random.IntN(users))}
				for _, user := range stay {
					n.join(t, user)
				}
				for _, user := range stay {
					n.here.leave(user)
				}
				runtime.Gosched()
			}
		})
	}
	for i := range 6 {
		user := "stays" + strconv.Itoa(i)
		n.join(t, user)
		cut(t, cluster.Primaries[i%3])
		if err := n.Follow(t.Context(), user); err != nil {
			t.Error(err)
		}
		at := slices.Index(cluster.Primaries, cluster.Owner(keyOf(user)))
		cluster.MoveSlot(t, keyOf(user), cluster.Primaries[(at+1)%3], nil)
	}
	moved.Store(true)
	all.Wait()
	for i := range 50 {
		n.join(t, strconv.Itoa(i))
	}
	want := make([][]string, 3)
	for _, user := range n.here.ids() {
		for i, s := range cluster.Primaries { // only its owner answers
			if s.Client().Exists(t.Context(), keyOf(user)).Err() == nil {
				want[i] = append(want[i], user)
			}
		}
	}
	for i, s := range cluster.Primaries {
		rdb := client(t, s.Addr)
		await.True(t, fmt.Sprintf("server %d has subscriptions for exactly %v", i, want[i]), func() bool {
			return slices.Equal(shardedUsers(t, rdb), want[i])
		})
	}
}

func TestAutoRoutingIsShardedOnACluster(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 2, false)
	n := joinCluster(t, cluster, quick(RouteAuto))
	if got := n.SubscriptionStats().Routing; got != RouteUser {
		t.Fatalf("the routing is %s, want %s", got, RouteUser)
	}
	users := usersAt(cluster, 1, 1)
	n.admit(t, users[0])
	rdb := client(t, cluster.Primaries[1].Addr)
	await.True(t, "the user's sharded subscription", func() bool { return slices.Equal(shardedUsers(t, rdb), users) })
}

// If the server with the ordinary channels stops, the users of other servers can still join. They are
// repaired once those channels are confirmed.
func TestAJoinDoesNotWaitForAnotherServer(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 2, false)
	n := joinCluster(t, cluster, quick(RouteUser))
	user := usersAt(cluster, 1, 1)[0]
	cluster.Primaries[0].Stop()
	n.admit(t, user)
	if len(n.missed) > 0 {
		t.Error("it is repaired before the channels are confirmed")
	}
	await.True(t, "the node takes new clients without the ordinary channels", func() bool { return !n.Hears() && n.HearsSome() })
	cluster.Primaries[0].Continue()
	if got := next(t, n.missed); got != user {
		t.Errorf("repairs %s, want %s", got, user)
	}
	n.awaitHears(t, true)
}

// A stopped server fails joins of its own users only, and is named. When it is back, they alone are
// repaired.
func TestAStoppedShardIsDeafForItsUsersOnly(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, false)
	o := quick(RouteUser)
	o.Budget = time.Second // a subscription at another server must not time out
	n := joinCluster(t, cluster, o)
	users := [][]string{usersAt(cluster, 0, 2), usersAt(cluster, 1, 2), usersAt(cluster, 2, 2)}
	for _, user := range slices.Concat(users...) { // so that none is repaired for a slow ordinary channel
		n.here.join(user)
		if err := n.routes.await(t.Context(), n.routes.follow(user)); err != nil {
			t.Fatal(err)
		}
	}
	for _, list := range users {
		n.admit(t, list[0])
	}
	lost := n.SubscriptionStats().Lost
	cluster.Primaries[1].Stop()
	await.True(t, "the stopped server is named", func() bool { return len(n.SickShards()) == 1 })
	n.admit(t, users[0][1])
	n.admit(t, users[2][1])
	if err := n.Follow(t.Context(), users[1][1]); !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("a user of the stopped server: %v", err)
	}
	await.True(t, "the subscription there is given up", func() bool { return n.SubscriptionStats().Lost > lost })
	cluster.Primaries[1].Continue()
	await.True(t, "all shards are well", func() bool { return len(n.SickShards()) == 0 })
	if user := next(t, n.missed); user != users[1][0] {
		t.Errorf("repairs %s, want %s", user, users[1][0])
	}
	n.admit(t, users[1][1])
}

// If Redis loses what the nodes have agreed on, others may use SPUBLISH for a moment. So a node that
// hears only PUBLISH repairs its users, and the others learn of it again.
func TestALostAgreementIsMadeAgain(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 2, false)
	a, plain := joinCluster(t, cluster, quick(RouteUser)), joinCluster(t, cluster, quick(RoutePattern))
	lost := plain.now()
	if err := a.rdb.Del(t.Context(), a.agreementKey()).Err(); err != nil {
		t.Fatal(err)
	}
	await.True(t, "the node is known again", func() bool { return a.rdb.HExists(t.Context(), a.agreementKey(), plain.o.Node).Val() })
	await.True(t, "the lease has ended", func() bool { return !a.Sharded() })
	await.True(t, "a repair after the last SPUBLISH", func() bool { return time.Duration(plain.repaired.Load()) > lost+a.agreement.runs() })
	plain.awaitHears(t, true)
}
