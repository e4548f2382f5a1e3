package webhook

import (
	"context"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/delivery/outbox"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/childtest"
	"herald/internal/testing/redistest"
)

func publish(t testing.TB, b *broker.Broker, userID string, n int) (ids []notify.ID) {
	t.Helper()
	for range n {
		r, _, err := b.Publish(t.Context(), []notify.Draft{{UserID: userID, Message: []byte("1")}}, broker.Idempotency{})
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, r[0].ID)
	}
	return ids
}

func TestReadEvents(t *testing.T) {
	t.Parallel()
	t.Run("miniredis", func(t *testing.T) {
		t.Parallel()
		rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: miniredis.RunT(t).Addr()}, 0))
		t.Cleanup(func() { _ = rdb.Close() })
		testReadEvents(t, rdb)
	})
	t.Run("redis", func(t *testing.T) { t.Parallel(); testReadEvents(t, client(t)) })
	t.Run("cluster", func(t *testing.T) { t.Parallel(); testReadEvents(t, redistest.StartCluster(t, 3, false).Client()) })
}

func testReadEvents(t *testing.T, rdb redis.UniversalClient) {
	key := secrets(t, "k")
	r := startReceiver(t, key[0], nil)
	s := start(t, rdb, Options{URL: r.URL, Secrets: key, Events: []string{Read}})
	b := broker.New(rdb, broker.Options{Budget: patience, ReadEvents: s.ScriptEvents(Read)})
	const user = `a|"1`
	ids, yes, no := publish(t, b, user, 6), true, false
	mark := func(read, archived *bool, ids ...notify.ID) {
		t.Helper()
		if _, err := b.Boxes().Apply(t.Context(), inbox.Change{UserID: user, Device: "token", Kind: inbox.MarkEach, Marks: notify.MarkRequest{IDs: ids, Read: read, Archived: archived}}); err != nil {
			t.Fatal(err)
		}
	}
	upTo := func(id notify.ID) {
		t.Helper()
		if st, err := b.Boxes().Apply(t.Context(), inbox.Change{UserID: user, Device: "token", Kind: inbox.ReadUpTo, UpTo: id}); err != nil || st.Last != ids[5] {
			t.Fatalf("%+v, %v", st, err)
		}
	}
	mark(&yes, nil, ids[4], ids[1], ids[4], 1)
	mark(&yes, nil, ids[1])
	mark(nil, &yes, ids[0])
	upTo(ids[2])
	upTo(ids[1])
	mark(&no, nil, ids[0], ids[1])
	upTo(ids[1])
	if _, err := b.Boxes().Apply(t.Context(), inbox.Change{UserID: user, Kind: inbox.SeenUpTo, UpTo: ids[5]}); err != nil {
		t.Fatal(err)
	}
	upTo(notify.MaxID)

	type data struct {
		ids   []notify.ID
		upTo  notify.ID
		count int
	}
	want := []data{
		{ids: []notify.ID{ids[4], ids[1]}},
		{upTo: ids[2], count: 1}, // one was read before, and one is archived
		{upTo: ids[1], count: 1}, // again, after it was marked as unread
		{upTo: ids[5], count: 2},
	}
	await.True(t, "the events", func() bool { return len(r.list()) >= len(want) })
	var got []data
	for _, e := range r.list() {
		if e.Type != Read || e.Data.UserID != user {
			t.Errorf("%+v", e)
		}
		got = append(got, data{e.Data.IDs, e.Data.UpTo, e.Data.Count})
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// killedEvents loses its node between the change and all that follows.
type killedEvents struct{ *ScriptEvents }

func (k killedEvents) Prepare(ctx context.Context, userID string, within time.Duration) (string, func(context.Context, []string), error) {
	event, _, err := k.ScriptEvents.Prepare(ctx, userID, within)
	return event, func(context.Context, []string) {
		fmt.Println("read")
		_, _ = os.Stdin.Read(make([]byte, 1)) // until the test kills this process
	}, err
}

// readUntilKilled is the child process.
func readUntilKilled(addr string) {
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: addr}, 0))
	s := New(rdb, Options{Events: []string{Read}, Outbox: outbox.Options{Budget: time.Second}})
	b := broker.New(rdb, broker.Options{Budget: time.Second, ReadEvents: killedEvents{s.ScriptEvents(Read)}})
	for { // on a busy machine Redis may be late
		_, err := b.Boxes().Apply(context.Background(), inbox.Change{UserID: "a", Device: "token", Kind: inbox.ReadUpTo, UpTo: notify.MaxID})
		fmt.Println(err)
	}
}

