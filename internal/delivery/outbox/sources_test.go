package outbox

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/queue/due"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func addFrom(t testing.TB, b *Outbox, source, user string, ids ...string) {
	t.Helper()

	for _, id := range ids {
		if err := b.Add(t.Context(), Item{UserID: user, ID: id, Source: source}); err != nil {
			t.Fatal(err)
		}
	}
}

// usersOfOneShard returns n users whose queues are in the same shard.
func usersOfOneShard(n int) (users []string) {
	for i := 0; len(users) < n; i++ {
		if user := fmt.Sprint("user", i); shardOf(user) == 0 {
			users = append(users, user)
		}
	}

	return users
}

// forgetSources makes the outbox look as if release 0.12.0 had added its items.
func forgetSources(t *testing.T, b *Outbox) {
	t.Helper()

	for shard := range due.Shards {
		if err := b.rdb.Del(t.Context(), b.sourcesKey(shard)).Err(); err != nil {
			t.Fatal(err)
		}
	}
}

// slowly returns a receiver that needs some time for each item, so that the outbox runs out of slots.
func slowly(r *receiver, each time.Duration) Send {
	return func(ctx context.Context, it Item) Outcome {
		<-time.After(each)

		return r.Send(ctx, it)
	}
}

func placeOf(r *receiver, id string) int {
	return slices.IndexFunc(r.attempts(), func(it Item) bool { return it.ID == id })
}

// On a busy node the claims can be slower than the receiver, so that the slots are never all taken.
func TestSourcesTakeTurnsWhileSlotsAreFree(t *testing.T) {
	t.Parallel()

	b := New(client(t, redistest.Start(t).Addr), "test", new(receiver).Send, Options{Budget: patience, Lease: patience})
	users := usersOfOneShard(41)
	for _, user := range users[:40] {
		addFrom(t, b, "acme", user, "flood")
	}
	addFrom(t, b, "beta", users[40], "invoice")

	var claimed []string
	for range 2 {
		leases, err := b.lease(t.Context(), 0, 4)
		if err != nil {
			t.Fatal(err)
		}
		claimed = append(claimed, leases.Members...)
	}

	if !slices.Contains(claimed, users[40]) {
		t.Errorf("two claims took %q, without Beta's user", claimed)
	}
}

func TestASourceDoesNotWaitForAnothersBacklog(t *testing.T) {
	t.Parallel()

	const backlog = 1500

	for name, flood := range map[string]struct {
		users     int
		fromOlder bool
		full      bool
	}{
		"one item for each user":  {users: backlog},
		"long queues":             {users: 10},
		"from an older node":      {users: backlog, fromOlder: true},
		"in a Redis that is full": {users: backlog, full: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			var r receiver

			rdb := client(t, redistest.Start(t).Addr)
			b := New(rdb, "test", slowly(&r, 10*time.Millisecond), Options{Budget: patience, Lease: patience, Concurrent: 8})
			want := numbers(backlog / flood.users)

			for _, user := range numbers(flood.users) {
				addFrom(t, b, "acme", user, want...)
			}

			if flood.fromOlder {
				forgetSources(t, b)
			}

			addFrom(t, b, "beta", "bo", "beta's")

			if flood.full {
				rdb.ConfigSet(t.Context(), "maxmemory", "1")
			}

			run(t, b)
			await.True(t, "all items", func() bool { return len(r.attempts()) == backlog+1 })

			if place := placeOf(&r, "beta's"); place > backlog/3 {
				t.Errorf("Beta's item waited for %d of Acme's", place)
			}

			for _, user := range numbers(flood.users) {
				if got := r.list(user); !slices.Equal(got, want) {
					t.Fatalf("user %s got %q", user, got)
				}
			}

			await.True(t, "nothing left in Redis", func() bool { return len(keys(t, rdb)) == 0 })
		})
	}
}

func TestSourcesGetEqualTurnsAndEachUserKeepsTheOrder(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		var r receiver

		b := New(rdb, "test", slowly(&r, 2*time.Millisecond), Options{Budget: patience, Lease: patience, Concurrent: 1})
		users := usersOfOneShard(141)

		for _, user := range users[:100] {
			addFrom(t, b, "acme", user, "acme")
		}

		for _, user := range users[100:140] {
			addFrom(t, b, "beta", user, "beta")
		}

		addFrom(t, b, "acme", users[140], "first")
		addFrom(t, b, "gamma", users[140], "second")

		run(t, b)
		await.True(t, "all items", func() bool { return len(r.attempts()) == 142 })

		beta := 0

		for _, it := range r.attempts()[:60] {
			if it.ID == "beta" {
				beta++
			}
		}

		if beta < 20 || beta > 32 {
			t.Errorf("Beta got %d of the first 60 turns", beta)
		}

		if got := r.list(users[140]); !slices.Equal(got, []string{"first", "second"}) || placeOf(&r, "second") > 20 {
			t.Errorf("the user with two sources got %q, at place %d", got, placeOf(&r, "second"))
		}
	})
}

