package redisx

import (
	"context"
	"maps"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/redistest"
)

func TestCallsAreCountedByNameAndNotByKey(t *testing.T) {
	c, rdb := connectTo(t, redistest.Start(t).URL(), ConnectOptions{})
	named, other := NewScript("greet", "return 'hello ' .. KEYS[1]"), redis.NewScript("return KEYS[1]")
	ctx := t.Context()
	for _, key := range []string{"a", "b", "c"} {
		if err := rdb.Get(ctx, key).Err(); err != redis.Nil {
			t.Fatal(err)
		}
		for _, s := range []*redis.Script{named, other} {
			if err := s.Load(ctx, rdb).Err(); err != nil {
				t.Fatal(err)
			}
			if err := s.Run(ctx, New(rdb), []string{key}).Err(); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := rdb.Pipelined(ctx, func(p redis.Pipeliner) error { return pipe(ctx, p, named, key) }); err != nil {
			t.Fatal(err)
		}
	}
	counted := map[string]uint64{}
	for name, h := range c.Calls() {
		for _, n := range h.Buckets {
			counted[name] += n
		}
	}
	delete(counted, "hello") // of new connections
	if want := map[string]uint64{"get": 3, "script": 2 * 3, "eval": 3, "greet": 2 * 3}; !maps.Equal(counted, want) {
		t.Errorf("counted %v, want %v", counted, want)
	}
}

func TestCountingACallDoesNotAllocate(t *testing.T) {
	var c calls
	hash := NewScript("greet", "return 'hello'").Hash()
	cmd := redis.NewCmd(t.Context(), "evalsha", hash, 0)
	if n := testing.AllocsPerRun(100, func() { c.add(cmd, time.Second) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func pipe(ctx context.Context, p Pipeline, s *redis.Script, key string) error {
	s.EvalSha(ctx, p, []string{key})
	p.Set(ctx, key, "1", 0)
	return nil
}
