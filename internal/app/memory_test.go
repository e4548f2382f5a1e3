package app_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// fillMemory stores 9 MB of notifications, and then leaves each server room for three quarters of its share.
func fillMemory(t *testing.T, g *apptest.Gateway, servers []*redistest.Server) {
	t.Helper()

	const perUser, size = 30, 3000

	empty := make([]int, len(servers))
	for i, server := range servers {
		empty[i] = redistest.StoredBytes(t, server.Client())
	}

	users := make([]string, 100)
	for i := range users {
		users[i] = fmt.Sprintf(`"u%d"`, i)
	}
	for range perUser {
		succeed(t, g, "POST", "/notify", fmt.Sprintf(`{"userIds":[%s],"message":%q}`, strings.Join(users, ","), strings.Repeat("x", size)))
	}

	for i, server := range servers {
		logs := server.Client().Keys(t.Context(), "user:*:log").Val()
		stored := len(logs) * perUser * size

		redistest.SetMaxMemory(t, server.Client(), empty[i]+stored*3/4)
	}
}

func awaitHealth(t *testing.T, g *apptest.Gateway, status string) {
	t.Helper()

	await.True(t, "/health says "+status, func() bool {
		var health struct {
			Status string
			Redis  struct{ Status string }
		}
		g.Do("GET", "/health", "").Decode(t, &health)

		return health.Status == status && health.Redis.Status == status
	})
}

func TestKeepingLessFreesAFullRedis(t *testing.T) {
	t.Parallel()

	for _, advice := range []string{"HERALD_LOG_RETENTION=1s", "HERALD_LOG_LENGTH=2"} {
		t.Run(advice, func(t *testing.T) {
			t.Parallel()

			server := redistest.StartAlone(t)
			followMemoryAdvice(t, advice, server.URL(), server)
		})
	}
}

func TestIntegrationKeepingLessFreesAFullCluster(t *testing.T) {
	t.Parallel()

	cluster := redistest.StartCluster(t, 3, false)
	followMemoryAdvice(t, "HERALD_LOG_LENGTH=2", cluster.URL(), cluster.Primaries...)
}

func followMemoryAdvice(t *testing.T, advice, url string, servers ...*redistest.Server) {
	const body = `{"userId":"u1","message":1}`
	g := apptest.Start(t, "REDIS_URL="+url)
	fillMemory(t, g, servers)

	setting, _, _ := strings.Cut(advice, "=")
	expectAnswer(t, g.Backend("POST", "/notify", body), 503, "out of memory")
	awaitHealth(t, g, "memory_full")
	expectAnswer(t, g.Do("GET", "/health", ""), 200, setting)
	expectAnswer(t, g.Do("GET", "/health", ""), 200, "deletes older notifications")
	expectAnswer(t, g.Do("GET", "/health/ready", ""), 200, "")
	g.Stop()

	g = apptest.Start(t, "REDIS_URL="+url, advice)
	await.True(t, "a publish is accepted", func() bool { return g.Backend("POST", "/notify", body).Status == 200 })
	awaitHealth(t, g, "ok")
}

func TestALowerLengthFreesSmallLogsADayLater(t *testing.T) {
	t.Parallel()

	const log = "user:{ana}:log"
	server, clock := redistest.StartWithClock(t, "--maxmemory", "0")
	rdb := server.Client()
	g := apptest.Start(t, "REDIS_URL="+server.URL())

	for i := range 20 {
		succeed(t, g, "POST", "/notify", fmt.Sprintf(`{"userId":"ana","message":1,"collapseKey":"k%d"}`, i))
	}
	await.True(t, "the limits are recorded", func() bool { return rdb.Exists(t.Context(), "herald:retention:limits").Val() == 1 })
	before := rdb.MemoryUsage(t.Context(), log).Val()
	g.Stop()

	g = apptest.Start(t, "REDIS_URL="+server.URL(), "HERALD_LOG_LENGTH=2")
	await.True(t, "the change is pending", func() bool { return rdb.Exists(t.Context(), "herald:retention:pending1").Val() == 1 })
	clock.Set(25 * time.Hour)
	await.True(t, "the log shrinks", func() bool { return rdb.MemoryUsage(t.Context(), log).Val() < before/2 })

	expectAnswer(t, g.Backend("GET", "/users/ana/inbox", ""), 200, `"unread":2`)
	if n := rdb.ZCard(t.Context(), "user:{ana}:changes").Val(); n != 2 {
		t.Errorf("%d collapse keys are left", n)
	}
	if life := rdb.TTL(t.Context(), log).Val(); life <= 0 {
		t.Errorf("the log lives for %v", life)
	}
}

