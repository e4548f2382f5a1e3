package schedule

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// eachOnce checks that exactly these ids were delivered, each once.
func eachOnce(t *testing.T, got, ids []string) {
	t.Helper()
	got, ids = slices.Clone(got), slices.Clone(ids)
	slices.Sort(got)
	slices.Sort(ids)
	if !slices.Equal(got, ids) {
		t.Errorf("%d delivered, %d of them distinct; want %d, each once", len(got), len(slices.Compact(got)), len(ids))
	}
}

// drain delivers what is due in a shard, as the runner does.
func drain(t *testing.T, s *Scheduler, shard int) {
	t.Helper()
	j := &job{s, batch{shard: shard, down: map[string]bool{}}}
	for {
		more, err := j.Next(t.Context())
		if more {
			err = j.Work(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
		if !more {
			return
		}
	}
}

// A new entry wakes a worker that would sleep for longer.
func TestNewEntryWakesTheWorker(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	s := New(rdb, "n", toList(rdb), Options{Budget: patience, Recheck: time.Hour})
	run(t, s)
	for i := range 20 {
		add(t, s, item("a", `1`, time.Duration(i%3)*20*time.Millisecond+time.Millisecond))
		awaitDelivered(t, rdb, i+1)
	}
}

// A node stops during a delivery. Another one claims its shard after the lease has
// ended, and the first delivers nothing when it continues.
func TestStoppedNodeDelaysItsShardByOneLease(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	list := toList(rdb)
	claimed, goOn, result := make(chan []Due), make(chan struct{}), make(chan int, 1)
	stopped := New(rdb, "stopped", func(ctx context.Context, due []Due) (int, error) {
		claimed <- due
		<-goOn
		n, err := list(ctx, due)
		result <- n
		return n, err
	}, Options{Budget: patience, Lease: time.Hour})
	ids := add(t, stopped, item("a", `1`, time.Millisecond), item("a", `2`, time.Millisecond), item("a", `3`, time.Hour))
	stop := run(t, stopped)
	if due := <-claimed; len(due) != 2 {
		t.Fatalf("claimed %d", len(due))
	}

	alive := New(rdb, "alive", list, Options{Budget: patience, Lease: time.Second})
	b := batch{shard: shardOf("a")}
	if err := alive.claim(t.Context(), &b); err != nil || b.ours {
		t.Fatalf("a claimed shard was claimed: %+v, %v", b, err)
	}
	lease := stopped.leaseKey(shardOf("a"))
	if _, renews := any(new(job)).(due.Renewer); renews || rdb.PTTL(t.Context(), lease).Val() <= 0 {
		t.Error("the lease of a stopped node does not end")
	}
	rdb.PExpire(t.Context(), lease, time.Millisecond)
	run(t, alive)
	eachOnce(t, awaitDelivered(t, rdb, 2), ids[:2])
	close(goOn)
	if n := <-result; n != 0 {
		t.Errorf("the stopped node delivered %d more", n)
	}
	stop()
	eachOnce(t, delivered(t, rdb), ids[:2])
}

// Several nodes share the work, and each entry is delivered once.
func TestNodesShareTheWork(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	var nodes []*Scheduler
	for i := range 4 {
		nodes = append(nodes, New(rdb, fmt.Sprint("n", i), toList(rdb), Options{Budget: patience}))
		run(t, nodes[i])
	}
	var ids []string
	for range 4 {
		var items []Item
		for i := range 1000 {
			items = append(items, item(fmt.Sprint("u", i%100), `1`, 300*time.Millisecond))
		}
		ids = append(ids, add(t, nodes[0], items...)...)
	}
	got := awaitDelivered(t, rdb, len(ids))
	eachOnce(t, got, ids)
	last := map[string]string{}
	for _, id := range got {
		_, user, _ := ParseID(id)
		if id < last[user] {
			t.Fatalf("%s got %s after %s", user, id, last[user])
		}
		last[user] = id
	}
	empty(t, rdb)
}

// An entry that Redis refuses does not block the others, and is kept.
func TestUndeliverableEntryIsPostponed(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	list := toList(rdb)
	s := New(rdb, "n", func(ctx context.Context, due []Due) (int, error) {
		for _, d := range due {
			if d.Draft.UserID == "bad" {
				return 0, fmt.Errorf("deliver: %w", rdb.Get(ctx, "delivered").Err()) // WRONGTYPE
			}
		}
		return list(ctx, due)
	}, Options{Budget: patience})
	if err := rdb.RPush(t.Context(), "delivered", "first").Err(); err != nil {
		t.Fatal(err)
	}
	// Users of the same shard.
	var good []string
	for i := 0; len(good) < 5; i++ {
		if u := fmt.Sprint("u", i); shardOf(u) == shardOf("bad") {
			good = append(good, u)
		}
	}
	ids := add(t, s, item("bad", `1`, time.Millisecond), item("bad", `2`, 2*time.Millisecond))
	broken := add(t, s, item(good[0], `0`, time.Millisecond))[0]
	if err := rdb.HSet(t.Context(), userKey(good[0]), broken, "no entry").Err(); err != nil {
		t.Fatal(err)
	}
	var want []string
	for _, u := range good {
		want = append(want, add(t, s, item(u, `1`, 3*time.Millisecond))...)
	}
	run(t, s)
	eachOnce(t, awaitDelivered(t, rdb, 1+len(want)), append(want, "first"))
	for _, id := range append(ids, broken) {
		_, user, _ := ParseID(id)
		at := rdb.ZScore(t.Context(), dueKey(shardOf("bad")), id).Val()
		if ahead := time.UnixMilli(int64(at)).Sub(rdb.Time(t.Context()).Val()); !rdb.HExists(t.Context(), userKey(user), id).Val() || ahead < time.Second {
			t.Errorf("%s is due in %v", id, ahead)
		}
	}
	if st := s.Stats(); st.Failed != 3 {
		t.Errorf("counted %d failures, want 3", st.Failed)
	}
}

// Redis is killed and restarted while entries come due. With an append-only file no
// acknowledged entry is lost, and none is delivered twice.
func TestNoEntryIsLostWhenRedisRestarts(t *testing.T) {
	t.Parallel()
	r := redistest.Start(t, "--appendonly", "yes", "--appendfsync", "always")
	rdb := client(t, r.Addr)
	s := New(rdb, "n", toList(rdb), Options{Budget: patience, Recheck: 50 * time.Millisecond})
	run(t, s)
	var ids []string
	failures := 0
	for i := range 300 {
		placed, err := s.Add(t.Context(), []Item{item(fmt.Sprint("u", i%20), `1`, time.Duration(i%50)*10*time.Millisecond)}, Fence{})
		if err == nil {
			ids = append(ids, placed[0].ID)
		} else if failures++; !errors.Is(err, redisx.ErrUnavailable) {
			t.Fatal(err)
		}
		if i%100 == 50 {
			r.Kill()
			if _, err := s.Add(t.Context(), []Item{item("u", `1`, time.Hour)}, Fence{}); !errors.Is(err, redisx.ErrUnavailable) {
				t.Errorf("without Redis: %v", err)
			}
			r.Restart()
		}
	}
	eachOnce(t, awaitDelivered(t, rdb, len(ids)), ids)
	t.Logf("%d acknowledged, %d refused", len(ids), failures)
}

// A request that a stalled Redis executes after the publisher got 503 is not scheduled.
func TestRefusedEntryIsNotScheduledLater(t *testing.T) {
	t.Parallel()
	r := redistest.Start(t)
	rdb := client(t, r.Addr)
	s := New(rdb, "n", toList(rdb), Options{Budget: 2 * time.Second})
	if err := s.clock.Ask(t.Context(), rdb); err != nil {
		t.Fatal(err)
	}
	add(t, s, item("a", `1`, time.Hour))
	before := evals(t, r)
	r.Stop()
	if _, err := s.Add(t.Context(), []Item{item("a", `2`, time.Hour)}, Fence{}); !errors.Is(err, redisx.ErrUnavailable) {
		t.Fatalf("stalled: %v", err)
	}
	r.Continue() // the publisher has its answer, and the deadline has passed
	await.True(t, "the script that was queued in the stalled Redis", func() bool { return evals(t, r) != before })
	if n := rdb.HLen(t.Context(), userKey("a")).Val(); n != 1 {
		t.Errorf("%d are scheduled, want 1", n)
	}
	// After a clock step the scheduler learns the time from the refusal.
	s.clock.Learn(time.Unix(1000, 0).UnixMilli(), time.Now())
	add(t, s, item("a", `3`, time.Hour))
}

// evals returns the number of scripts that Redis has run.
func evals(t *testing.T, r *redistest.Server) (n int) {
	t.Helper()
	rdb := client(t, r.Addr)
	defer rdb.Close()
	info, err := rdb.Info(t.Context(), "commandstats").Result()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(info) {
		if rest, ok := strings.CutPrefix(line, "cmdstat_evalsha:calls="); ok {
			_, _ = fmt.Sscanf(rest, "%d", &n)
		}
	}
	return n
}

// warnings counts the lines of a log.
type warnings struct{ atomic.Int64 }

func (w *warnings) Write(line []byte) (int, error) { w.Add(1); return len(line), nil }

// While Redis is out of memory nothing is scheduled or delivered. Accepted entries are
// delivered afterwards.
func TestEntriesWaitWhileRedisIsOutOfMemory(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	var log warnings
	s := New(rdb, "n", toList(rdb), Options{Budget: patience, Recheck: 20 * time.Millisecond, Log: slog.New(slog.NewTextHandler(&log, nil))})
	memory := func(limit string) {
		t.Helper()
		if err := rdb.ConfigSet(t.Context(), "maxmemory", limit).Err(); err != nil {
			t.Fatal(err)
		}
	}
	ids := add(t, s, item("a", `1`, time.Millisecond), item("b", `1`, time.Hour))
	memory("1")
	if _, err := s.Add(t.Context(), []Item{item("c", `1`, time.Hour)}, Fence{}); !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("without memory: %v", err)
	}
	if err := s.Cancel(t.Context(), ids[1]); err != nil {
		t.Errorf("cancel without memory: %v", err)
	}
	run(t, s)
	await.True(t, "a delivery to fail", func() bool { return log.Load() > 0 })
	memory("0")
	eachOnce(t, awaitDelivered(t, rdb, 1), ids[:1])
	empty(t, rdb)
}

func TestRefusesWithoutEnoughReplicas(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	s := New(rdb, "n", toList(rdb), Options{Budget: patience, Replicas: oneReplica(rdb, 20*time.Millisecond)})
	if _, err := s.Add(t.Context(), []Item{item("a", `1`, time.Hour)}, Fence{}); !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("without a replica: %v", err)
	}
	empty(t, rdb)
}

