package broker

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/queue/delayed"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// wantGroup checks that a user has one item, with these numbers and actors.
func wantGroup(t *testing.T, b *Broker, user string, count, actorCount int, actors ...string) {
	t.Helper()
	want := shownGroup{Key: "k", Count: count, ActorCount: actorCount, Actors: []notify.Actor{}}
	for _, id := range actors {
		want.Actors = append(want.Actors, notify.Actor{ID: id})
	}
	if got := slices.Collect(maps.Values(groupsOf(t, b.Boxes(), user))); !reflect.DeepEqual(got, []shownGroup{want}) {
		t.Errorf("%s has %+v, want only %+v", user, got, want)
	}
}

func TestGroups(t *testing.T) {
	t.Parallel()
	onAllServers(t, func(t *testing.T, rdb redis.UniversalClient) {
		t.Run("every role counts once", func(t *testing.T) { everyRoleCountsOnce(t, rdb) })
		t.Run("one fallback", func(t *testing.T) { aGroupHasOneFallback(t, rdb) })
		t.Run("bounded memory", func(t *testing.T) { groupsAreBounded(t, rdb) })
	})
}

func everyRoleCountsOnce(t *testing.T, rdb redis.UniversalClient) {
	b, ctx := New(rdb, Options{Budget: patience}), t.Context()
	publish(t, b, groupEvent("u", "k", "ana"))
	publish(t, b, groupEvent("u", "k", "bo"), groupEvent("v", "k", "bo"), groupEvent("u", "k", ""), groupEvent("u", "k", "ana"))
	wantGroup(t, b, "u", 4, 2, "ana", "bo")
	wantGroup(t, b, "v", 1, 1, "bo")

	ticket := Ticket{Key: b.o.Keys.UserKey("u", "test"), Field: "x"}
	if err := rdb.HSet(ctx, ticket.Key, ticket.Field, "1").Err(); err != nil {
		t.Fatal(err)
	}
	muted := groupEvent("u", "k", "nobody")
	muted.Skip = notify.SkipMuted
	for range 2 {
		_, _, keyed := b.Publish(ctx, []notify.Draft{groupEvent("u", "k", "cy"), muted}, Idempotency{Client: "c", Key: "k", Print: "p"})
		_, due := b.PublishTickets(ctx, []notify.Draft{groupEvent("u", "k", "di")}, []Ticket{ticket})
		_, copied := b.PublishCopies(ctx, []notify.Draft{groupEvent("u", "k", "ed")}, []Copy{{Key: b.o.Keys.UserKey("u", "copies"), Name: "n"}})
		if keyed != nil || due != nil || copied != nil {
			t.Fatal(keyed, due, copied)
		}
		wantGroup(t, b, "u", 7, 5, "ed", "di", "cy")
	}
}

func aGroupHasOneFallback(t *testing.T, rdb redis.UniversalClient) {
	b := New(rdb, Options{Budget: patience})
	send := func() notify.ID {
		d := groupEvent("busy", "k", "ana")
		d.Fallback = planned1s("", "").Fallback
		return publish(t, b, d)[0].ID
	}
	follow := func(first, want notify.ID) {
		t.Helper()
		g, err := b.Boxes().FollowGroup(t.Context(), "busy", first)
		got := g.Newest.ID
		if g.Plans.Superseded(first) {
			got = 0
		}
		if err != nil || got != want {
			t.Errorf("the fallback of %d is about %d, want %d; %v", first, got, want, err)
		}
	}
	first, second, third := send(), send(), send()
	follow(second, 0)
	follow(first, third)
	plain := publish(t, b, groupEvent("busy", "k", "bo"))[0].ID
	follow(first, plain) // as a retry does
	next, last := send(), send()
	follow(first, 0)
	follow(next, last)

	var mu sync.Mutex
	var ids []notify.ID
	entries := 2
	if b.shards.Only() == nil {
		entries = 5 // the others have a reference that was never written
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		delayed.New(rdb, b.fallbacks, func(ctx context.Context, e delayed.Entry) []delayed.Next {
			_, reference, _ := strings.Cut(e.Text, " ")
			id, _ := b.FallbackID(ctx, e, reference)
			mu.Lock()
			defer mu.Unlock()
			ids = append(ids, id)
			return nil
		}, delayed.Options{Budget: patience}).Run(ctx)
	})
	await.True(t, "the fallbacks to be due", func() bool { mu.Lock(); defer mu.Unlock(); return len(ids) >= entries })
	cancel()
	running.Wait()
	if slices.Sort(ids); !slices.Equal(ids, append(make([]notify.ID, entries-2), first, next)) {
		t.Errorf("fallbacks of %v, want %d and %d", ids, first, next)
	}
}

