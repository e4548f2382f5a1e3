package app_test

import (
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"

	"herald/internal/app"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/faultproxy"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

const (
	publicGateway = "HERALD_ALLOWED_ORIGINS=https://app.example.com"
	// defaultStrictness undoes the HERALD_STRICT=off of apptest.
	defaultStrictness = "HERALD_STRICT="
	passedKey         = "herald:durable1"
)

var evictingRedis = []string{"--maxmemory", "64mb", "--maxmemory-policy", "volatile-lru"}

// startError returns why a gateway does not start, or "".
func startError(t *testing.T, redisURL string, settings ...string) string {
	t.Helper()

	g, err := apptest.Build(t, nil, append([]string{"REDIS_URL=" + redisURL, defaultStrictness}, settings...)...)
	if err != nil {
		return err.Error()
	}

	g.Close()

	return ""
}

func expectStart(t *testing.T, redisURL string, settings ...string) {
	t.Helper()

	if problem := startError(t, redisURL, settings...); problem != "" {
		t.Fatalf("with %q, the gateway does not start: %s", settings, problem)
	}
}

func expectRefusal(t *testing.T, problem string, words ...string) {
	t.Helper()

	for _, word := range words {
		if !strings.Contains(problem, word) {
			t.Errorf("the refusal lacks %q: %q", word, problem)
		}
	}
}

func runOnRedis(t *testing.T, server *redistest.Server, command ...any) {
	t.Helper()

	if err := server.Client().Do(t.Context(), command...).Err(); err != nil {
		t.Fatal(command, err)
	}
}

func TestAPublicGatewayRefusesARedisThatWillForget(t *testing.T) {
	t.Parallel()

	const appendOnly, noEviction = "CONFIG SET appendonly yes", "CONFIG SET maxmemory-policy noeviction"

	for name, c := range map[string]struct{ redis, commands []string }{
		"no persistence": {nil, []string{appendOnly, "aof_rewrite_in_progress"}},
		"snapshots only": {[]string{"--save", "60 1"}, []string{appendOnly}},
		"volatile-lru":   {append([]string{"--appendonly", "yes"}, evictingRedis...), []string{noEviction}},
		"both":           {[]string{"--maxmemory", "64mb", "--maxmemory-policy", "allkeys-lru"}, []string{appendOnly, noEviction}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			server := redistest.StartAlone(t, c.redis...)

			problem := startError(t, server.URL(), publicGateway)
			expectRefusal(t, problem, append(c.commands, "HERALD_ALLOWED_ORIGINS", "HERALD_STRICT=off")...)
			if keys := server.Client().Keys(t.Context(), "*").Val(); len(keys) > 0 {
				t.Errorf("the refused gateway has stored %q", keys)
			}

			expectStart(t, server.URL())
			expectStart(t, server.URL(), publicGateway, "HERALD_STRICT=off")
			expectRefusal(t, startError(t, server.URL(), publicGateway), c.commands...)
			expectRefusal(t, startError(t, server.URL(), publicGateway, "HERALD_STRICT=on"), c.commands[len(c.commands)-1])
			expectRefusal(t, startError(t, server.URL(), publicGateway, "HERALD_DEMO=on"), c.commands...)
		})
	}
}

func TestARedisOnAnotherMachineMakesAGatewayPublic(t *testing.T) {
	t.Parallel()

	for url, want := range map[string]string{
		"redis://redis:6379":                             "REDIS_URL",
		"redis://192.0.2.1":                              "REDIS_URL",
		"redis+sentinel://127.0.0.1:26379,s2:26379/main": "REDIS_URL",
		"redis+cluster://192.0.2.1:6379":                 "REDIS_URL",
		"redis://localhost":                              "",
		"redis://:6379":                                  "",
		"redis://[::1]:6379":                             "",
		"redis+cluster://127.0.0.1:7000,127.0.0.2:7000":  "",
		"unix:///run/redis.sock":                         "",
	} {
		cfg, err := app.Parse(nil, []string{"REDIS_URL=" + url})
		if err != nil {
			t.Fatal(err)
		}

		if got := cfg.PublicSetting(); got != want {
			t.Errorf("%s: public because of %q, want %q", url, got, want)
		}
	}
}