func TestReadEventsSurviveTheirNode(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	rdb := srv.Client()
	key := secrets(t, "k")
	r := startReceiver(t, key[0], nil)
	s := start(t, rdb, Options{URL: r.URL, Secrets: key, Events: []string{Read}, Outbox: outbox.Options{Recheck: 100 * time.Millisecond}})
	ids := publish(t, broker.New(rdb, broker.Options{Budget: patience}), "a", 3)
	child := childtest.StartSelf(t, "WEBHOOK_CHILD="+srv.Addr)
	for child.Line() != "read" {
	}
	child.Kill()
	await.True(t, "the event", func() bool { return len(r.list()) == 1 })
	if e := r.list()[0]; e.Data.UpTo != ids[2] || e.Data.Count != 3 {
		t.Errorf("%+v", e)
	}
	await.True(t, "nothing waits", func() bool { return s.Stats().Queues == 0 })
}

func publishTTL(t testing.TB, b *broker.Broker, ttl time.Duration, n int) (ids []notify.ID) {
	t.Helper()
	for range n {
		r, _, err := b.Publish(t.Context(), []notify.Draft{{UserID: "a|1", Message: []byte("1"), TTL: ttl}}, broker.Idempotency{})
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, r[0].ID)
	}
	return ids
}

func reportExpired(t testing.TB, b *broker.Broker) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { b.Boxes().ReportExpired(ctx) })
	t.Cleanup(func() { cancel(); running.Wait() })
}

func TestExpiredEvents(t *testing.T) {
	t.Parallel()
	m := miniredis.RunT(t)
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: m.Addr()}, 0))
	t.Cleanup(func() { _ = rdb.Close() })
	now := time.Now()
	m.SetTime(now)
	key := secrets(t, "k")
	r := startReceiver(t, key[0], nil)
	s := start(t, rdb, Options{URL: r.URL, Secrets: key, Events: []string{Expired}, Outbox: outbox.Options{Recheck: 50 * time.Millisecond}})
	b := broker.New(rdb, broker.Options{Budget: patience, ExpiryEvents: s.ScriptEvents(Expired)})
	ids, yes := publishTTL(t, b, time.Minute, 6), true
	publishTTL(t, b, 0, 1)
	// A queue tells a user's entries apart by the time when they were added. With the same time, the
	// check of the first notifications would stand for this one's too, if it is still running then.
	m.SetTime(now.Add(time.Millisecond))
	later := publishTTL(t, b, time.Hour, 1)
	_, err := b.Boxes().Apply(t.Context(), inbox.Change{UserID: "a|1", Device: "token", Kind: inbox.ReadUpTo, UpTo: ids[0]})
	for _, change := range []notify.MarkRequest{{IDs: ids[1:2], Read: &yes}, {IDs: ids[2:3], Archived: &yes}} {
		if err == nil {
			_, err = b.Boxes().Apply(t.Context(), inbox.Change{UserID: "a|1", Device: "token", Kind: inbox.MarkEach, Marks: change})
		}
	}
	if err == nil {
		_, err = b.Boxes().Recall(t.Context(), "a|1", ids[3])
	}
	if err != nil {
		t.Fatal(err)
	}
	m.SetTime(now.Add(time.Minute + time.Second))
	if _, err := b.Boxes().Apply(t.Context(), inbox.Change{UserID: "a|1", Device: "token", Kind: inbox.ReadUpTo, UpTo: ids[5]}); err != nil { // finds what has expired first
		t.Fatal(err)
	}
	reportExpired(t, b)
	for n, step := range []struct {
		after time.Duration
		want  []notify.ID
	}{{2 * time.Minute, ids[4:]}, {time.Hour + time.Minute, later}} {
		m.SetTime(now.Add(step.after))
		b.Boxes().LookForExpired()
		await.True(t, "an event", func() bool { return len(r.list()) > n })
		if e := r.list()[n]; e.Type != Expired || e.Data.UserID != "a|1" || !slices.Equal(e.Data.IDs, step.want) {
			t.Errorf("got %+v, want %v", e, step.want)
		}
		await.True(t, "the end of the attempt", func() bool { return !m.Exists(s.outbox.ItemsKey("a|1")) })
	}
	publishTTL(t, b, time.Hour, 1)
	if err := b.Boxes().ForgetExpiries(t.Context(), "a|1"); err != nil {
		t.Error(err)
	}
	for _, key := range m.Keys() {
		if strings.HasPrefix(key, "expiry:") && !strings.HasSuffix(key, ":due") { // that has only the delay
			t.Errorf("%s is left", key)
		}
		if strings.HasPrefix(key, "retention:") {
			t.Errorf("%s is left", key)
		}
	}
	if len(r.list()) != 2 {
		t.Errorf("got %+v", r.list())
	}
}

