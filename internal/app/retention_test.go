package app_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
	"herald/internal/app/commands"
	"herald/internal/base/duration"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

const policyKey = "herald:retention:policy"

func expectRetentionDays(t *testing.T, g *apptest.Gateway, days int) {
	t.Helper()

	_, value, _ := strings.Cut(g.Metrics(), "\nherald_log_retention_seconds ")
	var seconds float64
	_, _ = fmt.Sscan(value, &seconds)

	if seconds != float64(days*86400) {
		t.Errorf("the retention is %g days, want %d", seconds/86400, days)
	}
}

func publishToAna(t *testing.T, g *apptest.Gateway, count int) {
	t.Helper()

	for range count {
		if got := g.Backend("POST", "/notify", `{"userId":"ana","message":1}`); got.Status != http.StatusOK {
			t.Fatalf("publish: %+v", got)
		}
	}
}

func TestIntegrationForgottenSettingsDeleteNothing_Race(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	rdb := server.Client()
	url := "REDIS_URL=" + server.URL()

	g := apptest.Start(t, url, "HERALD_LOG_RETENTION=1y", "HERALD_LOG_LENGTH=2000")
	publishToAna(t, g, 1001)
	g.Stop()

	// The second start has only the logs to go by.
	for _, want := range []int64{1002, 1003} {
		g = apptest.Start(t, url)
		publishToAna(t, g, 1)
		expectRetentionDays(t, g, 365)
		g.Stop()

		if got := rdb.XLen(t.Context(), "user:{ana}:log").Val(); got != want {
			t.Errorf("%d notifications are left, want %d", got, want)
		}
		rdb.Del(t.Context(), policyKey)
	}

	cfg, err := app.Parse(nil, gatewaytest.Settings(server.URL(), gatewaytest.PatientWithRedis))
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(commands.Diagnose(cfg).Findings); !strings.Contains(got, "365 days (HERALD_LOG_RETENTION), up to 2000") {
		t.Errorf("the doctor says %s", got)
	}
	if rdb.Exists(t.Context(), policyKey).Val() != 0 {
		t.Error("the doctor has written the record")
	}
}

func TestIntegrationRetentionIsRememberedInAFullRedisAndAfterALoss(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t)
	rdb := server.Client()
	url := "REDIS_URL=" + server.URL()

	rdb.Set(t.Context(), "herald:retention", (40 * duration.Day).Milliseconds(), time.Hour)
	rdb.ConfigSet(t.Context(), "maxmemory", "1")

	for _, step := range []struct {
		setting string
		days    int
	}{{"", 40}, {"auto", 90}, {"2w", 90}, {"1h", 90}, {"6mo", 180}} {
		apptest.Start(t, url, "HERALD_LOG_RETENTION="+step.setting).Stop()

		g := apptest.Start(t, url)
		expectRetentionDays(t, g, step.days)
		g.Stop()
	}

	apptest.Start(t, url)
	record := rdb.Get(t.Context(), policyKey).Val()
	rdb.FlushAll(t.Context())
	rdb.ClientKillByFilter(t.Context(), "TYPE", "pubsub")
	await.True(t, "the record is back", func() bool { return rdb.Get(t.Context(), policyKey).Val() == record })
}

var limitedRedis = []string{"--maxmemory", "512mb"}

func TestANewDeploymentsRetentionDependsOnRedis(t *testing.T) {
	t.Parallel()
	expectRetentionDays(t, apptest.Start(t), 30)

	for name, c := range map[string]struct {
		redis []string
		days  int
	}{
		"no maxmemory":      {nil, 30},
		"an evicting limit": {evictingRedis, 30},
		"a limit":           {limitedRedis, 90},
		"CONFIG is hidden":  {append([]string{"--rename-command", "CONFIG", "hidden"}, limitedRedis...), 90},
		"INFO is hidden":    {append([]string{"--user", "default", "on", "nopass", "~*", "&*", "+@all", "-info"}, limitedRedis...), 30},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			// Neither another program's keys nor another deployment's make this one old.
			server := redistest.StartAlone(t, c.redis...)
			runOnRedis(t, server, "MSET", "sess:abc", "{}", "session:abc", "{}", "staging:user:{ana}:prefs", "{}")

			for range 2 {
				g := apptest.Start(t, "REDIS_URL="+server.URL())
				expectRetentionDays(t, g, c.days)
				publishToAna(t, g, 1)
				g.Stop()
			}
		})
	}
}

