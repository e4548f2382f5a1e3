package topics

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"go.uber.org/goleak"

	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(redistest.Settled(m)) }

var patient = Options{Budget: time.Minute}

func users(n int) (ids []string) {
	for i := range n {
		ids = append(ids, fmt.Sprintf("u%07d", i))
	}
	return ids
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// stepped is a client that calls before ahead of each round trip, and fails it with before's error.
type stepped struct {
	redis.UniversalClient
	before func() error
}

type steppedPipeline struct {
	redis.Pipeliner
	before func() error
}

func (c stepped) Pipeline() redis.Pipeliner {
	return steppedPipeline{c.UniversalClient.Pipeline(), c.before}
}

func (p steppedPipeline) Exec(ctx context.Context) ([]redis.Cmder, error) {
	if err := p.before(); err != nil {
		return nil, err
	}
	return p.Pipeliner.Exec(ctx)
}

// sides reports whether the topic and the user's index have a membership.
func sides(t *testing.T, rdb redis.UniversalClient, m Membership) (member, indexed bool) {
	has := func(key, name string) bool {
		err := rdb.ZScore(t.Context(), key, name).Err()
		if !errors.Is(err, redis.Nil) {
			must(t, err)
		}
		return err == nil
	}
	return has(Keys{}.Members(m.Topic), m.UserID), has(Keys{}.Topics(m.UserID), m.Topic)
}

var pair = []Membership{{"project:7", "ana"}}

// removals are the ways in which pair ends.
var removals = map[string]func(context.Context, *Store) error{
	"remove": func(ctx context.Context, s *Store) error { return s.Remove(ctx, pair) },
	"delete": func(ctx context.Context, s *Store) error { return s.Delete(ctx, pair[0].Topic) },
	"erase":  func(ctx context.Context, s *Store) error { return s.Erase(ctx, pair[0].UserID) },
}

// crashing returns a store whose round trips fail after the first n.
func crashing(rdb redis.UniversalClient, n int) *Store {
	return New(stepped{rdb, func() error {
		if n--; n < 0 {
			return errors.New("crashed")
		}
		return nil
	}}, patient)
}

func TestACrashLeavesEveryMemberIndexed(t *testing.T) {
	rdb, ctx := redistest.Start(t).Client(), t.Context()
	s := New(rdb, patient)
	check := func(what string, steps int) {
		t.Helper()
		member, indexed := sides(t, rdb, pair[0])
		page, err := s.Topics(ctx, "ana", "", 10)
		if must(t, err); member && !indexed || member != (len(page.Names) == 1) {
			t.Errorf("%s, crashed after %d steps: member %v, indexed %v, listed %q", what, steps, member, indexed, page.Names)
		}
	}
	for steps := 0; crashing(rdb, steps).Add(ctx, pair) != nil; steps++ {
		check("add", steps)
		must(t, s.Remove(ctx, pair))
	}
	for name, remove := range removals {
		for steps, failed := 0, true; failed; steps++ {
			must(t, s.Add(ctx, pair))
			failed = remove(ctx, crashing(rdb, steps)) != nil
			check(name, steps)
			must(t, remove(ctx, s))
			if n, err := rdb.Exists(ctx, s.keys.Topics("ana")).Result(); n != 0 || err != nil {
				t.Errorf("%s, retried after %d steps, left the index (%v)", name, steps, err)
			}
			if n, err := rdb.Exists(ctx, s.keys.Members("project:7"), s.keys.Leaving("project:7")).Result(); n != 0 || err != nil {
				t.Errorf("%s, retried after %d steps, left %d keys of the topic (%v)", name, steps, n, err)
			}
		}
	}
}

// TestEveryScheduleOfAnAdditionAndARemoval lets the bits of a number decide who makes the next round trip.
func TestEveryScheduleOfAnAdditionAndARemoval(t *testing.T) {
	rdb, ctx := redistest.Start(t).Client(), t.Context()
	add := func(ctx context.Context, s *Store) error { return s.Add(ctx, pair) }
	for name, remove := range removals {
		for schedule := range 1 << 8 {
			must(t, New(rdb, patient).Add(ctx, pair))
			var waiting [2]chan struct{} // receives before each round trip; closed at the end
			var turn [2]chan struct{}
			var running [2]bool
			for i, change := range []func(context.Context, *Store) error{add, remove} {
				waiting[i], turn[i] = make(chan struct{}), make(chan struct{})
				go func() {
					defer close(waiting[i])
					s := New(stepped{rdb, func() error { waiting[i] <- struct{}{}; <-turn[i]; return nil }}, patient)
					if err := change(ctx, s); err != nil {
						t.Error(err)
					}
				}()
				_, running[i] = <-waiting[i]
			}
			for bits := schedule; running[0] || running[1]; bits >>= 1 {
				i := bits & 1
				if !running[i] {
					i = 1 - i
				}
				turn[i] <- struct{}{}
				_, running[i] = <-waiting[i]
			}
			if member, indexed := sides(t, rdb, pair[0]); member && !indexed {
				t.Fatalf("%s with schedule %08b: a member is not indexed", name, schedule)
			}
		}
	}
}

func TestAFullRedisRemoves(t *testing.T) {
	rdb, ctx := redistest.StartAlone(t).Client(), t.Context()
	s, ids := New(rdb, patient), users(chunk+2)
	must(t, s.Add(ctx, slices.Concat(Of("a", ids), Of("b", ids[:2]))))
	must(t, rdb.ConfigSet(ctx, "maxmemory", "1").Err())
	if err := s.Add(ctx, pair); !errors.Is(err, redisx.ErrUnavailable) || !redisx.Full(err) {
		t.Errorf("adding: %v", err)
	}
	must(t, s.reindex(ctx, Of("b", ids[:2])))
	must(t, s.Remove(ctx, Of("b", ids[:1])))
	must(t, s.Erase(ctx, ids[1]))
	must(t, s.Delete(ctx, "a"))
	if keys, err := rdb.Keys(ctx, "*").Result(); len(keys) != 0 || err != nil {
		t.Errorf("left %q (%v)", keys, err)
	}
	if got, want := s.Stats(), (Stats{Added: chunk + 4, Removed: chunk + 4, Deleted: 1}); got != want {
		t.Errorf("counted %+v, want %+v", got, want)
	}
}

func TestOnAClusterEachStepWaitsForReplicas(t *testing.T) {
	rdb, ctx := redistest.StartCluster(t, 3, false).Client(), t.Context()
	var awaited redisx.SlotRange
	s, unconfirmed := New(rdb, patient), New(rdb, Options{Budget: time.Minute, AwaitReplicas: func(_ context.Context, slots redisx.SlotRange) error {
		awaited = slots
		return redisx.ErrUnconfirmed
	}})
	err := unconfirmed.Add(ctx, pair)
	if member, _ := sides(t, rdb, pair[0]); member || !errors.Is(err, redisx.ErrUnconfirmed) || awaited != redisx.UserSlot("ana") {
		t.Errorf("adding: member %v, awaited %v, %v", member, awaited, err)
	}
	must(t, s.Add(ctx, pair))
	err = unconfirmed.Erase(ctx, "ana")
	if _, indexed := sides(t, rdb, pair[0]); !indexed || !errors.Is(err, redisx.ErrUnconfirmed) || awaited.First != redisx.Slot(s.keys.Members("project:7")) {
		t.Errorf("erasing: indexed %v, awaited %v, %v", indexed, awaited, err)
	}
}

// BenchmarkMillion adds a million members and deletes their topic.
func BenchmarkMillion(b *testing.B) {
	rdb, ctx := redistest.StartAlone(b).Client(), b.Context()
	s, list := New(rdb, patient), Of("project:7", users(1_000_000))
	for b.Loop() {
		began := time.Now()
		must(b, s.Add(ctx, list))
		b.ReportMetric(time.Since(began).Seconds(), "s/add")
		var used float64
		_, err := fmt.Sscan(rdb.InfoMap(ctx, "memory").Item("Memory", "used_memory"), &used)
		must(b, err)
		b.ReportMetric(used/float64(len(list)), "redis-B/member")
		began = time.Now()
		must(b, s.Delete(ctx, "project:7"))
		b.ReportMetric(time.Since(began).Seconds(), "s/delete")
	}
}
