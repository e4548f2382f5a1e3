package schedule

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

func reminder(user, key, message string) Item {
	it := item(user, message, time.Hour)
	it.Draft.ScheduleKey = key

	return it
}

// mover schedules either with or without idempotency keys, which use different scripts.
type mover struct {
	*Scheduler
	t      testing.TB
	rdb    redis.UniversalClient
	fenced bool
}

func onAllPaths(t *testing.T, maxPerUser int, test func(m mover)) {
	t.Parallel()

	for name, fenced := range map[string]bool{"with a fence": true, "without a fence": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
				test(mover{New(rdb, "n", toList(rdb), Options{Budget: patience, MaxPerUser: maxPerUser}), t, rdb, fenced})
			})
		})
	}
}

func (m mover) try(items ...Item) error {
	var fence Fence
	if m.fenced {
		fence = Fence{Key: "record:" + rand.Text(), Token: 1}
		m.rdb.HSet(m.t.Context(), fence.Key, "token", 1)
	}

	_, err := m.Add(m.t.Context(), items, fence)

	return err
}

func (m mover) move(items ...Item) {
	m.t.Helper()

	if err := m.try(items...); err != nil {
		m.t.Error(err)
	}
}

// messages returns the messages of a user's entries, and checks that the due sets have exactly their IDs.
func (m mover) messages(user string) (messages []string) {
	m.t.Helper()
	ctx := m.t.Context()

	entries, _, err := m.List(ctx, user, "", 100)
	if err != nil {
		m.t.Fatal(err)
	}

	var ids, due []string
	for _, e := range entries {
		ids = append(ids, e.ID)
		messages = append(messages, string(e.Draft.Message))
	}
	for _, key := range m.dueKeys(m.shardOf(ctx, user)) {
		due = append(due, m.rdb.ZRange(ctx, key, 0, -1).Val()...)
	}

	due = slices.DeleteFunc(due, func(id string) bool { return !strings.HasSuffix(id, "-"+user) })
	slices.Sort(due)

	if !slices.Equal(ids, due) {
		m.t.Errorf("the entries are %q, but the due sets have %q", ids, due)
	}

	return messages
}

func (m mover) expect(user string, want ...string) {
	m.t.Helper()

	if got := m.messages(user); !slices.Equal(got, want) {
		m.t.Errorf("%s has %q, want %q", user, got, want)
	}
}

func TestAKeyReplacesOnlyItsOwnUsersAndWorkspacesEntry(t *testing.T) {
	onAllPaths(t, 0, func(m mover) {
		elsewhere := reminder("ana", "k", "3")
		elsewhere.Draft.Workspace = "acme"

		m.move(reminder("ana", "k", "1"), reminder("bo", "k", "1"), reminder("ana", "other", "2"), elsewhere, item("ana", "4", time.Hour))
		m.move(reminder("ana", "k", "5"), reminder("ana", "k", "6"))
		m.expect("ana", "2", "3", "4", "6")
		m.expect("bo", "1")

		for _, want := range []int{1, 0} {
			removed, err := m.CancelKey(m.t.Context(), "ana", "acme", "k")
			if len(removed) != want || err != nil {
				m.t.Errorf("canceled %v, want %d: %v", removed, want, err)
			}
		}
		m.expect("ana", "2", "4", "6")
	})
}

func TestAMoveWorksAtTheLimitAndARejectedOneChangesNothing(t *testing.T) {
	onAllPaths(t, 2, func(m mover) {
		m.move(reminder("ana", "k", "1"), reminder("full", "a", "1"), reminder("full", "b", "2"))
		m.move(reminder("full", "a", "3"), reminder("full", "a", "4"))

		err := m.try(reminder("ana", "k", "5"), reminder("full", "b", "5"), reminder("full", "c", "5"))
		if _, full := errors.AsType[*FullError](err); !full {
			m.t.Errorf("got %v", err)
		}

		m.expect("ana", "1")
		m.expect("full", "2", "4")
	})
}

func TestALargeRequestFillsTheLimitAndKeepsTheLastItemOfAKey(t *testing.T) {
	const size = 2*maxAtOnce + 1

	onAllPaths(t, size+1, func(m mover) {
		var items []Item
		for i := range size {
			items = append(items, reminder("ana", strconv.Itoa(i), "1"), reminder("bo", "k", strconv.Itoa(i)))
		}

		moves := 0
		m.o.Replaced = func(Entry, string) { moves++ }
		m.move(items...)
		m.expect("bo", strconv.Itoa(size-1))
		if moves != size-1 {
			m.t.Errorf("%d moves were reported, want %d", moves, size-1)
		}

		items = append(items, reminder("ana", "fits", "2"))
		m.move(items...)

		err := m.try(append(items, reminder("ana", "does not fit", "3"))...)
		if _, full := errors.AsType[*FullError](err); !full {
			m.t.Errorf("got %v, want that ana is full", err)
		}
		if stored := m.rdb.HLen(m.t.Context(), m.userKey("ana")).Val(); stored != size+1 {
			m.t.Errorf("ana has %d entries, want %d", stored, size+1)
		}
	})
}

