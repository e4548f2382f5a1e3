package logouts

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/auth"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

const expiringKey = "shop:user:{auth0%7C5f}:logout1"

func run(t *testing.T, s *Store) {
	var running sync.WaitGroup
	running.Go(func() { s.Run(t.Context()) })
	t.Cleanup(running.Wait)
}

func erase(t *testing.T, s *Store, cutoff time.Time) {
	t.Helper()

	_, err := s.Record(t.Context(), Logout{UserID: user, Cutoff: cutoff, Erasure: true})
	if err != nil {
		t.Fatal(err)
	}
}

func expectLogout(t *testing.T, s *Store, cutoff time.Time, needsIssueTime bool) {
	t.Helper()

	got, err := s.Lookup(t.Context(), user)
	if err != nil || !got.Cutoff.Equal(cutoff) || got.NeedsIssueTime != needsIssueTime {
		t.Errorf("got %+v (%v), want %v and %t", got, err, cutoff, needsIssueTime)
	}
}

func TestMarksOfTheLastReleaseAreCopiedAtTheStart(t *testing.T) {
	rdb := redistest.Start(t).Client()
	cutoff := time.Now().Add(-29 * 24 * time.Hour).Truncate(time.Second)

	// Only the newest logout is listed.
	rdb.Set(t.Context(), expiringKey, cutoff.Unix(), time.Hour)
	rdb.ZAdd(t.Context(), "shop:logouts1", redis.Z{Member: "bo", Score: float64(time.Now().Unix())})

	run(t, subscribed(t, rdb, new(true)))
	await.True(t, "the scan ends", func() bool { return rdb.Exists(t.Context(), "shop:logouts2:copied").Val() == 1 })

	rdb.Del(t.Context(), expiringKey)
	rdb.Del(t.Context(), "shop:logouts1")
	expectLogout(t, subscribed(t, rdb, new(true)), cutoff, false)
}

func TestOwnLogoutCausesNoScanAtTheNextStart(t *testing.T) {
	rdb := redistest.Start(t).Client()
	record(t, subscribed(t, rdb, new(true)), user, time.Now())

	_, err := subscribed(t, rdb, new(true)).copyNew(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	if strings.Contains(rdb.Info(t.Context(), "commandstats").Val(), "cmdstat_scan") {
		t.Error("the node has scanned Redis")
	}
}

func TestErasedIDStaysOnlyWhileTheLastReleaseRuns(t *testing.T) {
	rdb := redistest.Start(t).Client()
	cutoff := time.Now().Truncate(time.Second)

	var updated atomic.Bool
	s := subscribed(t, rdb, new(false))
	s.allNew = func(context.Context) bool { return updated.Load() }
	run(t, s)

	erase(t, s, cutoff)
	expectLogout(t, s, cutoff, false)

	err := s.Copy(t.Context(), user)
	if seconds, _ := rdb.Get(t.Context(), expiringKey).Int64(); err != nil || seconds != cutoff.Unix() {
		t.Fatalf("the last release reads the cutoff %d: %v", seconds, err)
	}

	updated.Store(true)
	await.True(t, "the mark is removed", func() bool { return rdb.Exists(t.Context(), expiringKey).Val() == 0 })

	listed := rdb.ZRange(t.Context(), "shop:logouts1", 0, -1).Val()
	if len(listed) == 0 || slices.Contains(listed, user) {
		t.Errorf("the list must exist without the ID, but has %q", listed)
	}
	expectLogout(t, s, cutoff, false)
}

func TestErasureNeitherEndsNorExtendsALogout(t *testing.T) {
	rdb := redistest.Start(t).Client()
	s := subscribed(t, rdb, new(false))
	s.allNew = func(context.Context) bool { return false }
	cutoff := time.Now().Truncate(time.Second)

	record(t, s, user, cutoff.Add(-time.Hour))
	rdb.Expire(t.Context(), expiringKey, time.Hour)
	erase(t, s, cutoff)

	expectLogout(t, s, cutoff, true)
	if left := rdb.TTL(t.Context(), expiringKey).Val(); left <= 0 || left > time.Hour {
		t.Errorf("the mark lives for %v", left)
	}
}

func TestLastingMarkIsInTheUsersSlotWithoutTheID(t *testing.T) {
	key := New(nil, Options{}).lastingKey("ana")

	// Stored marks are found only as long as their names stay the same.
	if redisx.Slot(key) != redisx.UserSlot("ana").First || key != "logout2:{8544}:5e92c928eaf44d625f41c7525d4fe973" {
		t.Errorf("the key is %s", key)
	}
}

func TestBackendsLogoutIsKnownAfterAGapAndDuringAnOutage(t *testing.T) {
	server := redistest.Start(t)
	hears := true
	s := subscribed(t, server.Client(), &hears)
	cutoff := time.Now().Truncate(time.Second)

	expect := func(userID string, want error) {
		t.Helper()

		err := s.CheckBackend(t.Context(), auth.Principal{UserID: userID, Issued: cutoff.Add(-time.Second)})
		if !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", userID, err, want)
		}
	}

	for _, userID := range []string{user, "bo", "billing"} {
		expect(userID, nil)
	}

	s.Remember(record(t, s, "bo", cutoff))
	expect("bo", auth.ErrCredentials)

	erase(t, s, cutoff)
	s.Subscribing()
	expect(user, auth.ErrCredentials)

	server.Kill()
	hears = false

	for range 2 {
		expect(user, auth.ErrCredentials)
		expect("billing", nil)
		expect("unknown", nil)
	}
}

func BenchmarkCheckBackend(b *testing.B) {
	s := New(redistest.Start(b).Client(), Options{Timeout: time.Minute, Hears: func() bool { return true }})
	s.Remember(Logout{UserID: "bo", Cutoff: time.Now()})
	p := auth.Principal{UserID: "billing", Issued: time.Now()}

	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			_ = s.CheckBackend(b.Context(), p)
		}
	})
}