func TestAPublicGatewayRefusesTheEmbeddedRedis(t *testing.T) {
	t.Parallel()

	for settings, refuses := range map[string]bool{
		"":                                   false,
		"HERALD_STRICT=on":                   false,
		publicGateway:                        true,
		publicGateway + " HERALD_DEMO=off":   true,
		publicGateway + " HERALD_STRICT=on":  true,
		publicGateway + " HERALD_DEMO=on":    false,
		publicGateway + " HERALD_STRICT=off": false,
	} {
		cfg, err := app.Parse(nil, strings.Fields(settings))
		if err != nil {
			t.Fatal(err)
		}

		err = cfg.CheckServing()
		if (err != nil) != refuses {
			t.Fatalf("%s: %v", settings, err)
		}
		if err == nil {
			continue
		}

		expectRefusal(t, err.Error(), "HERALD_ALLOWED_ORIGINS", "REDIS_URL", "HERALD_DATA", "HERALD_STRICT=off")
		if strings.Contains(strings.ToLower(err.Error()), "demo") {
			t.Errorf("the refusal suggests the demo: %v", err)
		}
	}
}

// storeOlderDeployment leaves what any gateway of 0.14.0 has stored in its Redis.
func storeOlderDeployment(t *testing.T, server *redistest.Server) {
	t.Helper()

	runOnRedis(t, server, "SET", "herald:retention:policy", `{"v":1,"retention":{"value":2592000000,"at":1},"length":{"value":0,"at":0}}`)
}

func TestAReplicaIsNoPersistenceForANewDeployment(t *testing.T) {
	t.Parallel()

	primary, _ := redistest.StartReplicated(t, 1)
	expectRefusal(t, startError(t, primary.URL(), publicGateway), "CONFIG SET appendonly yes", "every primary and replica")

	// The deployment stays new after it has stored data, and after a node of 0.14.0 has accepted the replica.
	expectStart(t, primary.URL())
	expectStart(t, primary.URL(), publicGateway, "HERALD_STRICT=off")
	runOnRedis(t, primary, "SET", passedKey, "1")
	expectRefusal(t, startError(t, primary.URL(), publicGateway), "appendonly")

	runOnRedis(t, primary, "CONFIG", "SET", "appendonly", "yes")
	expectStart(t, primary.URL(), publicGateway)

	runOnRedis(t, primary, "CONFIG", "SET", "appendonly", "no")
	expectStart(t, primary.URL(), publicGateway)
}

func TestAnOlderDeploymentThatHasOnlyAReplicaRestarts(t *testing.T) {
	t.Parallel()

	primary, replicas := redistest.StartReplicated(t, 1)
	storeOlderDeployment(t, primary)
	expectStart(t, primary.URL())
	expectStart(t, primary.URL(), publicGateway)

	replicas[0].Kill()
	await.True(t, "the primary has lost its replica", func() bool {
		return strings.Contains(primary.Client().Info(t.Context(), "replication").Val(), "connected_slaves:0")
	})

	expectStart(t, primary.URL(), publicGateway)
	expectStart(t, primary.URL(), publicGateway, "HERALD_STRICT=on")
	expectRefusal(t, startError(t, primary.URL(), publicGateway, "HERALD_KEY_PREFIX=new:"), "appendonly")
}

func TestOnlyAnExplicitStrictRefusesEvictionAfterAPass(t *testing.T) {
	t.Parallel()

	// This policy evicts nothing without a maxmemory.
	server := redistest.StartAlone(t, "--appendonly", "yes", "--maxmemory-policy", "allkeys-lru")
	expectStart(t, server.URL(), publicGateway)

	runOnRedis(t, server, "CONFIG", "SET", "maxmemory", "64mb")
	expectStart(t, server.URL(), publicGateway)
	expectRefusal(t, startError(t, server.URL(), publicGateway, "HERALD_STRICT=on"), "allkeys-lru")
	expectRefusal(t, startError(t, server.URL(), "HERALD_STRICT=on"), "allkeys-lru")
}