// The log's retention ends what has no ttl.
func TestExpiredEventsOfTheRetention(t *testing.T) {
	t.Parallel()
	m := miniredis.RunT(t)
	m.ClockTTL(true)
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: m.Addr()}, 0))
	t.Cleanup(func() { _ = rdb.Close() })
	now := time.Now().Truncate(time.Hour)
	m.SetTime(now)
	key := secrets(t, "k")
	r := startReceiver(t, key[0], nil)
	s := start(t, rdb, Options{URL: r.URL, Secrets: key, Events: []string{Expired}, Outbox: outbox.Options{Recheck: 50 * time.Millisecond}})
	b := broker.New(rdb, broker.Options{Budget: patience, LogRetention: 16 * time.Hour, ExpiryEvents: s.ScriptEvents(Expired)})
	ids := publishTTL(t, b, 0, 150)
	yes, no := true, false
	_, err := b.Boxes().Apply(t.Context(), inbox.Change{UserID: "a|1", Device: "token", Kind: inbox.ReadUpTo, UpTo: ids[9]})
	for _, change := range []notify.MarkRequest{{IDs: ids[3:4], Read: &no}, {IDs: ids[10:11], Read: &yes}, {IDs: ids[11:12], Archived: &yes}} {
		if err == nil {
			_, err = b.Boxes().Apply(t.Context(), inbox.Change{UserID: "a|1", Device: "token", Kind: inbox.MarkEach, Marks: change})
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	want := append(ids[3:4:4], ids[12:]...)
	m.SetTime(now.Add(10 * time.Hour))
	stays := publishTTL(t, b, 0, 1)
	m.SetTime(now.Add(17*time.Hour + time.Minute))
	reportExpired(t, b)
	var got []notify.ID
	await.True(t, "all that has expired", func() bool {
		got = nil
		for _, e := range r.list() {
			got = append(got, e.Data.IDs...)
		}
		return len(got) >= len(want)
	})
	if !slices.Equal(got, want) {
		t.Errorf("got %d: %v, want %d", len(got), got, len(want))
	}
	if page, err := b.Boxes().After(t.Context(), "a|1", 0, 10, 1000); err != nil || len(page.Entries) != 1 || page.Entries[0].ID != stays[0] {
		t.Errorf("the log has %+v, %v", page.Entries, err)
	}
}

// The node that has published is gone.
func TestExpiredEventsOnACluster(t *testing.T) {
	t.Parallel()
	rdb := redistest.StartCluster(t, 3, false).Client()
	key := secrets(t, "k")
	r := startReceiver(t, key[0], nil)
	s := start(t, rdb, Options{URL: r.URL, Secrets: key, Events: []string{Expired}})
	o := broker.Options{Budget: patience, ExpiryEvents: s.ScriptEvents(Expired)}
	ids := publishTTL(t, broker.New(rdb, o), time.Second, 1)
	reportExpired(t, broker.New(rdb, o))
	await.True(t, "the event", func() bool { return len(r.list()) == 1 })
	if e := r.list()[0]; !slices.Equal(e.Data.IDs, ids) {
		t.Errorf("%+v", e)
	}
}
