package deploy

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// otherProxies are the configurations for proxies beside nginx. Only addresses, TLS and timeouts differ
// from what ships.
var otherProxies = map[string]proxyStarter{"haproxy": startHAProxy, "caddy": startCaddy, "traefik": startTraefik}

// proxyStarter runs a proxy that listens on addr.
type proxyStarter func(t *testing.T, addr string, gateways ...string)

func startHAProxy(t *testing.T, addr string, gateways ...string) {
	var servers string
	for i, gateway := range gateways {
		servers += fmt.Sprintf("server gateway%d %s\n", i+1, gateway)
	}

	file := shipped(t, "haproxy.cfg", []substitution{
		{"log /dev/log local0", "log stdout format raw local0", 1},
		{"bind :80 ", "bind " + addr + " ", 1},
		{"server gateway1 127.0.0.1:3000\n", servers, 1},
	})
	runServer(t, asService(redistest.Require(t, "haproxy"), "-db", "-f", file), addr)
}

func startCaddy(t *testing.T, addr string, gateways ...string) {
	_, port, _ := net.SplitHostPort(addr)
	file := shipped(t, "Caddyfile", []substitution{
		{"\tgrace_period 10s ", "\tadmin off\n\tgrace_period 100ms ", 1},
		{"\nnotify.example.com {", "\nhttp://:" + port + " {\n\tbind 127.0.0.1", 1},
		{"127.0.0.1:3000", strings.Join(gateways, " "), 1},
	})

	cmd := asService(redistest.Require(t, "caddy"), "run", "--adapter", "caddyfile", "--config", file)
	cmd.Env = []string{"HOME=" + t.TempDir()}
	runServer(t, cmd, addr)
}

func startTraefik(t *testing.T, addr string, gateways ...string) {
	subs := []substitution{
		{"Host(`notify.example.com`)", "(Host(`127.0.0.1`) || Host(`app.example`))", 2},
		{"tls: {}", "", 2},
		{"127.0.0.1:3000", strings.Join(gateways, "\n          - url: http://"), 1},
	}
	if len(gateways) == 1 { // one late health check would take the only gateway out
		subs = append(subs, substitution{"timeout: 1s}", "timeout: 1m}", 1})
	}

	runServer(t, asService(redistest.Require(t, "traefik"), "--global.checkNewVersion=false",
		"--providers.file.filename="+shipped(t, "traefik.yml", subs), "--entryPoints.websecure.address="+addr), addr)

	web := client(t, "127.0.0.1")
	await.True(t, "Traefik has loaded its routes", func() bool {
		return do(t, web, "GET", "http://"+addr+"/health/ready", "", nil).Status == http.StatusOK
	})
}

// shipped copies a configuration of deploy/ with other addresses, and returns its path.
func shipped(t *testing.T, name string, subs []substitution) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(substitute(t, read(t, "../../deploy/"+name), subs)), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// TestOtherProxies: a page of the site connects over WebSocket and server-sent events, and the
// gateway learns who asks, whatever the client claims.
func TestOtherProxies(t *testing.T) {
	t.Parallel()
	redis := redistest.Start(t)
	for name, start := range otherProxies {
		t.Run(name, func(t *testing.T) {
			redistest.Require(t, name)
			g := gatewaytest.Start(t, patientSettings(redis.URL(), "HERALD_TRUSTED_PROXIES=127.0.0.1")...)
			s := &site{nginx: &nginx{Addr: redistest.FreeAddr(t)}}
			start(t, s.nginx.Addr, g.Addr())
			conn, status := s.join(t, client(t, "127.0.0.1"), "42", http.Header{"Origin": {s.nginx.URL()}})
			if conn == nil {
				t.Fatalf("a page of the site gets %d", status)
			}
			awaitEvents(t, s)
			if f := next(t, conn); string(f.Message) != `"m1"` {
				t.Errorf("got %s %s", f.Type, f.Message)
			}
			const user = "https://idp.example/a;b?c#d%e"
			g.Publish(user, `"m2"`)
			backend := http.Header{"Authorization": {"Bearer " + gatewaytest.Key}}
			a := do(t, client(t, "127.0.0.1"), "GET", s.nginx.URL()+"/users/"+url.PathEscape(user)+"/inbox", "", backend)
			if !strings.Contains(a.Body, `"m2"`) {
				t.Errorf("the inbox of a user whose id is a URL: %d %s", a.Status, a.Body)
			}
			passesOn(t, start)
			endsClosedStreams(t, start)
		})
	}
}

// passesOn checks what reaches the gateway of a client that lies.
func passesOn(t *testing.T, start proxyStarter) {
	t.Helper()
	var got record[seen]
	addr := redistest.FreeAddr(t)
	start(t, addr, backend(t, recorder(&got)))
	lies := http.Header{
		"X-Forwarded-For": {"203.0.113.7"}, "X-Forwarded-Proto": {"https"}, "X-Forwarded-Host": {"evil.example"}, "Forwarded": {"for=203.0.113.7"},
		"Host": {"app.example:8080"}, "Connection": {"Upgrade"}, "Upgrade": {"h2c"}, "Cookie": {"long=" + strings.Repeat("x", 16<<10)},
	}
	if a := do(t, client(t, "127.0.0.2"), "GET", "http://"+addr+"/ws", "", lies); a.Status != 200 {
		t.Fatalf("GET /ws: %d %s", a.Status, a.Body)
	}
	mine := got.all()[0]
	for name, want := range map[string]string{
		"X-Forwarded-For": "127.0.0.2", "X-Forwarded-Proto": "http", "X-Forwarded-Host": "app.example:8080", "Forwarded": "", "Upgrade": "",
	} {
		if value := mine.Header.Get(name); value != want {
			t.Errorf("%s: got %q, want %q", name, value, want)
		}
	}
	if mine.Host != "app.example:8080" {
		t.Errorf("Host: got %q, want it with its port", mine.Host)
	}

	keepsEncodedSlashes(t, addr, &got)
}

// endsClosedStreams checks that the gateway learns of a closed event stream without writing to it.
// Otherwise the user would still count as online.
func endsClosedStreams(t *testing.T, start proxyStarter) {
	t.Helper()
	var ended atomic.Bool
	addr := redistest.FreeAddr(t)
	start(t, addr, backend(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/events" {
			return
		}

		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = w.Write([]byte(":\n\n"))
		_ = http.NewResponseController(w).Flush()

		select {
		case <-r.Context().Done():
			ended.Store(true)
		case <-t.Context().Done():
		}
	}))

	resp, err := client(t, "127.0.0.1").Get("http://" + addr + "/events")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(resp.Body, make([]byte, len(":\n\n"))); err != nil {
		t.Error(err)
	}
	_ = resp.Body.Close()

	await.True(t, "the proxy has ended the stream", ended.Load)
}
