package server

import (
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/stream/transport"
)

// This file serves busy backends in bulk. With fasthttp each request costs switches between
// goroutines, several deadlines, and often a separate call to Redis. Here one event loop reads the
// requests of all connections that are ready, and they are published together.
//
// The loop understands only plain requests: POST /notify for one user, or POST /live, with an API key and in one piece.
// At anything else the connection returns to fasthttp, and stays there. fasthttp gets what was read of
// the request too. So requests that are refused, or need more than one step, have one implementation.
//
// The loop is off over TLS, without event loops, with request logging and with HERALD_RECIPIENTS_URL.

// bulk holds the connections of busy backends.
type bulk struct {
	server *Server
	engine *transport.Engine // nil: fasthttp serves all requests

	answers bulkAnswers

	mu     sync.Mutex
	conns  map[*bulkConn]struct{} // guarded by mu; also those that fasthttp serves again
	timer  *time.Timer            // guarded by mu: of the next sweep; nil: none is needed
	closed chan struct{}          // guarded by mu: created by wait, closed when there are no conns

	swept atomic.Int64 // how often sweep has run
}

func newBulk(s *Server) (*bulk, error) {
	b := &bulk{server: s, conns: make(map[*bulkConn]struct{})}
	if s.o.Goroutines || s.o.LogRequests {
		return b, nil
	}
	b.answers.burst = transport.NewBurst()
	var err error
	b.engine, err = transport.NewEngine(transport.Options{Loops: 1, Served: b.served, Panicked: func(v any) { s.panicked("bulk", v) }})
	return b, err
}

// offer moves the connection of a plain request that was published, or refused for overload, to the event
// loop, if it is not the connection's first request.
func (b *bulk) offer(c *fiber.Ctx) {
	fc := c.Context()
	if again, ok := fc.Conn().(*returned); ok && !again.unserved || b.engine == nil || !b.engine.Returnable(fc.Conn()) || fc.ConnRequestNum() < 2 ||
		!persistent(&fc.Request.Header) || b.server.leaving.Load() ||
		principal(c).Method != auth.MethodAPIKey {
		return
	}
	from := fc.RemoteAddr()
	fc.Hijack(func(hc net.Conn) {
		defer b.server.recovered("bulk")
		if raw, early, err := detach(hc); err == nil {
			b.adopt(raw, from, early)
		}
	})
}

// thenInBulk returns a handler that offers the connection to the event loop after each request that has succeeded.
func (s *Server) thenInBulk(handle fiber.Handler) fiber.Handler {
	return func(c *fiber.Ctx) error {
		err := handle(c)
		if err == nil {
			s.bulk.offer(c)
		}

		return err
	}
}

func (b *bulk) adopt(raw net.Conn, from net.Addr, early []byte) {
	conn, err := b.engine.Adopt(raw, writeTimeout)
	if err != nil {
		return
	}
	c := &bulkConn{bulk: b, conn: conn.(transport.Returnable), from: from, used: b.swept.Load()}
	b.add(c)
	if len(early) > 0 { // the next request
		c.Receive(early)
		b.served()
	}
	if c.returned() {
		return
	}
	if b.server.leaving.Load() && c.end() { // Shutdown may have ended before add, and then nobody would close it
		c.giveBack(nil)
		return
	}
	if err := conn.Start(c); err != nil { // such as too many descriptors in the kernel's event loops
		c.giveBack(nil)
	}
}

// served sends the publishes that have been read, and the answers to those that were refused meanwhile.
func (b *bulk) served() {
	b.server.Publisher.Flush()
	if b.server.Live != nil {
		b.server.Live.Flush()
	}
	b.answers.flush()
}

func (b *bulk) add(c *bulkConn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.conns[c] = struct{}{}
	if b.timer == nil {
		b.timer = time.AfterFunc(idleTimeout/sweeps, b.sweep)
	}
}

func (b *bulk) remove(c *bulkConn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.conns, c)
	if len(b.conns) == 0 && b.closed != nil {
		close(b.closed)
		b.closed = nil // another one may come late
	}
}

// sweeps is how often sweep runs in idleTimeout.
const sweeps = 5

// sweep closes the connections that were idle for idleTimeout.
func (b *bulk) sweep() {
	b.mu.Lock()
	defer b.mu.Unlock()
	unused := b.swept.Add(1) - sweeps
	for c := range b.conns {
		c.closeIfUnused(unused)
	}
	if b.timer = nil; len(b.conns) > 0 {
		b.timer = time.AfterFunc(idleTimeout/sweeps, b.sweep)
	}
}

// close closes the idle connections. The others close after their answers, because the server is
// leaving.
func (b *bulk) close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for c := range b.conns {
		c.closeIfUnused(b.swept.Load())
	}
}

