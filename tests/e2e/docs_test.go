package e2e

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// A block is one ```sh … ``` of a page. A comment in the line above it changes how it
// is run: <!-- not run: reason -->, or <!-- keeps running --> for a gateway, or a server of
// pages, that the page's further blocks talk to. With <!-- keeps running, after a restart -->, it
// replaces the earlier ones. A ```text block right below it is what it prints.
type block struct {
	line       int
	text       string
	prints     string // "": not said, and the command must succeed
	notRun     string
	background bool
	restart    bool
}

var (
	shellBlock = regexp.MustCompile("(?ms)^(?:<!-- (not run: [^\n]+|keeps running(?:, after a restart)?) -->\n)?```sh\n(.*?)^```$(?:\n\n?```text\n(.*?)^```$)?")
)

func blocks(page string) (list []block) {
	for _, m := range shellBlock.FindAllStringSubmatchIndex(page, -1) {
		b := block{line: 1 + strings.Count(page[:m[4]], "\n"), text: page[m[4]:m[5]]}
		if m[2] >= 0 {
			note := page[m[2]:m[3]]
			b.notRun, _ = strings.CutPrefix(note, "not run: ")
			b.restart = note == "keeps running, after a restart"
			b.background = b.restart || note == "keeps running"
			if b.background {
				b.notRun = ""
			}
		}
		if m[6] >= 0 {
			b.prints = page[m[6]:m[7]]
		}
		list = append(list, b)
	}
	return list
}

func TestBlocks(t *testing.T) {
	t.Parallel()
	list := blocks("```sh\na\n```\n<!-- not run: why -->\n```sh\nb\n```\n<!-- keeps running -->\n```sh\nc\n```\n```json\n{}\n```\n```sh\nd\n```\n\n```text\nD\n```\n")
	want := []block{{line: 2, text: "a\n"}, {line: 6, text: "b\n", notRun: "why"}, {line: 10, text: "c\n", background: true}, {line: 16, text: "d\n", prints: "D\n"}}
	if fmt.Sprint(list) != fmt.Sprint(want) {
		t.Errorf("got %v, want %v", list, want)
	}
}

// A page that has this link tells its reader to start the gateway of the quickstart.
const quickstartGateway = "(getting-started.md#3-add-settings)"

// TestCommandsOfTheDocuments runs each page's shell blocks from top to bottom, as a
// reader would. Only addresses differ: each page has a loopback address and a Redis.
func TestCommandsOfTheDocuments(t *testing.T) {
	t.Parallel()
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("docs: %v, %v", pages, err)
	}
	quickstart, err := os.ReadFile("../../docs/getting-started.md")
	if err != nil {
		t.Fatal(err)
	}
	startGateway := slices.DeleteFunc(blocks(string(quickstart)), func(b block) bool { return !b.restart })
	found, taken := 0, map[string]bool{}
	for _, name := range append(pages, "../../README.md") {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		list := blocks(string(text))
		found += len(list)
		if opened := strings.Count(string(text), "\n```sh\n"); opened != len(list) {
			t.Errorf("%s: %d shell blocks, %d of them understood", name, opened, len(list))
		}
		for _, fault := range faultsOf(list, taken) {
			t.Errorf("%s: %s", name, fault)
		}
		if !slices.ContainsFunc(list, func(b block) bool { return b.notRun == "" }) {
			continue
		}
		if bytes.Contains(text, []byte(quickstartGateway)) {
			list = slices.Concat(startGateway, list)
		}
		t.Run(filepath.Base(name), func(t *testing.T) {
			t.Parallel()
			r := runPage(t, list)
			if check := pagesInABrowser[filepath.Base(name)]; check != nil {
				t.Run("in a browser", func(t *testing.T) {
					check(r, startBrowser(t, nil, chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.*")))
				})
			}
		})
	}
	if found < 10 {
		t.Errorf("only %d shell blocks in README.md and docs/", found)
	}
}

var (
	loudCurl    = regexp.MustCompile(`\bcurl (?:-[^s]|[^-])`)
	bareGateway = regexp.MustCompile(`(?m)(?:^|[\s(])gateway(?: |$)`)
	interpreter = regexp.MustCompile(`(?m)^(?:node|python3) `)
	listenFlag  = regexp.MustCompile(`--(?:admin-)?listen[ =](\S+:\d+)`)
)

// faultsOf returns what the blocks of one page do that a reader's terminals do not allow.
// taken has the addresses of other pages.
func faultsOf(list []block, taken map[string]bool) (found []string) {
	built, installed := false, false
	for _, b := range list {
		built = built || strings.Contains(b.text, "make build")
		installed = installed || strings.Contains(b.text, " gateway /usr/local/bin\n")
		say := func(text string) { found = append(found, fmt.Sprintf("line %d: %s", b.line, text)) }
		if loudCurl.MatchString(b.text) {
			say("curl without -sS shows a meter and hides errors")
		}
		if bareGateway.MatchString(b.text) && !installed {
			say("no step has put gateway into the PATH: bin/gateway or scripts/run.sh")
		}
		if strings.Contains(strings.ReplaceAll(b.text, "/usr/local/bin/gateway", ""), "bin/gateway") && !built {
			say("nothing on this page has built bin/gateway")
		}
		if b.background && strings.Contains(b.text, "export ") {
			say("what is exported beside a program that keeps running is missing in the next terminal")
		}
		for _, m := range listenFlag.FindAllStringSubmatch(b.text, -1) {
			if b.background && taken[m[1]] {
				say(m[1] + " is another gateway's, which may still run")
			}
			taken[m[1]] = true
		}
	}
	return found
}

func TestFaultsOfDocuments(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"curl http://x\n": "without -sS", "SID=$(curl -X POST http://x)\n": "without -sS", "curl -sS http://x\n": "",
		"gateway doctor\n": "into the PATH", "A=b gateway\n": "into the PATH", "bin/gateway\n": "has built", "go run ./cmd/gateway\n": "",
		"go run ./cmd/gateway --listen 127.0.0.1:3100\n": "another gateway's", "install gateway /usr/local/bin\ngateway doctor\n": "",
	} {
		if got := fmt.Sprint(faultsOf([]block{{text: text, background: true}}, map[string]bool{"127.0.0.1:3100": true})); (want == "") != (got == "[]") || !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %q", text, got, want)
		}
	}
	if got := faultsOf([]block{{text: "export A=b\ngo run ./cmd/gateway\n", background: true}}, map[string]bool{}); len(got) != 1 {
		t.Errorf("an export beside a gateway: %q", got)
	}
}

