package server

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/stream/transport"
	"herald/internal/testing/await"
	"herald/internal/testing/proctest"
	"herald/limiter"
)

// backend is a client that publishes on one connection.
type backend struct {
	t    *testing.T
	h    *testServer
	conn *net.TCPConn
	in   *bufio.Reader
}

func newBackend(t *testing.T, h *testServer) *backend {
	t.Helper()
	c, err := net.Dial("tcp", strings.TrimPrefix(h.url, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	_ = c.SetDeadline(time.Now().Add(time.Minute))
	return &backend{t, h, c.(*net.TCPConn), bufio.NewReader(c)}
}

// busyBackend has published until the event loop took its connection.
func busyBackend(t *testing.T, h *testServer) *backend {
	t.Helper()
	proctest.RequireLinux(t)
	b := newBackend(t, h)
	for range 2 {
		b.published(plainRequest("u"))
	}
	await.True(t, "the event loop has the connection", func() bool { return h.inBulk() == 1 })
	b.published(plainRequest("u"))
	if h.bulkReturned() > 0 {
		t.Fatal("a plain request took the connection out of the event loop")
	}
	return b
}

func (h *testServer) inBulk() int {
	h.bulk.mu.Lock()
	defer h.bulk.mu.Unlock()
	return len(h.bulk.conns)
}

func request(head, body string) string {
	return fmt.Sprintf("POST /notify HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\n%sContent-Length: %d\r\n\r\n%s",
		secret, head, len(body), body)
}

func plainRequest(user string) string { return request("", `{"userId":"`+user+`","message":1}`) }

func (b *backend) send(text string) {
	b.t.Helper()
	_ = b.conn.SetDeadline(time.Now().Add(time.Minute)) // for each request, however many a test sends
	if _, err := io.WriteString(b.conn, text); err != nil {
		b.t.Fatal(err)
	}
}

func (b *backend) answer() (*http.Response, string) {
	b.t.Helper()
	resp, err := http.ReadResponse(b.in, nil)
	if err != nil {
		b.t.Fatal(err)
	}
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	return resp, string(body)
}

func (b *backend) published(text string) {
	b.t.Helper()
	b.send(text)
	if resp, body := b.answer(); resp.StatusCode != 200 || !strings.HasPrefix(body, `{"ok":true,"id":`) {
		b.t.Fatalf("%d %s", resp.StatusCode, body)
	}
}

// A backend must not notice that its connection changes hands.
func TestABusyBackendGetsTheSameAnswers(t *testing.T) {
	h := newTestServer(t)
	for name, text := range map[string]string{
		"plain":           plainRequest("u"),
		"ephemeral":       request("", `{"userId":"u","message":1,"ephemeral":true}`),
		"traced":          request("Traceparent: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01\r\n", `{"userId":"u","message":1}`),
		"several users":   request("", `{"userIds":["u","v"],"message":1}`),
		"idempotency key": request("Idempotency-Key: KEY\r\n", `{"userId":"u","message":1}`),
		"no JSON":         request("", `{`),
		"no user":         request("", `{"message":1}`),
		"another type":    strings.Replace(plainRequest("u"), "application/json", "text/plain", 1),
		"another key":     strings.Replace(plainRequest("u"), secret, "fedcba9876543210", 1),
		"another path":    strings.Replace(plainRequest("u"), "/notify", "/notify/", 1),
		"another method":  strings.Replace(plainRequest("u"), "POST", "PUT", 1),
		"closing":         request("Connection: close\r\n", `{"userId":"u","message":1}`),
		"long head":       request("X: "+strings.Repeat("x", plainHead)+"\r\n", `{"userId":"u","message":1}`),
		"long message":    request("", `{"userId":"u","message":"`+strings.Repeat("x", 100<<10)+`"}`),
		"wrong host":      strings.Replace(plainRequest("u"), "Host: x", "Host: a[b", 1),
		"two lengths":     request("Content-Length: 3\r\n", `{"userId":"u","message":1}`),
		"chunked":         request("Transfer-Encoding: chunked\r\n", `{"userId":"u","message":1}`),
	} {
		t.Run(name, func(t *testing.T) {
			first, busy := newBackend(t, h), busyBackend(t, h)
			first.send(strings.Replace(text, "KEY", "first", 1))
			want, wantBody := first.answer()
			busy.send(strings.Replace(text, "KEY", "second", 1))
			got, body := busy.answer()
			if got.StatusCode != want.StatusCode || got.Close != want.Close || shape(body) != shape(wantBody) {
				t.Errorf("%d %v %s, want %d %v %s", got.StatusCode, got.Close, body, want.StatusCode, want.Close, wantBody)
			}
			if a, b := slices.Sorted(maps.Keys(got.Header)), slices.Sorted(maps.Keys(want.Header)); !slices.Equal(a, b) {
				t.Errorf("headers %v, want %v", a, b)
			}
			if !got.Close {
				busy.published(plainRequest("u"))
			}
			_ = busy.conn.Close()
			await.True(t, "the connection has ended", func() bool { return h.inBulk() == 0 })
		})
	}
}

func TestAUniqueKeyStaysInTheEventLoop(t *testing.T) {
	h := newTestServer(t)
	busy := busyBackend(t, h)
	for _, value := range []string{"true", "perhaps"} {
		busy.published(request("Idempotency-Key: "+value+"\r\nIdempotency-Unique: "+value+"\r\n", `{"userId":"u","message":1}`))
	}
	busy.send(request("Idempotency-Key: true\r\nIdempotency-Unique: true\r\n", `{"userId":"v","message":1}`))
	if resp, body := busy.answer(); resp.StatusCode != 422 {
		t.Errorf("a single server answers a reuse for another user with %d %s", resp.StatusCode, body)
	}
	if h.bulkReturned() > 0 {
		t.Error("the connection has left the event loop")
	}
}

func TestABusyBackendIsLimitedAndToldOfAnOutage(t *testing.T) {
	h := newTestServer(t, func(p *testOptions) { p.publishes = limiter.Limit{N: 4, Per: time.Hour} })
	busy := busyBackend(t, h)
	busy.published(plainRequest("u"))
	same := func(status int) {
		t.Helper()
		busy.send(plainRequest("u"))
		got, body := busy.answer()
		want, wantBody := h.request("POST", "/notify", `{"userId":"u","message":1}`)
		if got.StatusCode != status || want.StatusCode != status || shape(body) != shape(wantBody) {
			t.Errorf("%d %s, want %d; another connection gets %d %s", got.StatusCode, body, status, want.StatusCode, wantBody)
		}
		if a, b := slices.Sorted(maps.Keys(got.Header)), slices.Sorted(maps.Keys(want.Header)); !slices.Equal(a, b) {
			t.Errorf("headers %v, want %v", a, b)
		}
	}
	same(429)
	h.redis.SetError("LOADING")
	same(503)
	h.redis.SetError("")
	same(429)
	if h.bulkReturned() > 0 {
		t.Error("an error took the connection out of the event loop")
	}
}

// shape is text without its digits.
func shape(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' {
			return -1
		}
		return r
	}, text)
}

