package server

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/testing/await"
	"herald/limiter"
)

// Each handshake of a batch is answered as it would be alone.
func TestHandshakesOfABatch(t *testing.T) {
	h := newTestServer(t, withLimits(limiter.Limit{}, limiter.Limit{N: 2, Per: time.Minute}, limiter.Limit{}))
	h.publish("43", `"plain"`)
	read := true
	if _, err := h.Broker.Boxes().Apply(t.Context(), inbox.Change{UserID: "44", Device: "token", Kind: inbox.MarkEach, Marks: notify.MarkRequest{IDs: []notify.ID{h.publish("44", `"marked"`)}, Read: &read}}); err != nil {
		t.Fatal(err)
	}
	h.publish("44", `"unread"`)
	clients := []struct{ head, want string }{
		{"Cookie: " + h.cookie("42"), `101 "unread":0`},
		{"Cookie: " + h.cookie("42"), `101 "unread":0`},
		{"Cookie: " + h.cookie("42"), `429 "error":"rate_limited"`},
		{"Cookie: " + h.cookie("43"), `101 "unread":1`},
		{"Cookie: " + h.cookie("44"), `101 "unread":1`}, // startLate reads the state
		{"Cookie: " + h.cookie("45") + "\r\nOrigin: https://elsewhere.example", `403 "error":"origin_not_allowed"`},
		{"Cookie: " + unknownSession, `401 "error":"unauthorized"`},
		{"Cookie: " + h.cookie("46") + "\r\nLast-Event-ID: x", `400 "error":"bad_request"`},
		{"Authorization: Bearer x", `401 "error":"unauthorized"`},
	}
	h.connects.hold()
	var conns []net.Conn
	for _, c := range clients {
		conn, err := net.Dial("tcp", strings.TrimPrefix(h.url, "http://"))
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = conn.Close() }()
		_, _ = io.WriteString(conn, "GET /ws HTTP/1.1\r\nHost: x\r\n"+usualHead+c.head+"\r\n\r\n")
		conns = append(conns, conn)
		await.True(t, "the handshake waits", func() bool { return h.connects.count() == len(conns) })
	}
	go newHandshakes(nil, h.Server).serveBatches()
	for i, c := range clients {
		if got := answerOf(t, conns[i]); !strings.HasPrefix(got, c.want[:3]) || !strings.Contains(got, c.want[4:]) {
			t.Errorf("client %d: %s\nwant %s", i, got, c.want)
		}
	}
	if n := h.lookups.Load(); n != 5 { // of those that were refused; the unknown one twice, because it may be late
		t.Errorf("%d sessions were looked up outside the batch", n)
	}
}

// hold makes handshakes wait for a batch.
func (c *connects) hold() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.busy, c.began = true, time.Now().Add(time.Hour)
}

func (c *connects) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.waiting)
}

// answerOf returns the status of an answer, and what is behind its head: the first frame, or the body.
func answerOf(t *testing.T, c net.Conn) string {
	t.Helper()
	r := bufio.NewReader(c)
	resp, err := http.ReadResponse(r, nil)
	if err != nil {
		return err.Error()
	}
	if resp.StatusCode != http.StatusSwitchingProtocols {
		body, _ := io.ReadAll(resp.Body)
		return resp.Status + string(body)
	}
	_, err = r.Peek(4)
	frame, _ := r.Peek(r.Buffered())
	if err != nil {
		return err.Error()
	}
	return resp.Status + string(frame)
}