func TestOfOverlappingMovesExactlyOneStays(t *testing.T) {
	onAllPaths(t, 1, func(m mover) {
		for range 5 {
			var moves sync.WaitGroup
			for i := range 8 {
				moves.Go(func() { m.move(reminder("ana", "k", strconv.Itoa(i)), reminder("bo", "k", strconv.Itoa(i))) })
			}
			moves.Wait()

			if ana, bo := m.messages("ana"), m.messages("bo"); len(ana) != 1 || len(bo) != 1 {
				m.t.Fatalf("they have %q and %q", ana, bo)
			}
		}
	})
}

func TestAnUnfinishedMoveDoesNotUndoALaterRequest(t *testing.T) {
	onAllPaths(t, 0, func(m mover) {
		ctx := m.t.Context()
		m.rdb.Set(ctx, "commit", 1, 0)
		m.move(reminder("ana", "moved", "1"), reminder("ana", "canceled", "1"), reminder("ana", "left", "1"))

		unfinished := []Item{reminder("ana", "moved", "2"), reminder("ana", "canceled", "2"), reminder("ana", "left", "3")}
		pending, err := m.AddPending(ctx, unfinished, Fence{}, "commit")
		if err != nil {
			m.t.Fatal(err)
		}

		m.move(reminder("ana", "moved", "4"))
		if _, err := m.CancelKey(ctx, "ana", "", "canceled"); err != nil {
			m.t.Fatal(err)
		}

		m.Confirm(ctx, pending, "commit")
		m.expect("ana", "3", "4")
	})
}

func TestTheWorkerFinishesOrTakesBackAnAbandonedMove(t *testing.T) {
	onAllPaths(t, 0, func(m mover) {
		ctx := m.t.Context()
		m.rdb.Set(ctx, "exists", 1, 0)
		m.move(reminder("ana", "exists", "1"), reminder("ana", "missing", "2"))

		for _, commit := range []string{"exists", "missing"} {
			pending, err := m.AddPending(ctx, []Item{reminder("ana", commit, "3")}, Fence{}, commit)
			if err != nil {
				m.t.Fatal(err)
			}

			m.reschedule(ctx, pending, func(Placed) int64 { return 1 }) // its time for a commit is over
		}

		j := job{m.Scheduler, batch{shard: m.shardOf(ctx, "ana"), down: map[string]bool{}}}
		if _, err := j.Next(ctx); err != nil {
			m.t.Fatal(err)
		}
		if err := j.Work(ctx); err != nil {
			m.t.Fatal(err)
		}
		j.Release(ctx)

		if entries, _, _ := m.List(ctx, "ana", "", 9); len(entries) != 2 || string(entries[0].Draft.Message) != "2" || entries[1].Pending {
			m.t.Errorf("got %+v", entries)
		}
	})
}

func TestTheIndexOfKeysForgetsCanceledEntries(t *testing.T) {
	onAllPaths(t, 0, func(m mover) {
		ctx := m.t.Context()

		for i := range 20 {
			placed := add(m.t, m.Scheduler, reminder("ana", strconv.Itoa(i), "1"))
			if err := m.Cancel(ctx, placed[0]); err != nil {
				m.t.Fatal(err)
			}
		}

		index := keysFamily.Of(m.o.Keys, "ana")
		if size, life := m.rdb.ZCard(ctx, index).Val(), m.rdb.TTL(ctx, index).Val(); size > 3 || life < time.Hour {
			m.t.Errorf("the index has %d members, and lives %v", size, life)
		}
	})
}

func TestAMoveFailsIfNoReplicaConfirmsIt(t *testing.T) {
	t.Parallel()

	rdb := client(t, redistest.Start(t).Addr)
	m := mover{New(rdb, "n", toList(rdb), Options{Budget: patience}), t, rdb, false}
	m.move(reminder("ana", "k", "1"))

	waiting := mover{New(rdb, "n", toList(rdb), Options{Budget: patience, Replicas: oneReplica(rdb, time.Millisecond)}), t, rdb, false}
	if err := waiting.try(reminder("ana", "k", "2")); !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("got %v", err)
	}
	m.expect("ana", "1")

	pending, _ := m.AddPending(t.Context(), []Item{reminder("ana", "k", "3")}, Fence{}, "commit")
	if _, err := waiting.settle(t.Context(), pending, true); !errors.Is(err, redisx.ErrUnconfirmed) {
		t.Errorf("settling: %v", err)
	}
}

// BenchmarkMove reports the time that Redis spends in scripts for a move, when the user has 990 reminders.
func BenchmarkMove(b *testing.B) {
	for _, fenced := range []bool{true, false} {
		b.Run(fmt.Sprint("fenced=", fenced), func(b *testing.B) {
			rdb := client(b, redistest.Start(b).Addr)
			m := mover{New(rdb, "n", toList(rdb), Options{Budget: patience}), b, rdb, fenced}
			for i := range 990 {
				m.move(reminder("ana", strconv.Itoa(i), `"Your appointment is tomorrow at nine"`))
			}
			rdb.ConfigResetStat(b.Context())

			for b.Loop() {
				m.move(reminder("ana", "7", `"Your appointment is tomorrow at ten"`))
			}

			var calls, micros float64
			stats := rdb.InfoMap(b.Context(), "commandstats").Item("Commandstats", "cmdstat_evalsha")
			if _, err := fmt.Sscanf(stats, "calls=%g,usec=%g", &calls, &micros); err != nil {
				b.Fatal(stats, err)
			}
			b.ReportMetric(micros/float64(b.N), "redis-µs/op")
		})
	}
}