func TestARedisThatHidesItsSettingsIsJudgedByWhatItShows(t *testing.T) {
	t.Parallel()

	managed := []string{"--rename-command", "CONFIG", "hidden"}
	withoutConfig := []string{"--user", "default", "on", "nopass", "~*", "&*", "+@all", "-config"}
	withoutInfo := []string{"--user", "default", "on", "nopass", "~*", "&*", "+@all", "-info"}
	appendOnly := []string{"--appendonly", "yes"}

	for name, c := range map[string]struct {
		redis      []string
		hidesLimit bool
		remedy     string // empty if a new deployment starts
	}{
		"managed":                       {redis: managed},
		"managed and evicting":          {redis: slices.Concat(managed, evictingRedis), remedy: "provider's settings"},
		"no CONFIG permission":          {redis: withoutConfig, remedy: "appendonly"},
		"no CONFIG permission, durable": {redis: slices.Concat(withoutConfig, appendOnly)},
		"no CONFIG permission, evicts":  {redis: slices.Concat(withoutConfig, appendOnly, evictingRedis), remedy: "noeviction"},
		"no INFO permission":            {redis: slices.Concat(withoutInfo, evictingRedis)},
		"hidden limit":                  {redis: appendOnly, hidesLimit: true},
		"hidden limit, evicts":          {redis: slices.Concat(appendOnly, evictingRedis), hidesLimit: true, remedy: "noeviction"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			server := redistest.StartAlone(t, c.redis...)
			proxy := faultproxy.Start(t, server.Addr)
			if c.hidesLimit {
				proxy.Rename("\nmaxmemory:", "\nunrelated:")
			}
			url := "redis://" + proxy.Addr

			if c.remedy == "" {
				expectStart(t, url, publicGateway)
				return
			}

			expectRefusal(t, startError(t, url, publicGateway), c.remedy)

			storeOlderDeployment(t, server)
			expectStart(t, url, publicGateway)
		})
	}
}

func TestWithoutAnAddressAGatewayThatWillForgetListensOnLoopbackOnly(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		redis, settings []string
		prepare         func(*testing.T, *redistest.Server)
		loopbackOnly    bool
	}{
		"no persistence":    {loopbackOnly: true},
		"evicting":          {redis: append([]string{"--appendonly", "yes"}, evictingRedis...), loopbackOnly: true},
		"a second start":    {prepare: func(t *testing.T, s *redistest.Server) { expectStart(t, s.URL()) }, loopbackOnly: true},
		"durable":           {redis: []string{"--appendonly", "yes"}},
		"may lose data":     {settings: []string{"HERALD_STRICT=off"}},
		"older deployment":  {prepare: storeOlderDeployment},
		"Redis is down":     {prepare: func(_ *testing.T, s *redistest.Server) { s.Kill() }},
		"older, containers": {prepare: storeOlderDeployment, settings: []string{"container=oci"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			server := redistest.StartAlone(t, c.redis...)
			if c.prepare != nil {
				c.prepare(t, server)
			}

			g, log, err := buildWithoutAddress(t, server, c.settings...)
			if err != nil {
				t.Fatal(err)
			}

			addresses := g.Addrs()
			if len(addresses) != 1 || addresses[0].(*net.TCPAddr).IP.IsLoopback() != c.loopbackOnly {
				t.Errorf("the gateway listens on %v", addresses)
			}
			if c.loopbackOnly {
				expectRefusal(t, log, "only this machine", "CONFIG SET", "HERALD_STRICT=off")
			}
		})
	}
}

// Nobody could reach a container's loopback address, although its health check would pass.
func TestInAContainerAGatewayThatWillForgetDoesNotStart(t *testing.T) {
	t.Parallel()

	_, _, err := buildWithoutAddress(t, redistest.StartAlone(t), "container=oci")
	if err == nil {
		t.Fatal("the gateway starts")
	}

	expectRefusal(t, err.Error(), "container", "CONFIG SET appendonly yes", "HERALD_STRICT=off")
}

// buildWithoutAddress builds a gateway that has no HERALD_LISTEN, and returns what it has logged.
func buildWithoutAddress(t *testing.T, server *redistest.Server, settings ...string) (*app.Gateway, string, error) {
	t.Helper()

	cfg, err := app.Parse(nil, append([]string{"REDIS_URL=" + server.URL(), "HERALD_ADMIN_LISTEN=off", "HERALD_REDIS_TIMEOUT=5s"}, settings...))
	if err != nil {
		t.Fatal(err)
	}
	cfg.UseAnyPort()

	var log strings.Builder

	g, err := app.New(cfg, app.Options{Log: slog.New(slog.NewTextHandler(&log, nil))})
	if err == nil {
		t.Cleanup(g.Close)
	}

	return g, log.String(), err
}

func TestAReplicaInRedisURLDoesNotStopTheStart(t *testing.T) {
	t.Parallel()

	_, replicas := redistest.StartReplicated(t, 1)
	expectStart(t, replicas[0].URL(), publicGateway)
}

func TestAFullRedisStillNotesThatItHasPassed(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t, "--appendonly", "yes", "--maxmemory", "2")
	expectStart(t, server.URL(), publicGateway)

	runOnRedis(t, server, "CONFIG", "SET", "appendonly", "no")
	expectStart(t, server.URL(), publicGateway)
}

