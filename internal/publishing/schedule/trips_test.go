package schedule

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/redistest"
)

// claimed returns the fence of a request's first attempt.
func claimed(t *testing.T, rdb redis.Cmdable, key string) Fence {
	t.Helper()

	if err := rdb.HSet(t.Context(), key, "token", 1).Err(); err != nil {
		t.Fatal(err)
	}

	return Fence{Key: key, Token: 1}
}

func TestKeyedAddAndLoneReadTakeOneRoundTripEach(t *testing.T) {
	t.Parallel()

	rdb := client(t, redistest.Start(t).Addr)
	counter := &redistest.TripCounter{}
	rdb.AddHook(counter)
	s := New(rdb, "n", toList(rdb), Options{Budget: patience})
	items := []Item{item("a", `1`, time.Hour), item("b", `2`, time.Hour)}
	if _, err := s.Add(t.Context(), items, claimed(t, rdb, "loads the script")); err != nil {
		t.Fatal(err)
	}

	// Pipelines have connections of their own, whose handshake would count.
	if _, err := rdb.Pipelined(t.Context(), func(p redis.Pipeliner) error { return p.Ping(t.Context()).Err() }); err != nil {
		t.Fatal(err)
	}

	fence := claimed(t, rdb, "record")

	var (
		placed []Placed
		texts  []*redis.StringCmd
		err    error
	)

	trips := counter.During(func() { placed, err = s.Add(t.Context(), items, fence) })
	if err != nil || trips != 1 {
		t.Fatalf("Add took %d round trips: %v", trips, err)
	}

	trips = counter.During(func() { texts, err = s.read(t.Context(), []Entry{{ID: placed[0].ID, Draft: items[0].Draft}}) })
	if err != nil || trips != 1 || texts[0].Val() == "" {
		t.Errorf("read took %d round trips, and returned %v, %v", trips, texts, err)
	}
}

func TestKeyedAddIsAllOrNothingAndErasable(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		s := New(rdb, "n", toList(rdb), Options{Budget: patience, MaxPerUser: 1})

		tooMany := []Item{item("a", `1`, time.Hour), item("b", `2`, time.Hour), item("b", `3`, time.Hour)}
		_, err := s.Add(t.Context(), tooMany, claimed(t, rdb, "full"))
		if full, ok := errors.AsType[*FullError](err); !ok || full.UserID != "b" {
			t.Fatalf("error %v, want that b is full", err)
		}

		placed, err := s.Add(t.Context(), tooMany[:2], claimed(t, rdb, "record"))
		if err != nil {
			t.Fatalf("the rejected request has left entries: %v", err)
		}

		if err := s.Erase(t.Context(), "b", func(answer string) string { return answer }); err != nil {
			t.Fatal(err)
		}

		got := strings.Fields(rdb.HGet(t.Context(), "record", "scheduled").Val())
		if want := []string{placed[0].ID, IDWithout(placed[1].ID, "b")}; !slices.Equal(got, want) {
			t.Errorf("the record lists %q after the erasure, want %q", got, want)
		}
	})
}

func TestErasureNeedsNoRoundTripForEachEntry(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		counter := &redistest.TripCounter{}
		rdb.AddHook(counter)
		s := New(rdb, "n", toList(rdb), Options{Budget: patience})
		kept := add(t, s, item("other", `1`, time.Hour))

		for _, size := range []int{100, 1000} {
			var ids []string
			for range size / 100 {
				ids = append(ids, add(t, s, slices.Repeat([]Item{item("ana", `1`, time.Hour)}, 100)...)...)
			}

			// An earlier release, or a slot's move, may have left an ID in another sorted set.
			shard := s.shardOf(t.Context(), "ana")
			rdb.ZRem(t.Context(), s.dueKey(shard), ids[0])
			rdb.ZAdd(t.Context(), s.newerKey(shard), redis.Z{Member: ids[0]})

			var err error
			trips := counter.During(func() { err = s.CancelAll(t.Context(), "ana") })
			t.Logf("%d entries: %d round trips", size, trips)
			if err != nil || trips > 15 {
				t.Errorf("canceling %d entries took %d round trips: %v", size, trips, err)
			}

			left := rdb.HKeys(t.Context(), s.userKey("ana")).Val()
			for _, key := range s.dueKeys(shard) {
				left = append(left, rdb.ZRange(t.Context(), key, 0, -1).Val()...)
			}
			if slices.ContainsFunc(left, func(id string) bool { return id != kept[0] }) {
				t.Errorf("left: %q", left)
			}
		}

		if there, err := s.Has(t.Context(), kept[0]); !there || s.Stats().Cancelled != 1100 {
			t.Errorf("another user's entry exists: %t, %v; %+v", there, err, s.Stats())
		}
	})
}

func TestErasureNeedsNoRoundTripForEachRequest(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		const requests = 200

		counter := &redistest.TripCounter{}
		rdb.AddHook(counter)
		s := New(rdb, "n", toList(rdb), Options{Budget: patience})

		for i := range requests {
			record := fmt.Sprint("record", i)
			rdb.ZAdd(t.Context(), s.recordsKey("ana"), redis.Z{Member: record})
			if i > 0 { // the first one has expired
				rdb.HSet(t.Context(), record, "result", "ana bo")
			}
		}

		// Another user is erased from one record between the read and the write.
		raced := false
		answerWithout := func(answer string) string {
			if !raced {
				raced = true
				rdb.HSet(t.Context(), "record1", "result", "ana -")
			}

			return strings.Replace(answer, "ana", "-", 1)
		}

		var err error
		trips := counter.During(func() { err = s.Erase(t.Context(), "ana", answerWithout) })
		t.Logf("%d requests: %d round trips", requests, trips)
		if err != nil || trips >= requests {
			t.Errorf("erasing from %d records took %d round trips: %v", requests, trips, err)
		}

		for i := range requests {
			want, special := map[int]string{0: "", 1: "- -"}[i]
			if !special {
				want = "- bo"
			}
			if got := rdb.HGet(t.Context(), fmt.Sprint("record", i), "result").Val(); got != want {
				t.Errorf("record %d has %q, want %q", i, got, want)
			}
		}
		if rdb.Exists(t.Context(), s.recordsKey("ana")).Val() != 0 {
			t.Error("the user's list of records is left")
		}
	})
}
