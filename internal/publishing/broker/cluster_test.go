package broker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/brokertest"
	"herald/internal/testing/redistest"
)

// TestOnACluster runs tests of one server against three, where each user's keys are on one.
func TestOnACluster(t *testing.T) {
	t.Parallel()
	brokertest.OnACluster(t, map[string]func(*testing.T, redis.UniversalClient){
		"publish stores": publishStores, "many in one call": manyInOneCall, "trimming": trimming,
		"expiring is bounded": expiringIsBounded, "idempotency": idempotency,
		"tickets": ticketsAdmitOnce, "sweep": sweep, "online": publishTellsWhoIsOnline,
		"fallbacks": fallbacksArePlanned,
	})
}

func TestPublishTellsWhoIsOnline(t *testing.T) {
	t.Parallel()
	onBoth(t, publishTellsWhoIsOnline)
}

func publishTellsWhoIsOnline(t *testing.T, rdb redis.UniversalClient) {
	b := New(rdb, Options{Budget: patience})
	lease := func(user, node string, ends time.Duration) {
		t.Helper()
		value := fmt.Sprint("2 ", time.Now().Add(ends).UnixMilli())
		if err := rdb.HSet(t.Context(), redisx.UserKey(user, "presence"), node, value).Err(); err != nil {
			t.Fatal(err)
		}
	}
	lease("here", "dead", -time.Minute)
	lease("here", "alive", time.Minute)
	lease("left", "dead", -time.Minute)
	want := map[string]bool{"here": true, "left": false, "never": false}
	var many []notify.Draft
	for _, user := range slices.Sorted(maps.Keys(want)) {
		many = append(many, draft(user, `1`))
		if r := publish(t, b, draft(user, `1`))[0]; r.Online != want[user] {
			t.Errorf("%s alone: online %t", user, r.Online)
		}
	}
	idem := Idempotency{Client: "c", Key: "k", Print: "p"}
	for range 2 {
		receipts, _, err := b.Publish(t.Context(), many, idem)
		if err != nil {
			t.Fatal(err)
		}
		for i, r := range receipts {
			if user := many[i].UserID; r.Online != want[user] {
				t.Errorf("%s among others: online %t", user, r.Online)
			}
		}
		lease("never", "alive", time.Minute) // a replay says what the first answer said
	}
}

// TestAStoppedShardDelaysNoPublishToOthers: the publishes to its users wait all the time.
func TestAStoppedShardDelaysNoPublishToOthers(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, false)
	b := New(clusterClient(t, cluster), Options{Budget: patience})
	users := usersOf(cluster, 5)
	for _, list := range users {
		publish(t, b, draft(list[0], `0`))
	}
	cluster.Primaries[0].Stop()
	var stuck, free sync.WaitGroup
	var answered atomic.Int64
	for i := range 100 {
		stuck.Go(func() { publish(t, b, draft(users[0][i%5], `1`)); answered.Add(1) })
	}
	for i := range 300 {
		free.Go(func() {
			publish(t, b, draft(users[1+i%2][i%5], `1`))
			publish(t, b, draft(users[1][i%5], `1`), draft(users[2][i%5], `1`))
		})
	}
	free.Wait()
	if n := answered.Load(); n != 0 {
		t.Errorf("%d publishes were answered by a stopped server", n)
	}
	cluster.Primaries[0].Continue()
	stuck.Wait()
}

