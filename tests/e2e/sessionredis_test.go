package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/faultproxy"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// appSessions is an app's own Redis, with JSON sessions under the keys that connect-redis uses.
type appSessions struct {
	t *testing.T
	*redistest.Server
}

var appSessionSettings = []string{"HERALD_SESSION_FORMAT=json", "HERALD_SESSION_PREFIX=sess:"}

// logIn returns the headers of the user's page.
func (a appSessions) logIn(g *gatewaytest.Gateway, userID string) []string {
	a.t.Helper()

	id := userID + "-0123456789abcdefghijkl"
	if err := a.Client().Set(a.t.Context(), "sess:"+id, `{"userId":"`+userID+`"}`, time.Hour).Err(); err != nil {
		a.t.Fatal(err)
	}

	return []string{"Cookie: sid=" + id, g.Origin()}
}

func (a appSessions) logOut(userID string) {
	a.Client().Del(a.t.Context(), "sess:"+userID+"-0123456789abcdefghijkl")
}

func (a appSessions) setRules(rules ...string) {
	a.t.Helper()

	args := []any{"ACL", "SETUSER", "herald", "on", ">secret"}
	for _, rule := range rules {
		args = append(args, rule)
	}

	if err := a.Client().Do(a.t.Context(), args...).Err(); err != nil {
		a.t.Fatal(err)
	}
}

// documentedSessionRules returns the ACL rules that the guide gives for the session Redis.
func documentedSessionRules(t *testing.T) []string {
	page, err := os.ReadFile("../../docs/sessions.md")
	if err != nil {
		t.Fatal(err)
	}

	return strings.Fields(regexp.MustCompile("(?s)```text\n(~sess:.*?)```").FindStringSubmatch(string(page))[1])
}

func TestSessionsStayInTheAppsRedis(t *testing.T) {
	t.Parallel()
	app := appSessions{t, redistest.StartAlone(t, "--maxmemory-policy", "allkeys-lru", "--notify-keyspace-events", "Kgx")}
	app.setRules(documentedSessionRules(t)...)
	link := faultproxy.Start(t, app.Addr)

	settings := append([]string{"HERALD_STRICT=on", "HERALD_SESSION_REDIS_URL=redis://herald:secret@" + link.Addr}, appSessionSettings...)
	g := gatewaytest.Start(t, gatewaytest.Settings(redistest.Start(t).URL(), settings...)...)
	eventually(t, "the subscription", func() bool { return app.Client().PubSubNumPat(t.Context()).Val() == 1 })

	sockets := map[string]*socket{}
	for _, userID := range []string{"ana", "bo", "cy"} {
		sockets[userID], _ = connect(t, g, dialOptions{header: app.logIn(g, userID)})
	}

	app.logOut("ana")
	sockets["ana"].expectClose(t, 4002)

	link.Refuse()
	link.Cut()
	eventually(t, "/health to show the outage", func() bool {
		return strings.Contains(g.Do("GET", "/health", "").Body, `"sessionRedis":"unavailable"`)
	})

	cookie := app.logIn(g, "di")
	for _, path := range []string{"/inbox", "/poll?wait=0", "/events"} {
		responds(t, g.Do("GET", path, "", cookie...), 503, "HERALD_SESSION_REDIS_URL")
	}
	responds(t, g.Do("GET", "/ws", "", append(cookie, upgrading...)...), 503, "HERALD_SESSION_REDIS_URL")

	if g.Ready() != 200 || g.Metric("herald_session_redis_up") != 0 {
		t.Errorf("readiness is %d, and the metric %v", g.Ready(), g.Metric("herald_session_redis_up"))
	}

	connectAs(t, g, "eve")
	g.Publish("bo", "1")
	sockets["bo"].expect(t, "notification")

	app.logOut("bo")
	link.Pass()
	sockets["bo"].expectClose(t, 4002)

	eventually(t, "the end of the outage", func() bool { return g.Metric("herald_session_redis_up") == 1 })
	responds(t, g.Do("GET", "/inbox", "", cookie...), 200, "")
	g.Publish("cy", "1")
	sockets["cy"].expect(t, "notification")

	app.setRules("-strlen")
	eventually(t, "a missing rule to count as an outage", func() bool { return g.Metric("herald_session_redis_up") == 0 })

	if keys := app.Client().Keys(t.Context(), "*").Val(); len(keys) != 2 {
		t.Errorf("the app's Redis has %q", keys)
	}
}

