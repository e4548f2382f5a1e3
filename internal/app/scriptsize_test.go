package app_test

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// maxScriptCommands is the most commands that one run of a script may have, because Redis serves nobody else meanwhile.
const maxScriptCommands = 3000

// scriptMonitor reads a server's MONITOR output.
type scriptMonitor struct {
	t      *testing.T
	server *redistest.Server
	lines  *bufio.Scanner
}

func monitorScripts(t *testing.T, server *redistest.Server) *scriptMonitor {
	conn, err := net.Dial("tcp", server.Addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })

	_, _ = fmt.Fprint(conn, "MONITOR\r\n") // Scan fails too

	lines := bufio.NewScanner(conn)
	lines.Buffer(nil, 16<<20)
	if !lines.Scan() || lines.Text() != "+OK" {
		t.Fatal("MONITOR:", lines.Text(), lines.Err())
	}

	return &scriptMonitor{t: t, server: server, lines: lines}
}

// longestRun returns the most commands that a script has run since the last call, and the start of that script's call.
func (m *scriptMonitor) longestRun() (longest int, script string) {
	m.server.Client().Echo(m.t.Context(), "end of the step")

	commands, current := 0, ""
	for m.lines.Scan() {
		line := m.lines.Text()

		switch {
		case strings.HasSuffix(line, `"end of the step"`):
			return longest, script
		case strings.Contains(line, " [0 lua] "):
			commands++
		default:
			commands, current = 0, line
		}

		if commands > longest {
			longest, script = commands, current[:min(len(current), 300)]
		}
	}
	m.t.Fatal("MONITOR has ended:", m.lines.Err())

	return 0, ""
}

// numbered returns a JSON array of n copies of an element, in which # stands for the copy's number.
func numbered(n int, element string) string {
	elements := make([]string, n)
	for i := range elements {
		elements[i] = strings.ReplaceAll(element, "#", fmt.Sprint(i))
	}

	return "[" + strings.Join(elements, ",") + "]"
}

// The steps build on each other: most find the notifications that the earlier ones have left.
func TestIntegrationNoRequestAtItsLimitRunsALongScript(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	g := apptest.Start(t, "REDIS_URL="+server.URL())
	monitor := monitorScripts(t, server)

	const (
		steps = `"fallback":[{"after":"1h","via":["email"]},{"after":"2h","via":["webpush"]},` +
			`{"after":"3h","via":["mobile"]},{"after":"4h","via":["webhook"]}]`
		labels = `"workspace":"acme","kind":"comment","about":"issue:1","ref":1,"ttl":"1d"`
		group  = `"group":{"key":"comments","actor":{"id":"bo"}}`
	)
	users := numbered(1000, `"u#"`)
	to := func(prefix, fields string) string {
		return `{"message":1,"userIds":` + numbered(1000, `"`+prefix+`#"`) + fields + `}`
	}
	batch := func(fields string) string {
		return `{"notifications":` + numbered(1000, `{"message":1,`+fields+`}`) + `}`
	}
	repeated := func(n int, notifications string) string {
		return `{"notifications":` + numbered(n, notifications) + `}`
	}
	const collapsing = `{"message":1,"userId":"hal","collapseKey":"k"}`
	withGaps := repeated(490, `{"message":1,"userId":"hal"},`+collapsing)
	reminders := repeated(20, `{"message":1,"userIds":`+numbered(50, `"s#"`)+`,"delay":"1h","scheduleKey":"k#","about":"issue:9"}`)

	for i, step := range []struct{ name, route, body string }{
		{"new users", "POST /notify", to("u", `,"workspace":"acme","ttl":"1d"`)},
		{"about", "POST /notify", to("a", `,"about":"issue:0"`)},
		{"a series", "POST /notify", to("r", `,"collapseKey":"k",`+steps+","+labels)},
		{"a series goes on", "POST /notify", to("r", `,"collapseKey":"k",`+steps+","+labels)},
		{"a group", "POST /notify", to("g", ","+group+","+steps+","+labels)},
		{"a group's second event", "POST /notify", to("g", ","+group+","+steps+","+labels)},
		{"a batch about many resources", "POST /notify/batch", batch(`"userId":"u#","workspace":"w#","about":"issue:#"`)},
		{"a batch for one user", "POST /notify/batch", batch(`"userId":"ana",` + labels)},
		{"a batch for one group", "POST /notify/batch", batch(`"userId":"bo",` + group + "," + labels)},
		{"an edit of a resource", "PATCH /notifications?about=issue:1&ref=1&workspace=acme", `{"message":2}`},
		{"marking a workspace read", "POST /users/ana/inbox/read", `{"upTo":9000000000000,"workspace":"acme"}`},
		{"a recall of a resource", "DELETE /notifications?about=issue:1&workspace=acme", ""},
		{"scheduled", "POST /notify", to("u", `,"delay":"1h"`)},
		{"scheduled with a key", "POST /notify", to("u", `,"delay":"1h","scheduleKey":"k",`+labels)},
		{"a move", "POST /notify", to("u", `,"delay":"2h","scheduleKey":"k",`+labels)},
		{"keys for one user", "POST /notify/batch", batch(`"userId":"fay","delay":"1h","scheduleKey":"k#"`)},
		{"moves for one user", "POST /notify/batch", batch(`"userId":"fay","delay":"2h","scheduleKey":"k#"`)},
		{"one key many times", "POST /notify/batch", batch(`"userId":"gus","delay":"1h","scheduleKey":"k"`)},
		{"scheduled for one user", "POST /notify/batch", batch(`"userId":"cy","delay":"1h"`)},
		{"reminders", "POST /notify/batch", reminders},
		{"a recall of reminders", "DELETE /notifications?about=issue:9", ""},
		{"a key after the recall", "POST /notify", to("s", `,"delay":"1h","scheduleKey":"k"`)},
		{"gaps in a log", "POST /notify/batch", withGaps},
		{"more gaps", "POST /notify/batch", withGaps},
		{"renumbering the log", "POST /notify/batch", repeated(20, collapsing)},
		{"members", "POST /topics/t/members", `{"add":` + numbered(10000, `"u#"`) + `}`},
		{"removing members", "POST /topics/t/members", `{"remove":` + numbered(9800, `"u#"`) + `}`},
		{"a broadcast", "POST /notify", `{"message":1,"topics":["t"],` + group + "," + steps + "," + labels + `}`},
		{"a second broadcast", "POST /notify", `{"message":1,"topics":["t"],` + group + "," + steps + "," + labels + `}`},
		{"a recall of broadcasts", "DELETE /notifications?about=issue:1&workspace=acme", ""},
		{"deleting a topic", "DELETE /topics/t", ""},
		{"grants", "POST /live/access", `{"about":"queue","viewers":true,"allow":` + users + `}`},
		{"denials", "POST /live/access", `{"about":"queue","deny":` + users + `}`},
		{"presence", "POST /presence", `{"userIds":` + users + `}`},
		{"an inbox to delete", "POST /notify/batch", batch(`"userId":"dee","workspace":"acme","about":"issue:#"`)},
		{"deleting a workspace's inbox", "DELETE /users/dee/inbox?workspace=acme", ""},
		{"an inbox to erase", "POST /notify/batch", batch(`"userId":"eve","about":"issue:#",` + steps)},
		{"an erasure", "DELETE /users/eve", ""},
	} {
		method, path, _ := strings.Cut(step.route, " ")

		response := g.Backend(method, path, step.body, fmt.Sprint("Idempotency-Key: ", i))
		if response.Status >= 300 {
			t.Errorf("%s: %d %.300s", step.name, response.Status, response.Body)
		}
		await.True(t, "the broadcasts have finished", func() bool {
			return strings.Contains(g.Backend("GET", "/broadcasts", "").Body, `"unfinished":0`)
		})

		commands, script := monitor.longestRun()
		if commands > maxScriptCommands {
			t.Errorf("%s: %d commands in one run of %s", step.name, commands, script)
		}
	}
}