func groupsAreBounded(t *testing.T, rdb redis.UniversalClient) {
	b, ctx := New(rdb, Options{Budget: patience, LogLength: 5}), t.Context()
	key := b.keys.Changes("many")
	records := func() int {
		members := rdb.ZRange(ctx, key, 0, -1).Val()
		return len(slices.DeleteFunc(members, func(m string) bool { return m[0] != 'a' }))
	}
	for i := range 20 {
		publish(t, b, groupEvent("many", fmt.Sprint(i/2), fmt.Sprint(i)))
	}
	if n := records(); n < 5 || n > 6 {
		t.Errorf("%d groups are stored for a log of 5", n)
	}
	for i := range 10 {
		if _, err := b.Boxes().Recall(ctx, "many", publish(t, b, groupEvent("many", fmt.Sprint("recalled", i), "ana"))[0].ID); err != nil {
			t.Fatal(err)
		}
	}
	if n, life := records(), rdb.PTTL(ctx, key).Val(); n > 5 || life <= 0 {
		t.Errorf("after recalls %d groups are stored for %v", n, life)
	}
	if err := b.boxes.Erase(ctx, "many"); err != nil || records() != 0 {
		t.Errorf("%d groups after an erase; %v", records(), err)
	}
}

func TestActorsAreCountedUpTo1000(t *testing.T) {
	t.Parallel()
	b := New(client(t, redistest.Start(t).Addr), Options{Budget: patience})
	var batch []notify.Draft
	for i := range 999 {
		batch = append(batch, groupEvent("u", "k", fmt.Sprint(i)))
	}
	publish(t, b, batch...)
	publish(t, b, groupEvent("u", "k", "0"))
	wantGroup(t, b, "u", 1000, 999, "0", "998", "997")
	publish(t, b, groupEvent("u", "k", "x"), groupEvent("u", "k", "y"))
	wantGroup(t, b, "u", 1002, 1000, "y", "x", "0")
}

func TestAnUndoneRequestCountsNothing(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb redis.UniversalClient) {
		b := New(rdb, Options{Budget: patience})
		publish(t, b, groupEvent("u", "k", "ana"))
		rdb.Set(t.Context(), b.keys.Log("broken"), "no stream", 0)
		failing := []notify.Draft{groupEvent("u", "k", "bo"), groupEvent("v", "k", "bo"), draft("broken", `1`)}
		if _, _, err := b.Publish(t.Context(), failing, Idempotency{}); err == nil {
			t.Fatal("published to a broken log")
		}
		wantGroup(t, b, "u", 1, 1, "ana")

		// The next requests of the same run must not build on the events that were undone.
		var requests []*request
		for _, drafts := range [][]notify.Draft{failing, {groupEvent("u", "k", "cy")}, {groupEvent("u", "k", "bo"), groupEvent("v", "k", "cy")}} {
			requests = append(requests, b.whole(&Job{Drafts: drafts})...)
		}
		s, err := b.shardOf(t.Context(), "u", nil)
		if err != nil {
			t.Fatal(err)
		}
		s.publish(t.Context(), requests, true, leastWeight)
		wantGroup(t, b, "u", 3, 3, "bo", "cy", "ana")
		wantGroup(t, b, "v", 1, 1, "cy")
	})
}