func TestSessionRedisHasItsOwnPasswordAndAuthority(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	a.issueFor127("server")

	port := strconv.Itoa(redistest.FreePort(t))
	app := appSessions{t, redistest.StartAlone(t, "--tls-port", port, "--tls-auth-clients", "no",
		"--tls-cert-file", a.file("server.pem"), "--tls-key-file", a.file("server.key"))}
	app.setRules(documentedSessionRules(t)...)

	passwordFile := filepath.Join(t.TempDir(), "password")
	write(t, passwordFile, "outdated\n")

	settings := append([]string{
		"HERALD_SESSION_REDIS_URL=rediss://herald@127.0.0.1:" + port, "HERALD_SESSION_REDIS_PASSWORD_FILE=" + passwordFile,
	}, appSessionSettings...)

	if _, advice := sessionFindings(t, settings...); !strings.Contains(advice, "HERALD_SESSION_REDIS_CA") {
		t.Fatalf("without the authority, doctor advises %q", advice)
	}

	settings = append(settings, "HERALD_SESSION_REDIS_CA="+a.file("ca.pem"))
	if _, advice := sessionFindings(t, settings...); !strings.Contains(advice, "HERALD_SESSION_REDIS_PASSWORD") {
		t.Fatalf("with the wrong password, doctor advises %q", advice)
	}

	g := gatewaytest.Start(t, gatewaytest.Settings("", append(settings, "HERALD_DATA="+t.TempDir())...)...)
	cookie := app.logIn(g, "ana")
	responds(t, g.Do("GET", "/inbox", "", cookie...), 503, "HERALD_SESSION_REDIS_URL")

	write(t, passwordFile, "secret\n")
	eventually(t, "the new password to work", func() bool { return g.Do("GET", "/inbox", "", cookie...).Status == 200 })
}

// sessionFindings returns the doctor's levels for reading sessions and for hearing of logouts, and its advice on both.
func sessionFindings(t *testing.T, settings ...string) (levels, advice string) {
	t.Helper()
	_, out, stderr := doctor(t, []string{"--json"}, settings...)

	var d diagnosis
	if err := json.Unmarshal([]byte(out), &d); err != nil {
		t.Fatalf("%v\n%s%s", err, out, stderr)
	}

	for _, f := range d.Findings {
		if f.Name == "sessions" || f.Name == "logouts" {
			advice += f.Advice + "\n"
		}
	}

	return d.level("sessions") + " " + d.level("logouts"), advice
}

func TestDoctorNamesTheMissingRulesForSessions(t *testing.T) {
	t.Parallel()

	for setting, rules := range map[string][]string{
		"HERALD_SESSION_REDIS_URL": {"-@all", "resetchannels"},
		"REDIS_URL":                {"+@all", "~shop:*", "resetchannels", "&shop:*", "&shop:user:*:events"},
	} {
		app := appSessions{t, redistest.StartAlone(t)}
		app.setRules(rules...)
		settings := append([]string{"HERALD_KEY_PREFIX=shop:", setting + "=redis://herald:secret@" + app.Addr}, appSessionSettings...)

		levels, advice := sessionFindings(t, settings...)
		if levels != "fail warn" {
			t.Fatalf("%s: the findings are %q: %s", setting, levels, advice)
		}

		// Redis names a missing key pattern only once the command is allowed, so the advice can take two rounds.
		for range 2 {
			for _, m := range regexp.MustCompile(`add (.*) to its ACL rules`).FindAllStringSubmatch(advice, -1) {
				app.setRules(strings.Fields(m[1])...)
			}
			levels, advice = sessionFindings(t, settings...)
		}
		if levels != "ok ok" {
			t.Fatalf("%s: after following the advice, the findings are %q: %s", setting, levels, advice)
		}

		g := gatewaytest.Start(t, gatewaytest.Settings("", settings...)...)
		responds(t, g.Do("GET", "/inbox", "", app.logIn(g, "ana")...), 200, "")
	}
}

func TestMistakesInTheSessionRedisSettingsStopTheStart(t *testing.T) {
	t.Parallel()
	const url, format = "HERALD_SESSION_REDIS_URL=redis://:one@127.0.0.1:1", "HERALD_SESSION_FORMAT=json"

	for want, settings := range map[string][]string{
		"only with HERALD_SESSION_FORMAT":            {url},
		"differs from HERALD_SESSION_REDIS_PASSWORD": {url, format, "HERALD_SESSION_REDIS_PASSWORD=two"},
		"must begin with rediss":                     {url, format, "HERALD_SESSION_REDIS_CA=ca.pem"},
		"HERALD_SESSION_REDIS_URL: is required":      {"HERALD_SESSION_REDIS_PASSWORD=two"},
		"HERALD_SESSION_REDIS_URL: ":                 {"HERALD_SESSION_REDIS_URL=http://:one@127.0.0.1:1", format},
	} {
		code, output := gatewaytest.Refused(t, settings...)
		if code != 2 || !strings.Contains(output, want) || strings.Contains(output, ":one@") {
			t.Errorf("%q: exit code %d, %s", settings, code, output)
		}
	}
}

