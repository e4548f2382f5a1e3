//go:build !linux

package transport

import (
	"errors"
	"net"
	"os"
	"time"
)

// PoolConn is a TCP connection of a client's pool. A read whose deadline has passed returns
// what has arrived.
type PoolConn struct{ *net.TCPConn }

// Read implements net.Conn. Go fails a read whose deadline has passed even if bytes are
// there, so it is given a millisecond more.
func (c *PoolConn) Read(p []byte) (int, error) {
	n, err := c.TCPConn.Read(p)
	if n > 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
		return n, err
	}
	if err := c.SetReadDeadline(time.Now().Add(time.Millisecond)); err != nil {
		return 0, err
	}
	return c.TCPConn.Read(p)
}

// NewPoolConn returns c as a PoolConn.
func NewPoolConn(c *net.TCPConn) (*PoolConn, error) { return &PoolConn{c}, nil }