// TestAStoppedShardFailsOnlyItsUsersOfARequest, and a repetition publishes for them alone.
func TestAStoppedShardFailsOnlyItsUsersOfARequest(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, false)
	// A client of its own might first ask the stopped server for the topology, for as long as it is patient.
	rdb := clusterClient(t, cluster)
	b, patient := New(rdb, Options{Budget: 3 * time.Second}), New(rdb, Options{Budget: patience})
	users := usersOf(cluster, 2)
	var drafts []notify.Draft
	for i := range 2 {
		for _, list := range users {
			drafts = append(drafts, draft(list[i], fmt.Sprint(i)))
		}
	}
	drafts = append(drafts, draft(users[1][0], `"again"`))
	lost := func(i int) bool { return slices.Contains(users[0], drafts[i].UserID) }
	for _, list := range users {
		publish(t, patient, draft(list[0], `"before"`))
	}

	cluster.Primaries[0].Stop()
	idem := Idempotency{Client: "c", Key: "k", Print: "p"}
	first, replayed, err := b.Publish(t.Context(), drafts, idem)
	if err != nil || replayed {
		t.Fatalf("replayed %t, %v", replayed, err)
	}
	for i, r := range first {
		if errors.Is(r.Err, redisx.ErrUnavailable) != lost(i) || (r.ID == 0) != lost(i) {
			t.Errorf("receipt %d, of %s: %+v", i, drafts[i].UserID, r)
		}
	}
	if r, _, err := b.Publish(t.Context(), []notify.Draft{drafts[0], drafts[3]}, Idempotency{}); !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("all users are at the stopped server: %+v, %v", r, err)
	}
	cluster.Primaries[0].Continue()

	again, replayed, err := patient.Publish(t.Context(), drafts, idem)
	if err != nil || replayed {
		t.Fatalf("again: replayed %t, %v", replayed, err)
	}
	for i, r := range again {
		if r.Err != nil || r.ID == 0 || !lost(i) && r != first[i] {
			t.Errorf("again: receipt %d, of %s: %+v; first %+v", i, drafts[i].UserID, r, first[i])
		}
	}
	if last, replayed, err := patient.Publish(t.Context(), drafts, idem); !replayed || err != nil || !slices.Equal(last, again) {
		t.Errorf("a third time: %+v, %t, %v", last, replayed, err)
	}
	for _, list := range users {
		for i, user := range list {
			want := []int{2, 1}[i]
			if user == users[1][0] {
				want++
			}
			if n := len(readAll(t, patient.Boxes(), user)); n != want {
				t.Errorf("%s has %d notifications, want %d", user, n, want)
			}
		}
	}
}

// TestAKeyBelongsToOneRequestAlsoForOtherUsers: on a cluster each user has a record.
func TestAKeyBelongsToOneRequestAlsoForOtherUsers(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, false)
	b := New(clusterClient(t, cluster), Options{Budget: patience})
	for i, list := range usersOf(cluster, 2) {
		idem := Idempotency{Client: "c", Key: fmt.Sprint(i), Print: "p"}
		if _, _, err := b.Publish(t.Context(), []notify.Draft{draft(list[0], `1`)}, idem); err != nil {
			t.Fatal(err)
		}
		idem.Print = "q"
		if _, _, err := b.Publish(t.Context(), []notify.Draft{draft(list[1], `1`)}, idem); !errors.Is(err, ErrMismatch) {
			t.Errorf("another request: %v", err)
		}
		if n := len(readAll(t, b.Boxes(), list[1])); n != 0 {
			t.Errorf("%d notifications of a refused request", n)
		}
	}
}

// TestFirstUserDecides: the record of the first draft's user exists if and only if something was
// published.
func TestFirstUserDecides(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 2, false)
	rdb := clusterClient(t, cluster)
	b := New(rdb, Options{Budget: patience})
	users := usersOf(cluster, 2)
	drafts := []notify.Draft{draft(users[0][0], `1`), draft(users[1][0], `1`), draft(users[1][1], `1`)}
	idem := Idempotency{Client: "c", Key: "k", Print: "p", First: true}
	for _, bad := range []int{0, 1} {
		key := logKey(drafts[bad].UserID)
		if err := rdb.Set(t.Context(), key, "not a stream", 0).Err(); err != nil {
			t.Fatal(err)
		}
		r, _, err := b.Publish(t.Context(), drafts, idem)
		if (err != nil) != (bad == 0) || err == nil && (r[0].Err != nil || r[1].Err == nil || r[2].Err != nil) {
			t.Errorf("without the log of %d: %+v, %v", bad, r, err)
		}
		if n := rdb.Exists(t.Context(), b.RecordKey(idem, drafts[0].UserID)).Val(); n != int64(bad) {
			t.Errorf("without the log of %d: %d records", bad, n)
		}
		if n := len(readAll(t, b.Boxes(), drafts[2].UserID)); n != bad {
			t.Errorf("without the log of %d: %d notifications for another", bad, n)
		}
		rdb.Del(t.Context(), key)
	}
}

