package broker

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"go.uber.org/goleak"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "6") // most tests wait for redis-servers
	goleak.VerifyTestMain(redistest.Settled(m))
}

func TestPublishStores(t *testing.T) {
	t.Parallel()
	onBoth(t, publishStores)
}

func publishStores(t *testing.T, rdb redis.UniversalClient) {
	b := New(rdb, Options{Budget: patience})
	before := time.Now().Add(-time.Second).UnixMilli()
	d := draft("42", `{"a" : "é\u0041", "a":1e400}`)
	d.Kind = "order.shipped"
	first := publish(t, b, d)[0]
	second := publish(t, b, draft("42", `2`))[0]
	other := publish(t, b, draft("7", `3`))[0]
	if int64(first.ID) < before || second.ID <= first.ID || first.Nodes != 0 {
		t.Errorf("receipts %+v %+v", first, second)
	}
	log := readAll(t, b.Boxes(), "42")
	if len(log) != 2 || log[0].ID != first.ID || log[0].Prev != 0 || log[1].Prev != first.ID {
		t.Fatalf("log %+v", log)
	}
	if !strings.HasSuffix(log[0].JSON, `"kind":"order.shipped","message":{"a" : "é\u0041", "a":1e400}}`) {
		t.Errorf("frame %s", log[0].JSON)
	}
	if log := readAll(t, b.Boxes(), "7"); len(log) != 1 || log[0].ID != other.ID {
		t.Errorf("other user's log %+v", log)
	}
	for _, key := range []string{"user:{42}:log", "user:{42}:state"} {
		if ttl := rdb.TTL(t.Context(), key).Val(); ttl < 7*24*time.Hour-time.Minute {
			t.Errorf("%s lives %v", key, ttl)
		}
	}
}

func TestIDsNeverGoBack(t *testing.T) {
	t.Parallel()
	m := miniredis.RunT(t)
	b := New(client(t, m.Addr()), Options{Budget: patience})
	now := time.Now()
	m.SetTime(now)
	first := publish(t, b, draft("42", `1`))[0]
	m.SetTime(now.Add(-time.Hour))
	second := publish(t, b, draft("42", `2`))[0]
	if second.ID != first.ID+1 {
		t.Errorf("%d after %d with the clock set back", second.ID, first.ID)
	}
	// The state is lost, the log is not.
	m.Del("user:{42}:state")
	third := publish(t, b, draft("42", `3`))[0]
	if log := readAll(t, b.Boxes(), "42"); third.ID != second.ID+1 || log[2].Prev != second.ID {
		t.Errorf("%d after %d without the state", third.ID, second.ID)
	}
	if s, err := b.Boxes().State(t.Context(), "42"); err != nil || s.Unread != 3 {
		t.Errorf("state %+v, %v", s, err)
	}
}

func TestManyInOneCall(t *testing.T) {
	t.Parallel()
	onBoth(t, manyInOneCall)
}

func manyInOneCall(t *testing.T, rdb redis.UniversalClient) {
	b := New(rdb, Options{Budget: patience})
	message := []byte(`{"for":"all"}`)
	drafts := []notify.Draft{
		{UserID: "1", Message: message}, {UserID: "2", Message: message},
		draft("1", `"x"`), {UserID: "3", Message: []byte(`5`), Ephemeral: true},
	}
	r := publish(t, b, drafts...)
	if r[2].ID <= r[0].ID || r[3].ID != 0 {
		t.Errorf("receipts %+v", r)
	}
	if log := readAll(t, b.Boxes(), "1"); len(log) != 2 || !strings.HasSuffix(log[1].JSON, `"message":"x"}`) {
		t.Errorf("log of 1: %+v", log)
	}
	if log := readAll(t, b.Boxes(), "2"); len(log) != 1 || !strings.HasSuffix(log[0].JSON, `"message":{"for":"all"}}`) {
		t.Errorf("log of 2: %+v", log)
	}
	if log := readAll(t, b.Boxes(), "3"); len(log) != 0 {
		t.Errorf("an ephemeral one was stored: %+v", log)
	}
}

func TestTrimming(t *testing.T) {
	t.Parallel()
	onBoth(t, trimming)
}

func trimming(t *testing.T, rdb redis.UniversalClient) {
	b := New(rdb, Options{Budget: patience, LogLength: 3})
	var ids []notify.ID
	for i := range 5 {
		ids = append(ids, publish(t, b, draft("42", fmt.Sprint(i)))[0].ID)
	}
	log := readAll(t, b.Boxes(), "42")
	if len(log) != 3 || log[0].ID != ids[2] || log[0].Prev != ids[1] {
		t.Errorf("log %+v", log)
	}
	if s, err := b.Boxes().State(t.Context(), "42"); err != nil || s.Unread != 3 || s.Last != ids[4] {
		t.Errorf("state %+v, %v", s, err)
	}
}

