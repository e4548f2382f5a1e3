package schedule

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
)

// moveToNewerLane puts an entry's ID where release 0.12.0 does if the entry has a workspace.
func moveToNewerLane(t *testing.T, s *Scheduler, id string) {
	t.Helper()

	ctx := t.Context()
	_, userID, _ := ParseID(id)
	keys := s.dueKeys(s.shardOf(ctx, userID))

	score, err := s.rdb.ZScore(ctx, keys[original], id).Result()
	if err != nil {
		t.Fatal(err)
	}

	s.rdb.ZAdd(ctx, keys[newer], redis.Z{Score: score, Member: id})
	s.rdb.ZRem(ctx, keys[original], id)
}

func TestLanesKeepAUsersOrder(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		s := New(rdb, "n", toList(rdb), Options{Budget: patience})
		ids := add(t, s, slices.Repeat([]Item{item("a", `1`, 0)}, 3*batchEntries)...)
		for i, id := range ids { // at first mostly in one lane, then in the other
			if (i%10 == 0) == (i < 300) {
				moveToNewerLane(t, s, id)
			}
		}
		run(t, s)
		if got := awaitDelivered(t, rdb, len(ids)); !slices.Equal(got, ids) {
			t.Errorf("delivered %q, want %q", got, ids)
		}
		empty(t, rdb)
	})
}

func TestAnotherNodeFindsTheNewerLane(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		accepting := New(rdb, "accepting", nil, Options{Budget: patience})
		soon := add(t, accepting, item("a", `1`, 0), item("a", `2`, 300*time.Millisecond))
		later := add(t, accepting, item("a", `3`, time.Hour), item("a", `4`, time.Hour), item("b", `5`, time.Hour))
		for _, id := range slices.Concat(soon, later[1:]) {
			moveToNewerLane(t, accepting, id)
		}
		s := New(rdb, "n", toList(rdb), Options{Budget: patience, Recheck: time.Hour})
		run(t, s)
		if got := awaitDelivered(t, rdb, 2); !slices.Equal(got, soon) {
			t.Errorf("delivered %q, want %q", got, soon)
		}
		await.True(t, "both lanes to be counted", func() bool { s.Look(); return s.Stats().Pending == 3 })
		for _, id := range later {
			if err := s.Cancel(t.Context(), id); err != nil {
				t.Fatal(err)
			}
		}
		empty(t, rdb)
	})
}

func TestPendingEntriesOfTheNewerLane(t *testing.T) {
	t.Parallel()
	m, now := miniredis.RunT(t), time.Now().Truncate(time.Millisecond)
	m.SetTime(now)
	rdb := client(t, m.Addr())
	s := New(rdb, "n", toList(rdb), Options{Budget: patience})
	rdb.Set(t.Context(), "commit", 1, 0)

	placed, err := s.AddPending(t.Context(), []Item{item("a", `1`, time.Hour)}, Fence{}, "commit")
	if err != nil {
		t.Fatal(err)
	}
	moveToNewerLane(t, s, placed[0].ID)

	m.SetTime(now.Add(time.Minute))
	run(t, s)
	await.True(t, "the worker to move the entry to its time", func() bool {
		return rdb.ZScore(t.Context(), s.newerKey(shardOf("a")), placed[0].ID).Val() == float64(placed[0].At.UnixMilli())
	})
}

func TestAMoveRemovesTheReplacedIDFromTheNewerLane(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		s := New(rdb, "n", nil, Options{Budget: patience})
		reminder := item("a", `1`, time.Hour)
		reminder.Draft.ScheduleKey = "k"

		moveToNewerLane(t, s, add(t, s, reminder)[0])
		add(t, s, reminder)

		if left := rdb.ZCard(t.Context(), s.newerKey(s.shardOf(t.Context(), "a"))).Val(); left != 0 {
			t.Errorf("the newer lane has %d IDs", left)
		}
	})
}

func TestPendingEntrySurvivesAnOutageThatOutlastsItsCommitKey(t *testing.T) {
	t.Parallel()
	m := miniredis.RunT(t)
	now := time.Now()
	m.SetTime(now)

	rdb := client(t, m.Addr())
	s := New(rdb, "n", toList(rdb), Options{Budget: patience})
	rdb.Set(t.Context(), "commit", 1, 24*time.Hour)

	placed, err := s.AddPending(t.Context(), []Item{item("a", `1`, 72*time.Hour)}, Fence{}, "commit")
	if err != nil {
		t.Fatal(err)
	}

	m.FastForward(36 * time.Hour)
	m.SetTime(now.Add(36 * time.Hour))
	run(t, s)

	var stored string
	await.True(t, "the worker to resolve the entry", func() bool {
		stored = rdb.HGet(t.Context(), s.userKey("a"), placed[0].ID).Val()

		return !strings.HasPrefix(stored, pendingMark)
	})

	if stored == "" {
		t.Error("the entry was removed")
	}
}

func TestIDsDifferBetweenLanesWhileTheClockStands(t *testing.T) {
	m := miniredis.RunT(t)
	m.SetTime(time.Now())
	s := New(client(t, m.Addr()), "n", nil, Options{Budget: patience})
	it := item("a", `1`, time.Hour)
	ids := add(t, s, it)
	moveToNewerLane(t, s, ids[0])
	ids = slices.Concat(ids, add(t, s, it), add(t, s, it))
	if ids[0] >= ids[1] || ids[1] >= ids[2] {
		t.Errorf("ids %q", ids)
	}
}
