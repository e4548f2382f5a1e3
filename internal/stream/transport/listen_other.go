//go:build !linux

package transport

import (
	"net"
	"sync/atomic"
	"time"
)

// Listen takes ownership of l and returns a listener whose connections Engine.Adopt
// takes. A listener that is neither of TCP nor of Unix sockets is returned unchanged.
func Listen(l net.Listener) (net.Listener, error) {
	switch l.(type) {
	case *net.TCPListener, *net.UnixListener:
		return &listener{l}, nil
	}
	return l, nil
}

type listener struct{ net.Listener }

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	// Systems differ in what connections inherit from their listener.
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetKeepAliveConfig(keepAlive)
	}
	_ = c.(socket).SetWriteBuffer(sendBuffer)
	return &accepted{socket: c.(socket)}, nil
}

// accepted is a connection of a listener.
type accepted struct {
	socket
	taken atomic.Bool
}

// take returns the connection, which the caller must close. Closing a then has no effect. There is no
// limit on unacknowledged bytes here: the hub closes the connection of a peer that does not read.
func (a *accepted) take(time.Duration) (socket, error) {
	a.taken.Store(true)
	return a.socket, nil
}

// Close implements net.Conn.
func (a *accepted) Close() error {
	if a.taken.Load() {
		return nil
	}
	return a.socket.Close()
}

// ReadNow reads nothing on this system.
func ReadNow(net.Conn, []byte) int { return 0 }

// EndRequest returns false on this system.
func EndRequest(net.Conn) (pipelined bool) { return false }

// DeferAccept changes nothing on this system.
func DeferAccept(net.Listener) {}