// A request whose pending entries were taken back in one shard is scheduled again: the
// entries that are left in other shards are not delivered beside the new ones.
func TestARetryWhileHalfIsTakenBackSchedulesEachOnce(t *testing.T) {
	rdb := client(t, redistest.Start(t).Addr)
	s := New(rdb, "n", toList(rdb), Options{Budget: patience, Recheck: 20 * time.Millisecond})
	items := []Item{item("a", "1", time.Second), item("b", "2", time.Second)}
	if shardOf("a") == shardOf("b") {
		t.Fatal("the users are in one shard")
	}
	rdb.HSet(t.Context(), "record", "token", 1)
	first, err := s.AddPending(t.Context(), items, Fence{Key: "record", Token: 1}, "commit")
	if err != nil {
		t.Fatal(err)
	}
	for i, user := range []string{"a", "b"} { // the time to confirm them is over
		rdb.ZAdd(t.Context(), dueKey(shardOf(user)), redis.Z{Score: 1, Member: first[i].ID})
	}
	drain(t, s, shardOf("a"))
	again, err := s.AddPending(t.Context(), items, Fence{Key: "record", Token: 1}, "commit")
	if err != nil {
		t.Fatal(err)
	}
	rdb.Set(t.Context(), "commit", 1, 0)
	s.Confirm(t.Context(), again, "commit")
	run(t, s)
	empty(t, rdb)
	if got := delivered(t, rdb); len(got) != 2 {
		t.Errorf("delivered %q, want each once", got)
	}
}

