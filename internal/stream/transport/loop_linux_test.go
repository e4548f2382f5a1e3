package transport

import (
	"bytes"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// connect returns a client's end of a connection, and the engine's. An address that begins with tls:
// is one of TCP, and the connection speaks TLS.
func connect(t *testing.T, e *Engine, address string) (net.Conn, Conn) {
	t.Helper()
	if address, ok := strings.CutPrefix(address, "tls:"); ok {
		return connectSecurely(t, e, address)
	}
	l := listen(t, address)
	a, client := accept(t, l, "")
	_ = l.Close()
	c, err := e.Adopt(a, 0)
	if err != nil {
		t.Fatal(err)
	}
	_ = a.Close()
	return client, c
}

// A panic in one client's receiver closes that client only and leaks no descriptor.
func TestLoopSurvivesPanics(t *testing.T) {
	var panics atomic.Int32
	for _, goroutines := range []bool{false, true} {
		panics.Store(0)
		e, err := NewEngine(Options{Goroutines: goroutines, Panicked: func(any) { panics.Add(1) }})
		if err != nil {
			t.Fatal(err)
		}
		for range 20 {
			client, conn := connect(t, e, "127.0.0.1:0")
			r := panicReceiver{make(chan struct{})}
			if err := conn.Start(r); err != nil {
				t.Fatal(err)
			}
			if _, err := client.Write([]byte("x")); err != nil {
				t.Fatal(err)
			}
			<-r.ended
			if _, err := client.Read(make([]byte, 1)); err != io.EOF {
				t.Fatalf("after the panic: %v", err)
			}
		}
		if n := panics.Load(); n != 20 {
			t.Errorf("%d panics were reported, want 20", n)
		}
		e.Stop()
	}
}

type panicReceiver struct{ ended chan struct{} }

func (panicReceiver) Receive([]byte) bool { panic("on purpose") }
func (r panicReceiver) End()              { close(r.ended) }

// eachEngine runs a test over TCP, Unix sockets and TLS, each with event loops and with a
// goroutine for each connection.
func eachEngine(t *testing.T, test func(t *testing.T, e *Engine, address string)) {
	engines := func(t *testing.T, address string) {
		for name, goroutines := range map[string]bool{"loops": false, "goroutines": true} {
			t.Run(name, func(t *testing.T) {
				e, err := NewEngine(Options{Goroutines: goroutines, Panicked: func(v any) { t.Errorf("panic: %v", v) }})
				if err != nil {
					t.Fatal(err)
				}
				test(t, e, address)
				e.Stop()
			})
		}
	}
	eachNetwork(t, engines)
	t.Run("tls", func(t *testing.T) { engines(t, "tls:127.0.0.1:0") })
}

// A client that reads late gets everything, although no buffer holds it, and its end is
// noticed.
func TestALateReaderGetsEverything(t *testing.T) {
	eachEngine(t, func(t *testing.T, e *Engine, address string) {
		client, conn := connect(t, e, address)
		r := &countingReceiver{receive: func([]byte) bool { return true }, ended: make(chan struct{})}
		if err := conn.Start(r); err != nil {
			t.Fatal(err)
		}
		text := bytes.Repeat([]byte("0123456789"), 1<<20)
		n, err := conn.Write(text)
		if err != nil || n == len(text) {
			t.Fatalf("wrote %d of %d bytes at once, %v", n, len(text), err)
		}
		rest := text[n:]
		conn.Drain(func(write func([]byte) (int, error)) bool {
			n, err := write(rest)
			rest = rest[n:]
			if done := len(rest) == 0 || err != nil; !done {
				return false
			}
			conn.CloseWrite()
			return true
		})
		if got, err := io.ReadAll(client); !bytes.Equal(got, text) || err != nil {
			t.Errorf("the client has %d of %d bytes, %v", len(got), len(text), err)
		}
		_ = client.Close()
		<-r.ended
	})
}

// A connection that the server closes ends for its receiver too.
func TestCloseEndsTheReceiver(t *testing.T) {
	eachEngine(t, func(t *testing.T, e *Engine, address string) {
		client, conn := connect(t, e, address)
		r := &countingReceiver{receive: func([]byte) bool { return true }, ended: make(chan struct{})}
		if err := conn.Start(r); err != nil {
			t.Fatal(err)
		}
		conn.Close()
		<-r.ended
		if b, err := io.ReadAll(client); len(b) > 0 || err != nil {
			t.Errorf("the client read %q, %v", b, err)
		}
	})
}

// writeAll returns when the kernel has all of text.
func writeAll(t *testing.T, conn Conn, text string) {
	t.Helper()
	rest := []byte(text)
	done := make(chan error, 1)
	step := func(write func([]byte) (int, error)) bool {
		n, err := write(rest)
		if rest = rest[n:]; len(rest) > 0 && err == nil {
			return false
		}
		done <- err
		return true
	}
	if !step(conn.Write) {
		conn.Drain(step)
	}
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}

// A poll's response is written in this way when its time is over.
func TestWhatIsWrittenJustBeforeCloseArrives(t *testing.T) {
	eachEngine(t, func(t *testing.T, e *Engine, address string) {
		client, conn := connect(t, e, address)
		r := &countingReceiver{receive: func([]byte) bool { return true }, ended: make(chan struct{})}
		if err := conn.Start(r); err != nil {
			t.Fatal(err)
		}
		q := &queue{conn: conn}
		q.send([]byte("last"))
		conn.Close()
		if b, err := io.ReadAll(client); string(b) != "last" || err != nil {
			t.Errorf("the client read %q, %v", b, err)
		}
		<-r.ended
	})
}

// After CloseWrite the peer reads the end, and what it still sends arrives.
func TestCloseWriteLeavesTheConnectionReadable(t *testing.T) {
	eachEngine(t, func(t *testing.T, e *Engine, address string) {
		client, conn := connect(t, e, address)
		got := make(chan string, 1)
		r := &countingReceiver{receive: func(p []byte) bool { got <- string(p); return true }, ended: make(chan struct{})}
		if err := conn.Start(r); err != nil {
			t.Fatal(err)
		}
		writeAll(t, conn, "bye")
		conn.CloseWrite()
		if b, err := io.ReadAll(client); string(b) != "bye" || err != nil {
			t.Errorf("the peer read %q, %v", b, err)
		}
		if _, err := client.Write([]byte("late")); err != nil {
			t.Fatal(err)
		}
		if p := <-got; p != "late" {
			t.Errorf("received %q", p)
		}
		_ = client.Close()
		<-r.ended
	})
}

// The limit that Adopt sets is not that of the connection's next user.
func TestAReleasedConnectionMayLeaveBytesUnacknowledged(t *testing.T) {
	e, err := NewEngine(Options{Loops: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Stop()
	a, _ := accept(t, listen(t, "127.0.0.1:0"), "")
	c, err := e.Adopt(a, time.Second)
	if err != nil {
		t.Fatal(err)
	}
	_ = a.Close()
	back := c.(Returnable).Release().(*accepted)
	defer func() { _ = back.Close() }()
	if v, err := unix.GetsockoptInt(back.fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT); v != 0 || err != nil {
		t.Errorf("TCP_USER_TIMEOUT is %d ms, %v", v, err)
	}
}

// A client that sends without pause does not keep its event loop from other clients.
func TestLoopServesOthersBesideAClientThatNeverStops(t *testing.T) {
	l, err := newLoop(Options{Served: func() {}, Panicked: func(v any) { t.Errorf("panic: %v", v) }})
	if err != nil {
		t.Fatal(err)
	}
	e := &Engine{loops: &loops{list: []*loop{l}}}
	e.loops.wg.Go(l.run)
	t.Cleanup(e.Stop)

	heard := make(chan struct{})
	quiet, quietConn := socketPair(t, l)
	other := &countingReceiver{receive: func([]byte) bool { close(heard); return false }, ended: make(chan struct{})}
	if err := quietConn.Start(other); err != nil {
		t.Fatal(err)
	}
	noisy, noisyConn := socketPair(t, l)
	refill := make([]byte, loopBuffer)
	reads := 0
	flood := &countingReceiver{ended: make(chan struct{}), receive: func(p []byte) bool {
		select {
		case <-heard:
			return false
		default:
		}
		if reads++; reads == 2 {
			_, _ = rawWrite(quiet, []byte("x"))
		}
		if reads > 1000 {
			t.Error("a thousand reads of one connection, and none of the other")
			return false
		}
		for sent := 0; sent < len(p); { // the client always has more
			n, err := rawWrite(noisy, refill[:len(p)-sent])
			if err != nil {
				t.Error(err)
				return false
			}
			sent += n
		}
		return true
	}}
	for range 3 { // more than one buffer waits from the beginning
		if _, err := rawWrite(noisy, refill); err != nil {
			t.Fatal(err)
		}
	}
	if err := noisyConn.Start(flood); err != nil {
		t.Fatal(err)
	}
	<-flood.ended
	_ = unix.Shutdown(quiet, unix.SHUT_RDWR)
	<-other.ended
}

// More connections may be ready at once than a loop serves in one pass, and nothing may arrive after them.
func TestLoopServesAllThatAreReady(t *testing.T) {
	l, err := newLoop(Options{Served: func() {}, Panicked: func(v any) { t.Errorf("panic: %v", v) }})
	if err != nil {
		t.Fatal(err)
	}
	e := &Engine{loops: &loops{list: []*loop{l}}}
	const conns = maxEvents + 10
	var clients [conns]int
	rounds, left, done := 300, 0, make(chan struct{})
	next := func() {
		left = conns
		for _, fd := range clients {
			_, _ = rawWrite(fd, []byte("x"))
		}
	}
	receive := func([]byte) bool {
		if left--; left > 0 {
			return true
		}
		if rounds--; rounds > 0 {
			next()
		} else {
			close(done)
		}
		return true
	}
	var receivers [conns]*countingReceiver
	for i := range clients {
		fd, c := socketPair(t, l)
		clients[i], receivers[i] = fd, &countingReceiver{receive: receive, ended: make(chan struct{})}
		if err := c.Start(receivers[i]); err != nil {
			t.Fatal(err)
		}
	}
	next()
	e.loops.wg.Go(l.run)
	t.Cleanup(e.Stop)
	select {
	case <-done:
	case <-time.After(time.Minute):
		t.Error("some events are not served")
	}
	for i, r := range receivers {
		_ = unix.Shutdown(clients[i], unix.SHUT_RDWR)
		<-r.ended
	}
}

// socketPair returns a descriptor whose peer is a connection of the loop.
func socketPair(t *testing.T, l *loop) (fd int, c *loopConn) {
	t.Helper()
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, fd := range fds {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF, 1<<20)
	}
	t.Cleanup(func() { _ = unix.Close(fds[0]) })
	return fds[0], &loopConn{loop: l, fd: fds[1]}
}

type countingReceiver struct {
	receive func(p []byte) bool
	ended   chan struct{}
}

func (r *countingReceiver) Receive(p []byte) bool { return r.receive(p) }
func (r *countingReceiver) End()                  { close(r.ended) }
