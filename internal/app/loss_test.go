package app_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestALossIsCountedAndEndsWhatWasCached(t *testing.T) {
	t.Parallel()
	r := redistest.StartAlone(t)
	rdb, g := r.Client(), apptest.Start(t, "REDIS_URL="+r.URL())
	if a := g.Backend("POST", "/notify", `{"everyone":true,"message":"hello"}`); a.Status >= 300 {
		t.Fatal(a.Status, a.Body)
	}
	has := func(line string) func() bool {
		return func() bool { return strings.Contains(g.Metrics(), "\n"+line+"\n") }
	}
	await.True(t, "the announcement is known", has("herald_announcements 1"))
	await.True(t, "no loss", has("herald_redis_data_lost_total 0"))
	await.True(t, "a beat", func() bool { return rdb.Exists(t.Context(), "herald:setback1:{0}").Val() == 1 })
	rdb.FlushAll(t.Context())
	await.True(t, "the loss is counted", has("herald_redis_data_lost_total 1"))
	await.True(t, "the announcement is forgotten", has("herald_announcements 0"))
}

func TestALongerRetentionReachesQuietUsers(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	r, ctx := redistest.StartAlone(t), t.Context()
	settings := []string{"REDIS_URL=" + r.URL(), "HERALD_WEBHOOK_URL=http://127.0.0.1:1/", "HERALD_WEBHOOK_EVENTS=notification.expired",
		"HERALD_WEBHOOK_SECRET=whsec_" + strings.Repeat("A", 32)}
	rdb, g := r.Client(), apptest.Start(t, settings...)
	call := func(method, path, body string) gatewaytest.Answer {
		t.Helper()
		a := g.Backend(method, path, body)
		if a.Status >= 300 {
			t.Fatal(path, a.Status, a.Body)
		}
		return a
	}
	call("POST", "/topics/t/members", `{"add":["ana"]}`)
	call("POST", "/notify", `{"topics":["t"],"message":1}`)
	for i := range 2 {
		call("POST", "/notify", fmt.Sprintf(`{"userId":"ana","message":%d,"collapseKey":"c"}`, i))
	}
	var keys []string
	await.True(t, "the broadcast is finished", func() bool {
		keys = rdb.Keys(ctx, "broadcast:{jobs}:*").Val()
		return len(keys) > 0 && !slices.Contains(keys, "broadcast:{jobs}:open")
	})
	keys = append(keys, "user:{ana}:log", "user:{ana}:state", "user:{ana}:changes", "user:{ana}:copies")
	g.Stop()

	looks := rdb.Keys(ctx, "retention:*:due").Val()[0]
	rdb.ZAdd(ctx, looks, redis.Z{Score: 1, Member: rdb.ZRange(ctx, looks, -1, -1).Val()[0]}) // as after a week

	apptest.Start(t, append(settings, "HERALD_LOG_RETENTION=2160h", "HERALD_JANITOR=off")...)
	await.True(t, "the report of the expiry is postponed", func() bool {
		return rdb.ZCount(ctx, looks, fmt.Sprint(time.Now().Add(89*day).UnixMilli()), "+inf").Val() == 1
	})
	for _, key := range keys {
		await.True(t, key+" is extended", func() bool { return rdb.TTL(ctx, key).Val() > 89*day })
	}
	if log, state, topics := rdb.TTL(ctx, "user:{ana}:log").Val(), rdb.TTL(ctx, "user:{ana}:state").Val(), rdb.TTL(ctx, "user:{ana}:topics").Val(); log > 91*day || state < 119*day || topics != -1 {
		t.Errorf("the log lives for %v, the state for %v, and the topics for %v", log, state, topics)
	}
}
