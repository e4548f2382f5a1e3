package schedule

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"go.uber.org/goleak"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "8") // most tests wait
	goleak.VerifyTestMain(redistest.Settled(m))
}

// patience is a budget that tolerates a busy machine.
const patience = 30 * time.Second

// client returns a client as the gateway configures it.
func client(t testing.TB, addr string) *redis.Client {
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: addr, PoolSize: 64}, 0))
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// onAll runs a test as onBoth does, and on a cluster.
func onAll(t *testing.T, f func(t *testing.T, rdb redis.UniversalClient)) {
	onBoth(t, f)
	t.Run("cluster", func(t *testing.T) { t.Parallel(); f(t, redistest.StartCluster(t, 3, false).Client()) })
}

// onBoth runs a test on miniredis and on a redis-server.
func onBoth(t *testing.T, f func(t *testing.T, rdb redis.UniversalClient)) {
	t.Run("miniredis", func(t *testing.T) { t.Parallel(); f(t, client(t, miniredis.RunT(t).Addr())) })
	t.Run("redis", func(t *testing.T) { t.Parallel(); f(t, client(t, redistest.Start(t).Addr)) })
}

// deliverScript publishes as a Deliver must: it pushes entries that still exist onto a
// list and removes them in the same step.
var deliverScript = redis.NewScript(`
local n = 0
for i = 1, #ARGV do
  if redis.call('HEXISTS', KEYS[i], ARGV[i]) == 1 then
    redis.call('RPUSH', 'delivered', ARGV[i])
    redis.call('HDEL', KEYS[i], ARGV[i])
    n = n + 1
  end
end
return n`)

// toList delivers onto the list. On a cluster the list is in another slot, so it comes after.
func toList(rdb redis.UniversalClient) Deliver {
	if redisx.Clustered(rdb) {
		return func(ctx context.Context, due []Due) (published int, err error) {
			for _, d := range due {
				n, err := rdb.HDel(ctx, d.Key, d.Field).Result()
				if err == nil && n == 1 {
					published++
					err = rdb.RPush(ctx, "delivered", d.Field).Err()
				}
				if err != nil {
					return published, err
				}
			}
			return published, nil
		}
	}
	return func(ctx context.Context, due []Due) (int, error) {
		var keys []string
		var fields []any
		for _, d := range due {
			keys, fields = append(keys, d.Key), append(fields, d.Field)
		}
		return deliverScript.Run(ctx, rdb, keys, fields...).Int()
	}
}

func item(user, message string, delay time.Duration) Item {
	return Item{Draft: notify.Draft{UserID: user, Message: []byte(message)}, When: notify.When{Delay: delay}}
}

func add(t testing.TB, s *Scheduler, items ...Item) []string {
	t.Helper()
	placed, err := s.Add(t.Context(), items, Fence{})
	if err != nil {
		t.Fatal(err)
	}
	var ids []string
	for _, p := range placed {
		ids = append(ids, p.ID)
	}
	return ids
}

// run runs the scheduler until stop is called or the test ends.
func run(t testing.TB, s *Scheduler) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); s.Run(ctx) }()
	stop = sync.OnceFunc(func() { cancel(); <-done })
	t.Cleanup(stop)
	return stop
}

func delivered(t testing.TB, rdb redis.UniversalClient) []string {
	t.Helper()
	list, err := rdb.LRange(t.Context(), "delivered", 0, -1).Result()
	if err != nil {
		t.Fatal(err)
	}
	return list
}

// awaitDelivered waits until n entries are delivered; more are an error.
func awaitDelivered(t testing.TB, rdb redis.UniversalClient, n int) (list []string) {
	t.Helper()
	await.True(t, fmt.Sprint(n, " to be delivered"), func() bool { list = delivered(t, rdb); return len(list) >= n })
	if len(list) > n {
		t.Fatalf("%d delivered, want %d", len(list), n)
	}
	return list
}

// empty waits until no key of the schedule is left.
func empty(t testing.TB, rdb redis.UniversalClient) {
	t.Helper()
	await.True(t, "no key to be left", func() bool {
		var keys []string
		primaries, err := redisx.Primaries(t.Context(), rdb)
		for _, p := range primaries {
			keys = slices.Concat(keys, p.Keys(t.Context(), "schedule:*").Val(), p.Keys(t.Context(), "user:*").Val())
		}
		if err != nil {
			t.Fatal(err)
		}
		return len(keys) == 0
	})
}