func TestRetention(t *testing.T) {
	t.Parallel()
	m := miniredis.RunT(t)
	m.ClockTTL(true)
	b := New(client(t, m.Addr()), Options{Budget: patience, LogRetention: time.Hour})
	now := time.Now()
	m.SetTime(now)
	publish(t, b, draft("42", `1`))
	m.SetTime(now.Add(40 * time.Minute))
	second := publish(t, b, draft("42", `2`))[0]
	m.SetTime(now.Add(80 * time.Minute))
	publish(t, b, draft("42", `3`))
	if log := readAll(t, b.Boxes(), "42"); len(log) != 2 || log[0].ID != second.ID {
		t.Errorf("log %+v", log)
	}
	m.SetTime(now.Add(3 * time.Hour))
	if log := readAll(t, b.Boxes(), "42"); len(log) != 0 {
		t.Errorf("log %+v", log)
	}
	if s, err := b.Boxes().State(t.Context(), "42"); err != nil || s.Last == 0 || s.Unread != 0 {
		t.Errorf("the state must outlive the log: %+v, %v", s, err)
	}
}

// TestExpiringIsBounded: a user who never reads does not collect ids for ever.
func TestExpiringIsBounded(t *testing.T) {
	t.Parallel()
	onBoth(t, expiringIsBounded)
}

func expiringIsBounded(t *testing.T, rdb redis.UniversalClient) {
	b := New(rdb, Options{Budget: patience, LogLength: 5})
	for range 50 {
		d := draft("42", `1`)
		d.TTL = time.Hour
		publish(t, b, d)
	}
	if n := rdb.ZCard(t.Context(), "user:{42}:expiring").Val(); n > 10 {
		t.Errorf("%d ids for a log of 5", n)
	}
	if s, err := b.Boxes().State(t.Context(), "42"); err != nil || s.Unread != 5 {
		t.Errorf("state %+v, %v", s, err)
	}
}

func TestIdempotency(t *testing.T) {
	t.Parallel()
	onBoth(t, idempotency)
}

func idempotency(t *testing.T, rdb redis.UniversalClient) {
	b := New(rdb, Options{Budget: patience})
	key := Idempotency{Client: "shop", Key: "k", Print: "p"}
	const clients = 100
	receipts := make([][]Receipt, clients)
	var replays sync.Map
	var wg sync.WaitGroup
	for i := range clients {
		wg.Go(func() {
			r, replayed, err := b.Publish(t.Context(), []notify.Draft{draft("1", `1`), draft("2", `2`)}, key)
			if err != nil {
				t.Error(err)
			}
			receipts[i] = r
			if !replayed {
				replays.Store(i, true)
			}
		})
	}
	wg.Wait()
	first := 0
	replays.Range(func(any, any) bool { first++; return true })
	if first != 1 || len(readAll(t, b.Boxes(), "1")) != 1 || len(readAll(t, b.Boxes(), "2")) != 1 {
		t.Errorf("%d firsts, logs %v", first, readAll(t, b.Boxes(), "1"))
	}
	for _, r := range receipts {
		if fmt.Sprint(r) != fmt.Sprint(receipts[0]) {
			t.Errorf("answers %v and %v", r, receipts[0])
		}
	}
	mismatch := key
	mismatch.Print = "q"
	if _, _, err := b.Publish(t.Context(), []notify.Draft{draft("1", `1`)}, mismatch); !errors.Is(err, ErrMismatch) {
		t.Errorf("same key with another request: %v", err)
	}
	another := key
	another.Client = "other"
	if _, replayed, err := b.Publish(t.Context(), []notify.Draft{draft("1", `1`)}, another); err != nil || replayed {
		t.Errorf("another client's key: %v, replayed %v", err, replayed)
	}
}

func TestStoppedRedisRefusesAndForgets(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	b := New(client(t, srv.Addr), Options{Budget: 200 * time.Millisecond})
	patient := New(b.rdb.(redis.UniversalClient), Options{Budget: patience})
	publish(t, patient, draft("42", `1`))
	awaitPublishing(t, b)
	srv.Stop()
	if _, _, err := b.Publish(t.Context(), []notify.Draft{draft("42", `2`)}, Idempotency{}); !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("published to a stopped Redis: %v", err)
	}
	// Redis runs the script when it continues; its publisher gave up long before.
	srv.Continue()
	c := srv.Client()
	for c.Ping(t.Context()).Err() != nil {
	}
	awaitPublishing(t, b)
	publish(t, patient, draft("42", `3`))
	var frames []string
	for _, m := range readAll(t, patient.Boxes(), "42") {
		frames = append(frames, m.JSON[strings.LastIndexByte(m.JSON, ':'):])
	}
	if got := strings.Join(frames, " "); got != ":1} :3}" {
		t.Errorf("log has %s", got)
	}
	srv.Kill()
	if _, _, err := b.Publish(t.Context(), []notify.Draft{draft("42", `4`)}, Idempotency{}); !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("published to a dead Redis: %v", err)
	}
	if _, err := b.Boxes().State(t.Context(), "42"); !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("state of a dead Redis: %v", err)
	}
}