func TestLogoutsAreHeardInAnotherDatabaseThanZero(t *testing.T) {
	t.Parallel()

	for _, setting := range []string{"HERALD_SESSION_REDIS_URL", "REDIS_URL"} {
		r := redistest.StartAlone(t, "--notify-keyspace-events", "Kgx")
		rdb := redis.NewClient(&redis.Options{Addr: r.Addr, DB: 3})
		t.Cleanup(func() { _ = rdb.Close() })

		// The user may subscribe only to the events of database 3.
		app := appSessions{t, r}
		app.setRules("+@all", "~*", "resetchannels", "&__keyspace@3__:sess:*")
		settings := append([]string{setting + "=redis://herald:secret@" + r.Addr + "/3"}, appSessionSettings...)

		levels, advice := sessionFindings(t, settings...)
		if levels != "ok ok" {
			t.Errorf("%s: the findings are %q: %s", setting, levels, advice)
		}

		app.setRules("allchannels")
		g := gatewaytest.Start(t, gatewaytest.Settings("", settings...)...)

		// PUBLISH returns how many subscribers have received the message.
		heard := func() bool {
			return r.Client().Publish(t.Context(), "__keyspace@3__:sess:nobody", "expire").Val() > 0
		}
		eventually(t, setting+": a subscription to the events of database 3", heard)

		rdb.Set(t.Context(), "sess:session-of-ana", `{"userId":"ana"}`, time.Hour)
		s := connectByCookie(t, g, "Cookie: sid=session-of-ana")

		rdb.Del(t.Context(), "sess:session-of-ana")
		s.expectClose(t, 4002)
	}
}

func TestHealthAndDoctorNameAServerThatCannotServeSessions(t *testing.T) {
	t.Parallel()

	check := func(url, cause, remedy string, more ...string) {
		t.Helper()
		settings := append(append(more, "HERALD_SESSION_REDIS_URL="+url), appSessionSettings...)

		_, out, _ := doctor(t, nil, settings...)
		levels, advice := sessionFindings(t, settings...)
		if !strings.HasPrefix(levels, "fail") || !strings.Contains(out, cause) || !strings.Contains(advice, remedy) || strings.Contains(advice, "start it") {
			t.Errorf("%s: doctor says %s", url, out)
		}

		g := gatewaytest.Start(t, gatewaytest.Settings("", settings...)...)
		eventually(t, "/health to name "+cause, func() bool {
			health := g.Do("GET", "/health", "").Body
			return strings.Contains(health, `"sessionRedis":"unavailable"`) && strings.Contains(health, cause)
		})
	}

	cluster := redistest.StartCluster(t, 3, false)
	for _, addr := range cluster.Addrs() {
		check("redis://"+addr, "one server of a Cluster", "redis+cluster://")
	}

	primary, replicas := redistest.StartReplicated(t, 1)
	check("redis://"+replicas[0].Addr, "read-only replica", "primary", "HERALD_SESSION_SLIDE=on")
	check("redis+cluster://"+primary.Addr, "cluster mode", "redis://")

	for _, url := range []string{cluster.URL(), "redis://" + replicas[0].Addr} {
		levels, advice := sessionFindings(t, append([]string{"HERALD_SESSION_REDIS_URL=" + url}, appSessionSettings...)...)
		if levels != "ok ok" {
			t.Errorf("%s can serve sessions, but the findings are %q: %s", url, levels, advice)
		}
	}
}

func TestDoctorDoesNotAdviseStartingARedisThatRuns(t *testing.T) {
	t.Parallel()

	_, replicas := redistest.StartReplicated(t, 1)
	orphan := redistest.StartAlone(t, "--replica-serve-stale-data", "no")
	orphan.Client().Do(t.Context(), "REPLICAOF", "127.0.0.1", redistest.FreePort(t))
	member := redistest.StartCluster(t, 3, false).Addrs()[0]

	for url, remedy := range map[string]string{
		"redis://" + member: "redis+cluster://", "redis://" + member + "/3": "redis+cluster://",
		"redis://" + replicas[0].Addr: "name the primary", "redis://" + orphan.Addr: "name the primary",
	} {
		code, out, _ := doctor(t, nil, "REDIS_URL="+url)
		if code == 0 || !strings.Contains(out, remedy) || strings.Contains(out, "start it") {
			t.Errorf("%s: exit code %d, %s", url, code, out)
		}
	}
}