func TestABusyBackendMayPipeline(t *testing.T) {
	h := newTestServer(t)
	b := busyBackend(t, h)
	b.send(plainRequest("a") + plainRequest("b") + request("", "{") + plainRequest("c"))
	for _, want := range []int{200, 200, 400, 200} {
		if resp, body := b.answer(); resp.StatusCode != want {
			t.Fatalf("%d %s, want %d", resp.StatusCode, body, want)
		}
	}
}

// Some clients write the head and the body one after the other.
func TestABusyBackendMaySendInPieces(t *testing.T) {
	h := newTestServer(t)
	for cut := 1; cut < len(plainRequest("u")); cut += 37 {
		b := busyBackend(t, h)
		b.send(plainRequest("u")[:cut])
		await.True(t, "the piece was read", func() bool { return h.bulkReturned() == 1 })
		b.published(plainRequest("u")[cut:])
		_ = b.conn.Close()
		await.True(t, "the connection has ended", func() bool { return h.inBulk() == 0 })
	}
}

func (h *testServer) bulkReturned() (n int) {
	h.bulk.mu.Lock()
	defer h.bulk.mu.Unlock()
	for c := range h.bulk.conns {
		c.mu.Lock()
		if c.back != nil {
			n++
		}
		c.mu.Unlock()
	}
	return n
}

