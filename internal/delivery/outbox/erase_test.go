package outbox

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

func TestAnEventThatOutlastsAnErasureLeavesNothing(t *testing.T) {
	t.Parallel()
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		state := func(userID string) string { return redisx.Keyspace{}.UserKey(userID, "changed") }
		ctx, b := t.Context(), New(rdb, "test", nil, Options{Budget: patience, While: state})
		report := func(meanwhile func()) []string {
			intent, err := b.Intend(ctx, "a|1", "", time.Hour)
			if err != nil {
				t.Fatal(err)
			}
			stored := storeWithChange(t, b, "a|1", "1")
			meanwhile()
			b.Stored(ctx, intent, stored)
			return keys(t, rdb)
		}
		if left := report(func() {}); !slices.Contains(left, b.ItemsKey("a|1")) || !slices.Contains(left, b.dueKey(shardOf("a|1"))) {
			t.Errorf("without an erasure there are only %q", left)
		}
		left := report(func() {
			rdb.Del(ctx, state("a|1"))
			if err := b.Forget(ctx, "a|1"); err != nil {
				t.Fatal(err)
			}
		})
		if len(left) > 0 {
			t.Errorf("%q are left", left)
		}
	})
}

// interrupted calls a function after each HKEYS.
type interrupted struct {
	redis.UniversalClient
	meanwhile func()
}

func (r interrupted) HKeys(ctx context.Context, key string) *redis.StringSliceCmd {
	defer r.meanwhile()
	return r.UniversalClient.HKeys(ctx, key)
}

func TestADeadNodesEventThatOutlastsAnErasureIsNotListed(t *testing.T) {
	t.Parallel()
	ctx, rdb, o := t.Context(), client(t, redistest.Start(t).Addr), Options{Budget: patience}
	eraser := New(rdb, "test", nil, o)
	storeWithChange(t, eraser, "a", "1")
	b := New(interrupted{rdb, func() {
		if err := eraser.Forget(ctx, "a"); err != nil {
			t.Error(err)
		}
	}}, "test", nil, o)
	b.fulfil(ctx, &claim{outbox: b, queue: "a/intent", shard: shardOf("a"), id: "1"})
	if left := rdb.ZRange(ctx, b.allKey(shardOf("a")), 0, -1).Val(); len(left) > 0 {
		t.Errorf("%q is left", left)
	}
}
