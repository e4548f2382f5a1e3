package app_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/faultproxy"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

const beatsKey = "herald:beats1:{0}"

// awaitBeats waits until that many nodes have confirmed a beat whose running time exceeds a number. It returns them.
func awaitBeats(t *testing.T, rdb *redis.Client, nodes int, after float64, wake ...*apptest.Gateway) (beats []redis.Z) {
	t.Helper()

	for range 2 { // a node has seen the reply to a beat once it sends the next
		await.True(t, "a beat of each node", func() bool {
			for _, g := range wake {
				succeed(t, g, "PATCH", "/users/other/preferences", `{}`)
			}

			beats = rdb.ZRangeWithScores(t.Context(), beatsKey, 0, -1).Val()

			return len(beats) == nodes && beats[0].Score > after
		})

		after = beats[nodes-1].Score
	}

	return beats
}

// runForAMinute makes it look as if the nodes had run for another minute.
func runForAMinute(t *testing.T, rdb *redis.Client, nodes ...*apptest.Gateway) {
	t.Helper()

	var newest float64
	for _, beat := range awaitBeats(t, rdb, len(nodes), 1e9, nodes...) {
		newest = max(newest, rdb.ZIncrBy(t.Context(), beatsKey, 60_000, beat.Member.(string)).Val())
	}

	awaitBeats(t, rdb, len(nodes), newest, nodes...)
}

func TestAnOldSnapshotPausesSending_Race(t *testing.T) {
	t.Parallel()

	var events atomic.Int32
	backend := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		events.Add(1)
	}))
	t.Cleanup(backend.Close)

	server, mock := redistest.StartAlone(t), mailtest.StartMock(t, mailtest.MockOptions{})
	rdb, proxy := server.Client(), faultproxy.Start(t, server.Addr)
	start := func(addr, sending string) *apptest.Gateway {
		return apptest.Start(t, mailSettings("smtp://"+mock.Addr, "REDIS_URL=redis://"+addr, "HERALD_SENDING="+sending,
			"HERALD_WEBHOOK_URL="+backend.URL, "HERALD_WEBHOOK_SECRET=whsec_"+strings.Repeat("abcd", 8), "HERALD_WEBHOOK_EVENTS=notification.read")...)
	}

	// The snapshot has two emails and a webhook that are due. It is from before the start of the node that sends them.
	late := start(proxy.Addr, "paused")
	ids := map[string]string{}
	for _, user := range []string{"ana", "bo"} {
		succeed(t, late, "PUT", "/users/"+user+"/contact", `{"email":"`+user+`@example.com"}`)
		ids[user] = idIn(succeed(t, late, "POST", "/notify", `{"userId":"`+user+`","message":"Hello","fallback":{"after":1,"unless":"never","via":["email"]}}`).Body)
	}
	succeed(t, late, "POST", "/users/bo/inbox/read", `{"upTo":`+ids["bo"]+`}`)
	(&mailroom{t: t, g: late}).awaitWaiting(2)
	awaitBeats(t, rdb, 1, 1e9, late)
	rdb.Save(t.Context())

	optOut := func(g *apptest.Gateway) {
		succeed(t, g, "PATCH", "/users/ana/preferences", `{"channels":{"*":{"email":false}}}`)
	}
	optOut(late)
	g := start(server.Addr, "on")
	expectSent := func(n int) {
		t.Helper()

		if len(mock.Messages()) != n || int(events.Load()) != n {
			t.Fatalf("%d emails and %d webhooks, want %d of each", len(mock.Messages()), events.Load(), n)
		}
	}
	awaitSent := func(n int) {
		t.Helper()

		await.True(t, "Bo's email and webhook", func() bool { return len(mock.Messages()) >= n && int(events.Load()) >= n })
		(&mailroom{t: t, g: g}).awaitWaiting(0)
		expectSent(n)
	}
	awaitSent(1)
	runForAMinute(t, rdb, g, late)

	proxy.Refuse()
	proxy.Cut()
	server.Restart()

	await.True(t, "the pause", func() bool { return strings.Contains(g.Metrics(), "\nherald_sending_paused_by_setback 1\n") })
	awaitOverdue(t, rdb, "outbox:webhook:*:due", 1)
	await.True(t, "the node is ready", func() bool { return g.Do("GET", "/health/ready", "").Status == http.StatusOK })

	for _, path := range []string{"/health", "/sending", "/users/bo/timeline"} {
		body := g.Backend("GET", path, "").Body
		if !strings.Contains(body, "Redis went back") || !strings.Contains(body, "gateway sending resume") {
			t.Errorf("%s names no cause or no remedy: %s", path, body)
		}
	}

	optOut(g)
	expectSent(1)
	succeed(t, g, "POST", "/sending/resume", "")
	awaitSent(2)

	proxy.Pass()
	await.True(t, "the other node notices", func() bool { return strings.Contains(late.Metrics(), "\nherald_redis_data_lost_total 1\n") })
	awaitBeats(t, rdb, 2, rdb.ZRangeWithScores(t.Context(), beatsKey, -1, -1).Val()[0].Score)
	expectAnswer(t, g.Backend("GET", "/sending", ""), 200, `"paused":false`)
}

// Release 0.14.0 stores no beats that outlive a node.
func TestASnapshotWithoutBeatsPausesButAnEmptyRedisDoesNot(t *testing.T) {
	t.Parallel()

	server, ctx := redistest.StartAlone(t), t.Context()
	rdb, g := server.Client(), apptest.Start(t, "REDIS_URL="+server.URL())

	const limits = "herald:retention:limits"
	await.True(t, "the limits", func() bool { return rdb.Exists(ctx, limits).Val() == 1 })
	age := rdb.TTL(ctx, limits).Val() - time.Hour

	for _, paused := range []string{"false", "true"} {
		// A node takes a large step for the running time of other nodes, so add small ones.
		for range 2 {
			beat := awaitBeats(t, rdb, 1, 1e9, g)[0]
			rdb.ZIncrBy(ctx, beatsKey, 3000, beat.Member.(string))
		}
		awaitBeats(t, rdb, 1, 1e9, g)

		_, err := rdb.TxPipelined(ctx, func(p redis.Pipeliner) error {
			p.FlushAll(ctx)
			if paused == "true" {
				p.Set(ctx, limits, "1 1", age)
			}

			return nil
		})
		if err != nil {
			t.Fatal(err)
		}

		awaitBeats(t, rdb, 1, 1e9, g)
		expectAnswer(t, g.Backend("GET", "/sending", ""), 200, `"paused":`+paused)
	}
}
