package transport

import (
	"bytes"
	"context"
	"io"
	"net"
	"sync/atomic"
	"time"
)

// Blocking is a Conn made of ordinary blocking calls, so it works on every system. One goroutine
// reads, and a second one exists while there is something to write.
type Blocking struct {
	// Send writes the bytes that Write has taken, and may translate them on the way. The default
	// writes them unchanged. Set it before the first Write.
	Send func(conn io.Writer, p []byte) error

	// Static after construction.
	conn     net.Conn
	panicked func(v any)

	owed  bool   // owned by the caller of Write: the last byte that was taken is not reported yet
	taken []byte // handed from Write to Drain's goroutine

	drained atomic.Pointer[chan struct{}] // closed when the last Drain is over; nil before the first
}

// linger is how long a write may go on after reading has ended. A response that was written just
// before Close, or to a peer that has closed its half, must still arrive.
const linger = time.Second

// NewBlocking takes ownership of conn. panicked gets what a Receiver or Send panicked with.
func NewBlocking(conn net.Conn, panicked func(v any)) *Blocking {
	return &Blocking{conn: conn, panicked: panicked, Send: func(conn io.Writer, p []byte) error {
		_, err := conn.Write(p)
		return err
	}}
}

// Start implements Conn.
func (c *Blocking) Start(r Receiver) error {
	c.Pull(func(conn io.Reader) {
		var buf [1024]byte // clients send little
		for {
			n, err := conn.Read(buf[:])
			if n > 0 && !r.Receive(buf[:n]) || err != nil {
				return
			}
		}
	}, r.End)
	return nil
}

// Pull is Start for a caller that reads by itself. It calls read in a new goroutine, then end, and
// then closes the connection.
func (c *Blocking) Pull(read func(conn io.Reader), end func()) {
	go func() { // until the connection closes; Streams.Close waits for it
		defer c.finish(end)
		defer c.recovered()
		read(c.conn)
	}()
}

func (c *Blocking) finish(end func()) {
	ctx, cancel := context.WithTimeout(context.Background(), linger)
	defer cancel()
	c.awaitDrain(ctx)
	end() // may write
	if s, secure := c.conn.(*secured); c.awaitDrain(ctx) && secure {
		_ = s.CloseWrite() // tells the peer that no record was cut off (RFC 8446, 6.1)
	}
	c.Abandon()
}

// awaitDrain returns false if ctx ends first.
func (c *Blocking) awaitDrain(ctx context.Context) bool {
	if drained := c.drained.Load(); drained != nil {
		select {
		case <-*drained:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

func (c *Blocking) recovered() {
	if v := recover(); v != nil {
		c.panicked(v)
		c.Close()
	}
}

// Write implements Conn. It takes all of p but reports one byte less, so the caller calls Drain, which
// does the writing. The next call begins with that byte and skips it. So the caller's queue is empty
// only when the kernel has everything, as with the other connections.
func (c *Blocking) Write(p []byte) (int, error) {
	rest := p
	if c.owed {
		rest = p[1:]
	}
	if c.owed = len(rest) > 0; !c.owed {
		return len(p), nil
	}
	c.taken = bytes.Clone(rest)
	return len(p) - 1, nil
}

// Drain implements Conn.
func (c *Blocking) Drain(step func(write func([]byte) (int, error)) bool) {
	drained := make(chan struct{})
	c.drained.Store(&drained)
	go func() { // until the queue is empty or a write fails; the reader waits 1 s for it
		defer close(drained)
		defer c.recovered()
		for done := false; !done; {
			write := c.Write
			if err := c.Send(c.conn, c.taken); err != nil {
				write = func([]byte) (int, error) { return 0, err }
			}
			c.taken = nil
			done = step(write)
		}
	}()
}

// CloseWrite implements Conn.
func (c *Blocking) CloseWrite() {
	go func() { // TLS writes an alert first, which may block until Close; nobody waits for it
		closeWrite(c.conn)
		if s, ok := c.conn.(*secured); ok {
			closeWrite(s.wire.Conn)
		}
	}()
}

func closeWrite(conn net.Conn) {
	if c, ok := conn.(interface{ CloseWrite() error }); ok {
		_ = c.CloseWrite()
	}
}

// Close implements Conn. It interrupts the reader, which closes the connection. Writes get a deadline
// too, because with TLS the reader may be waiting for a blocked writer in order to send an alert.
func (c *Blocking) Close() {
	_ = c.conn.SetReadDeadline(time.Unix(1, 0))
	_ = c.conn.SetWriteDeadline(time.Now().Add(linger))
}

// Abandon implements Conn.
func (c *Blocking) Abandon() {
	conn := c.conn
	if s, ok := conn.(*secured); ok {
		conn = s.wire.Conn
	}
	_ = conn.Close()
}
