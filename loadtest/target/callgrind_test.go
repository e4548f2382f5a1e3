//go:build linux

package target

import (
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/redistest"
)

// Counting a fixed cost too, such as Redis's start or the warm-up, would break the proportion.
// There is no gateway: the estimate of its polls depends on how busy the machine is.
func TestInstructionsGrowWithTheWork(t *testing.T) {
	redistest.Require(t, "redis-server")
	redistest.Require(t, "valgrind")
	const rounds = 5_000_000
	count := func(n int) float64 {
		s := &Server{profiled: map[string]string{}}
		defer s.Close()
		if err := s.startRedis(t.Context()); err != nil {
			t.Fatal(err)
		}
		rdb := redis.NewClient(&redis.Options{Addr: s.Redis, ReadTimeout: LongestScript})
		defer rdb.Close()
		loop := func(n int) error { return rdb.Eval(t.Context(), "for i = 1, ARGV[1] do end return 1", nil, n).Err() }
		if err := loop(2 * rounds); err != nil {
			t.Fatal(err)
		}
		net, idle, err := s.CountInstructions(t.Context(), func() error { return loop(n) })
		if err != nil || net.Scripts != 1 || idle.Instructions <= 0 {
			t.Fatalf("one script counts as %+v, beside idle work of %+v: %v", net, idle, err)
		}
		t.Logf("%d rounds: %+v, idle: %+v", n, net, idle)
		return net.Instructions
	}
	if few, many := count(rounds), count(2*rounds); many < 1.6*few || many > 2.4*few {
		t.Errorf("%.0f instructions for a loop, %.0f for one twice as long", few, many)
	}
}