func TestLargeRequestThatStopsPartwayIsUnconfirmed(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	rdb := server.Client()
	smtp := mailtest.StartMock(t, mailtest.MockOptions{})
	g := apptest.Start(t, mailSettings("smtp://"+smtp.Addr, "REDIS_URL="+server.URL())...)

	body := `{"message":1,"email":{"text":"Hello"},"fallback":{"after":"1h","via":["email"]},"userIds":` + numbered(300, `"u#"`) + `}`
	publish := func() gatewaytest.Answer { return g.Backend("POST", "/notify", body, "Idempotency-Key: k") }

	rdb.Set(t.Context(), "user:{u299}:log", "no stream", 0)
	expectAnswer(t, publish(), 503, `"error":"unconfirmed"`)
	rdb.Del(t.Context(), "user:{u299}:log")

	completed := publish()
	if completed.Status != 200 || completed.Header.Get("Idempotency-Replay") != "" {
		t.Fatalf("the retry got %d, %v", completed.Status, completed.Header)
	}

	// A replay needs no room for the email's content.
	redistest.SetMaxMemory(t, rdb, 1)
	replay := publish()
	if replay.Body != completed.Body || replay.Header.Get("Idempotency-Replay") != "true" {
		t.Errorf("the second retry got %d %.300s", replay.Status, replay.Body)
	}

	for _, user := range []string{"u0", "u299"} {
		if stored := rdb.XLen(t.Context(), "user:{"+user+"}:log").Val(); stored != 1 {
			t.Errorf("%s has %d notifications", user, stored)
		}
	}
}

func TestIntegrationLargeMoveThatStopsPartwayIsUnconfirmed(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	rdb := server.Client()
	g := apptest.Start(t, "REDIS_URL="+server.URL())

	schedule := func(users, delay string) gatewaytest.Answer {
		body := `{"message":"` + delay + `","scheduleKey":"k","delay":"` + delay + `","userIds":` + users + `}`
		return g.Backend("POST", "/notify", body, "Idempotency-Key: "+delay)
	}
	expectAnswer(t, schedule(`["u299"]`, "1h"), 200, `"u299"`)

	users := numbered(300, `"u#"`)

	// Of the steps, only the one that replaces u299's reminder needs HDEL.
	rdb.Do(t.Context(), "ACL", "SETUSER", "default", "-hdel")
	expectAnswer(t, schedule(users, "2h"), 503, `"error":"unconfirmed"`)
	expectAnswer(t, g.Backend("GET", "/users/u299/scheduled", ""), 200, `"message":"1h"`)
	rdb.Do(t.Context(), "ACL", "SETUSER", "default", "+hdel")

	// Without HDEL the first attempt could not release its idempotency key, so the retry waits for its lease.
	await.True(t, "the retry succeeds", func() bool { return schedule(users, "2h").Status == 200 })
	for _, user := range []string{"u0", "u299"} {
		expectAnswer(t, g.Backend("GET", "/users/"+user+"/scheduled", ""), 200, `"message":"2h"`)
		if stored := rdb.HLen(t.Context(), "user:{"+user+"}:scheduled").Val(); stored != 1 {
			t.Errorf("%s has %d reminders", user, stored)
		}
	}
}
