package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/faultproxy"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

// transcript is what a command has printed so far.
type transcript struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (p *transcript) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.b.Write(b)
}

func (p *transcript) String() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.b.String()
}

func (p *transcript) await(t *testing.T, text string) {
	t.Helper()
	eventually(t, "it prints "+text, func() bool { return strings.Contains(p.String(), text) })
}

// subcommand is one run of the gateway's program, with the key of gatewaytest.Settings in its environment.
type subcommand struct {
	*exec.Cmd
	t        *testing.T
	out, err transcript
}

func newSubcommand(t *testing.T, args ...string) *subcommand {
	t.Helper()
	program := gatewaytest.Build(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	t.Cleanup(cancel)
	c := &subcommand{Cmd: exec.CommandContext(ctx, program, args...), t: t}
	c.Env = []string{"HERALD_API_KEYS=backend:" + gatewaytest.Key, "RUNTIME_DIRECTORY=" + t.TempDir(), "GORACE=atexit_sleep_ms=0"}
	c.Stdout, c.Stderr = &c.out, &c.err
	return c
}

func (c *subcommand) with(env ...string) *subcommand {
	c.Env = append(c.Env, env...)
	return c
}

func (c *subcommand) start() *subcommand {
	c.t.Helper()
	if err := c.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = c.Process.Kill(); _ = c.Wait() })
	return c
}

// exits waits for the command's end, and returns its standard output.
func (c *subcommand) exits(code int) string {
	c.t.Helper()
	if _ = c.Wait(); c.ProcessState.ExitCode() != code {
		c.t.Fatalf("%q: %v, want exit code %d\n%s%s", c.Args[1:], c.ProcessState, code, &c.out, &c.err)
	}
	return c.out.String()
}

func (c *subcommand) stop(signal os.Signal) string {
	c.t.Helper()
	if err := c.Process.Signal(signal); err != nil {
		c.t.Fatal(err)
	}
	return c.exits(0)
}

// startOnTerminal starts the command with both outputs on a pseudo-terminal, which is copied to c.out.
func (c *subcommand) startOnTerminal() *subcommand {
	c.t.Helper()
	screen, terminal, err := proctest.OpenTerminal()
	if err != nil {
		c.t.Fatal(err)
	}
	defer terminal.Close()
	var copying sync.WaitGroup
	copying.Go(func() { _, _ = io.Copy(&c.out, screen); _ = screen.Close() }) // until the command has ended
	c.t.Cleanup(copying.Wait)
	c.Stdout, c.Stderr = terminal, terminal
	return c.start()
}

// messagesIn returns the messages of JSON lines that must be notification frames.
func messagesIn(t *testing.T, lines string) (messages []string) {
	t.Helper()
	for line := range strings.Lines(lines) {
		var frame struct {
			Type    string
			ID, TS  int64
			Message json.RawMessage
		}
		if err := json.Unmarshal([]byte(line), &frame); err != nil || frame.Type != "notification" || frame.ID == 0 || frame.TS == 0 {
			t.Fatalf("%q is no frame: %v", line, err)
		}
		messages = append(messages, string(frame.Message))
	}
	return messages
}

