package schedule

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/redistest"
)

// tripCounter counts the round trips of a client that one goroutine uses.
type tripCounter struct{ trips int }

func (*tripCounter) DialHook(next redis.DialHook) redis.DialHook { return next }

func (c *tripCounter) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		c.trips++

		return next(ctx, cmd)
	}
}

func (c *tripCounter) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		c.trips++

		return next(ctx, cmds)
	}
}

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
	counter := &tripCounter{}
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
	counter.trips = 0
	placed, err := s.Add(t.Context(), items, fence)
	if err != nil || counter.trips != 1 {
		t.Fatalf("Add took %d round trips: %v", counter.trips, err)
	}

	counter.trips = 0
	texts, err := s.read(t.Context(), []Entry{{ID: placed[0].ID, Draft: items[0].Draft}})
	if err != nil || counter.trips != 1 || texts[0].Val() == "" {
		t.Errorf("read took %d round trips, and returned %v, %v", counter.trips, texts, err)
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