// The first attempt was recorded, but its answer was lost before any replica had the record. A
// repetition is acknowledged only with a replica, though it schedules nothing.
func TestARepetitionNeedsReplicasToo(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)
	rdb := client(t, primary.Addr)
	items := []Item{item("a", `1`, time.Hour)}
	rdb.HSet(t.Context(), "record", "token", 1)
	replicas[0].Stop()
	first, err := New(rdb, "n", toList(rdb), Options{Budget: patience}).Add(t.Context(), items, Fence{Key: "record", Token: 1})
	if err != nil {
		t.Fatal(err)
	}
	strict := Options{Budget: patience}
	for range 2 { // on the first scheduler's connection, and on one that has not written
		strict.Replicas = oneReplica(rdb, 50*time.Millisecond)
		if _, err := New(rdb, "n", toList(rdb), strict).Add(t.Context(), items, Fence{Key: "record", Token: 1}); !errors.Is(err, redisx.ErrUnavailable) {
			t.Errorf("acknowledged without a replica: %v", err)
		}
		rdb = client(t, primary.Addr)
	}
	replicas[0].Continue()
	strict.Replicas = oneReplica(rdb, patience)
	if again, err := New(rdb, "n", toList(rdb), strict).Add(t.Context(), items, Fence{Key: "record", Token: 1}); err != nil || !slices.Equal(again, first) {
		t.Errorf("with a replica: %v, %v; want %v", again, err, first)
	}
}