func TestRedisClockSteps(t *testing.T) {
	t.Parallel()
	m := miniredis.RunT(t)
	b := New(client(t, m.Addr()), Options{Budget: patience})
	now := time.Now()
	for _, step := range []time.Duration{0, time.Hour, -time.Hour, 2 * time.Hour} {
		m.SetTime(now.Add(step))
		publish(t, b, draft("42", `1`))
		publish(t, b, draft("42", `1`))
	}
}

func TestOutOfMemoryAnnouncesNothing(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t, "--maxmemory", "3mb", "--maxmemory-policy", "noeviction")
	b := New(client(t, srv.Addr), Options{Budget: patience, LogLength: 1 << 20})
	heard := listen(t, b, srv.Addr)
	blob := `"` + strings.Repeat("x", 60_000) + `"`
	var stored int
	for {
		_, _, err := b.Publish(t.Context(), []notify.Draft{draft("42", blob)}, Idempotency{})
		if err != nil {
			if !errors.Is(err, redisx.ErrUnavailable) {
				t.Fatal(err)
			}
			break
		}
		stored++
	}
	for range stored {
		<-heard.Messages
	}
	if log := readAll(t, b.Boxes(), "42"); len(log) != stored {
		t.Errorf("%d accepted, %d in the log", stored, len(log))
	}
	select {
	case m := <-heard.Messages:
		t.Errorf("announced what was refused: %.80s", m.JSON)
	default:
	}
}

func BenchmarkPublish(b *testing.B) { benchmarkPublish(b, redistest.Start(b).Addr) }

// BenchmarkPublishEmbedded is the same through the Redis of a gateway without one.
func BenchmarkPublishEmbedded(b *testing.B) { benchmarkPublish(b, miniredis.RunT(b).Addr()) }

func benchmarkPublish(b *testing.B, addr string) {
	br := New(client(b, addr), Options{})
	message := []byte(`{"text":"` + strings.Repeat("x", 190) + `"}`)
	b.Run("one", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			publish(b, br, notify.Draft{UserID: "42", Message: message})
		}
	})
	b.Run("parallel", func(b *testing.B) {
		b.ReportAllocs()
		b.SetParallelism(16)
		b.RunParallel(func(pb *testing.PB) {
			for pb.Next() {
				publish(b, br, notify.Draft{UserID: "42", Message: message})
			}
		})
	})
}

// TestWaitReplicas: acknowledged means that a replica has it.
func TestWaitReplicas(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)
	replica := replicas[0]
	b := New(client(t, primary.Addr), Options{Budget: patience, WaitReplicas: 1, WaitTimeout: 200 * time.Millisecond})
	onReplica := New(client(t, replica.Addr), Options{Budget: patience})
	key := Idempotency{Client: "shop", Key: "1", Print: "p"}
	insist := func(d notify.Draft) (r []Receipt, replayed bool) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		for {
			r, replayed, err := b.Publish(ctx, []notify.Draft{d}, key)
			if err == nil {
				return r, replayed
			}
			if !errors.Is(err, redisx.ErrUnavailable) || ctx.Err() != nil {
				t.Fatal(err)
			}
		}
	}
	insist(draft("42", `1`))
	if log := readAll(t, onReplica.Boxes(), "42"); len(log) != 1 {
		t.Fatalf("the replica has %+v", log)
	}

	replica.Stop()
	key.Key = "2"
	// The second is a replay, from another node, of what is stored but not safe.
	for _, b := range []*Broker{b, New(client(t, primary.Addr), b.o)} {
		if _, _, err := b.Publish(t.Context(), []notify.Draft{draft("42", `2`)}, key); !errors.Is(err, redisx.ErrUnavailable) {
			t.Errorf("acknowledged without a replica: %v", err)
		}
	}
	replica.Continue()
	if _, replayed := insist(draft("42", `2`)); !replayed {
		t.Error("published twice")
	}
	if log := readAll(t, onReplica.Boxes(), "42"); len(log) != 2 {
		t.Errorf("the replica has %+v", log)
	}
	primary.Client().ScriptFlush(t.Context())
	key.Key = "3"
	insist(draft("42", `3`)) // which Redis has no script for
}
