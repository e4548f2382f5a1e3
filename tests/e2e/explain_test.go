package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// explained is the answer of the operators' listener.
type explained struct {
	UserID, Cause, Text, Advice, Also string
	ID                                int64
}

// lossy is a gateway on which each user loses notifications in another way.
type lossy struct {
	*gatewaytest.Gateway
	t   *testing.T
	app *backend
}

func (g lossy) publish(userID, more string) string {
	g.t.Helper()
	return strconv.FormatInt(g.PublishBody(`{"userId":"`+userID+`","message":1`+more+`}`).ID, 10)
}

// done checks that a request was served: a busy Redis may refuse it.
func (g lossy) done(a gatewaytest.Answer) {
	g.t.Helper()
	if a.Status != 200 {
		g.t.Fatalf("%d %s", a.Status, a.Body)
	}
}

// leave closes a connection as a browser does.
func (g lossy) leave(s *socket) {
	g.t.Helper()
	if err := s.send(fin|opClose, []byte{1000 >> 8, 1000 & 0xff}); err != nil {
		g.t.Fatal(err)
	}
	s.gone(g.t)
}

func (g lossy) connectUntil(userID string, expires time.Time) (*socket, error) {
	token := gatewaytest.Token(gatewaytest.Claims{"sub": userID, "exp": expires.Unix()})
	return dial(g.Addr(), dialOptions{header: []string{"Authorization: Bearer " + token}})
}

func now() string { return time.Now().UTC().Format(time.RFC3339Nano) }

