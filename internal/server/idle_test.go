package server

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"runtime"
	"strings"
	"testing"
)

// A head may have 32 KiB, but a connection between two requests has no buffer for it.
func TestAnIdleConnectionHoldsNoBuffers(t *testing.T) {
	h := newTestServer(t)
	const connections = 200
	use := func(c net.Conn) {
		t.Helper()
		if _, err := io.WriteString(c, "GET /health/live HTTP/1.1\r\nHost: x\r\nX: "+strings.Repeat("x", 20<<10)+"\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		resp, err := http.ReadResponse(bufio.NewReaderSize(c, 512), nil)
		if err != nil || resp.StatusCode != 200 {
			t.Fatalf("%v, %v", resp, err)
		}
		_, _ = io.Copy(io.Discard, resp.Body)
		_ = resp.Body.Close()
	}
	heap := func() uint64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // a pool is empty after the second one
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	before := heap()
	open := make([]net.Conn, connections)
	for i := range open {
		c, err := net.Dial("tcp", strings.TrimPrefix(h.url, "http://"))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		use(c)
		open[i] = c
	}
	if each := (int64(heap()) - int64(before)) / connections; each > 8<<10 {
		t.Errorf("%d bytes of heap for each idle connection, want at most 8 KiB", each)
	}
	for _, c := range open[:10] {
		use(c)
	}
}