func TestAUserWhoWaitsForARetryDoesNotCostTheSourceItsTurn(t *testing.T) {
	t.Parallel()

	r := receiver{answer: func(it Item) Outcome {
		if it.ID == "failing" {
			return Retry(errors.New("status 500"), time.Hour)
		}

		return Done
	}}

	rdb := client(t, redistest.Start(t).Addr)
	b := New(rdb, "test", slowly(&r, 2*time.Millisecond), Options{Budget: patience, Lease: patience, Concurrent: 1})
	users := usersOfOneShard(302)

	addFrom(t, b, "beta", users[300], slices.Repeat([]string{"failing"}, 30)...)

	for _, user := range users[:300] {
		addFrom(t, b, "acme", user, "acme")
	}

	addFrom(t, b, "beta", users[301], "beta's")

	run(t, b)
	await.True(t, "Beta's item", func() bool { return placeOf(&r, "beta's") >= 0 })

	if place := placeOf(&r, "beta's"); place > 100 {
		t.Errorf("Beta's item waited for %d others", place)
	}
}

func TestTheLargestSourceLosesItsOldestItems(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		for name, limit := range map[string]struct {
			options   Options
			users     []string
			fromOlder bool
		}{
			"user":  {options: Options{MaxPerUser: 20}, users: []string{"ana"}},
			"total": {options: Options{MaxItems: 20 * due.Shards}, users: usersOfOneShard(30)},
			"test":  {options: Options{MaxItems: 20 * due.Shards}, users: usersOfOneShard(30), fromOlder: true},
		} {
			var dropped []string

			o := limit.options
			o.Budget = patience
			o.OnGiveUp = func(it Item, reason error) {
				if errors.Is(reason, ErrFull) {
					dropped = append(dropped, it.ID)
				}
			}

			b := New(rdb, name, nil, o)
			addFrom(t, b, "beta", limit.users[0], "b0", "b1", "b2", "b3", "b4")

			for i, id := range numbers(15) {
				addFrom(t, b, "acme", limit.users[i%len(limit.users)], id)
			}

			if limit.fromOlder {
				rdb.ZRemRangeByScore(t.Context(), b.sourcesKey(0), sourceScore("acme"), sourceScore("acme"))
			}

			addFrom(t, b, "gamma", limit.users[0], "g0", "g1", "g2")
			addFrom(t, b, "beta", limit.users[0], "b5")

			if !slices.Equal(dropped, numbers(4)) {
				t.Errorf("limit of %s: dropped %q", name, dropped)
			}

			if n, err := b.Count(t.Context()); n != 20 || err != nil {
				t.Errorf("limit of %s: %d items are left: %v", name, n, err)
			}
		}
	})
}

func TestItemsThatWereDroppedWhileTheyWereSentTakeNoRoom(t *testing.T) {
	t.Parallel()

	rdb := client(t, redistest.Start(t).Addr)
	b := New(rdb, "test", nil, Options{Budget: patience, MaxItems: 20 * due.Shards})
	user := usersOfOneShard(1)[0]

	for range 40 {
		addFrom(t, b, "acme", user, numbers(20)...)

		inFlight := itemOf(user, slices.Min(rdb.HKeys(t.Context(), b.itemsKey(user)).Val()))
		addFrom(t, b, "acme", user, "one more")
		b.release(t.Context(), &claim{queue: user, id: "1", finished: []string{inFlight}}, 0, false)
	}

	addFrom(t, b, "acme", user, "last")

	if n := rdb.HLen(t.Context(), b.itemsKey(user)).Val(); n != 20 {
		t.Errorf("the outbox has %d items", n)
	}
}

func TestItemsThatAnOlderNodeHasSentLeaveTheIndex(t *testing.T) {
	t.Parallel()

	var dropped atomic.Int64

	rdb := client(t, redistest.Start(t).Addr)
	b := New(rdb, "test", nil, Options{Budget: patience, MaxItems: 20 * due.Shards, OnGiveUp: func(Item, error) { dropped.Add(1) }})
	user := usersOfOneShard(1)[0]

	for range 5 {
		addFrom(t, b, "acme", user, numbers(15)...)
		rdb.Del(t.Context(), b.itemsKey(user), b.allKey(0), b.dueKey(0)) // all that release 0.12.0 removes
	}

	addFrom(t, b, "beta", user, "last")

	numbers := rdb.ZRange(t.Context(), b.sourcesKey(0), 0, -1).Val()
	if len(numbers) != 1 || strings.Contains(numbers[0], user) || dropped.Load() != 0 {
		t.Errorf("the index has %q, and %d items were dropped", numbers, dropped.Load())
	}

	if rdb.PTTL(t.Context(), b.sourcesKey(0)).Val() <= 0 {
		t.Error("the index never expires")
	}
}

func TestIntegrationSourcesLoseNothingWhileTheirSlotMigrates(t *testing.T) {
	t.Parallel()

	var r receiver

	cluster := redistest.StartCluster(t, 3, false)
	b := New(cluster.Client(), "test", slowly(&r, 5*time.Millisecond), Options{Budget: 300 * time.Millisecond, Lease: patience, Concurrent: 4})
	users := usersOfOneShard(40)

	for i, user := range users {
		addFrom(t, b, fmt.Sprint(i%3), user, numbers(5)...)
	}

	run(t, b)

	key := b.dueKey(0)
	to := cluster.Primaries[(slices.Index(cluster.Primaries, cluster.Owner(key))+1)%3]

	cluster.MoveSlot(t, key, to, func() {
		before := len(r.attempts())
		await.True(t, "more items", func() bool { return len(r.attempts()) >= min(before+6, 200) })
	})

	await.True(t, "all items", func() bool { return len(r.attempts()) >= 200 })

	for _, user := range users {
		if got := r.list(user); !slices.Equal(got, numbers(5)) {
			t.Errorf("%s got %q", user, got)
		}
	}
}