func TestCLIHelp(t *testing.T) {
	t.Parallel()
	help := newSubcommand(t, "--help").start().exits(0)
	lines := strings.Split(strings.TrimSuffix(help, "\n"), "\n")
	if len(lines) > 24 || slices.ContainsFunc(lines, func(l string) bool { return len(l) > 80 }) || lines[2] != "Commands:" {
		t.Errorf("it does not start with the commands, or does not fit a screen:\n%s", help)
	}
	basics, ok := strings.CutPrefix(newSubcommand(t, "help").start().exits(0), help)
	if !ok || newSubcommand(t, "help", "send").start().exits(0) != newSubcommand(t, "send", "--help").start().exits(0) {
		t.Error("help differs from --help")
	}
	if strings.Count(basics, "\n  HERALD_") != 12 || regexp.MustCompile(`.{81}`).MatchString(basics) ||
		!regexp.MustCompile(`\n  HERALD_DATA +Keeps all data in this directory, so that you do\s+not need REDIS_URL\.\n  HERALD_LISTEN `).MatchString(basics) {
		t.Errorf("help does not add a dozen settings, each with one sentence:\n%s", basics)
	}
	if core, optional, _ := strings.Cut(basics, "are optional"); !strings.Contains(core, "\n  REDIS_URL ") ||
		strings.Contains(core, "EMAIL") || !strings.Contains(optional, "HERALD_SMTP_URL") {
		t.Errorf("help does not set the email settings apart:\n%s", basics)
	}
	if all := newSubcommand(t, "help", "serve").start().exits(0); !regexp.MustCompile(`(?s)\nAddresses and Redis:\n.*\nSessions:\n.*\nEmail:\n`).MatchString(all) {
		t.Errorf("help serve lacks its headings, with the core first:\n%s", all)
	}
	newSubcommand(t, "help", "sned").start().exits(2)
	shown := map[string]string{
		"serve": "--publish-limit=", "send": "--topic=", "tail": "--api-key=", "token": "--jwt-keys-file=", "explain": "--admin-listen=",
		"doctor": "--redis-url=", "healthcheck": "--listen=", "export": "--redis-url=", "import": "--redis-url=", "script": "<name>",
		"backup": "--data=", "restore": "--data=", "sending": "--all-kinds", "copy": "--key-prefix=",
	}
	for command, flag := range shown {
		own := newSubcommand(t, command, "--ping=1s", "--help").start().exits(0)
		if !strings.Contains(help, "\n  "+command+" ") || !strings.Contains(own, flag) || strings.Contains(own, "--ping") != (command == "serve") {
			t.Errorf("%s is not listed, lacks %s, or shows the wrong settings:\n%s", command, flag, own)
		}
	}
}

func TestCLISend(t *testing.T) {
	t.Parallel()
	g, _ := node(t, "HERALD_API_KEYS=backend:"+gatewaytest.Key+",reader:0123456789abcdef-reader:presence")
	send := func(args ...string) *subcommand { // the address comes from the environment, among settings that would stop a gateway
		return newSubcommand(t, append([]string{"send"}, args...)...).with("HERALD_LISTEN="+g.Addr(), "HERALD_PING=25", "HERALD_XYZ=1", "HERALD_JWT_KEYS_FILE=/missing")
	}
	inbox := func(user string) string { return g.Backend("GET", "/users/"+user+"/inbox", "").Body }

	for range 2 {
		out := send("ana", `'tis <b>`, "--kind", "order", "--ttl", "1h", "--idempotency-key", "once").start().exits(0)
		if !regexp.MustCompile(`^\{"ok":true,"id":\d+,.*"online":false\}\n$`).MatchString(out) {
			t.Errorf("it prints %s", out)
		}
	}
	if got := inbox("ana"); strings.Count(got, `"kind":"order","message":{"text":"'tis <b>"}`) != 1 || !strings.Contains(got, `"expiresAt":`) {
		t.Errorf("ana has %s", got)
	}

	g.Backend("POST", "/topics/project:7/members", `{"add":["ben"]}`)
	piped := send("--topic", "project:7", "-")
	piped.Stdin = strings.NewReader("\ufeff{\r\n\"n\": 9007199254740993}\r\n")
	if out := piped.start().exits(0); !strings.Contains(out, `"broadcast":"`) {
		t.Errorf("it prints %s", out)
	}
	eventually(t, "ben has it", func() bool { return strings.Contains(inbox("ben"), `"message":{"n":9007199254740993}`) })

	send("eli", "hi", "--about", "issue:17", "--ref", "comment:9").start().exits(0)
	if got := inbox("eli"); !strings.Contains(got, `"about":"issue:17","ref":"comment:9"`) {
		t.Errorf("eli has %s", got)
	}

	lossy := faultproxy.Start(t, g.Addr())
	lossy.DropReplies(2, `"ok":true`)
	retried := send("dora", "hi", "--url", "http://"+lossy.Addr).start()
	if retried.exits(0); strings.Count(inbox("dora"), `"hi"`) != 1 || !strings.Contains(retried.err.String(), "retrying") {
		t.Errorf("after lost responses dora has %s\n%s", inbox("dora"), &retried.err)
	}

	nowhere := faultproxy.Start(t, g.Addr())
	nowhere.Refuse()
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"cleo"}, 2, "needs a user and a message"},
		{[]string{"cleo", "hi", "--about", ""}, 2, "must not be empty"},
		{[]string{"cleo", "two", "words"}, 2, "in quotes"},
		{[]string{"--topic", "t", "cleo", "hi"}, 2, "only the message"},
		{[]string{"cleo", "-5 degrees"}, 2, "needs -- before it"},
		{[]string{"cleo", `{"text":hi}`}, 2, "line 1, column 9"},
		{[]string{"cleo", strings.Repeat("a", 70_000)}, 2, "65536"},
		{[]string{"cleo", "hi", "--url", "ftp://x"}, 2, "--url"},
		{[]string{"cleo", "hi", "--url", "localhost:3000"}, 2, "--url: the URL must begin with http://"},
		{[]string{"cleo", "hi", "--api-key", "two words"}, 2, "--api-key: the API key must"},
		{[]string{"cleo", "hi", "--api-key", "0123456789abcdef-wrong"}, 1, "rejects the key from --api-key"},
		{[]string{"cleo", "hi", "--api-key", "0123456789abcdef-reader"}, 1, "scope publish"},
		{[]string{"cleo", "hi", "--url", g.AdminURL}, 1, "public address"},
		{[]string{"cleo", "hi", "--url", "http://" + nowhere.Addr}, 1, "no gateway is running at http://" + nowhere.Addr},
	} {
		failed := send(c.args...).start()
		if out, said := failed.exits(c.code), failed.err.String(); out != "" || !strings.Contains(said, c.want) || strings.Count(said, "\n") != 1 || strings.Contains(said, "0123456789") {
			t.Errorf("%.60q prints %q and %q, want %q", c.args, out, said, c.want)
		}
	}
	if got := inbox("cleo"); !strings.Contains(got, `"items":[]`) {
		t.Errorf("cleo has %s", got)
	}
}