// ways are how a user can miss a notification, by the cause that must be named. lose does it to the
// user, and returns the notification's id, or about when it was published.
var ways = []struct {
	cause, user string
	lose        func(g lossy, user string) (reference string)
}{
	{"muted", "mute", func(g lossy, user string) string {
		g.app.wants(user, `{"muted":["digest"]}`)
		g.publish(user, `,"kind":"digest"`)
		return now()
	}},
	{"quiet_hours", "night", func(g lossy, user string) string {
		g.app.wants(user, quietFrom(-time.Hour))
		connectAs(g.t, g.Gateway, user)
		return g.publish(user, "")
	}},
	{"expired", "ttl", func(g lossy, user string) string { return g.publish(user, `,"ttl":1`) }},
	{"trimmed", "many", func(g lossy, user string) string {
		id := g.publish(user, "")
		for range 6 {
			g.publish(user, "")
		}
		return id
	}},
	{"recalled", "recall", func(g lossy, user string) string {
		id := g.publish(user, "")
		g.done(g.Backend("DELETE", "/users/"+user+"/notifications/"+id, ""))
		return id
	}},
	{"replaced", "collapse", func(g lossy, user string) string {
		id := g.publish(user, `,"collapseKey":"cart"`)
		g.publish(user, `,"collapseKey":"cart"`)
		return id
	}},
	{"other_user", "Alice", func(g lossy, _ string) string { return g.publish("alice", "") }},
	{"never_published", "never", func(g lossy, user string) string { return g.publish(user, "") + "0" }},
	{"never_published", "between", func(g lossy, user string) string {
		id, _ := strconv.Atoi(g.publish(user, ""))
		return strconv.Itoa(id + 1)
	}},
	{"scheduled", "later", func(g lossy, user string) string { return g.schedule(user, `,"delay":3600`) }},
	{"ephemeral", "passing", func(g lossy, user string) string { return g.schedule(user, `,"delay":1,"ephemeral":true`) }},
	{"cancelled", "cancel", func(g lossy, user string) string {
		id := g.schedule(user, `,"delay":3600`)
		g.done(g.Backend("DELETE", "/scheduled/"+id, ""))
		return id
	}},
	{"rate_limited", "limited", func(g lossy, user string) string {
		users := []string{user}
		for i := range 900 {
			users = append(users, fmt.Sprint("limited-", i))
		}
		if a := g.Backend("POST", "/notify", `{"userIds":`+jsonText(users)+`,"message":1}`); a.Status != 429 {
			g.t.Errorf("the limit answers %d %s", a.Status, a.Body)
		}
		return now()
	}},
	{"session_revoked", "logout", func(g lossy, user string) string {
		s := connectWith(g.t, g.Gateway, g.CreateSession(user))
		g.done(g.Backend("DELETE", "/users/"+user+"/sessions", ""))
		s.expectClose(g.t, 4002)
		return g.publish(user, "")
	}},
	{"token_expired", "token", func(g lossy, user string) string {
		s, err := g.connectUntil(user, time.Now().Add(headroom))
		if err != nil {
			g.t.Fatal(err)
		}
		s.expectClose(g.t, 4001)
		return g.publish(user, "")
	}},
	{"token_expired", "old-token", func(g lossy, user string) string {
		if _, err := g.connectUntil(user, time.Now().Add(-time.Minute)); err == nil {
			g.t.Error("an expired token was accepted")
		}
		return g.publish(user, "")
	}},
	{"too_slow", "slow", func(g lossy, user string) string {
		connect(g.t, g.Gateway, dialOptions{header: []string{bearer(user)}, recvBuffer: 4096})
		for g.Metric(`herald_connections_closed_total{code="4102"}`) == 0 {
			g.Publish(user, `"`+strings.Repeat("x", 60<<10)+`"`)
		}
		return g.publish(user, "")
	}},
	{"too_many_connections", "tabs", func(g lossy, user string) string {
		first := connectAs(g.t, g.Gateway, user)
		second := connectAs(g.t, g.Gateway, user)
		first.expectClose(g.t, 4004)
		g.leave(second)
		return g.publish(user, "")
	}},
	{"connection_lost", "tunnel", func(g lossy, user string) string {
		s := connectAs(g.t, g.Gateway, user)
		id := g.publish(user, "")
		s.expect(g.t, "notification")
		crash(s)
		return id
	}},
	{"offline", "away", func(g lossy, user string) string {
		g.leave(connectAs(g.t, g.Gateway, user))
		return g.publish(user, "")
	}},
	{"offline", "newcomer", func(g lossy, user string) string { return g.publish(user, "") }},
	{"unacknowledged", "silent", func(g lossy, user string) string {
		connectAs(g.t, g.Gateway, user)
		return g.publish(user, "")
	}},
	{"opened_later", "reload", func(g lossy, user string) string {
		id := g.publish(user, "")
		published := time.Now().UnixMilli() // what happens in one millisecond has no order
		eventually(g.t, "a later millisecond", func() bool { return time.Now().UnixMilli() > published+1 })
		connectAs(g.t, g.Gateway, user)
		return id
	}},
	{"delivered", "happy", func(g lossy, user string) string {
		session := g.CreateSession(user)
		connectWith(g.t, g.Gateway, session)
		id := g.publish(user, "")
		g.done(g.Do("POST", "/inbox/ack", `{"upTo":`+id+`}`, session.Cookie(), g.Origin()))
		return id
	}},
	{"read", "two-devices", func(g lossy, user string) string {
		connectAs(g.t, g.Gateway, user)
		id := g.publish(user, "")
		g.done(g.Do("POST", "/inbox/read", `{"upTo":`+id+`}`, bearer(user)))
		return id
	}},
	{"archived", "tidy", func(g lossy, user string) string {
		id := g.publish(user, "")
		g.done(g.Do("POST", "/inbox/state", `{"ids":[`+id+`],"archived":true}`, bearer(user)))
		return id
	}},
	{"erased", "forgotten", func(g lossy, user string) string {
		id := g.publish(user, "")
		g.done(g.Backend("DELETE", "/users/"+user, ""))
		return id
	}},
}

func (g lossy) schedule(user, more string) string {
	g.t.Helper()
	var r struct{ Scheduled string }
	g.Backend("POST", "/notify", `{"userId":"`+user+`","message":1`+more+`}`).Decode(g.t, &r)
	return r.Scheduled
}

