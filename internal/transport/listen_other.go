//go:build unix && !linux

package transport

import "net"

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
	setOptions(c)
	return &accepted{c.(socket)}, nil
}

// accepted is a connection of a listener.
type accepted struct{ socket }

// asSocket returns the connection as Go's, which is closed together with a.
func (a *accepted) asSocket() (socket, error) { return a.socket, nil }

// ReadNow reads nothing on this system.
func ReadNow(net.Conn, []byte) int { return 0 }

// EndRequest returns false on this system.
func EndRequest(net.Conn) (pipelined bool) { return false }

// DeferAccept changes nothing on this system.
func DeferAccept(net.Listener) {}