// A repeated request looks at its entries again soon, though they are confirmed. They are delivered
// at their own time all the same.
func TestARepetitionDeliversNoConfirmedEntryEarly(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	s := New(rdb, "n", toList(rdb), Options{Budget: patience})
	rdb.HSet(t.Context(), "record", "token", 1)
	rdb.Set(t.Context(), "commit", 1, 0)
	var list []Placed
	for range 2 {
		var err error
		if list, err = s.AddPending(t.Context(), []Item{item("a", "1", time.Hour)}, Fence{Key: "record", Token: 1}, "commit"); err != nil {
			t.Fatal(err)
		}
		s.Confirm(t.Context(), list, "commit")
	}
	rdb.ZAdd(t.Context(), dueKey(shardOf("a")), redis.Z{Score: 1, Member: list[0].ID}) // as if Confirm had not come
	drain(t, s, shardOf("a"))
	if got := delivered(t, rdb); len(got) != 0 {
		t.Errorf("delivered %q an hour early", got)
	}
	at := rdb.ZScore(t.Context(), dueKey(shardOf("a")), list[0].ID).Val()
	if want := float64(list[0].At.UnixMilli()); at != want {
		t.Errorf("the next look is at %.0f, want %.0f", at, want)
	}
}

// The reason of a refusal does not depend on replicas: nothing was written.
func TestAFullScheduleIsReportedWithoutReplicas(t *testing.T) {
	rdb := client(t, redistest.Start(t).Addr)
	add(t, New(rdb, "n", toList(rdb), Options{Budget: patience}), item("a", "1", time.Hour))
	s := New(rdb, "n", toList(rdb), Options{Budget: patience, MaxPerUser: 1, Replicas: oneReplica(rdb, 20*time.Millisecond)})
	var full *FullError
	if _, err := s.Add(t.Context(), []Item{item("a", "2", time.Hour)}, Fence{}); !errors.As(err, &full) {
		t.Errorf("got %v, want a FullError", err)
	}
}

// While a part of a cluster does not answer, the users of the others can schedule, and get
// theirs. The rest follows, each once and in order.
func TestAShardThatIsDownDelaysOnlyItsUsers(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, false)
	rdb := cluster.Client()
	s := New(rdb, "n", toList(rdb), Options{Budget: patience, Recheck: 100 * time.Millisecond})
	stopped := cluster.Owner(userKey("a"))
	if cluster.Owner("delivered") == stopped {
		t.Fatal("the list of what is delivered is on the shard that stops")
	}
	var early, late, all []string
	for _, user := range []string{"a", "b", "c", "d", "e", "f"} {
		ids := add(t, s, item(user, `1`, 100*time.Millisecond), item(user, `2`, 200*time.Millisecond))
		if all = append(all, ids...); cluster.Owner(userKey(user)) == stopped {
			late = append(late, ids...)
		} else {
			early = append(early, ids...)
		}
	}
	stopped.Stop()
	run(t, s)
	for _, id := range slices.Clone(early) {
		_, user, _ := ParseID(id)
		more := add(t, s, item(user, `3`, 10*time.Millisecond))
		early, all = append(early, more...), append(all, more...)
	}
	eachOnce(t, awaitDelivered(t, rdb, len(early)), early)
	stopped.Continue()
	got := awaitDelivered(t, rdb, len(all))
	eachOnce(t, got, all)
	if len(late) == 0 || len(early) == 0 {
		t.Errorf("%d users of the stopped shard, %d others", len(late)/2, len(early))
	}
}

// oneReplica makes writes wait for a replica, whether or not there is one.
func oneReplica(rdb redisx.Commands, timeout time.Duration) *redisx.Replicas {
	return redisx.NewReplicas(rdb, redisx.ReplicaOptions{Count: 1, Timeout: timeout, Budget: patience})
}
