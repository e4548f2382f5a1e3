package e2e

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/childtest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// A proxy that compresses collects some bytes first, and some never flush. hello must
// pass at once: the next bytes may be a heartbeat 20 s later.
func TestHelloPassesCompressingProxiesAtOnce(t *testing.T) {
	t.Parallel()
	checkHelloPasses(t, map[string]proxyStarter{
		"Caddy encode collects 512 bytes":         collectingProxy(512),
		"Traefik compress collects 1024 bytes":    collectingProxy(1024),
		"older Go middleware collects 1400 bytes": collectingProxy(1400),
	})
}

func TestIntegrationHelloPassesCompressingProxiesAtOnce(t *testing.T) {
	t.Parallel()
	checkHelloPasses(t, map[string]proxyStarter{
		"Express compression never flushes":         expressProxy,
		"nginx with gzip and its default buffering": gzippingNginx,
	})
}

// A proxyStarter starts a proxy in front of a gateway, and returns its URL.
type proxyStarter func(*testing.T, *gatewaytest.Gateway) string

func checkHelloPasses(t *testing.T, proxies map[string]proxyStarter) {
	g, _ := node(t)
	for name, start := range proxies {
		t.Run(name, func(t *testing.T) {
			proxy := start(t, g)
			ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second) // before the first heartbeat
			defer cancel()
			req, err := http.NewRequestWithContext(ctx, "GET", proxy+"/events?token="+gatewaytest.UserToken("alice"), nil)
			if err != nil {
				t.Fatal(err)
			}
			req.Header.Set("Accept", "text/event-stream")
			req.Header.Set("Accept-Encoding", "gzip")
			transport := &http.Transport{DisableCompression: true}
			t.Cleanup(transport.CloseIdleConnections)
			client := http.Client{Transport: transport}
			resp, err := client.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			defer resp.Body.Close()
			body := io.Reader(resp.Body)
			if resp.Header.Get("Content-Encoding") == "gzip" {
				if body, err = gzip.NewReader(body); err != nil {
					t.Fatal(err)
				}
			}
			lines := bufio.NewScanner(body)
			for lines.Scan() && lines.Text() != "event: hello" {
			}
			if lines.Err() != nil || lines.Text() != "event: hello" {
				t.Errorf("status %s, %q, %v", resp.Status, lines.Text(), lines.Err())
			}
		})
	}
}

// collectingProxy compresses as those Go proxies do that withhold the head until least
// bytes of the body have come, whatever is flushed before. It does not know no-transform.
func collectingProxy(least int) proxyStarter {
	return func(t *testing.T, g *gatewaytest.Gateway) string {
		target, err := url.Parse(g.URL)
		if err != nil {
			t.Fatal(err)
		}
		proxy := httputil.NewSingleHostReverseProxy(target)
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			proxy.ServeHTTP(&collectingWriter{ResponseWriter: w, least: least}, r)
		}))
		t.Cleanup(s.CloseClientConnections)
		t.Cleanup(s.Close)
		return s.URL
	}
}

type collectingWriter struct {
	http.ResponseWriter
	least  int
	status int
	buf    bytes.Buffer
	gz     *gzip.Writer // nil: collecting
}

func (w *collectingWriter) WriteHeader(status int) { w.status = status }

func (w *collectingWriter) Write(p []byte) (int, error) {
	if w.gz != nil {
		return w.gz.Write(p)
	}
	w.buf.Write(p)
	if w.buf.Len() < w.least {
		return len(p), nil
	}
	w.Header().Set("Content-Encoding", "gzip")
	w.Header().Del("Content-Length")
	w.ResponseWriter.WriteHeader(w.status)
	w.gz = gzip.NewWriter(w.ResponseWriter)
	_, err := w.gz.Write(w.buf.Bytes())
	return len(p), err
}

func (w *collectingWriter) Flush() {
	if w.gz != nil {
		_ = w.gz.Flush()
		_ = http.NewResponseController(w.ResponseWriter).Flush()
	}
}

func expressProxy(t *testing.T, g *gatewaytest.Gateway) string {
	installNode(t)
	cmd := exec.Command("node", "node/compress.mjs", g.URL)
	in, lines := childtest.Start(t, cmd)
	t.Cleanup(func() {
		_ = in.Close()
		if err := cmd.Wait(); err != nil {
			t.Errorf("Express proxy: %v", err)
		}
	})
	var told struct{ Port int }
	if !lines.Scan() || json.Unmarshal(lines.Bytes(), &told) != nil {
		t.Fatalf("the Express proxy does not listen: %s, %v", lines.Bytes(), lines.Err())
	}
	return fmt.Sprintf("http://127.0.0.1:%d", told.Port)
}