func TestABusyBackendMayCloseItsHalfBeforeTheAnswer(t *testing.T) {
	h := newTestServer(t)
	for range 20 {
		b := busyBackend(t, h)
		b.send(plainRequest("u"))
		_ = b.conn.CloseWrite()
		if resp, body := b.answer(); resp.StatusCode != 200 {
			t.Fatalf("%d %s", resp.StatusCode, body)
		}
		if _, err := b.in.ReadByte(); err != io.EOF {
			t.Errorf("%v, want EOF", err)
		}
		await.True(t, "the connection has ended", func() bool { return h.inBulk() == 0 })
	}
}

// A node that leaves tells a busy backend to connect to another one.
func TestABusyBackendIsToldToLeave(t *testing.T) {
	h := newTestServer(t)
	b := busyBackend(t, h)
	h.BeginDrain()
	b.send(plainRequest("u"))
	if resp, body := b.answer(); resp.StatusCode != 200 || !resp.Close {
		t.Fatalf("%d %s, closes: %t", resp.StatusCode, body, resp.Close)
	}
}

// A connection may become idle after Shutdown has closed the idle ones.
func TestShutdownDoesNotWaitForAConnectionThatBecomesIdle(t *testing.T) {
	h := newTestServer(t)
	b := busyBackend(t, h)
	if err := h.bulk.wait(t.Context()); err != nil {
		t.Error(err)
	}
	if _, err := b.in.ReadByte(); err != io.EOF {
		t.Errorf("%v, want EOF", err)
	}
}

// The kernel may refuse to watch another connection.
func TestFasthttpServesABackendWithoutAnEventLoop(t *testing.T) {
	h := newTestServer(t)
	h.bulk.engine.Stop()
	b := newBackend(t, h)
	for range 5 {
		b.published(plainRequest("u"))
	}
}

// closedConn is a connection of an event loop after Close: what has arrived can still be read.
type closedConn struct {
	transport.Returnable
	back net.Conn
}

func (c closedConn) Write(p []byte) (int, error) { return len(p), nil }
func (c closedConn) Close()                      {}
func (c closedConn) Release() net.Conn           { return c.back }

// A client that pipelines sends what it gets no answer to again, on another connection.
func TestNothingIsServedBehindTheLastAnswer(t *testing.T) {
	h := newTestServer(t)
	back, peer := net.Pipe()
	c := &bulkConn{bulk: h.bulk, conn: closedConn{back: back}, busy: true}
	h.bulk.add(c)
	c.answer(nil, true)
	c.Receive([]byte(plainRequest("late")))
	h.Publisher.Flush()
	_ = peer.SetReadDeadline(time.Now().Add(time.Minute))
	if answer, err := io.ReadAll(peer); err != nil || len(answer) > 0 {
		t.Errorf("%q, %v", answer, err)
	}
	if h.redis.Exists("user:{late}:log") {
		t.Error("the request was served")
	}
}

func TestAnUnusedConnectionOfABackendIsClosed(t *testing.T) {
	h := newTestServer(t)
	b := busyBackend(t, h)
	for range sweeps - 1 {
		h.bulk.sweep()
	}
	b.published(plainRequest("u"))
	for range sweeps {
		h.bulk.sweep()
	}
	if _, err := b.in.ReadByte(); err != io.EOF {
		t.Errorf("%v, want EOF", err)
	}
}

func TestBusyBackendsAreAnsweredEachForItsOwn(t *testing.T) {
	h := newTestServer(t)
	done := make(chan struct{})
	for n := range 8 {
		go func() {
			defer func() { done <- struct{}{} }()
			b := newBackend(t, h)
			for k := range 15 {
				user := fmt.Sprintf("u%d-%d", n, k)
				b.published(plainRequest(user))
				if got := h.redis.Exists("user:{" + user + "}:log"); !got {
					t.Errorf("%s has no log", user)
				}
			}
		}()
	}
	for range 8 {
		<-done
	}
}
