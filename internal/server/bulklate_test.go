package server

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"go.uber.org/goleak"

	"herald/internal/stream/transport"
	"herald/internal/testing/await"
	"herald/internal/testing/proctest"
)

// fasthttp no longer counts a connection that it has handed over, so Shutdown may end before the adoption.
func TestAConnectionAdoptedAfterShutdownIsClosed(t *testing.T) {
	proctest.RequireLinux(t)
	h := newTestServer(t)
	if h.bulk.engine == nil {
		t.Skip("there are no event loops")
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if l, err = transport.Listen(l); err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	raw, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	if err := h.Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	h.bulk.adopt(raw, client.LocalAddr(), nil)
	_ = client.SetReadDeadline(time.Now().Add(time.Minute))
	if _, err := client.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("reading gave %v, want the end", err)
	}
}

func TestShutdownThatTimesOutStopsTheEventLoop(t *testing.T) {
	earlier := goleak.IgnoreCurrent()

	expired, cancel := context.WithCancel(t.Context())
	cancel()

	for range 20 { // select picks the timeout at random
		engine, err := transport.NewEngine(transport.Options{Loops: 1})
		if err != nil {
			t.Fatal(err)
		}

		b := &bulk{engine: engine}
		_ = b.wait(expired)
	}

	await.True(t, "the end of the event loops", func() bool { return goleak.Find(earlier) == nil })
}
