// Package transport moves the bytes of many connections at little cost, of TCP and of Unix
// sockets: Listen accepts them, Secure adds TLS, Engine.Adopt takes one over from the HTTP
// server, and Conn writes without waiting while event loops read. It does not interpret the bytes.
//
// On Linux an adopted connection has neither a goroutine nor a buffer while it is idle,
// and system calls that cannot block are made without telling Go's scheduler. On other
// systems, and with Options.Goroutines, each connection is a Blocking, with a goroutine that reads.
//
// A connection joins Go's poller only if it must wait. io_uring batches writes where it is allowed,
// which excludes TLS and most containers. TLS runs in memory, so that event loops never block.
package transport

import (
	"errors"
	"net"
	"runtime"
	"syscall"
	"time"
)

// Conn is a connection that was adopted. Write, Drain, CloseWrite and Close are called one at a time.
type Conn interface {
	// Write writes what the kernel takes now, perhaps nothing, and never waits. If that is less
	// than p, the caller must call Drain, and its next write must begin with the rest.
	Write(p []byte) (int, error)
	// Drain calls step, once or more, when the connection can take more, until step
	// returns true. step must write with the function that it gets.
	Drain(step func(write func([]byte) (int, error)) bool)
	// CloseWrite sends FIN behind what was written. The peer may still send.
	CloseWrite()
	// Close shuts the connection down in both directions and returns at once. Its
	// Receiver ends soon after.
	Close()
	// Start begins to read into r. After an error nothing has begun, and the caller
	// must call Abandon.
	Start(r Receiver) error
	// Abandon closes a connection that was not started.
	Abandon()
}

// Returnable is a Conn that can go back to the HTTP server. Every Conn of an event loop is.
type Returnable interface {
	Conn
	// Release takes the connection out of its event loop and returns it. Only Receive and End
	// may call it, once; Receive must then return true, and neither is called again. Write
	// works until the returned connection is used.
	Release() net.Conn
}

// Receiver gets what a connection brings. Its methods are called one at a time and
// must not block: other connections may wait for the same goroutine.
type Receiver interface {
	// Receive may use p until it returns. It returns false to close the connection.
	Receive(p []byte) bool
	// End is called once, last. The connection is closed after it has returned, unless End has
	// released it.
	End()
}

// Options configures an Engine. The zero value works.
type Options struct {
	Goroutines bool        // read each connection in a goroutine, also where there are event loops
	Loops      int         // event loops; default one for each processor
	Served     func()      // called by an event loop when it has served what was ready; must not block. Default: nothing
	Panicked   func(v any) // gets what a Receiver panicked with; its connection is closed. Default: ignored
}

// Engine reads from adopted connections.
type Engine struct {
	loops    *loops // nil: each connection has a goroutine
	panicked func(v any)
}

// NewEngine starts an engine.
func NewEngine(o Options) (*Engine, error) {
	if o.Panicked == nil {
		o.Panicked = func(any) {}
	}
	if o.Served == nil {
		o.Served = func() {}
	}
	if o.Loops == 0 {
		o.Loops = runtime.GOMAXPROCS(0)
	}
	e := &Engine{panicked: o.Panicked}
	if o.Goroutines {
		return e, nil
	}
	var err error
	e.loops, err = newLoops(o)
	return e, err
}

// Stop stops the event loops. All connections must have ended before.
func (e *Engine) Stop() {
	if e.loops != nil {
		e.loops.stop()
	}
}

// Adopt takes over a connection that a listener of Listen or Secure accepted, or one around it
// that has a method Raw and holds no bytes. The caller must close raw afterwards and not use it
// otherwise; the adopted connection stays open.
// Nothing is read before Start. If the peer acknowledges nothing for longer than
// unacked, the kernel closes the connection (TCP_USER_TIMEOUT, RFC 5482); 0 means no
// such limit, and so do systems other than Linux.
func (e *Engine) Adopt(raw net.Conn, unacked time.Duration) (Conn, error) {
	if s, ok := raw.(*secured); ok {
		return s.adopt(e, unacked)
	}
	a, ok := acceptedOf(raw)
	if !ok {
		return nil, errNotAccepted
	}
	if e.loops != nil {
		return e.loops.adopt(a, unacked)
	}
	conn, err := a.take(unacked)
	if err != nil {
		return nil, err
	}
	return NewBlocking(conn, e.panicked), nil
}

// Returnable reports whether Adopt would return a Returnable for the connection.
func (e *Engine) Returnable(raw net.Conn) bool {
	_, ok := acceptedOf(raw)
	return ok && e.loops != nil
}

// acceptedOf returns the connection of Listen that is raw, or inside it.
func acceptedOf(raw net.Conn) (*accepted, bool) {
	if outer, ok := raw.(interface{ Raw() net.Conn }); ok {
		raw = outer.Raw()
	}
	a, ok := raw.(*accepted)
	return a, ok
}

var errNotAccepted = errors.New("transport: not a connection of Listen")

// socket is a *net.TCPConn or a *net.UnixConn.
type socket interface {
	net.Conn
	syscall.Conn
	CloseWrite() error
	SetWriteBuffer(bytes int) error
}

// sendBuffer bounds, in bytes, what the kernel holds for a peer that does not read.
// Without it the buffer grows to megabytes.
const sendBuffer = 64 << 10

// keepAlive notices a peer that vanished while idle, within about a minute.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 30 * time.Second, Interval: 10 * time.Second, Count: 3}
