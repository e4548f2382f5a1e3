package e2e

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// relay is a proxy in front of a listener of another kind. It returns its own address.
func relay(t *testing.T, dial func() (net.Conn, error)) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer client.Close()
				server, err := dial()
				if err != nil {
					return
				}
				defer server.Close()
				go func() { _, _ = io.Copy(server, client); _ = server.Close() }()
				_, _ = io.Copy(client, server)
			}()
		}
	}()
	return l.Addr().String()
}

// checkStreams publishes to a WebSocket and to an event stream.
func checkStreams(t *testing.T, g *gatewaytest.Gateway) {
	t.Helper()
	s := connectAs(t, g, "alice")
	events := subscribe(t, g, "/events", bearer("alice"))
	events.expect(t, "hello")
	id := g.Publish("alice", `"over a proxy"`).ID
	if m := s.expect(t, "notification"); m.ID != id {
		t.Errorf("the WebSocket got %s", m.raw)
	}
	if m, _ := events.expect(t, "notification"); m.ID != id {
		t.Errorf("the event stream got %s", m.raw)
	}
	s.alive(t)
}

func TestAGatewayOnAUnixSocket(t *testing.T) {
	t.Parallel()
	redisURL, program := redistest.Start(t).URL(), gatewaytest.Build(t)
	path := filepath.Join(t.TempDir(), "socket")
	run := "RUNTIME_DIRECTORY=" + t.TempDir()
	start := func() *gatewaytest.Gateway {
		g := gatewaytest.Launch(t, program, gatewaytest.Settings(redisURL, run,
			"HERALD_LISTEN=unix:"+path, "HERALD_TRUSTED_PROXIES=unix", "HERALD_CONNECT_LIMIT=1/10m")...)
		g.URL = "http://" + relay(t, func() (net.Conn, error) { return net.Dial("unix", path) })
		g.AwaitReady()
		return g
	}
	g := start()
	checkHealthy(t, []string{"--ready"}, run)
	checkHealthy(t, nil, "RUNTIME_DIRECTORY="+t.TempDir(), "HERALD_LISTEN=unix:"+path) // without the record
	// Each client has its own limit, so the proxy's X-Forwarded-For counts.
	for _, client := range []string{"203.0.113.1", "203.0.113.2"} {
		for i, want := range []int{401, 429} {
			if a := g.Do("GET", "/ws", "", "Authorization: Bearer "+client+strconv.Itoa(i), "X-Forwarded-For: "+client); a.Status != want {
				t.Errorf("attempt %d of %s: %d %s", i+1, client, a.Status, a.Body)
			}
		}
	}
	g.Kill() // it leaves its file

	g = start()
	if code := g.Stop(); code != 0 {
		t.Errorf("exit code %d:\n%s", code, g.Log())
	}
	if _, err := os.Lstat(path); err == nil {
		t.Error("the socket's file is left")
	}
}

func TestStreamsThroughAUnixSocket(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "socket")
	g, _ := node(t, "HERALD_LISTEN=unix:"+path+",127.0.0.1:0")
	checkStreams(t, g)
	g.URL = "http://" + relay(t, func() (net.Conn, error) { return net.Dial("unix", path) })
	checkStreams(t, g)
}

// systemd keeps the socket while the gateway restarts, so no client is refused.
func TestASocketOfSystemd(t *testing.T) {
	t.Parallel()
	redisURL, program := redistest.Start(t).URL(), gatewaytest.Build(t)
	var files []*os.File
	for range 2 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		f, err := l.(*net.TCPListener).File()
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		files = append(files, f)
	}
	start := func(listen string) *gatewaytest.Gateway {
		run := "RUNTIME_DIRECTORY=" + t.TempDir()
		g := gatewaytest.LaunchActivated(t, program, files, gatewaytest.Settings(redisURL, run, "LISTEN_FDNAMES=other:web", "HERALD_LISTEN="+listen)...)
		g.AwaitReady()
		checkHealthy(t, nil, run)
		return g
	}
	g := start("systemd:web")
	checkStreams(t, g)
	addr := g.Addr()
	if code := g.Stop(); code != 0 {
		t.Errorf("exit code %d:\n%s", code, g.Log())
	}

	answered, before := make(chan error, 1), g
	go func() { // while no gateway runs
		a, err := before.Try("GET", "/health/live", "")
		if err == nil && a.Status != 200 {
			err = io.ErrUnexpectedEOF
		}
		answered <- err
	}()
	g = start("fd:4")
	if g.Addr() != addr {
		t.Errorf("web is %s, descriptor 4 is %s", addr, g.Addr())
	}
	if err := <-answered; err != nil {
		t.Errorf("a request during the restart: %v", err)
	}
	if code, out := gatewaytest.Refused(t, gatewaytest.Settings(redisURL, "HERALD_LISTEN=systemd", gatewaytest.AnyRedis)...); code == 0 || !strings.Contains(out, "HERALD_LISTEN: systemd has passed no such socket") {
		t.Errorf("without systemd: exit code %d: %s", code, out)
	}
}

func TestAGatewayBehindThePROXYProtocol(t *testing.T) {
	t.Parallel()
	run := "RUNTIME_DIRECTORY=" + t.TempDir()
	g := gatewaytest.Launch(t, gatewaytest.Build(t), gatewaytest.Settings(redistest.Start(t).URL(), run,
		"HERALD_PROXY_PROTOCOL=on", "HERALD_TRUSTED_PROXIES=127.0.0.1", "HERALD_CONNECT_LIMIT=1/10m")...)
	direct := g.Addr()
	behind := func(client string) *gatewaytest.Gateway {
		g.URL = "http://" + relay(t, func() (net.Conn, error) {
			c, err := net.Dial("tcp", direct)
			if err == nil {
				_, err = io.WriteString(c, "PROXY TCP4 "+client+" 127.0.0.1 4711 3000\r\n")
			}
			return c, err
		})
		return g
	}
	behind("203.0.113.1").AwaitReady()
	checkHealthy(t, []string{"--ready"}, run)
	checkStreams(t, g)
	for i, want := range []int{401, 429} {
		if a := g.Do("GET", "/ws", "", "Authorization: Bearer wrong"+strconv.Itoa(i)); a.Status != want {
			t.Errorf("attempt %d: %d %s", i+1, a.Status, a.Body)
		}
	}
	if a := behind("203.0.113.2").Do("GET", "/ws", "", "Authorization: Bearer wrong"); a.Status != 401 {
		t.Errorf("another client: %d %s", a.Status, a.Body)
	}
	g.URL = "http://" + direct
	if a, err := g.Try("GET", "/health/live", ""); err == nil {
		t.Errorf("the proxy without a header is answered: %d", a.Status)
	}
	eventually(t, "the log says why", func() bool {
		return strings.Contains(g.Log(), "closed a connection because of its PROXY protocol header")
	})
}
