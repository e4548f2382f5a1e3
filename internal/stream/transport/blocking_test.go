package transport

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// With TLS, a reader that must send an alert waits for the writer's lock.
func TestCloseEndsAReaderThatWaitsForABlockedWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, peer := net.Pipe()
		defer peer.Close()
		c := NewBlocking(conn, func(v any) { t.Error(v) })
		written, ended := make(chan struct{}), make(chan struct{})
		c.Pull(func(io.Reader) { <-written }, func() { close(ended) })
		if _, err := c.Write([]byte("never read")); err != nil {
			t.Fatal(err)
		}
		c.Drain(func(func([]byte) (int, error)) bool { close(written); return true })
		c.Close()
		select {
		case <-ended:
		case <-time.After(2 * linger):
			t.Error("the connection is still open")
		}
	})
}