func TestCLITailChangesNothingAndSurvivesARestart(t *testing.T) {
	t.Parallel()
	a, b, _ := twoNodes(t)
	front := faultproxy.Start(t, a.Addr())
	var want []string
	publish := func(g *gatewaytest.Gateway) int64 {
		want = append(want, fmt.Sprintf(`{"n":%d}`, len(want)))
		return g.Publish("ana", fmt.Sprintf("{\n\"n\": %d}", len(want)-1)).ID
	}
	for range 3 {
		publish(a)
	}
	tail := newSubcommand(t, "tail", "ana", "-n", "2", "--url", "http://"+front.Addr, "--api-key", gatewaytest.Key).with("HERALD_API_KEYS_FILE=/missing").start()
	tail.out.await(t, want[2])
	id := publish(a)
	tail.out.await(t, want[3])
	for path, untouched := range map[string]string{
		fmt.Sprint("notifications/", id): `"acknowledged":false`, "inbox": `"unread":4,"unseen":4`, "presence": `"online":false`, "sessions": `"sessions":[]`,
	} {
		if got := a.Backend("GET", "/users/ana/"+path, "").Body; !strings.Contains(got, untouched) {
			t.Errorf("%s: %s, want %s", path, got, untouched)
		}
	}

	front.Refuse() // another test may get the port of a
	a.Kill()
	tail.err.await(t, "retrying")
	for i := range 230 { // several pages, with archived notifications in each
		if id := publish(b); i%50 == 0 {
			b.Backend("POST", "/users/ana/inbox/state", fmt.Sprintf(`{"ids":[%d],"archived":true}`, id))
		}
	}
	front.SetTarget(b.Addr())
	front.Pass()
	tail.out.await(t, want[len(want)-1])
	publish(b)
	tail.out.await(t, want[len(want)-1])
	if got := messagesIn(t, tail.stop(os.Interrupt)); !slices.Equal(got, want[1:]) {
		t.Errorf("it printed %v", got)
	}
}

func TestCLITailEnds(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, gatewaytest.Settings("")...)
	g.Publish("ana", `1`)
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	tail := newSubcommand(t, "tail", "ana", "--url", g.URL)
	tail.Stdout = w
	tail.start()
	_ = w.Close()
	if _, err := r.Read(make([]byte, 1)); err != nil {
		t.Fatalf("%v: %s", err, &tail.err)
	}
	_ = r.Close()
	if tail.exits(0); tail.err.String() != "" {
		t.Errorf("after its pipe closed: %s", &tail.err)
	}

	newSubcommand(t, "tail", "ana", "--url", g.URL, "--api-key", "0123456789abcdef-wrong").start().exits(1)
	nowhere := faultproxy.Start(t, g.Addr())
	nowhere.Refuse()
	newSubcommand(t, "tail", "ana", "--url", "http://"+nowhere.Addr).start().exits(1)
}