func TestADeploymentKeepsItsRetentionWhenRedisGetsALimit(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t)
	url := "REDIS_URL=" + server.URL()

	apptest.Start(t, url).Stop()
	runOnRedis(t, server, "CONFIG", "SET", "maxmemory", "512mb")

	expectRetentionDays(t, apptest.Start(t, url), 30)
}

func TestADeploymentOfAnEarlierReleaseKeepsSevenDays(t *testing.T) {
	t.Parallel()

	for name, command := range map[string][]any{
		"a record of the default": {"SET", policyKey, `{"v":1,"retention":{"value":0,"at":0},"length":{"value":0,"at":0}}`},
		"only a notification":     {"XADD", "user:{ana}:log", "*", "f", "{}"},
		"only a topic":            {"ZADD", "topic:{news}:members", 0, "ana"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			server := redistest.StartAlone(t, limitedRedis...)
			runOnRedis(t, server, command...)

			expectRetentionDays(t, apptest.Start(t, "REDIS_URL="+server.URL()), 7)
		})
	}
}

func TestNodesThatWaitForANewRedisAgreeOnItsRetention_Race(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t, append([]string{"--appendonly", "yes"}, limitedRedis...)...)
	server.Kill()

	var nodes []*apptest.Gateway
	for range 3 {
		nodes = append(nodes, apptest.Launch(t, nil, "REDIS_URL="+server.URL(), publicGateway, defaultStrictness))
	}
	server.Restart()

	for _, g := range nodes {
		awaitReady(t, g)
		publishToAna(t, g, 1)
		expectRetentionDays(t, g, 90)
	}
}

func TestIntegrationOnlyANewDataDirectoryStartsWithAuto(t *testing.T) {
	t.Parallel()
	data := "HERALD_DATA=" + t.TempDir()
	path := "PATH=" + os.Getenv("PATH")

	for range 2 {
		g := apptest.Start(t, data, path, publicGateway, defaultStrictness)
		expectRetentionDays(t, g, 90)
		publishToAna(t, g, 1)
		g.Stop()
	}

	old := "HERALD_DATA=" + t.TempDir()
	g := apptest.Start(t, old, path, "HERALD_LOG_RETENTION=7d")
	publishToAna(t, g, 1)
	g.Stop()

	cfg, err := app.Parse(nil, gatewaytest.Settings("", old, path))
	if err != nil {
		t.Fatal(err)
	}
	server, err := cfg.ReachData(t.Context(), false, nil)
	if err != nil {
		t.Fatal(err)
	}
	rdb := redis.NewClient(&redis.Options{Network: "unix", Addr: server.Address})
	if err := rdb.Del(t.Context(), policyKey).Err(); err != nil {
		t.Error(err)
	}
	_ = rdb.Close()
	server.Close()

	expectRetentionDays(t, apptest.Start(t, old, path), 7)
}

func TestIntegrationMinutesThatMayBeMonthsStopTheStart(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	url := "REDIS_URL=" + server.URL()

	start := func(retention string, want error) {
		t.Helper()

		_, err := apptest.Build(t, nil, url, "HERALD_LOG_RETENTION="+retention)
		if !errors.Is(err, want) || (err != nil && !strings.Contains(err.Error(), "360s for minutes, or 6mo")) {
			t.Errorf("%q: %v, want %v", retention, err, want)
		}
	}

	start("6m", nil)
	start("6m", nil)
	for _, longer := range []string{"auto", "7d", "37m"} {
		start(longer, nil)
		start("6m", app.ErrAmbiguousRetention)
	}
	start("360s", nil)

	id := fmt.Sprint(time.Now().Add(-25*time.Hour).UnixMilli(), "-0")
	server.Client().XAdd(t.Context(), &redis.XAddArgs{Stream: "user:{ana}:log", ID: id, Values: []string{"f", "{}"}})
	start("6m", app.ErrAmbiguousRetention)
}