// reader is a shell whose exported variables and functions live from one block to the next.
type reader struct {
	t         *testing.T
	dir       string // state file, shims
	addresses *strings.Replacer
	env       []string
	mail      *mailtest.Server // if the page names one
	stops     []func()         // each ends a block that keeps running
}

const (
	localMailServer = "127.0.0.1:1025"
	secondRedis     = "127.0.0.1:6380"
)

// runPage gives the page a mail server if it names one.
func runPage(t *testing.T, list []block) *reader {
	t.Helper()
	redistest.Require(t, "curl")
	for _, b := range list {
		for _, m := range interpreter.FindAllString(b.text, -1) {
			redistest.Require(t, strings.TrimSpace(m))
		}
	}

	var mail *mailtest.Server
	var addresses []string
	if slices.ContainsFunc(list, func(b block) bool { return strings.Contains(b.text, localMailServer) }) {
		mail = mailtest.Start(t, mailtest.Plain)
		addresses = []string{localMailServer, mail.Addr}
	}

	if slices.ContainsFunc(list, func(b block) bool { return strings.Contains(b.text, secondRedis) }) {
		addresses = append(addresses, secondRedis, redistest.StartAlone(t, "--appendonly", "yes").Addr)
	}

	r := newReader(t, addresses...)
	r.mail = mail

	for _, b := range list {
		if b.notRun != "" {
			continue
		}
		if b.restart {
			for _, stop := range r.stops {
				stop()
			}
		}
		if b.background {
			r.start(b)
		} else {
			r.run(b)
		}
	}
	return r
}

// pagesInABrowser are the documents that end with a web page, and what that page then shows.
var pagesInABrowser = map[string]func(*reader, *browser){
	"getting-started.md": func(r *reader, b *browser) {
		p := b.openAt(r.addresses.Replace("http://127.0.0.1:3800/"))
		p.awaitText("badge", "2")
		p.run(part("bell") + `[0].click()`)
		p.await("the notifications", part("content")+`.map((e) => e.textContent).join().match(/has shipped.*Welcome to the shop/) !== null`)
		awaitEmail(b.t, r.mail, "alice@example.com", "Order 17 has shipped", "Order 17 has shipped")
	},
	"tutorial.md": followTheTutorial,
}

