package release

import (
	"crypto/x509"
	"encoding/pem"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// operatingScenes are about what operators, their tools and their settings rely on.
var operatingScenes = []scene{
	{"pages", func(p *player) func() {
		paths := []string{
			"/", "/herald.js", "/assets/favicon.svg", "/health/live", "/health/ready",
			"/herald.js.map", "/inbox.js", "/on-demand.js", "/push.js", "/herald-sw.js",
			"/preferences.js", "/inbox-de.js", "/inbox-zh-Hant.js", "/preferences-zh-Hant.js",
		}
		for _, path := range paths {
			p.call(path, "HEAD "+path, "")
		}
		p.call("demo", "POST /demo/login", `{"userId":"$user"}`, fromSite)
		return nil
	}},
	{"health", func(p *player) func() {
		// The hit ratio needs 1,000 lookups after the node's first sample, and the idle ones depend on the load.
		p.awaitText("/health/redis", `"usedMemory"`)
		p.redis.Exists(p.t.Context(), slices.Repeat([]string{"absent"}, 1000)...)
		p.awaitText("/health/redis", `"hitRatio"`)
		for _, path := range []string{"/health", "/health/live", "/health/ready", "/health/redis"} {
			p.record(path, shape{decode(p.send("GET "+path, "").Body)})
		}
		p.record("admin /", p.g.Admin("/").Status)
		p.record("admin /debug/pprof/", p.sendToAdmin("GET /debug/pprof/", "", operatorLogin).Status)
		// The figures have the log's last warning. Without this one, it depends on the load whether there is any.
		p.send("GET /inbox", "", "Cookie: sid=0123456789abcdef", "X-Forwarded-For: 127.0.0.2")
		var stats string
		await.True(p.t, "a closed connection in /stats.json", func() bool {
			stats = p.g.Admin("/stats.json").Body
			return !strings.Contains(stats, `"closed":{}`)
		})
		if !strings.Contains(stats, `"warning":{`) {
			p.t.Errorf("no warning in /stats.json: %s", stats)
		}
		p.record("/stats.json", shape{withCountsAsLists(decode(stats))})
		p.metrics(`herald_cache_hit_ratio{cache="redis"}`)
		p.record("doctor", shape{p.run("doctor", "--json")})
		p.record("healthcheck", p.run("healthcheck", "--listen="+p.g.Addr())["exit code"])
		return nil
	}},
	{"support", func(p *player) func() {
		id := p.publish("missed")
		p.record("/user", p.sendToAdmin("GET /user", "", operatorLogin).Status)
		p.record("/log-level", p.sendToAdmin("GET /log-level", "", operatorLogin).Body)
		var nodes string
		await.True(p.t, "the node's figures", func() bool { // a node that responds late is listed without them
			nodes = p.g.Admin("/nodes.json").Body
			return strings.Contains(nodes, `"figures"`)
		})
		p.record("/nodes.json", shape{decode(nodes)})
		explained := p.run("explain", p.user, id, "--json", "--admin-listen="+strings.TrimPrefix(p.g.AdminURL, "http://"))
		p.record("explain", shape{explained})
		fields, _ := explained["output"].(map[string]any)
		p.record("cause", fields["cause"])
		p.record("doctor --token", shape{p.run("doctor", "--json", "--token="+gatewaytest.UserToken(p.user))})
		return nil
	}},
	{"foreign", func(p *player) func() {
		defer p.with("HERALD_SESSION_FORMAT=json", "HERALD_SESSION_PREFIX=app:", "HERALD_SESSION_COOKIE=app", "HERALD_SESSION_USER_PATH=user.id",
			"HERALD_DEMO=off", "HERALD_ALLOWED_ORIGINS", "HERALD_SESSION_SLIDE=on", "HERALD_SESSION_CHECK=1s", "HERALD_EVENT_LOOP=off", "HERALD_TRUSTED_PROXIES=127.0.0.0/8")()
		p.redis.Set(p.t.Context(), "app:0123456789", `{"user":{"id":"foreign"}}`, time.Hour)
		const cookie = "Cookie: app=0123456789"
		p.call("current", "GET /sessions/current", "", cookie)
		p.rejected("create", "POST /sessions", `{"userId":"$user"}`, key)
		c := p.dial("", cookie, "X-Forwarded-Proto: https", "Origin: https://"+p.g.Addr())
		c.expect("behind a proxy", "hello")
		p.metrics()
		p.redis.Del(p.t.Context(), "app:0123456789")
		c.expectEnd("logged out")
		return nil
	}},
	{"settings", func(p *player) func() {
		dir := p.t.TempDir()
		file := func(name, text string) string {
			writeFile(p.t, filepath.Join(dir, name), text)
			return filepath.Join(dir, name)
		}
		site := httptest.NewTLSServer(http.NotFoundHandler()) // for its certificate
		site.Close()
		private, err := x509.MarshalPKCS8PrivateKey(site.TLS.Certificates[0].PrivateKey)
		if err != nil {
			p.t.Fatal(err)
		}
		primary, _ := redistest.StartReplicated(p.t, 1, noSlowLog...)
		defer p.with("REDIS_URL="+primary.URL(), "HERALD_WAIT_REPLICAS=1", "HERALD_WAIT_TIMEOUT=2s", "HERALD_JANITOR=03:30",
			"HERALD_KEY_PREFIX=shop:", "HERALD_ROUTING=user", "HERALD_LOG_RETENTION=30d", "HERALD_LOG_REQUESTS=yes",
			"HERALD_API_KEYS", "HERALD_API_KEYS_FILE="+file("keys", "backend:"+gatewaytest.Key+":publish+sessions\n"),
			"HERALD_JWT_USER_CLAIM=user.id", "HERALD_JWT_REQUIRE=role=member", "HERALD_JWT_ISSUER=a,b", "HERALD_JWT_AUDIENCE=herald",
			"HERALD_TLS_CERT="+file("cert", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: site.Certificate().Raw}))),
			"HERALD_TLS_KEY="+file("key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))))()
		p.publish("prefixed")
		p.record("prefixed key", primary.Client().Type(p.t.Context(), "shop:user:{settings}:log").Val())
		claims := gatewaytest.Claims{"user": map[string]any{"id": p.user}, "role": "member", "iss": "b", "aud": "herald", "exp": time.Now().Add(time.Hour).Unix()}
		p.call("claims", "GET /inbox", "", "Authorization: Bearer "+gatewaytest.Token(claims))
		claims["role"] = "guest"
		p.rejected("wrong claim", "GET /inbox", "", "Authorization: Bearer "+gatewaytest.Token(claims))
		p.metrics("herald_redis_replication_lag_seconds")
		return nil
	}},
	{"admin-login", playAdminLogin},
	{"session-redis", playSessionRedis},
	{"sending", playSendingCommand},
	{"data", playDataCommands},
	{"draining", func(p *player) func() {
		restore := p.with("HERALD_DRAIN=1s")
		c := p.dial("", p.token())
		c.next("hello")
		restore()
		c.expectEnd("drained")
		return nil
	}},
}

// withCountsAsLists drops the names of the dashboard's counts by close code and by status. Which of them have occurred
// depends on timing, and the metrics have them too.
func withCountsAsLists(stats any) any {
	fields, _ := stats.(map[string]any)
	for _, name := range []string{"closed", "refused"} {
		if counts, ok := fields[name].(map[string]any); ok {
			fields[name] = slices.Collect(maps.Values(counts))
		}
	}

	return stats
}

// with gives the scene a gateway with further settings, until it calls the returned function.
func (p *player) with(settings ...string) (restore func()) {
	usual := p.g
	p.g = p.launch(p.t, settings...)
	return func() {
		p.g.CloseIdleConnections()
		p.g.Stop()
		p.g = usual
	}
}

// run runs a command of the gateway's program.
func (p *player) run(args ...string) map[string]any {
	cmd := exec.CommandContext(p.t.Context(), p.program, args...)
	cmd.Env, cmd.Stderr = p.settings, io.Discard
	cmd.Env = append(slices.Clip(cmd.Env), gatewaytest.PatientWithRedis)
	out, _ := cmd.Output() // the exit code tells
	return map[string]any{"exit code": cmd.ProcessState.ExitCode(), "output": decode(string(out))}
}
