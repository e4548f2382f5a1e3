package server

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/gofiber/fiber/v2"

	"herald/internal/testing/proctest"
	"herald/limiter"
)

// whoami adds a path that answers with the client's address, and sets options before the
// server listens.
func whoami(trusted string, proxyProtocol bool) func(*testOptions) {
	return withRoutes(func(s *Server) {
		s.o.TrustedProxies, _ = limiter.ParseProxies(trusted)
		s.o.ProxyProtocol = proxyProtocol
		s.app.Get("/whoami", func(c *fiber.Ctx) error { return c.SendString(peerName(s.clientIP(c))) })
	})
}

// talk opens a connection to the server from a loopback address, writes a text and returns
// all that comes back until the server closes it.
func (h *testServer) talk(from, text string) string {
	h.t.Helper()
	c := h.dialFrom(from)
	defer c.Close()
	if _, err := io.WriteString(c, text); err != nil {
		h.t.Fatal(err)
	}
	answer, _ := io.ReadAll(c) // a reset is an end
	return string(answer)
}

func (h *testServer) dialFrom(addr string) net.Conn {
	h.t.Helper()
	proctest.RequireLinux(h.t) // elsewhere only 127.0.0.1 is local
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(addr)}}
	c, err := d.Dial("tcp", strings.TrimPrefix(h.url, "http://"))
	if err != nil {
		h.t.Fatal(err)
	}
	_ = c.SetDeadline(time.Now().Add(20 * time.Second))
	return c
}

const (
	askWhoami = "GET /whoami HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"
	signature = "\r\n\r\n\x00\r\nQUIT\n"
	ipv4Block = "\xcb\x00\x71\x05\x0a\x00\x00\x01\x12\x34\x0b\xb8" // 203.0.113.5 to 10.0.0.1
)

func TestThePROXYProtocolNamesTheClient(t *testing.T) {
	t.Parallel()
	const proxy, stranger = "127.0.0.2", "127.0.0.1"
	h := newTestServer(t, whoami("127.0.0.2, 198.51.100.0/24", true))
	forwarded := strings.Replace(askWhoami, "\r\n\r\n", "\r\nX-Forwarded-For: 192.0.2.9\r\n\r\n", 1)
	for name, row := range map[string]struct {
		from, text string
		want       string // the client's address; "" if the connection closes without an answer
	}{
		"version 1":                            {proxy, "PROXY TCP4 203.0.113.5 10.0.0.1 4660 3000\r\n" + askWhoami, "203.0.113.5"},
		"version 1, IPv6":                      {proxy, "PROXY TCP6 2001:db8::5 2001:db8::1 4660 3000\r\n" + askWhoami, "2001:db8::5"},
		"version 1, IPv4 as nginx writes it":   {proxy, "PROXY TCP6 203.0.113.5 ::1 4660 3000\r\n" + askWhoami, "203.0.113.5"},
		"version 1, unknown client":            {proxy, "PROXY UNKNOWN\r\n" + askWhoami, proxy},
		"version 2":                            {proxy, signature + "\x21\x11\x00\x0c" + ipv4Block + askWhoami, "203.0.113.5"},
		"version 2 with additional fields":     {proxy, signature + "\x21\x11\x00\x13" + ipv4Block + "\x04\x00\x04abcd" + askWhoami, "203.0.113.5"},
		"version 2, the proxy's own check":     {proxy, signature + "\x20\x00\x00\x00" + askWhoami, proxy},
		"what a client claims does not count":  {proxy, "PROXY TCP4 203.0.113.5 10.0.0.1 1 2\r\n" + forwarded, "203.0.113.5"},
		"a trusted proxy before the proxy":     {proxy, "PROXY TCP4 198.51.100.1 10.0.0.1 1 2\r\n" + forwarded, "192.0.2.9"},
		"no header, not a proxy":               {stranger, askWhoami, stranger},
		"a header of a stranger":               {stranger, "PROXY TCP4 203.0.113.5 10.0.0.1 4660 3000\r\n" + askWhoami, ""},
		"a header of a stranger, version 2":    {stranger, signature + "\x21\x11\x00\x0c" + ipv4Block + askWhoami, ""},
		"the stranger's own check":             {stranger, signature + "\x20\x00\x00\x00" + askWhoami, ""},
		"no header of the proxy":               {proxy, askWhoami, ""},
		"no address":                           {proxy, "PROXY TCP4 203.0.113.555 10.0.0.1 4660 3000\r\n" + askWhoami, ""},
		"a line without end":                   {proxy, "PROXY TCP4 " + strings.Repeat("1", 200), ""},
		"a client of UDP":                      {proxy, signature + "\x21\x12\x00\x0c" + ipv4Block + askWhoami, ""},
		"a client on a Unix socket":            {proxy, signature + "\x21\x31\x00\xd8" + strings.Repeat("\x00", 216) + askWhoami, ""},
		"version 3":                            {proxy, signature + "\x31\x11\x00\x0c" + ipv4Block + askWhoami, ""},
		"a length that is shorter than needed": {proxy, signature + "\x21\x11\x00\x08" + ipv4Block + askWhoami, ""},
	} {
		t.Run(name, func(t *testing.T) {
			h := *h
			h.t = t
			answer := h.talk(row.from, row.text)
			if _, body, _ := strings.Cut(answer, "\r\n\r\n"); body != row.want || row.want == "" && answer != "" {
				t.Errorf("the client is %q, want %q; answer:\n%s", body, row.want, answer)
			}
		})
	}
}

