package broker

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/brokertest"
	"herald/internal/testing/redistest"
)

// movedCluster has the record that a single server has written for one request, and nothing else.
type movedCluster struct {
	*redistest.Cluster
	b        *Broker
	key      string // of the record
	drafts   []notify.Draft
	receipts []Receipt
}

func newMovedCluster(t *testing.T, idem Idempotency) *movedCluster {
	t.Helper()
	ctx := t.Context()

	m := &movedCluster{Cluster: redistest.StartCluster(t, 3, false)}
	m.b = New(clusterClient(t, m.Cluster), Options{Budget: patience, IdempotencyTTL: time.Hour})
	m.key = m.b.idempotencyKey(idem)

	users := brokertest.UsersOf(m.Cluster, 1)
	for _, shard := range []int{2, 0, 2, 1} {
		m.drafts = append(m.drafts, brokertest.Draft(users[shard][0], `"hi"`))
	}

	server := redistest.Start(t).Client()
	single := New(server, Options{Budget: patience, IsHere: func(user string) bool { return user == users[0][0] }})

	var err error
	if m.receipts, _, err = single.Publish(ctx, m.drafts, idem); err != nil {
		t.Fatal(err)
	}
	if err := m.Client().Restore(ctx, m.key, time.Hour, server.Dump(ctx, m.key).Val()).Err(); err != nil {
		t.Fatal(err)
	}

	return m
}

// watch starts the search, and returns once it has found the record.
func (m *movedCluster) watch(t *testing.T) {
	t.Helper()

	run := m.b.WatchInherited()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		run(t.Context())
	}()
	t.Cleanup(func() { <-ended })

	await.True(t, "the search has found the record", func() bool { return m.b.inherited.Load() == inheritedFound })
}

func (m *movedCluster) expectReplay(t *testing.T, idem Idempotency) {
	t.Helper()

	receipts, replayed, err := m.b.Publish(t.Context(), m.drafts, idem)
	if err != nil || !replayed || !reflect.DeepEqual(receipts, m.receipts) {
		t.Errorf("the retry returned %+v, %v, %v; want a replay of %+v", receipts, replayed, err, m.receipts)
	}
}

// The request has also scheduled something, and its node has died before it could record the response.
func TestInheritedRecordCommitsScheduledEntries(t *testing.T) {
	t.Parallel()
	idem := Idempotency{Client: "c", Key: "k", Print: "p", First: true}
	m := newMovedCluster(t, idem)
	m.watch(t)

	m.expectReplay(t, idem)

	commit := m.b.RecordKey(idem, m.drafts[0].UserID)
	if left := m.Client().TTL(t.Context(), commit).Val(); left < day/2 {
		t.Errorf("the key that the scheduled entries depend on lives for %v", left)
	}
}

func TestInheritedRecordIsReplayedInAFullCluster(t *testing.T) {
	t.Parallel()
	idem := Idempotency{Client: "c", Key: "k", Print: "p"}
	m := newMovedCluster(t, idem)

	for _, s := range m.Primaries {
		s.Client().ConfigSet(t.Context(), "maxmemory", "1")
	}

	if !m.b.Recorded(t.Context(), idem, m.drafts[0].UserID) {
		t.Error("a workspace's limit would not take the request for a retry")
	}
	m.expectReplay(t, idem)
}

func TestRetryFailsWhileTheShardOfAnInheritedRecordIsDown(t *testing.T) {
	t.Parallel()
	idem := Idempotency{Client: "c", Key: "k", Print: "p", Unique: true}
	m := newMovedCluster(t, idem)
	m.watch(t)

	m.Owner(m.key).Kill()

	receipts, _, err := m.b.Publish(t.Context(), m.drafts, idem)
	if !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("the retry returned %+v, %v", receipts, err)
	}
}

func TestInheritedRecordIsFoundWhileAnotherShardIsDown(t *testing.T) {
	t.Parallel()
	m := newMovedCluster(t, Idempotency{Client: "c", Key: "k", Print: "p"})

	other := (slices.Index(m.Primaries, m.Owner(m.key)) + 1) % len(m.Primaries)
	m.Primaries[other].Kill()

	m.watch(t)
}

func TestUniqueKeysAreBoundUntilInheritedRecordsHaveExpired(t *testing.T) {
	t.Parallel()
	idem := Idempotency{Client: "c", Key: "k", Print: "p", Unique: true}
	m := newMovedCluster(t, idem)

	m.Client().PExpire(t.Context(), m.key, 3*time.Second)
	m.b.WatchInherited()(t.Context())

	if m.Client().Exists(t.Context(), m.key).Val() != 0 {
		t.Error("the search has ended before the record")
	}
	if m.b.Binds(idem) {
		t.Error("a unique key still costs a round trip")
	}
}

func TestOnlyASmallClusterIsSearchedAtEveryStart(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	cluster := redistest.StartCluster(t, 2, false, "--enable-debug-command", "yes")
	owner := brokertest.Client(t, cluster.Owner("{filler}").Addr)

	b := New(clusterClient(t, cluster), Options{Budget: patience})
	unique := Idempotency{Client: "c", Key: "k", Print: "p", Unique: true}

	// A Cluster's own bindings and records must not keep the search going.
	if _, _, err := b.Publish(ctx, []notify.Draft{brokertest.Draft("ana", `"hi"`)}, Idempotency{Client: "c", Key: "bound"}); err != nil {
		t.Fatal(err)
	}

	var scans []bool
	for _, keys := range []int{1, 1, 2 * maxSearchSteps * searchStep, 1} {
		if err := owner.Do(ctx, "debug", "populate", keys, "{filler}").Err(); err != nil {
			t.Fatal(err)
		}

		scans = append(scans, scansDuring(ctx, owner, b.WatchInherited()))
		if b.Binds(unique) {
			t.Errorf("after %d more keys, a unique key costs a round trip", keys)
		}
	}

	if want := []bool{true, true, true, false}; !slices.Equal(scans, want) {
		t.Errorf("the starts have scanned: %v, want %v", scans, want)
	}
}

func scansDuring(ctx context.Context, server *redis.Client, run func(context.Context)) bool {
	server.ConfigResetStat(ctx)
	run(ctx)

	return server.InfoMap(ctx, "commandstats").Item("Commandstats", "cmdstat_scan") != ""
}