func TestRetentionMistakesGetAdvice(t *testing.T) {
	for value, want := range map[string]string{"90": "90d?", "6M": "mo for months", "forever": "auto", "0": "1s", "6m": "6mo"} {
		cfg, err := app.Parse(nil, []string{"HERALD_LOG_RETENTION=" + value})
		if got := fmt.Sprint(err, cfg.Warnings); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %q", value, got, want)
		}
	}
}

func permit(t *testing.T, server *redistest.Server, rule string) {
	for _, primary := range server.Primaries(t) {
		primary.Client().Do(t.Context(), "ACL", "SETUSER", "default", rule)
	}
}

func awaitReady(t *testing.T, g *apptest.Gateway) {
	t.Helper()

	await.True(t, "the gateway is ready", func() bool { return g.Do("GET", "/health/ready", "").Status == http.StatusOK })
}

func TestIntegrationNodeStoresNothingUntilItKnowsTheRetention(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	url := "REDIS_URL=" + server.URL()
	apptest.Start(t, url, "HERALD_LOG_RETENTION=1y").Stop()

	permit(t, server, "-get")
	g := apptest.Launch(t, nil, url)
	got := g.Backend("POST", "/notify", `{"userId":"ana","message":1}`)
	if got.Status != http.StatusServiceUnavailable {
		t.Errorf("a publish before the retention is known: %+v", got)
	}

	permit(t, server, "+get")
	awaitReady(t, g)
	publishToAna(t, g, 1)

	expectRetentionDays(t, g, 365)
	if ttl := server.Client().TTL(t.Context(), "user:{ana}:log").Val(); ttl < 365*duration.Day {
		t.Errorf("the log expires in %v", ttl)
	}
}

func TestNodeThatLearnsTheRetentionLateUsesItEverywhere(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t)
	url := "REDIS_URL=" + server.URL()

	first := apptest.Start(t, url, "HERALD_LOG_RETENTION=auto", "HERALD_LOG_LENGTH=2000")
	publishToAna(t, first, 1)
	first.Stop()
	clock.Set(30 * duration.Day)

	permit(t, server, "-get")
	late := apptest.Launch(t, nil, url)
	expectAnswer(t, late.Backend("GET", "/users/ana/inbox", ""), http.StatusServiceUnavailable, "")

	permit(t, server, "+get")
	awaitReady(t, late)

	expectRetentionDays(t, late, 90)
	expectAnswer(t, late.Backend("GET", "/users/ana/inbox", ""), http.StatusOK, `"unread":1`)
	expectAnswer(t, late.Backend("GET", "/users/bob/timeline", ""), http.StatusOK, "the retention of 90 days")

	// The doctor compares its settings with those that the node has registered.
	differs := func(settings ...string) bool {
		found := commands.Diagnose(mailConfig(t, append(settings, url))).Findings
		return strings.Contains(fmt.Sprint(found), "differs from these settings in HERALD_LOG_")
	}
	await.True(t, "the node has registered", func() bool { return differs("HERALD_LOG_RETENTION=1y") })
	await.True(t, "its settings are the deployment's", func() bool { return !differs() })

	// With auto an announcement lasts for a week.
	late.Backend("POST", "/notify", `{"everyone":true,"message":2}`)

	var page struct {
		Items []struct{ SentAt, ExpiresAt int64 }
	}
	late.Backend("GET", "/users/cy/inbox", "").Decode(t, &page)
	if len(page.Items) != 1 {
		t.Fatalf("a new user has %+v", page.Items)
	}

	ttl := time.Duration(page.Items[0].ExpiresAt-page.Items[0].SentAt) * time.Millisecond
	if ttl.Round(duration.Day) != 7*duration.Day {
		t.Errorf("the announcement lasts for %v", ttl)
	}
}

func TestAmbiguousRetentionStopsANodeThatStartedWithoutRedis(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	url := "REDIS_URL=" + server.URL()
	apptest.Start(t, url, "HERALD_LOG_RETENTION=1y").Stop()

	permit(t, server, "-get")
	g, err := apptest.Build(t, nil, url, "HERALD_LOG_RETENTION=6m")
	if err != nil {
		t.Fatal(err)
	}

	permit(t, server, "+get")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	if err := g.Run(ctx); !errors.Is(err, app.ErrAmbiguousRetention) {
		t.Errorf("the node ended with %v", err)
	}
}
