package broker

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/queue/delayed"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// found is a fallback that came due.
type found struct {
	user, code string
	id         notify.ID
}

// due returns the fallbacks that came due within the time that want of them take.
func due(t *testing.T, b *Broker, want int) (list []found) {
	t.Helper()
	var mu sync.Mutex
	q := delayed.New(b.rdb.(redis.UniversalClient), b.fallbacks, func(ctx context.Context, e delayed.Entry) []delayed.Next {
		code, reference, _ := strings.Cut(e.Text, " ")
		id, err := b.FallbackID(ctx, e, reference)
		if err != nil && err != ErrNotYet {
			t.Error(err)
		}
		b.DropFallback(ctx, e.UserID, reference)
		mu.Lock()
		defer mu.Unlock()
		list = append(list, found{e.UserID, code, id})
		return nil
	}, delayed.Options{Budget: patience})
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); q.Run(ctx) }()
	await.True(t, "the fallbacks to be due", func() bool { mu.Lock(); defer mu.Unlock(); return len(list) >= want })
	cancel()
	<-done
	slices.SortFunc(list, func(a, b found) int { return strings.Compare(a.user+a.code, b.user+b.code) })
	return list
}

func TestFallbacksArePlannedWithTheNotification(t *testing.T) {
	t.Parallel()
	onBoth(t, fallbacksArePlanned)
}

func fallbacksArePlanned(t *testing.T, rdb redis.UniversalClient) {
	b := New(rdb, Options{Budget: patience})
	one := planned1s("a", `1`)
	one.CollapseKey = "k"
	first := publish(t, b, one)
	skipped, ephemeral, other := planned1s("e", `1`), planned1s("f", `1`), planned1s("b|1", `2`)
	skipped.Skip, ephemeral.Ephemeral, other.Urgency = notify.SkipMuted, true, notify.UrgencyHigh
	drafts := []notify.Draft{draft("d", `1`), other, skipped, ephemeral}
	idem := Idempotency{Client: "c", Key: "k", Print: "p"}
	many, _, err := b.Publish(t.Context(), drafts, idem)
	if err != nil {
		t.Fatal(err)
	}
	if again, replayed, err := b.Publish(t.Context(), drafts, idem); err != nil || !replayed || again[1].ID != many[1].ID {
		t.Errorf("again %+v, %t, %v", again, replayed, err)
	}
	ticket := Ticket{Key: b.o.Keys.UserKey("c", "test"), Field: "x"}
	if err := rdb.HSet(t.Context(), ticket.Key, ticket.Field, "1").Err(); err != nil {
		t.Fatal(err)
	}
	ticketed := []notify.Draft{planned1s("c", `1`)}
	later, err := b.PublishTickets(t.Context(), ticketed, []Ticket{ticket})
	if err != nil {
		t.Fatal(err)
	}
	if again, err := b.PublishTickets(t.Context(), ticketed, []Ticket{ticket}); err != nil || !again[0].LeftOut {
		t.Errorf("again %+v, %v", again, err)
	}
	want := []found{{"a", "1a10@w" + notify.SeriesName("", "k"), first[0].ID}, {"b|1", "1a12", many[1].ID}, {"c", "1a10", later[0].ID}}
	if b.shards.Only() != nil {
		if got := due(t, b, len(want)); !slices.Equal(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
		return
	}
	// Where the queue is in another slot, what was repeated is there again, without a notification.
	got := slices.DeleteFunc(due(t, b, len(want)+2), func(f found) bool { return f.id == 0 })
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// If Redis refuses the fallback, there is no notification either, and the others of the script are
// as if it had not been there.
func TestWithoutItsFallbackNothingIsStored(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	rdb := client(t, srv.Addr)
	b := New(rdb, Options{Budget: patience})
	before := publish(t, b, draft("a", `1`))
	list, _ := b.fallbacks.Of(t.Context(), rdb, "a", time.Second)
	rdb.Set(t.Context(), list, "no list", 0)
	if _, _, err := b.Publish(t.Context(), []notify.Draft{planned1s("a", `2`)}, Idempotency{}); err == nil {
		t.Error("published without a fallback")
	}
	if _, _, err := b.Publish(t.Context(), []notify.Draft{draft("b", `1`), planned1s("a", `2`)}, Idempotency{}); err == nil {
		t.Error("published without a fallback")
	}
	if s, err := b.Boxes().State(t.Context(), "a"); err != nil || s.Last != before[0].ID || s.Unread != 1 {
		t.Errorf("%+v, %v", s, err)
	}
	if s, err := b.Boxes().State(t.Context(), "b"); err != nil || s.Unread != 0 {
		t.Errorf("%+v, %v", s, err)
	}
}
