package redisx

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/redistest"
)

func TestIntegrationKeylessCommandsAvoidDeadServers(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	cluster := redistest.StartCluster(t, 3, true)

	const key = "user:{ana}:log"
	owner := cluster.Owner(key)
	rdb := NewCluster(&redis.ClusterOptions{Addrs: []string{owner.Addr}}, time.Minute)
	defer rdb.Close()

	if err := rdb.Exists(ctx, key).Err(); err != nil { // learns of all servers
		t.Fatal(err)
	}

	for _, server := range append(cluster.Replicas, cluster.Primaries...) {
		if server != owner {
			server.Kill()
		}
	}

	for range 20 {
		pipe := rdb.Pipeline()
		pipelined := pipe.Time(ctx)
		pipe.Exists(ctx, key)
		_, _ = pipe.Exec(ctx) // the last server soon rejects keys

		for _, cmd := range []redis.Cmder{rdb.Time(ctx), rdb.Ping(ctx), pipelined} {
			if cmd.Err() != nil {
				t.Fatal(cmd)
			}
		}
	}
}

// An unsubscribe, an erasure and a node's first publish read the time, and need only their user's shard.
func TestIntegrationKeylessCommandsDoNotWaitForAServerThatHangs(t *testing.T) {
	t.Parallel()

	cluster := redistest.StartCluster(t, 3, false)
	rdb := NewCluster(&redis.ClusterOptions{Addrs: []string{cluster.Primaries[0].Addr}}, time.Minute)
	defer rdb.Close()

	if err := rdb.Exists(t.Context(), "key").Err(); err != nil { // learns of all servers
		t.Fatal(err)
	}

	cluster.Primaries[1].Stop()
	defer cluster.Primaries[1].Continue()

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	for range 20 {
		if now, err := rdb.Time(ctx).Result(); err != nil || now.IsZero() {
			t.Fatalf("TIME: %v, %v", now, err)
		}

		if pong, err := rdb.Ping(ctx).Result(); err != nil || pong != "PONG" {
			t.Fatalf("PING: %q, %v", pong, err)
		}
	}
}
