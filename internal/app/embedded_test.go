package app

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
)

// embeddedOnAClock starts an embedded Redis whose clock only advance moves.
func embeddedOnAClock(t *testing.T) (e *embeddedRedis, rdb *redis.Client, advance func(time.Duration)) {
	t.Helper()
	var now atomic.Int64
	e, err := startEmbeddedRedis(func() time.Time { return time.Unix(0, now.Load()) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Close)
	rdb = redis.NewClient(redisx.Configure(&redis.Options{Addr: e.Addr()}, time.Minute))
	t.Cleanup(func() { _ = rdb.Close() })
	return e, rdb, func(d time.Duration) { now.Add(int64(d)) }
}

func TestEmbeddedLeaseLastsItsTTLAfterALateTick(t *testing.T) {
	for name, command := range map[string][]any{
		"SET PX":   {"set", "lease", "px", "px", 2000, "xx"},
		"SET EX":   {"set", "lease", "1", "xx", "ex", 2},
		"PEXPIRE":  {"pexpire", "lease", 2000},
		"a script": {"eval", "return redis.call('PEXPIRE', KEYS[1], 2000)", 1, "lease"},
	} {
		t.Run(name, func(t *testing.T) {
			e, rdb, advance := embeddedOnAClock(t)
			if err := e.Set("lease", "1"); err != nil {
				t.Fatal(err)
			}
			advance(5 * time.Second)
			if err := rdb.Do(t.Context(), command...).Err(); err != nil {
				t.Fatal(err)
			}
			advance(2*time.Second - time.Millisecond)
			if e.tick(); !e.Exists("lease") {
				t.Fatal("the lease has ended early")
			}
			advance(time.Millisecond)
			if e.tick(); e.Exists("lease") {
				t.Error("the lease has not ended")
			}
		})
	}
}

func TestEmbeddedKeysExpireInTheBackground_Race(t *testing.T) {
	e, rdb, advance := embeddedOnAClock(t)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { e.run(ctx) })
	defer running.Wait()
	defer stop()
	for _, key := range []string{"first", "second"} {
		if err := rdb.Set(ctx, key, 1, 24*time.Hour).Err(); err != nil {
			t.Fatal(err)
		}
		advance(24 * time.Hour)
		await.True(t, "the key expires", func() bool { return !e.Exists(key) })
	}
}

// Only a tick visits all keys: the cost of a command must not grow with their number.
func TestEmbeddedCommandsLeaveOtherKeysAlone(t *testing.T) {
	e, rdb, _ := embeddedOnAClock(t)
	for _, key := range []string{"first", "second"} {
		if err := rdb.Set(t.Context(), key, 1, 24*time.Hour).Err(); err != nil {
			t.Fatal(err)
		}
	}
	if left := e.TTL("first"); left != 24*time.Hour {
		t.Errorf("%v is left without a tick", left)
	}
}