func newReader(t *testing.T, addresses ...string) *reader {
	t.Helper()
	r := &reader{t: t, dir: t.TempDir()}
	// A loopback address of 16 million, so that no other page or program has the ports.
	n := rand.Uint32()
	host := fmt.Sprintf("127.%d.%d.%d", 1+n>>16%250, n>>8&0xff, 1+n%250)
	r.addresses = strings.NewReplacer(append(addresses, "127.0.0.1:6379", redistest.StartAlone(t, "--appendonly", "yes").Addr, "127.0.0.1:3", host+":3", "bind 127.0.0.1", "bind "+host, "bin/gateway", "gateway")...)
	// `go run ./cmd/gateway`, `scripts/run.sh` and `gateway` are the program that these tests built; curl
	// fails on a refusal, and a stream that --max-time ends is no failure.
	r.shim("gateway", `exec "`+gatewaytest.Build(t)+`" "$@"`)
	goProgram, err := exec.LookPath("go")
	if err != nil {
		t.Fatal(err)
	}
	r.shim("go", `if [ "$1 $2" = "run ./cmd/gateway" ]; then shift 2; exec gateway "$@"; fi; [ "$4" != "$GATEWAY_PROGRAM" ] || exit 0; exec "`+goProgram+`" "$@"`)
	r.shim("curl", `code=0; "`+redistest.Require(t, "curl")+`" -sS --fail-with-body "$@" || code=$?; [ $code -eq 28 ] || exit $code`)
	r.env = append(os.Environ(), "GATEWAY_PROGRAM="+r.dir+"/gateway", "PATH="+r.dir+":"+os.Getenv("PATH"), "HERALD_LOG_FORMAT=text", patientWithRedis, "RUNTIME_DIRECTORY="+t.TempDir(), "TMPDIR="+t.TempDir(),
		r.addresses.Replace("HERALD_LISTEN=127.0.0.1:3000"), r.addresses.Replace("HERALD_ADMIN_LISTEN=127.0.0.1:3001"))
	r.write("state", "")
	return r
}

func (r *reader) shim(name, script string) { r.write(name, "#!/bin/sh\n"+script+"\n") }

func (r *reader) write(name, text string) {
	r.t.Helper()
	gatewaytest.WriteScript(r.t, filepath.Join(r.dir, name), text)
}

func (r *reader) command(ctx context.Context, script string) (*exec.Cmd, *bytes.Buffer) {
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir, cmd.Env = "../..", r.env
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	return cmd, &out
}

func (r *reader) run(b block) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), 2*time.Minute)
	defer cancel()
	state := filepath.Join(r.dir, "state")
	cmd, out := r.command(ctx, ". "+state+"\n"+r.addresses.Replace(b.text)+"\n{ export -p; declare -f; } >"+state)
	err := cmd.Run()
	switch {
	case b.prints == "" && err != nil:
		r.t.Errorf("line %d: %v\n%s\n%s", b.line, err, b.text, out)
	case !printed(out.String(), r.addresses.Replace(b.prints)):
		r.t.Errorf("line %d: does not print what the page says\n%s\nsaid:\n%s\nprinted:\n%s", b.line, b.text, b.prints, out)
	}
}

// printed reports whether each line of want is in out, in this order. … stands for any
// text in a line.
func printed(out, want string) bool {
	pattern := "(?s)"
	for line := range strings.Lines(want) {
		parts := strings.Split(strings.TrimSpace(line), "…")
		for i := range parts {
			parts[i] = regexp.QuoteMeta(parts[i])
		}
		pattern += ".*" + strings.Join(parts, "[^\n]*")
	}
	return regexp.MustCompile(pattern).MatchString(out)
}

// start runs a block that keeps running until the page's end, and waits until its
// gateway is ready, or its pages are served. It has the terminal to itself, so it can export nothing to others.
func (r *reader) start(b block) {
	r.t.Helper()
	text := r.addresses.Replace(b.text)
	url := "http://" + r.addresses.Replace("127.0.0.1:3000") + "/health/ready"
	if m := regexp.MustCompile(`--listen (\S+)`).FindStringSubmatch(text); m != nil {
		url = "http://" + m[1] + "/health/ready"
	} else if m := regexp.MustCompile(`http\.server --bind (\S+) .* (\d+)\n`).FindStringSubmatch(text); m != nil {
		url = "http://" + m[1] + ":" + m[2] + "/"
	}

	r.startServer(b, url, http.StatusOK)
}

// startServer runs a block until the page's end, and waits until a URL responds with a status.
func (r *reader) startServer(b block, url string, status int) {
	r.t.Helper()
	text := r.addresses.Replace(b.text)
	ctx, stop := context.WithCancel(context.Background())
	cmd, out := r.command(ctx, ". "+filepath.Join(r.dir, "state")+"\n"+text)
	if err := cmd.Start(); err != nil {
		r.t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() { defer close(ended); _ = cmd.Wait() }()
	end := func() { stop(); <-ended }
	r.t.Cleanup(end)
	r.stops = append(r.stops, end)
	for deadline := time.Now().Add(patience); ; time.Sleep(10 * time.Millisecond) {
		if resp, err := http.Get(url); err == nil {
			_ = resp.Body.Close()
			if resp.StatusCode == status {
				return
			}
		}
		select {
		case <-ended:
			r.t.Fatalf("line %d: it exited\n%s\n%s", b.line, b.text, out)
		default:
		}
		if time.Now().After(deadline) {
			stop()
			<-ended
			r.t.Fatalf("line %d: waited %v for %s\n%s\n%s", b.line, patience, url, b.text, out)
		}
	}
}