func TestASlowHeaderDelaysNoOtherConnection(t *testing.T) {
	t.Parallel()
	h := newTestServer(t, whoami("127.0.0.2", true))
	const line = "PROXY TCP4 203.0.113.5 10.0.0.1 4660 3000\r\n"
	slow, silent := h.dialFrom("127.0.0.2"), h.dialFrom("127.0.0.2")
	defer slow.Close()
	defer silent.Close()
	for _, part := range []string{line[:3], line[3:20], line[20:] + askWhoami} {
		_, _ = io.WriteString(slow, part)
		if answer := h.talk("127.0.0.2", line+askWhoami); !strings.HasSuffix(answer, "203.0.113.5") {
			t.Errorf("another connection: %s", answer)
		}
	}
	if answer, _ := io.ReadAll(slow); !strings.HasSuffix(string(answer), "203.0.113.5") {
		t.Errorf("a header in three parts: %s", answer)
	}
}

// dialer opens connections to a testServer, each in its way.
type dialer func(ctx context.Context, network, addr string) (net.Conn, error)

// eachListener runs a test over each kind of listener, with event loops and without.
func eachListener(t *testing.T, test func(t *testing.T, h *testServer, dial dialer)) {
	proctest.RequireLinux(t) // macOS lacks 127.0.0.2, and its temporary paths are too long for a socket
	eachWay(t, func(t *testing.T, way func(*testOptions)) {
		t.Run("PROXY protocol", func(t *testing.T) {
			h := newTestServer(t, way, whoami("127.0.0.2", true))
			test(t, h, func(context.Context, string, string) (net.Conn, error) {
				c := h.dialFrom("127.0.0.2")
				return &prefixed{Conn: c, prefix: "PROXY TCP4 203.0.113.5 10.0.0.1 4660 3000\r\n"}, nil
			})
		})
		t.Run("Unix socket", func(t *testing.T) {
			h := newTestServer(t, way, whoami("unix", false))
			path := filepath.Join(t.TempDir(), "socket")
			l, err := net.Listen("unix", path)
			if err != nil {
				t.Fatal(err)
			}
			go func() { _ = h.Serve(l) }() // beside the listener of TCP
			test(t, h, func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", path) })
		})
	})
}

// prefixed sends a text in the same segment as the first bytes.
type prefixed struct {
	net.Conn
	prefix string
}

func (c *prefixed) Write(p []byte) (int, error) {
	n := len(c.prefix)
	p = append([]byte(c.prefix), p...)
	c.prefix = ""
	m, err := c.Conn.Write(p)
	return max(m-n, 0), err
}

func TestStreamsOverEachKindOfListener(t *testing.T) {
	eachListener(t, func(t *testing.T, h *testServer, dial dialer) {
		client := &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
		header := http.Header{"Cookie": {h.cookie("42")}, "Origin": {h.url}, "X-Forwarded-For": {"203.0.113.5"}}
		get := func(path string) *http.Response {
			t.Helper()
			r, err := http.NewRequestWithContext(t.Context(), "GET", h.url+path, nil)
			if err != nil {
				t.Fatal(err)
			}
			r.Header = header
			resp, err := client.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			return resp
		}
		who := get("/whoami")
		if b, err := io.ReadAll(who.Body); string(b) != "203.0.113.5" || err != nil {
			t.Errorf("the client's address is %q, %v", b, err)
		}
		_ = who.Body.Close()

		conn, _, err := websocket.Dial(t.Context(), h.url+"/ws", &websocket.DialOptions{HTTPClient: client, HTTPHeader: header})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.CloseNow()
		ws := &wsClient{t, conn}
		if f := ws.next(); f.Type != "hello" {
			t.Errorf("first frame: %+v", f)
		}
		events := get("/events")
		defer events.Body.Close()
		lines := bufio.NewScanner(events.Body)
		lines.Buffer(nil, 1<<20)
		awaitLine := func(part string) {
			t.Helper()
			for lines.Scan() {
				if strings.Contains(lines.Text(), part) {
					return
				}
			}
			t.Fatalf("the stream ended before %s: %v", part, lines.Err())
		}
		awaitLine(`"type":"hello"`)
		for i := range 3 { // more than a Unix socket's buffer holds
			text := fmt.Sprintf(`"%d%s"`, i, strings.Repeat("x", 60_000))
			h.publish("42", text)
			conn.SetReadLimit(-1)
			if f := ws.next(); string(f.Message) != text {
				t.Fatalf("the WebSocket got %.60s", f.Message)
			}
			awaitLine(text)
		}
	})
}
