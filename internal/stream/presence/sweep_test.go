package presence

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func TestSweepRemovesExpiredAndInvalidCounts(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		n := start(t, rdb, newGroup(), "a", Options{})
		n.set("42", 2)
		// await would count the node's memory too.
		await.True(t, "the node's count in Redis", func() bool { return rdb.HExists(t.Context(), presenceKey("42"), "a").Val() })
		// Entries of a node that died, of one that is forgotten, and an invalid one.
		month := time.Now().Add(30 * 24 * time.Hour).UnixMilli()
		rdb.HSet(t.Context(), presenceKey("42"), "dead", "3 1700000000000", "odd", "x")
		rdb.HSet(t.Context(), presenceKey("7"), "dead", "1 1700000000000", "forgotten", fmt.Sprint("1 ", month))
		if removed, err := n.Sweep(t.Context(), []string{"42", "a:b", "7", "nobody"}); removed != 4 || err != nil {
			t.Errorf("removed %d, %v", removed, err)
		}
		counts := rdb.HGetAll(t.Context(), presenceKey("42")).Val()
		if len(counts) != 1 || counts["a"] == "" || rdb.Exists(t.Context(), presenceKey("7")).Val() != 0 {
			t.Errorf("left in Redis: %v", counts)
		}
	})
}

func TestSweepWithoutRedis(t *testing.T) {
	srv := redistest.Start(t)
	n := start(t, client(t, srv.Addr), newGroup(), "a", Options{Budget: 50 * time.Millisecond})
	srv.Kill()
	if _, err := n.Sweep(t.Context(), []string{"42"}); !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("got %v", err)
	}
}