func gzippingNginx(t *testing.T, g *gatewaytest.Gateway) string {
	addr := redistest.FreeAddr(t)
	runNginx(t, addr, fmt.Sprintf(`gzip on; gzip_proxied any; gzip_http_version 1.0; gzip_types text/event-stream;
  server {
    listen %s;
    location / { proxy_pass %s; proxy_http_version 1.1; proxy_set_header Host $http_host; }
  }`, addr, g.URL))
	return "http://" + addr
}

// runNginx starts nginx with directives of its http block, and waits until it listens at addr.
func runNginx(t *testing.T, addr, directives string) {
	program := redistest.Require(t, "nginx")
	dir := t.TempDir()
	conf := fmt.Sprintf(`daemon off; worker_processes 1; pid %[1]s/pid; error_log %[1]s/error.log;
events {}
http {
  access_log off; client_body_temp_path %[1]s/b; proxy_temp_path %[1]s/p; fastcgi_temp_path %[1]s/f;
  uwsgi_temp_path %[1]s/u; scgi_temp_path %[1]s/s;
  %[2]s
}`, dir, directives)
	file := filepath.Join(dir, "nginx.conf")
	if err := os.WriteFile(file, []byte(conf), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program, "-c", file, "-p", dir, "-e", filepath.Join(dir, "error.log"))
	_, _ = childtest.Start(t, cmd)
	t.Cleanup(func() {
		_ = cmd.Process.Signal(os.Interrupt)
		_ = cmd.Wait()
	})
	eventually(t, "nginx listens", func() bool {
		c, err := net.Dial("tcp", addr)
		if err == nil {
			_ = c.Close()
		}
		return err == nil
	})
}

// eventSourceAnswer asks for an event stream as an EventSource does.
func eventSourceAnswer(g *gatewaytest.Gateway, path string, header ...string) gatewaytest.Answer {
	return g.Do("GET", path, "", append([]string{"Accept: text/event-stream"}, header...)...)
}