func TestDeliversInOrderWhenDue(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		s := New(rdb, "n", toList(rdb), Options{Budget: patience})
		run(t, s)
		ids := add(t, s, item("a", `1`, 600*time.Millisecond), item("a", `2`, 300*time.Millisecond), item("a", `3`, 300*time.Millisecond),
			Item{Draft: notify.Draft{UserID: "a", Message: []byte(`4`)}, When: notify.When{At: time.Unix(1, 0)}})
		if got, want := awaitDelivered(t, rdb, 4), []string{ids[3], ids[1], ids[2], ids[0]}; !slices.Equal(got, want) {
			t.Errorf("delivered %q, want %q", got, want)
		}
		now := rdb.Time(t.Context()).Val()
		for _, id := range ids {
			if at, user, ok := ParseID(id); !ok || user != "a" || at.After(now.Add(time.Second)) || at.Before(now.Add(-time.Minute)) {
				t.Errorf("id %s: %v, %s, %t", id, at, user, ok)
			}
		}
		empty(t, rdb)
		if st := s.Stats(); st.Added != 4 || st.Delivered != 4 || st.Failed != 0 {
			t.Errorf("counted %+v", st)
		}
	})
}

// All fields of a draft are delivered byte for byte.
func TestDraftsAreDeliveredUnchanged(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb redis.UniversalClient) {
		got := make(chan notify.Draft, 1)
		list := toList(rdb)
		s := New(rdb, "n", func(ctx context.Context, due []Due) (int, error) {
			got <- due[0].Draft
			return list(ctx, due)
		}, Options{Budget: patience})
		want := notify.Draft{
			UserID: "a.b_c-d@e", Message: []byte("{ \"a\" :\n\"\\u0041<é\u2028\" }"), Kind: "k\"ind é", TTL: 3 * time.Second,
			Ephemeral: true, TraceParent: "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
		}
		add(t, s, Item{Draft: want, When: notify.When{At: time.Unix(1, 0)}})
		entries, more, err := s.List(t.Context(), want.UserID, "", 10)
		if err != nil || more || len(entries) != 1 || fmt.Sprint(entries[0].Draft) != fmt.Sprint(want) {
			t.Errorf("listed %+v, %t, %v", entries, more, err)
		}
		run(t, s)
		if d := <-got; fmt.Sprint(d) != fmt.Sprint(want) {
			t.Errorf("got %+v, want %+v", d, want)
		}
	})
}

func TestCancelledEntryIsNotDelivered(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb redis.UniversalClient) {
		s := New(rdb, "n", toList(rdb), Options{Budget: patience})
		ids := add(t, s, item("a", `1`, 100*time.Millisecond), item("a", `2`, 100*time.Millisecond))
		if err := s.Cancel(t.Context(), ids[0]); err != nil {
			t.Fatal(err)
		}
		for _, id := range []string{ids[0], "", "x", "1764000000017-1764000000017123000-a", ids[0] + "*"} {
			if err := s.Cancel(t.Context(), id); !errors.Is(err, ErrNotFound) {
				t.Errorf("%q: %v", id, err)
			}
		}
		run(t, s)
		if got := awaitDelivered(t, rdb, 1); got[0] != ids[1] {
			t.Errorf("delivered %q", got)
		}
		if err := s.Cancel(t.Context(), ids[1]); !errors.Is(err, ErrNotFound) {
			t.Errorf("delivered already: %v", err)
		}
		empty(t, rdb)
	})
}

// An entry that is cancelled just when it is due is either cancelled or delivered.
func TestEntryIsEitherCancelledOrDelivered(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	list, delivering := toList(rdb), make(chan struct{})
	begin := sync.OnceFunc(func() { delivering <- struct{}{} })
	s := New(rdb, "n", func(ctx context.Context, due []Due) (int, error) { begin(); return list(ctx, due) }, Options{Budget: patience})
	var items []Item
	for i := range 500 {
		items = append(items, item(fmt.Sprint("u", i%50), `1`, time.Millisecond))
	}
	ids := add(t, s, items...)
	run(t, s)
	<-delivering
	cancelled := map[string]bool{}
	for _, id := range ids {
		if err := s.Cancel(t.Context(), id); err == nil {
			cancelled[id] = true
		} else if !errors.Is(err, ErrNotFound) {
			t.Error(err)
		}
	}
	for _, id := range awaitDelivered(t, rdb, len(ids)-len(cancelled)) {
		if cancelled[id] {
			t.Errorf("%s was cancelled and delivered", id)
		}
	}
	t.Logf("%d of %d cancelled", len(cancelled), len(ids))
}

func TestEachUserIDHasItsOwnSchedule(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		s := New(rdb, "n", toList(rdb), Options{Budget: patience, MaxPerUser: 2})
		users := []string{"auth0|5f7c", "50%7C", "50|", "50~7C", "a b,c;d", "李", "{x}", "../../etc", `CORP\jdoe`}
		var items []Item
		for _, user := range users {
			items = append(items, item(user, `1`, 300*time.Millisecond), item(user, `2`, time.Hour))
		}
		ids := add(t, s, items...)
		for i, user := range users {
			if page, _, err := s.List(t.Context(), user, "", 10); err != nil || len(page) != 2 || page[0].ID != ids[2*i] || page[0].Draft.UserID != user {
				t.Errorf("%s: listed %+v, %v", user, page, err)
			}
			if escaped := url.PathEscape(ids[2*i]); escaped != ids[2*i] {
				t.Errorf("%s: the id needs escapes in a URL: %s", user, escaped)
			}
			var full *FullError
			if _, err := s.Add(t.Context(), []Item{item(user, `3`, time.Hour)}, Fence{}); !errors.As(err, &full) || full.UserID != user {
				t.Errorf("%s: %v, want a full schedule", user, err)
			}
			if err := s.Cancel(t.Context(), ids[2*i+1]); err != nil {
				t.Errorf("%s: cancel: %v", user, err)
			}
		}
		run(t, s)
		awaitDelivered(t, rdb, len(users))
		empty(t, rdb)
	})
}

