package broker

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/redistest"
)

// withoutExpireNX makes the server reject PEXPIRE's option, as Redis 6.2 does.
type withoutExpireNX struct{ rejected int }

func (*withoutExpireNX) DialHook(next redis.DialHook) redis.DialHook          { return next }
func (*withoutExpireNX) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (h *withoutExpireNX) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		for _, cmd := range cmds {
			if cmd.Name() == "pexpire" && len(cmd.Args()) > 3 {
				cmd.Args()[3] = "unsupported"
				h.rejected++
			}
		}

		return next(ctx, cmds)
	}
}

func TestBindingANewKeyTakesTwoCommands(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	cluster := redistest.StartCluster(t, 2, false)
	b := New(clusterClient(t, cluster), Options{Budget: patience, IdempotencyTTL: day})
	idem := Idempotency{Client: "c", Key: "k", Print: "p"}
	key := b.idempotencyKey(idem)
	owner := cluster.Owner(key).Client()

	if err := b.Bind(ctx, idem); err != nil {
		t.Fatal(err)
	}

	stats := owner.Info(ctx, "commandstats").Val()
	if strings.Contains(stats, "cmdstat_pttl") || strings.Contains(stats, "cmdstat_eval") {
		t.Errorf("the server has run:\n%s", stats)
	}
	if left := owner.TTL(ctx, key).Val(); left < day/2 {
		t.Errorf("the new key lives for %v", left)
	}

	// A retry renews the key. More time than that is left if the clock is behind.
	for _, before := range []time.Duration{time.Hour, 365 * day} {
		owner.Expire(ctx, key, before)

		err := b.Bind(ctx, idem)
		if left := owner.TTL(ctx, key).Val(); err != nil || left < max(before, day)-time.Hour {
			t.Errorf("with %v left, a retry returns %v and leaves %v", before, err, left)
		}
	}
}

func TestBindingExpiresOnAServerWithoutExpireNX(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	rdb := redistest.Start(t).Client()
	old := new(withoutExpireNX)
	rdb.AddHook(old)
	b := New(rdb, Options{Budget: patience, IdempotencyTTL: day})

	for i := range 2 {
		one := &binding{key: fmt.Sprint("key", i), print: "p"}

		err := b.bindOn(ctx, rdb, one)
		if left := rdb.TTL(ctx, one.key).Val(); err != nil || !one.first.Val() || left < day/2 {
			t.Errorf("key %d: %v, %v, and it lives for %v", i, one.first, err, left)
		}
	}

	if old.rejected > 1 {
		t.Errorf("the option was tried %d times", old.rejected)
	}
}