// checkSentBack checks that an answer makes an EventSource come back later.
func checkSentBack(t *testing.T, a gatewaytest.Answer, code int, reason string, leastMs int) {
	t.Helper()
	s := &eventStream{lines: bufio.NewScanner(strings.NewReader(a.Body))}
	m, _ := s.expect(t, "bye")
	s.expectEnd(t)
	for name, want := range map[string]string{
		"Content-Type": "text/event-stream", "Cache-Control": "no-cache, no-transform", "X-Accel-Buffering": "no",
	} {
		if got := a.Header.Get(name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	if a.Status != 200 || !strings.HasPrefix(a.Body, "retry: ") || m.Code != code || m.Reason != reason ||
		m.RetryAfterMs < leastMs || s.retry != itoa(int64(m.RetryAfterMs)) {
		t.Errorf("%d %q, want 200 with retry of %d ms or more and bye %d %s", a.Status, a.Body, leastMs, code, reason)
	}
}

func TestAnEventSourceIsSentBackWhenTheRefusalIsTemporary(t *testing.T) {
	t.Parallel()
	t.Run("Redis is away", func(t *testing.T) {
		g, r := node(t, quickToGiveUp)
		session := g.CreateSession("alice")
		r.Stop()
		g.AwaitNotReady()
		checkSentBack(t, eventSourceAnswer(g, "/events", bearer("alice")), 4103, "unavailable", 1000)
		checkSentBack(t, eventSourceAnswer(g, "/events?token="+gatewaytest.UserToken("alice")), 4103, "unavailable", 1000)
		checkSentBack(t, eventSourceAnswer(g, "/events", session.Cookie(), g.Origin()), 4103, "unavailable", 1000)
		checkProblem(t, g.Do("GET", "/events", "", bearer("alice")), 503)
		checkProblem(t, g.Do("GET", "/events", "", session.Cookie(), g.Origin(), "Accept: */*"), 503)
		checkProblem(t, eventSourceAnswer(g, "/events"), 401)
		checkProblem(t, eventSourceAnswer(g, "/events", "Authorization: Bearer "+gatewaytest.UserToken("alice")+"x"), 401)
		checkProblem(t, eventSourceAnswer(g, "/inbox", bearer("alice")), 503)
		r.Continue()
	})
	t.Run("the node is full", func(t *testing.T) {
		g, _ := node(t, "HERALD_MAX_CONNECTIONS=1")
		connectAs(t, g, "bob")
		checkSentBack(t, eventSourceAnswer(g, "/events", bearer("alice")), 4103, "overloaded", 5000)
		checkProblem(t, g.Do("GET", "/events", "", bearer("alice")), 503)
	})
	t.Run("the address is over its limit", func(t *testing.T) {
		g, _ := node(t, "HERALD_CONNECT_LIMIT=1/10m")
		bad := "Authorization: Bearer " + gatewaytest.UserToken("alice") + "x"
		eventually(t, "a refusal by the limit", func() bool { return g.Do("GET", "/events", "", bad).Status == 429 })
		checkSentBack(t, eventSourceAnswer(g, "/events", bad), 4103, "rate_limited", 60_000)
		checkProblem(t, g.Do("GET", "/events", "", bad), 429)
	})
	t.Run("the node is draining", func(t *testing.T) {
		g, _ := node(t, "HERALD_DRAIN=10m")
		first, second := connectAs(t, g, "bob"), connectAs(t, g, "bob")
		g.Terminate() // closes one socket at once, and the other after minutes
		eventually(t, "a goodbye", func() bool { return g.Metric(`herald_connections_closed_total{code="4101"}`) > 0 })
		checkSentBack(t, eventSourceAnswer(g, "/events", bearer("alice")), 4101, "draining", 1000)
		checkProblem(t, g.Do("GET", "/events", "", bearer("alice")), 503)
		checkProblem(t, eventSourceAnswer(g, "/events", bearer("alice")+"x"), 401)
		crash(first)
		crash(second)
		if code := g.Wait(); code != 0 {
			t.Errorf("exit code %d:\n%s", code, g.Log())
		}
	})
}

func TestEventSourcesThatWereSentBackTogetherComeBackApart(t *testing.T) {
	t.Parallel()
	g, _ := node(t, "HERALD_MAX_CONNECTIONS=1")
	open := map[string]bool{}
	for range 5 {
		s := subscribe(t, g, "/events", bearer("alice"))
		s.expect(t, "hello")
		ms := 0
		if _, err := fmt.Sscan(s.retry, &ms); err != nil || ms < 1000 || ms > 5000 {
			t.Errorf("a stream begins with retry %q, want 1000 to 5000", s.retry)
		}
		open[s.retry] = true
		_ = s.resp.Body.Close()
		eventually(t, "the end of the connection", func() bool { return g.Metric("herald_connections") == 0 })
	}
	if len(open) == 1 {
		t.Errorf("five streams have the same retry: %v", open)
	}
}

// TestIntegrationAnEventSourceComesBackAfterRedis uses a browser's own EventSource and no other code:
// it never comes back after an error status.
func TestIntegrationAnEventSourceComesBackAfterRedis(t *testing.T) {
	t.Parallel()
	for _, fault := range faults {
		t.Run(fault.name, func(t *testing.T) {
			r := redistest.Start(t, durable...)
			g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), quickToGiveUp)...)
			p := startBrowser(t, g).open("/health/live") // any page of the gateway's origin
			session := g.CreateSession("alice")
			fault.begin(r)
			g.AwaitNotReady()
			for name, url := range map[string]string{"byToken": "/events?token=" + gatewaytest.UserToken("alice"), "byCookie": "/events"} {
				p.do(chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`{
					document.cookie = "sid=%[3]s; path=/";
					window.%[1]s = {byes: 0, hellos: 0, source: new EventSource(%[2]q)};
					%[1]s.source.addEventListener("bye", () => %[1]s.byes++);
					%[1]s.source.addEventListener("hello", () => %[1]s.hellos++);
				}`, name, url, session.SessionID)))
			}
			p.await("a bye of each", `byToken.byes > 0 && byCookie.byes > 0`)
			fault.end(r)
			p.await("a hello of each", `byToken.hellos > 0 && byCookie.hellos > 0`)
			p.await("both are open", `byToken.source.readyState === 1 && byCookie.source.readyState === 1`)
		})
	}
}
