package deploy

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

// nginx is one nginx process tree that runs a configuration of deploy/.
type nginx struct {
	Addr string // host:port on 127.0.0.1

	accessLog, errorLog string
}

// substitution replaces a text of nginx.conf that must occur exactly times times,
// so that the configuration under test cannot drift away from the shipped one.
type substitution struct {
	old, new string
	times    int
}

// upstreamServer matches a line of nginx.conf that finds the gateways, with its other parameters.
var upstreamServer = regexp.MustCompile(`server gateways:3000 resolve (.*;)`)

// startNginx runs nginx.conf in front of gateways (host:port). Only addresses and paths
// differ from what ships: the system's nginx may be older than "resolve".
func startNginx(t *testing.T, gateways ...string) *nginx {
	t.Helper()
	return launchNginx(t, "nginx", func(n *nginx, dir string) string { return n.confFor(t, dir, gateways) })
}

// confFor returns nginx.conf for these gateways.
func (n *nginx) confFor(t *testing.T, dir string, gateways []string) string {
	t.Helper()

	var servers string
	for _, addr := range gateways {
		servers += "server " + addr + " $1\n"
	}

	conf := substitute(t, read(t, "../../deploy/nginx.conf"), n.substitutions(dir))
	return upstreamServer.ReplaceAllString(conf, servers)
}

// startSite runs nginx-site.conf as Debian's nginx.conf includes it, in front of one gateway.
func startSite(t *testing.T, gateway string) *nginx {
	t.Helper()
	return launchNginx(t, "nginx", func(n *nginx, dir string) string {
		return "pid " + filepath.Join(dir, "pid") + ";\nevents {}\nhttp {\n" + tempPaths(dir) +
			substitute(t, read(t, "../../deploy/nginx-site.conf"), []substitution{
				{"listen 80;", "listen " + n.Addr + ";", 1},
				{"/var/log/nginx/herald.log", n.accessLog, 1},
				{"/var/log/nginx/herald-error.log", n.errorLog, 2},
				{"server 127.0.0.1:3000;", "server " + gateway + ";", 1},
			}) + "}\n"
	})
}

// launchNginx runs nginx with the configuration that conf returns.
func launchNginx(t *testing.T, program string, conf func(n *nginx, dir string) string) *nginx {
	t.Helper()
	program = redistest.Require(t, program)
	dir := t.TempDir()
	n := &nginx{
		Addr:      redistest.FreeAddr(t),
		accessLog: filepath.Join(dir, "access.log"),
		errorLog:  filepath.Join(dir, "error.log"),
	}
	file := filepath.Join(dir, "nginx.conf")
	if err := os.WriteFile(file, []byte(conf(n, dir)), 0o600); err != nil {
		t.Fatal(err)
	}
	runServer(t, exec.Command(program, "-c", file, "-p", dir, "-g", "daemon off;"), n.Addr)
	return n
}

// substitutions confine nginx.conf to a directory and an address.
func (n *nginx) substitutions(dir string) []substitution {
	return []substitution{
		{"listen 8080;", "listen " + n.Addr + ";", 1},
		{"pid /run/nginx.pid;", "pid " + filepath.Join(dir, "pid") + ";", 1},
		{"access_log /var/log/nginx/access.log ", "access_log " + n.accessLog + " ", 1},
		{"/var/log/nginx/error.log ", n.errorLog + " ", 3},
		{"\nhttp {\n", "\nhttp {\n" + tempPaths(dir), 1},
	}
}

// tempPaths keeps nginx out of the system's folders.
func tempPaths(dir string) string {
	var b strings.Builder
	for _, name := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		b.WriteString(name + "_temp_path " + filepath.Join(dir, name) + ";\n")
	}
	return b.String()
}

func substitute(t *testing.T, conf string, subs []substitution) string {
	t.Helper()
	for _, s := range subs {
		if got := strings.Count(conf, s.old); got != s.times {
			t.Fatalf("the configuration has %q %d times, this test expects %d", s.old, got, s.times)
		}
		conf = strings.ReplaceAll(conf, s.old, s.new)
	}
	return conf
}

// runServer starts a server, waits until it listens on addr, and ends it with the test.
func runServer(t *testing.T, cmd *exec.Cmd, addr string) {
	t.Helper()
	name := cmd.String()
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	cmd.SysProcAttr = proctest.Attr(syscall.SIGTERM)
	if err := cmd.Start(); err != nil {
		t.Fatalf("start %s: %v", name, err)
	}
	exit := make(chan struct{})
	go func() { _ = cmd.Wait(); close(exit) }()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		<-exit
	})
	await.True(t, name+" listens", func() bool {
		select {
		case <-exit:
			t.Fatalf("%s ended while starting:\n%s", name, out.String())
		default:
		}
		c, err := net.Dial("tcp", addr)
		if err == nil {
			_ = c.Close()
		}
		return err == nil
	})
}

// AccessLog returns the log once it holds want, a fragment of an expected line:
// nginx writes a line when the request is over, after the client has its answer.
func (n *nginx) AccessLog(t *testing.T, want string) string {
	t.Helper()
	var log string
	await.True(t, "access log with "+want, func() bool {
		log = read(t, n.accessLog)
		return strings.Contains(log, want)
	})
	return log
}

func (n *nginx) URL() string { return "http://" + n.Addr }

// client returns an HTTP client whose connections come from ip, a loopback address.
func client(t *testing.T, ip string) *http.Client {
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(ip)}, Timeout: patience}
	transport := &http.Transport{
		DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
			return dialer.DialContext(ctx, network, addr)
		},
		DisableKeepAlives: true,
	}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport, Timeout: patience}
}

// answer is a response read to its end.
type answer struct {
	Status int
	Header http.Header
	Body   string
}

func do(t *testing.T, c *http.Client, method, url, body string, header http.Header) answer {
	t.Helper()
	req, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	for name, values := range header {
		req.Header[http.CanonicalHeaderKey(name)] = values
		if http.CanonicalHeaderKey(name) == "Host" {
			req.Host = values[0]
		}
	}
	resp, err := c.Do(req)
	if err != nil {
		t.Fatalf("%s %s: %v", method, url, err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatalf("%s %s: read the answer: %v", method, url, err)
	}
	return answer{Status: resp.StatusCode, Header: resp.Header, Body: string(b)}
}

func read(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// record is a list that handlers on several connections append to.
type record[T any] struct {
	mu    sync.Mutex
	items []T // guarded by mu
}

func (r *record[T]) add(v T) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.items = append(r.items, v)
}

func (r *record[T]) all() []T {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]T(nil), r.items...)
}
