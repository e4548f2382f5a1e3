package schedule

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/redistest"
)

// place returns Options of a node that has this place for every shard.
func place(turn int) Options {
	return Options{Budget: patience, Recheck: time.Hour, Turn: func(int) int { return turn }}
}

// A node accepts entries and dies. The first of the others, which was told, delivers them.
func TestEntriesOfADeadNodeAreDelivered(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		other := New(rdb, "other", toList(rdb), place(0))
		run(t, other)
		o := place(2)
		o.Added = other.Look // by way of membership.Signal
		dead := New(rdb, "dead", nil, o)
		ids := add(t, dead, item("a", `1`, 300*time.Millisecond), item("b", `1`, time.Millisecond))
		eachOnce(t, awaitDelivered(t, rdb, 2), ids)
	})
}

// The second node for a shard looks too, a little later. It needs no news of the first one's end.
func TestTheSecondNodeDeliversWhatTheFirstDoesNot(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	first, second := New(rdb, "first", nil, place(0)), New(rdb, "second", toList(rdb), place(1))
	ids := add(t, first, item("a", `1`, 20*time.Millisecond))
	run(t, second)
	eachOnce(t, awaitDelivered(t, rdb, 1), ids)
}

// An idle schedule is not polled.
func TestAnIdleScheduleIsNotPolled(t *testing.T) {
	t.Parallel()
	r := redistest.Start(t)
	add(t, New(client(t, r.Addr), "n", nil, Options{Budget: patience}), item("a", `1`, time.Hour))
	synctest.Test(t, func(t *testing.T) { // whose clock stands still during a call to Redis
		s := New(client(t, r.Addr), "n", nil, Options{Budget: patience})
		run(t, s)
		synctest.Wait()
		before := evals(t, r)
		time.Sleep(time.Minute - time.Second)
		if after := evals(t, r); after != before || s.Stats().Pending != 1 {
			t.Errorf("%d scripts without anything to do; %+v", after-before, s.Stats())
		}
	})
}