// closeAgain is the pause until wait looks for connections that have become idle.
const closeAgain = 100 * time.Millisecond

// wait returns when all connections have closed, and stops the event loop. It closes those that
// become idle only now: an answer, or the first request behind one, may just have missed that the
// server is leaving.
func (b *bulk) wait(ctx context.Context) error {
	if b.engine != nil {
		defer b.engine.Stop() // also after a timeout
	}

	closed := make(chan struct{})
	b.mu.Lock()
	if len(b.conns) > 0 {
		b.closed = closed
	} else {
		close(closed)
	}
	b.mu.Unlock()

	tick := time.NewTicker(closeAgain)
	defer tick.Stop()
	for {
		b.close()
		select {
		case <-closed:
			return nil
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// bulkConn is the connection of a busy backend. It has one request at a time. It is a
// transport.Receiver.
type bulkConn struct {
	// Static after construction.
	bulk *bulk
	conn transport.Returnable
	from net.Addr // the client's address, also behind a proxy

	mu   sync.Mutex
	busy bool      // guarded by mu: a request waits for its answer, and only that writes
	used int64     // guarded by mu: bulk.swept at the last answer
	over bool      // guarded by mu: the last answer was sent, and no further request is served
	back *returned // guarded by mu: fasthttp gets the connection when busy is false
	shut bool      // guarded by mu: the event loop has closed the connection
}

// Receive implements transport.Receiver.
func (c *bulkConn) Receive(p []byte) bool {
	if q := c.begin(p); q != nil {
		q.post()
	} else {
		c.giveBack(p)
	}
	return true
}

// begin makes c busy with the request in p; nil if p is anything else.
func (c *bulkConn) begin(p []byte) *bulkRequest {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.busy || c.over || c.bulk.server.leaving.Load() {
		return nil
	}
	q := newBulkRequest(c)
	if !q.read(p) {
		q.release()
		return nil
	}
	c.busy = true
	return q
}

// answer sends an answer. The connection closes after the last one.
func (c *bulkConn) answer(p []byte, last bool) {
	c.mu.Lock() // the next request may arrive before Write returns, and must not find c busy
	defer c.mu.Unlock()
	n, err := c.conn.Write(p)
	c.answeredLocked(last || err != nil || n < len(p)) // the client does not read
}

// answeredLocked makes c ready for the next request, unless the answer was the last one.
func (c *bulkConn) answeredLocked(last bool) {
	c.busy, c.used, c.over = false, c.bulk.swept.Load(), last
	switch {
	case c.back != nil:
		go c.serve(c.back, c.over) // until the connection closes; Server.Shutdown waits for it
	case c.over:
		c.conn.Close()
	}
}

// End implements transport.Receiver. A client that has closed its half may still wait for an answer.
func (c *bulkConn) End() {
	c.mu.Lock()
	busy := c.busy
	c.shut = !busy
	c.mu.Unlock()
	if busy {
		c.giveBack(nil)
	} else {
		c.bulk.remove(c)
	}
}

// end serves no further request, unless one is waiting for its answer.
func (c *bulkConn) end() (ended bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.over = c.over || !c.busy
	return !c.busy
}

func (c *bulkConn) returned() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.back != nil
}

func (c *bulkConn) closeIfUnused(since int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.busy && !c.shut && c.back == nil && c.used <= since {
		c.over = true // a request that has arrived already could not be answered
		c.conn.Close()
	}
}

// giveBack returns the connection to fasthttp, after the answer to its request in progress, if there
// is one. read holds the bytes that fasthttp must read first.
func (c *bulkConn) giveBack(read []byte) {
	back := &returned{Conn: c.conn.Release(), from: c.from, read: bytes.Clone(read)}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.back = back; !c.busy {
		go c.serve(back, c.over) // until the connection closes; Server.Shutdown waits for it
	}
}

func (c *bulkConn) serve(back *returned, over bool) {
	defer c.bulk.remove(c)
	if over {
		_ = back.Close()
		return
	}
	_ = c.bulk.server.app.Server().ServeConn(back)
}

// returned is a connection that fasthttp serves again.
type returned struct {
	net.Conn
	from net.Addr
	read []byte // was read from the connection already

	unserved bool // the event loop has not served it yet
}

// Read implements net.Conn.
func (r *returned) Read(p []byte) (int, error) {
	if len(r.read) == 0 {
		return r.Conn.Read(p)
	}
	n := copy(p, r.read)
	if r.read = r.read[n:]; len(r.read) == 0 {
		r.read = nil // the connection may live for long
	}
	return n, nil
}

// RemoteAddr returns the client's address, also behind a proxy.
func (r *returned) RemoteAddr() net.Addr { return r.from }

// Raw returns the connection inside, for transport.Engine.Adopt.
func (r *returned) Raw() net.Conn { return r.Conn }