func TestListsInPagesByTime(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb redis.UniversalClient) {
		s := New(rdb, "n", toList(rdb), Options{Budget: patience})
		var items []Item
		for i := range 25 {
			items = append(items, item("a", fmt.Sprint(i), time.Duration(25-i)*time.Hour))
		}
		add(t, s, append(items, item("b", `"other"`, time.Hour))...)
		var got []string
		after, more := "", true
		for more {
			var page []Entry
			var err error
			if page, more, err = s.List(t.Context(), "a", after, 10); err != nil || len(page) == 0 || len(page) > 10 {
				t.Fatalf("%d entries, %v", len(page), err)
			}
			for _, e := range page {
				got = append(got, string(e.Draft.Message))
			}
			after = page[len(page)-1].ID
		}
		slices.Reverse(got)
		for i := range 25 {
			if got[i] != fmt.Sprint(i) {
				t.Fatalf("got %q reversed", got)
			}
		}
		big := strings.Repeat("x", 60<<10)
		for range 12 {
			add(t, s, item("big", `"`+big+`"`, time.Hour))
		}
		if page, more, err := s.List(t.Context(), "big", "", 100); err != nil || len(page) != 9 || !more {
			t.Errorf("%d large entries on a page, more %t, %v", len(page), more, err)
		}
	})
}

func TestFullUserSchedulesNothing(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		s := New(rdb, "n", toList(rdb), Options{Budget: patience, MaxPerUser: 3})
		add(t, s, item("a", `1`, time.Hour), item("a", `2`, time.Hour))
		var full *FullError
		if _, err := s.Add(t.Context(), []Item{item("b", `1`, time.Hour), item("a", `3`, time.Hour), item("a", `4`, time.Hour)}, Fence{}); !errors.As(err, &full) || full.UserID != "a" {
			t.Fatalf("got %v", err)
		}
		if n := rdb.Exists(t.Context(), userKey("b")).Val(); n != 0 {
			t.Error("a part of the request was scheduled")
		}
		add(t, s, item("a", `3`, time.Hour), item("b", `1`, time.Hour))
	})
}

func TestRepeatedAddReturnsTheFirstOutcome(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		s := New(rdb, "n", toList(rdb), Options{Budget: patience})
		items := []Item{item("a", `1`, time.Millisecond), item("b", `2`, time.Hour)}
		token := func(n int64) {
			t.Helper()
			if err := rdb.HSet(t.Context(), "record", "token", n).Err(); err != nil {
				t.Fatal(err)
			}
		}
		token(1)
		first, err := s.Add(t.Context(), items, Fence{Key: "record", Token: 1})
		if err != nil {
			t.Fatal(err)
		}
		stop := run(t, s)
		awaitDelivered(t, rdb, 1)
		stop()
		token(2)
		if _, err := s.Add(t.Context(), items, Fence{Key: "record", Token: 1}); !errors.Is(err, ErrFenced) {
			t.Errorf("an earlier attempt: %v", err)
		}
		again, err := s.Add(t.Context(), items, Fence{Key: "record", Token: 2})
		if err != nil || !slices.Equal(again, first) {
			t.Errorf("a later attempt: %v, %v; want %v", again, err, first)
		}
		if n := rdb.Exists(t.Context(), userKey("a")).Val(); n != 0 {
			t.Error("a delivered entry was scheduled again")
		}
	})
}

func TestParsesIDs(t *testing.T) {
	t.Parallel()
	for id, ok := range map[string]bool{
		"1764000000017-1764000000017123000-a":     true,
		"1764000000017-1764000000017123000-a-b@c": true,
		"1764000000017-1764000000017123000-":      false,
		"1764000000017-1764000000017123000-a:b":   false,
		"1764000000017-1764000000017123000-a~3Ab": true,
		"1764000000017-1764000000017123000-a~3ab": false,
		"1764000000017-1764000000017123000-a%3Ab": false,
		"1764000000017-1764000000017123000-~0A":   false,
		"176400000001-1764000000017123000-a":      false,
		"1764000000017-176400000001712300-a":      false,
		" 1764000000017-1764000000017123000-a":    false,
		"1764000000017-1764000000017123000-a\n":   false,
		"":                                        false,
	} {
		if _, _, got := ParseID(id); got != ok {
			t.Errorf("%q: %t", id, got)
		}
	}
}