// TestAMovingSlotLosesAndDoublesNothing, and fails no publish that has the time to wait.
func TestAMovingSlotLosesAndDoublesNothing(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 2, false)
	b := New(clusterClient(t, cluster), Options{Budget: patience, LogLength: 1 << 20})
	users := usersOf(cluster, 1)
	moving, still := users[0][0], users[1][0]
	ctx, stop := context.WithCancel(t.Context())
	var all sync.WaitGroup
	counts := make([]int, 3)
	for i := range counts {
		all.Go(func() {
			for ; ctx.Err() == nil; counts[i]++ {
				switch i {
				case 0:
					publish(t, b, draft(moving, fmt.Sprint(counts[i])))
				case 1:
					publish(t, b, draft(still, `1`), draft(moving, `1`))
				case 2:
					idem := Idempotency{Client: "c", Key: fmt.Sprint(counts[i]), Print: "p"}
					for replay := range 2 {
						r, replayed, err := b.Publish(t.Context(), []notify.Draft{draft(moving, `1`)}, idem)
						if err != nil || replayed != (replay == 1) || r[0].ID == 0 {
							t.Errorf("keyed: %+v, %t, %v", r, replayed, err)
						}
					}
				}
			}
		})
	}
	for _, to := range []int{1, 0} {
		cluster.MoveSlot(t, logKey(moving), cluster.Primaries[to], func() { cluster.AwaitScript(t) })
	}
	stop()
	all.Wait()
	want := counts[0] + counts[1] + counts[2]
	if s, err := b.Boxes().State(t.Context(), moving); err != nil || s.Unread != want {
		t.Errorf("%+v, %v; want %v", s, err, counts)
	}
	if n := b.rdb.XLen(t.Context(), logKey(moving)).Val(); n != int64(want) {
		t.Errorf("%d in the log, want %v", n, counts)
	}
}

// TestAPublishWaitsLongerThanItsBudgetForAMovingSlot: until the move ends, Redis refuses scripts of a
// user who lacks one of the keys.
func TestAPublishWaitsLongerThanItsBudgetForAMovingSlot(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 2, false)
	const budget = time.Second
	b := New(clusterClient(t, cluster), Options{Budget: budget})
	user := usersOf(cluster, 1)[0][0]
	publish(t, b, draft(user, `1`))
	var all sync.WaitGroup
	cluster.MoveSlot(t, logKey(user), cluster.Primaries[1], sync.OnceFunc(func() {
		all.Go(func() { publish(t, b, draft(user, `2`)) })
		all.Go(func() { publish(t, b, draft(user, `3`), draft(user, `4`)) })
		cluster.AwaitScript(t)
		time.Sleep(budget + budget/2) // the length of the move
	}))
	all.Wait()
	if n := len(readAll(t, b.Boxes(), user)); n != 4 {
		t.Errorf("%d notifications, want 4", n)
	}
}

// TestWaitReplicasOnACluster: WAIT goes to the server that has the notification.
func TestWaitReplicasOnACluster(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 2, true, "--cluster-replica-no-failover", "yes")
	b := New(clusterClient(t, cluster), Options{Budget: patience, WaitReplicas: 1, WaitTimeout: 3 * time.Second})
	users := usersOf(cluster, 1)
	for range 10 {
		publish(t, b, draft(users[0][0], `1`), draft(users[1][0], `1`))
	}
	cluster.Replicas[0].Stop()
	publish(t, b, draft(users[1][0], `2`))
	r, _, err := b.Publish(t.Context(), []notify.Draft{draft(users[0][0], `2`), draft(users[1][0], `2`)}, Idempotency{})
	if err != nil || !errors.Is(r[0].Err, errReplicas) || r[1].Err != nil {
		t.Errorf("without one of the replicas: %+v, %v", r, err)
	}
}

// A replica takes over for a primary that died.
func TestIntegrationPublishFollowsAFailover(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, true)
	b := New(clusterClient(t, cluster), Options{Budget: 300 * time.Millisecond})
	listen(t, b, cluster.Primaries[1].Addr)
	user := usersOf(cluster, 1)[0][0]
	cluster.Primaries[0].Kill()
	var err error
	if !await.Within(patience, func() bool {
		_, _, err = b.Publish(t.Context(), []notify.Draft{draft(user, `1`)}, Idempotency{})
		return err == nil
	}) {
		t.Fatal(err)
	}
}
