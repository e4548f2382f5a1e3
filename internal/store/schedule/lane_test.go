package schedule

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/notify"
)

func inWorkspace(it Item) Item {
	it.Draft.Workspace = "acme"
	return it
}

func TestWhatTheReleaseDoesNotKnowGetsTheNewerLane(t *testing.T) {
	known := notify.Draft{
		Message: []byte(`{"workspace":1}`), Kind: "k", TTL: time.Second, Ephemeral: true, TraceParent: "p", CollapseKey: "c", Urgency: notify.UrgencyHigh,
		Fallback: &notify.Fallback{After: time.Second, Unless: notify.FallbackSeen, Via: []string{"webpush", "webhook"}},
	}
	for packed, want := range map[string]lane{
		string(notify.AppendPacked(nil, &known)):                        original,
		string(notify.AppendPacked(nil, &notify.Draft{})):               original,
		string(notify.AppendPacked(nil, &notify.Draft{Workspace: "w"})): newer,
		`{"kind":"k","group":{"key":"g"}}`:                              newer,
		`{"urgency":3}`:                                                 newer,
		`{"fallback":{"After":1,"Via":["webhook","email"]}}`:            newer,
		`{"fallback":{"After":1,"Digest":1}}`:                           newer,
		`{"fallback":{"After":1,"Unless":"clicked"}}`:                   newer,
	} {
		if got := laneOf([]byte(packed)); got != want {
			t.Errorf("%s is in lane %d, want %d", packed, got, want)
		}
	}
}

func TestLanesKeepAUsersOrder(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		s := New(rdb, "n", toList(rdb), Options{Budget: patience})
		var items []Item
		for i := range 3 * batchEntries { // at first mostly in one lane, then in the other
			it := item("a", `1`, 0)
			if (i%10 == 0) == (i < 300) {
				it = inWorkspace(it)
			}
			items = append(items, it)
		}
		ids := add(t, s, items...)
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
		soon := add(t, accepting, inWorkspace(item("a", `1`, 0)), inWorkspace(item("a", `2`, 300*time.Millisecond)))
		later := add(t, accepting, item("a", `3`, time.Hour), inWorkspace(item("a", `4`, time.Hour)), inWorkspace(item("b", `5`, time.Hour)))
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
	var placed []Placed
	for i := range 2 {
		list, err := s.AddPending(t.Context(), []Item{inWorkspace(item(fmt.Sprint(i), `1`, time.Hour))}, Fence{}, "commit")
		if err != nil {
			t.Fatal(err)
		}
		placed = append(placed, list...)
	}
	s.Confirm(t.Context(), placed[:1], "commit")
	atItsTime := func(i int) bool {
		return rdb.ZScore(t.Context(), s.newerKey(shardOf(fmt.Sprint(i))), placed[i].ID).Val() == float64(placed[i].At.UnixMilli())
	}
	if !atItsTime(0) || atItsTime(1) {
		t.Fatal("Confirm must move the first entry to its time, and no other")
	}
	m.SetTime(now.Add(time.Minute))
	run(t, s)
	await.True(t, "the worker to move the second entry to its time", func() bool { return atItsTime(1) })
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
	ids := slices.Concat(add(t, s, it), add(t, s, inWorkspace(it)), add(t, s, it))
	if ids[0] >= ids[1] || ids[1] >= ids[2] {
		t.Errorf("ids %q", ids)
	}
}