func TestAFullRedisLosesOnlyOldJournalLines(t *testing.T) {
	t.Parallel()

	const journal = "user:{ana}:journal"
	server := redistest.StartAlone(t)
	rdb := server.Client()
	for _, days := range []int{30, 20, 8, 6, 0} {
		rdb.RPush(t.Context(), journal, fmt.Sprintf("1\t%d\tskipped\t\t0\t\t", time.Now().AddDate(0, 0, -days).UnixMilli()))
	}

	apptest.Start(t, "REDIS_URL="+server.URL())
	redistest.SetMaxMemory(t, server.Client(), 1000)

	await.True(t, "two lines are left", func() bool { return rdb.LLen(t.Context(), journal).Val() == 2 })
}

func TestTheDailyCleanupRunsInAFullRedis(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	redistest.SetMaxMemory(t, server.Client(), 1000)

	g := apptest.Start(t, "REDIS_URL="+server.URL(), "HERALD_JANITOR=00:00")
	await.True(t, "the janitor has run", func() bool { return strings.Contains(g.Metrics(), `herald_janitor_runs_total{result="done"} 1`) })
}

func TestTheTimelineNamesAFullRedis(t *testing.T) {
	t.Parallel()

	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	server, clock := redistest.StartWithClock(t)
	clock.Set(-time.Hour) // the e-mail becomes due when the clock catches up
	g := apptest.Start(t, mailSettings("smtp://"+mock.Addr, "REDIS_URL="+server.URL())...)

	succeed(t, g, "PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	succeed(t, g, "POST", "/notify", `{"userId":"ana","message":"Hello","fallback":{"after":"1h","via":["email"]}}`)
	redistest.SetMaxMemory(t, server.Client(), 1000)
	expectAnswer(t, g.Backend("POST", "/notify", `{"userId":"bob","message":1}`), 503, "")
	clock.Set(0)

	for _, user := range []string{"ana", "bob"} {
		await.True(t, "the cause for "+user, func() bool {
			_, words := summarize(timelineOf(t, g, user, ""))
			return strings.Contains(words, "out of memory")
		})
	}

	redistest.SetMaxMemory(t, server.Client(), 0)
	awaitMails(t, mock, 1)
}

func TestIntegrationWebhooksDrainFromAFullRedis(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	rdb := server.Client()
	var attempts atomic.Int32
	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if attempts.Add(1) == 1 {
			rdb.ConfigSet(r.Context(), "maxmemory", "1000")
			w.WriteHeader(http.StatusInternalServerError)
		}
	}))
	t.Cleanup(backend.Close)

	settings, _ := actionEvents(t, "notification.unacked")
	g := apptest.Start(t, append(settings, "HERALD_WEBHOOK_URL="+backend.URL, "REDIS_URL="+server.URL())...)
	succeed(t, g, "POST", "/notify", `{"userId":"ana","message":1,"fallback":{"after":1,"via":["webhook"]}}`)

	await.True(t, "the retry empties the queue", func() bool {
		return attempts.Load() > 1 && rdb.Exists(t.Context(), "user:{ana}:outbox:webhook").Val() == 0
	})
}

func TestDeletionsWorkInAFullRedis(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	g := apptest.Start(t, mailSettings("smtp://"+mock.Addr, "REDIS_URL="+server.URL())...)
	ana := visitor{t, g, "ana"}

	ana.do("PUT", "/users/$/contact", `{"email":"ana@example.com"}`)
	ana.do("PUT", "/users/$/preferences", `{"muted":["other"]}`)
	ana.do("POST", "/topics/t/members", `{"add":["$","bob"]}`)
	ana.send(`"userId":"$","workspace":"w","fallback":{"after":"1h","via":["email"]}`)
	broadcast := ana.send(`"topics":["t"]`)
	awaitUnread := func(n int) {
		await.True(t, fmt.Sprint(n, " unread"), func() bool {
			return strings.Contains(g.Backend("GET", "/users/bob/inbox", "").Body, fmt.Sprintf(`"unread":%d`, n))
		})
	}
	awaitUnread(1)
	awaitOccurrences(t, g, "/broadcasts/"+broadcast, `"state":"done"`, 1)
	redistest.SetMaxMemory(t, server.Client(), 1000)

	ana.do("DELETE", "/broadcasts/"+broadcast, "")
	awaitUnread(0)

	ana.do("POST", "/topics/t/members", `{"remove":["bob"]}`)
	for _, path := range []string{"/users/$/inbox?workspace=w", "/users/$/contact", "/topics/t", "/users/$"} {
		ana.do("DELETE", path, "")
	}

	if keys := server.Client().Keys(t.Context(), "user:{ana}:*").Val(); len(keys) > 0 {
		t.Errorf("left: %q", keys)
	}
}