// explain asks until the cause is the wanted one: some follow from what arrives a moment later.
func (g lossy) explain(user, reference, want string) explained {
	g.t.Helper()
	var e explained
	await.Within(patience, func() bool {
		a := g.Admin("/explain.json?user=" + user + "&notification=" + reference)
		e = explained{}
		a.Decode(g.t, &e)
		return e.Cause == want
	})
	if e.Cause != want || e.UserID != user || !strings.HasSuffix(e.Text, ".") {
		g.t.Errorf("%s %s: %+v, want %s", user, reference, e, want)
	}
	g.t.Logf("%s: %s → %s", e.Cause, e.Text, e.Advice)
	return e
}

// TestExplainNamesTheCause: for each way to miss a notification, the cause that an operator reads.
func TestExplainNamesTheCause(t *testing.T) {
	t.Parallel()
	r, app, dir := redistest.StartAlone(t), startBackend(t), "RUNTIME_DIRECTORY="+t.TempDir()
	g := lossy{t: t, app: app, Gateway: gatewaytest.Start(t, gatewaytest.Settings(r.URL(), app.settings(
		dir, patientWithRedis, "HERALD_LOG_LENGTH=5", "HERALD_MAX_CONNECTIONS_PER_USER=1", "HERALD_PUBLISH_LIMIT=900/1h",
	)...)...)}
	for _, way := range ways {
		g.explain(way.user, way.lose(g, way.user), way.cause)
	}
	tellsTheCommandLine(t, g, dir)

	id := g.publish("lost", "")
	r.Kill()
	g.explain("lost", id, "redis_down")
	if a := g.Backend("POST", "/notify", `{"userId":"failed","message":1}`); a.Status != 503 {
		t.Errorf("without Redis a publish gets %d", a.Status)
	}
	failed := now()
	r.Restart()
	g.explain("lost", id, "data_lost")
	g.explain("failed", failed, "publish_failed")
}

func TestExplainNamesTheRetention(t *testing.T) {
	t.Parallel()
	gateway, _ := node(t, "HERALD_LOG_RETENTION=1s")
	g := lossy{t: t, Gateway: gateway}
	if e := g.explain("alice", g.publish("alice", ""), "too_old"); !strings.Contains(e.Also, "no longer known") {
		t.Errorf("%+v", e)
	}
}

// A gateway forgets its closes when it exits, so the cause has a name only during the drain.
func TestExplainNamesADrain_Race(t *testing.T) {
	t.Parallel()
	a, b, _ := twoNodes(t, "HERALD_DRAIN=10m")
	sockets := map[string]*socket{"alice": connectAs(t, b, "alice"), "bob": connectAs(t, b, "bob")}
	closed := make(chan string, len(sockets))
	for user, s := range sockets {
		go func() {
			_, _ = s.next() // bye
			crash(s)
			closed <- user
		}()
	}
	b.Terminate() // closes one socket at once, and the other after minutes
	g, user := lossy{t: t, Gateway: a}, <-closed
	g.explain(user, g.publish(user, ""), "gateway_restarted")
}

