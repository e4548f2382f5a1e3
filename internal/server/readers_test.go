package server

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"herald/internal/testing/await"
)

func TestSlowReadersOfAnInboxAreLimited(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	h.publish("ann", `"`+strings.Repeat("x", 65_000)+`"`)
	ann, bob := h.cookie("ann"), h.cookie("bob")
	check := func(want int, path, cookie string) {
		t.Helper()
		var header []string
		if cookie != "" {
			header = []string{"Authorization", "", "Cookie", cookie}
		}
		if resp, _ := h.request("GET", path, "", header...); resp.StatusCode != want {
			t.Errorf("GET %s: %d, want %d", path, resp.StatusCode, want)
		}
	}
	for range 2 * maxReaders {
		check(200, "/inbox", ann)
	}
	var slow []net.Conn
	for range maxReaders {
		near, far := net.Pipe() // unlike a socket, it buffers nothing
		slow = append(slow, near)
		go func() { _ = h.app.Server().ServeConn(far) }()
		fmt.Fprintf(near, "GET /inbox HTTP/1.1\r\nHost: localhost\r\nCookie: %s\r\n\r\n", ann)
		if _, err := near.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
	}
	check(429, "/inbox", ann)
	check(200, "/inbox", bob)
	check(200, "/users/ann/inbox", "")
	for _, conn := range slow {
		_ = conn.Close()
	}
	await.True(t, "all turns have ended", func() bool {
		h.readers.mu.Lock()
		defer h.readers.mu.Unlock()
		return len(h.readers.lines) == 0
	})
	check(200, "/inbox", ann)
}
