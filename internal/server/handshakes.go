package server

import (
	"bytes"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"herald/auth"
	"herald/internal/stream"
	"herald/internal/stream/transport"
	"herald/limiter"
)

// This file serves plain WebSocket handshakes without fasthttp's server, which needs two goroutines,
// several deadlines and a 32 KiB buffer for each. The handler is the same.
//
// A handshake is plain if its whole request has arrived when the connection is accepted. All other
// connections go to fasthttp, together with what was read of them. So fasthttp's limits on slow and
// large requests hold for everything that has to wait.

// handshakes is a listener that serves plain handshakes itself.
type handshakes struct {
	net.Listener
	server *Server

	next chan func()  // received by goroutines that are idle; never closed
	idle atomic.Int32 // how many of them there are, or one more
}

// keepWorker is how long an idle goroutine waits for another handshake. A new one would spend a tenth
// of its handshake on growing its stack.
const keepWorker = 10 * time.Second

// maxIdle is how many goroutines wait for handshakes at most.
const maxIdle = 256

func newHandshakes(l net.Listener, s *Server) *handshakes {
	return &handshakes{Listener: l, server: s, next: make(chan func())}
}

// Accept returns a connection for fasthttp.
func (l *handshakes) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		h := handshakePool.Get().(*plainHandshake)
		p := h.buffer[:transport.ReadNow(c, h.buffer[:])]
		if asksForWebSocket(p) {
			h.Conn, h.server, h.head = c, l.server, p
			l.serve(h)
			continue
		}
		c = unread(c, p)
		handshakePool.Put(h)
		return c, nil
	}
}

func (l *handshakes) serve(h *plainHandshake) {
	added, wake := l.server.connects.add(h)
	switch {
	case !added:
		l.run(h.serve)
	case wake:
		l.run(l.serveBatches)
	}
}

// serveBatches serves batches while handshakes wait.
func (l *handshakes) serveBatches() {
	for {
		list := l.server.connects.take()
		if len(list) == 0 {
			return
		}
		for _, h := range l.server.admitAll(list) {
			l.run(h.serve)
		}
	}
}

// run runs f in a goroutine.
func (l *handshakes) run(f func()) {
	select {
	case l.next <- f:
	default:
		l.server.Streams.Go(func() { l.work(f) }) // until 10 s idle, or shutdown; Streams.Close waits for it
	}
}

// work runs f, and further functions until there is none for keepWorker.
func (l *handshakes) work(f func()) {
	idle := time.NewTimer(keepWorker)
	defer idle.Stop()
	for f != nil {
		f()
		idle.Reset(keepWorker)
		f = l.await(idle.C)
	}
}

// await returns the next function; nil if there is none in time, or others wait already.
func (l *handshakes) await(late <-chan time.Time) func() {
	defer l.idle.Add(-1)
	if l.idle.Add(1) > maxIdle {
		return nil
	}
	select {
	case f := <-l.next:
		return f
	case <-late:
	case <-l.server.ctx.Done():
	}
	return nil
}

// unread returns a connection from which fasthttp reads p first.
func unread(c net.Conn, p []byte) net.Conn {
	if len(p) == 0 {
		return c
	}
	return &returned{Conn: c, from: c.RemoteAddr(), read: bytes.Clone(p), unserved: true}
}

// asksForWebSocket reports whether p is the whole head of a request for /ws. fasthttp's parser
// checks the rest.
func asksForWebSocket(p []byte) bool {
	const start = "GET /ws"
	return len(p) > len(start) && string(p[:len(start)]) == start && (p[len(start)] == ' ' || p[len(start)] == '?') &&
		bytes.HasSuffix(p, []byte("\r\n\r\n"))
}

// plainHandshake is a handshake on its way, and the connection that its handler sees. Its memory is
// used again.
type plainHandshake struct {
	net.Conn
	server *Server
	head   []byte       // of the request, in buffer
	take   takeOverFunc // set by the handler if the client is admitted

	// Of a batch.
	session string // the secret id in the cookie; "" if a ticket proves the user
	ticket  string
	who     auth.Principal
	client  stream.Client     // as far as it is known
	decided *limiter.Decision // whether the user may connect; nil: not decided yet

	http   fasthttp.RequestCtx
	in     *wholeRequests
	buffer [plainHead]byte
}

// takeOverFunc serves a connection that HTTP has ended on. early is what the client has sent right
// behind the request.
type takeOverFunc func(raw net.Conn, early []byte)

var handshakePool = sync.Pool{New: func() any { return &plainHandshake{in: newWholeRequests()} }}

func (h *plainHandshake) serve() {
	s, raw := h.server, h.Conn
	defer func() {
		if v := recover(); v != nil {
			s.panicked("handshake", v)
			_ = raw.Close()
		}
	}()
	take, next := h.answer()
	h.release()
	switch {
	case take != nil:
		defer func() { _ = raw.Close() }() // the stream's descriptor stays open
		take(raw, nil)
	case next != nil:
		_ = s.app.Server().ServeConn(next)
	}
}

// answer calls the handler. It returns take if the client is admitted, otherwise the connection if
// fasthttp must serve what comes next.
func (h *plainHandshake) answer() (take takeOverFunc, next net.Conn) {
	if !h.parse() {
		return nil, unread(h.Conn, h.head)
	}
	h.server.app.Server().Handler(&h.http)
	if h.take != nil {
		return h.take, nil
	}
	_ = h.SetWriteDeadline(time.Now().Add(writeTimeout))
	if _, err := h.http.Response.WriteTo(h.Conn); err != nil || h.http.Response.ConnectionClose() {
		_ = h.Close()
		return nil, nil
	}
	return nil, h.Conn
}

// parse returns false if fasthttp must serve the request.
func (h *plainHandshake) parse() bool {
	h.http.Init2(h, fasthttpLog{h.server.o.Log}, true)
	h.http.Response.Header.SetNoDefaultContentType(true)
	return h.in.parse(&h.http.Request, h.head) && h.http.Request.Header.ConnectionUpgrade()
}

func (h *plainHandshake) release() {
	h.http.ResetUserValues()
	h.http.Request.Reset()
	h.http.Response.Reset()
	h.Conn, h.server, h.head, h.take = nil, nil, nil, nil
	h.session, h.ticket, h.who, h.client, h.decided = "", "", auth.Principal{}, stream.Client{}, nil
	handshakePool.Put(h)
}