func TestCLIOnATerminal(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, gatewaytest.Settings("")...)
	g.Publish("ana", `"before"`)
	tail := newSubcommand(t, "tail", "ana", "-n", "0", "--url", g.URL).startOnTerminal()
	tail.out.await(t, "Ctrl-C")
	send := newSubcommand(t, "send", "ana", "red\x1b[31m\u009b2J\u202e\r\nend", "--kind", "alert", "--url", g.URL).startOnTerminal()
	send.out.await(t, "Sent to ana")
	send.exits(0)
	g.Publish("ana", "{\"other\":\"\u009b\"}")
	tail.out.await(t, `{"other":"\u009b"}`)
	out := tail.stop(os.Interrupt)
	if !strings.Contains(out, `alert  red\x1b[31m\u009b2J\u202e\r\nend`) || strings.ContainsAny(out, "\x1b\u009b\u202e") || strings.Contains(out, "before") {
		t.Errorf("tail shows %q", out)
	}

	keys := "HERALD_JWT_KEYS=k1=HS256:" + gatewaytest.JWTSecret
	newSubcommand(t, "token", "ana").with(keys).startOnTerminal().out.await(t, "Valid for ana until")
	token := newSubcommand(t, "token", "ana").with(keys).start()
	a := g.Do("GET", "/inbox", "", "Authorization: Bearer "+strings.TrimSuffix(token.exits(0), "\n"))
	if !strings.Contains(a.Body, `"before"`) || token.err.String() != "" {
		t.Errorf("with the token: %d %s\n%s", a.Status, a.Body, &token.err)
	}
}

func TestCLIBanner(t *testing.T) {
	t.Parallel()
	sendFrom := func(banner string) {
		t.Helper()
		command := regexp.MustCompile(`(?m)^ +\S+ send .*\n.*`).FindString(banner)
		if out, err := exec.CommandContext(t.Context(), "sh", "-c", command).CombinedOutput(); err != nil || !bytes.Contains(out, []byte(`"ok":true`)) {
			t.Errorf("%v: %s\n%s", err, out, banner)
		}
	}
	g := gatewaytest.Start(t)
	if banner := g.Stdout(); !strings.Contains(banner, "Demo       "+g.URL+"/") || !strings.Contains(banner, "Dashboard  "+g.AdminURL+"/") {
		t.Errorf("no demo or dashboard:\n%s", banner)
	}
	sendFrom(g.Stdout())

	serve := func(env ...string) *subcommand {
		return newSubcommand(t, "--listen=127.0.0.1:0", "--admin-listen=127.0.0.1:0", "--drain-delay=0s", "--redis-timeout=10s").with(env...)
	}
	dir, err := os.MkdirTemp("", "herald") // the name of t.TempDir may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket := serve("HERALD_API_KEYS=", gatewaytest.AnyRedis)
	socket.Args = append(socket.Args, "--listen=unix:"+filepath.Join(dir, "s"), "--admin-listen=off")
	socket.start().err.await(t, `"listening"`)
	socket.out.await(t, "curl")
	sendFrom(socket.out.String())
	if banner := socket.stop(os.Interrupt); strings.Contains(banner, "Dashboard") || strings.Contains(banner, "Demo") {
		t.Errorf("on a socket and without a dashboard:\n%s", banner)
	}

	redis := "REDIS_URL=" + redistest.Start(t).URL()
	for format, wanted := range map[string]bool{"auto": true, "json": false} {
		c := serve(redis, "HERALD_LOG_FORMAT="+format).startOnTerminal()
		c.out.await(t, "version") // in the log's line about the listeners, which follows the banner
		if out := c.stop(os.Interrupt); strings.Contains(out, "Dashboard  http://") != wanted || strings.Contains(out, "Demo") || strings.Contains(out, gatewaytest.Key) {
			t.Errorf("with Redis and the log format %s:\n%s", format, out)
		}
	}
}