// tellsTheCommandLine compares what `gateway explain` prints with the answers above.
func tellsTheCommandLine(t *testing.T, g lossy, dir string) {
	t.Helper()
	id := g.publish("cli", `,"kind":"order"`)
	admin := "--admin-listen=" + strings.TrimPrefix(g.AdminURL, "http://")
	for _, row := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{admin, "cli", id}, 0, "offline: The user is not connected"},
		{[]string{admin, "cli", id}, 0, " UTC  " + id + ", order\n  No device"},
		{[]string{admin, "later"}, 0, "scheduled: It is not due yet"},
		{[]string{admin, "nobody"}, 0, "No notifications are stored"},
		{[]string{admin, "cli"}, 0, id + ", order"},
		{[]string{admin, "mute"}, 0, "not stored, digest\n  muted: "},
		{[]string{admin, "--json", "cli", id}, 0, `"cause":"offline"`},
		{[]string{admin, "cli", "yesterday"}, 2, "notification must be"},
		{[]string{admin, "nobody"}, 0, "Herald knows nothing of this user"},
		{[]string{"--admin-listen=127.0.0.1:1", "cli", id}, 1, "--admin-listen"},
		{[]string{admin}, 2, "explain needs a user"},
	} {
		code, out := runExplain(t, row.args, explainKey)
		if code != row.code || !strings.Contains(out, row.want) {
			t.Errorf("%v: exit code %d, want %d and %q:\n%s", row.args, code, row.code, row.want, out)
		}
	}
	if code, out := runExplain(t, []string{"cli", id}, dir, explainKey); code != 0 || !strings.HasPrefix(out, "offline") {
		t.Errorf("it does not find the running gateway: %d %s", code, out)
	}
	if code, out := runExplain(t, []string{admin, "cli"}); code != 2 || !strings.Contains(out, "needs an API key") || strings.Contains(out, id) {
		t.Errorf("without a key or the gateway's settings: %d %s", code, out)
	}
}

const explainKey = "HERALD_API_KEYS=backend:" + gatewaytest.Key

func runExplain(t *testing.T, args []string, env ...string) (code int, output string) {
	t.Helper()
	var out bytes.Buffer
	cmd := exec.CommandContext(t.Context(), gatewaytest.Build(t), append([]string{"explain"}, args...)...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH")}, env...)
	cmd.Stdout, cmd.Stderr = &out, &out
	var exit *exec.ExitError
	if err := cmd.Run(); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), out.String()
}

// TestExplainAsksAllNodes: the user is connected to one gateway, and the operator asks the other.
func TestExplainAsksAllNodes(t *testing.T) {
	t.Parallel()
	a, b, _ := twoNodes(t)
	here := lossy{t: t, Gateway: a}
	s := connectAs(t, b, "alice")
	id := here.publish("alice", "")
	here.explain("alice", id, "unacknowledged")
	crash(s)
	here.explain("alice", id, "connection_lost")

	const past = "A connection (WebSocket) ended"
	if known := a.Admin("/explain.json?user=alice").Body; !strings.Contains(known, past) {
		t.Errorf("no %q in %s", past, known)
	}
	here.done(a.Backend("DELETE", "/users/alice", ""))
	if known := a.Admin("/explain.json?user=alice").Body; strings.Contains(known, past) {
		t.Errorf("the other node remembers an erased user: %s", known)
	}
	here.explain("alice", id, "erased")
}

func TestExplainFollowsRedisURLAndNamesItsSource(t *testing.T) {
	t.Parallel()
	here, elsewhere := "RUNTIME_DIRECTORY="+t.TempDir(), "RUNTIME_DIRECTORY="+t.TempDir()
	ours, other := redistest.StartAlone(t), redistest.StartAlone(t)
	gatewaytest.Start(t, gatewaytest.Settings(other.URL(), patientWithRedis, elsewhere)...)
	g := gatewaytest.Start(t, gatewaytest.Settings(ours.URL(), patientWithRedis, here)...)
	id := itoa(g.Publish("alice", `"hello"`).ID)

	for machine, source := range map[string]string{
		here:      "Asked the gateway at " + strings.TrimPrefix(g.AdminURL, "http://"),
		elsewhere: "Asked Redis at " + ours.Addrs()[0],
	} {
		code, out := runExplain(t, []string{"alice", id}, machine, "REDIS_URL="+ours.URL(), patientWithRedis, explainKey)
		if code != 0 || !strings.HasPrefix(out, "offline") || !strings.Contains(out, source) {
			t.Errorf("exit code %d, want the cause and %q:\n%s", code, source, out)
		}
	}
}