func TestARedisThatRejectsWritesDoesNotStopTheStart(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t, "--appendonly", "yes", "--min-replicas-to-write", "1")
	expectStart(t, server.URL(), publicGateway)
}

func TestANodeThatStartsBeforeRedisKeepsRunning(t *testing.T) {
	t.Parallel()

	for _, appendOnly := range []string{"yes", "no"} {
		server := redistest.StartAlone(t, "--appendonly", appendOnly)
		server.Kill()

		g := apptest.Launch(t, nil, "REDIS_URL="+server.URL(), publicGateway, defaultStrictness)
		server.Restart()

		await.True(t, "the node has examined Redis, and accepts notifications", func() bool {
			examined := strings.Contains(g.Metrics(), "\nherald_redis_connected_clients ")

			return examined && g.Backend("POST", "/notify", `{"userId":"ana","message":"hi"}`).Status == 200
		})
		if appendOnly == "yes" {
			await.True(t, "the pass is noted", func() bool { return server.Client().Exists(t.Context(), passedKey).Val() == 1 })
		}
	}
}

func TestALoadingRedisDoesNotStopTheStart(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t, "--enable-debug-command", "yes", "--loading-process-events-interval-bytes", "1024")
	runOnRedis(t, server, "DEBUG", "POPULATE", "20000")
	runOnRedis(t, server, "CONFIG", "SET", "key-load-delay", "100000")

	reloaded := make(chan error, 1)
	go func() { reloaded <- server.Client().Do(t.Context(), "DEBUG", "RELOAD").Err() }()
	await.True(t, "Redis is loading", func() bool {
		return strings.Contains(server.Client().Info(t.Context(), "persistence").Val(), "\nloading:1")
	})

	expectStart(t, server.URL(), publicGateway)

	server.Kill()
	<-reloaded
}

func TestACommandRunsOnARedisThatWillForget(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t, evictingRedis...)

	cfg, err := app.Parse(nil, gatewaytest.Settings(server.URL(), publicGateway, "HERALD_STRICT=on"))
	if err != nil {
		t.Fatal(err)
	}

	g, err := app.NewCommandGateway(cfg)
	if err != nil {
		t.Fatal(err)
	}

	g.Close()
}

func TestTheSessionRedisIsNotJudged(t *testing.T) {
	t.Parallel()

	server, sessions := redistest.StartAlone(t, "--appendonly", "yes"), redistest.StartAlone(t, evictingRedis...)

	expectStart(t, server.URL(), publicGateway, "HERALD_STRICT=on",
		"HERALD_SESSION_FORMAT=express", "HERALD_SESSION_SECRETS=a-long-secret", "HERALD_SESSION_REDIS_URL="+sessions.URL())
}

func TestIntegrationEveryPrimaryOfAClusterMustKeepItsData(t *testing.T) {
	t.Parallel()

	cluster := redistest.StartCluster(t, 3, false, "--appendonly", "yes", "--cluster-require-full-coverage", "no")
	unsafe := cluster.Owner(passedKey + "{elsewhere}")

	runOnRedis(t, unsafe, "CONFIG", "SET", "appendonly", "no")
	expectRefusal(t, startError(t, cluster.URL(), publicGateway), unsafe.Addr, "on every primary")

	runOnRedis(t, unsafe, "CONFIG", "SET", "appendonly", "yes")
	expectStart(t, cluster.URL(), publicGateway)

	// The note cannot be read while its shard is down.
	holder := cluster.Owner(passedKey)
	if holder == unsafe {
		t.Fatal("the test needs two different shards")
	}

	runOnRedis(t, unsafe, "CONFIG", "SET", "appendonly", "no")
	holder.Kill()
	expectStart(t, cluster.URL(), publicGateway)
}

func TestIntegrationAPublicGatewayRestartsAfterAFailoverToTheOnlyReplica(t *testing.T) {
	t.Parallel()

	sentinels := redistest.StartSentinels(t, 1)
	storeOlderDeployment(t, sentinels.Current(t))
	expectStart(t, sentinels.URL(), publicGateway)

	old := sentinels.Current(t)
	await.True(t, "the replica has all writes", func() bool {
		client := old.Client()
		client.Set(t.Context(), "marker", 1, 0)

		return client.Wait(t.Context(), 1, 100e6).Val() == 1
	})

	old.Kill()
	await.True(t, "the replica is promoted", func() bool { return sentinels.Current(t) != old })

	expectStart(t, sentinels.URL(), publicGateway)
}
