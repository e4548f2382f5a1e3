package server

import (
	"bufio"
	"errors"
	"io"
	"net"

	"github.com/pires/go-proxyproto"

	"herald/internal/redis/redisx"
)

// This file reads PROXY protocol headers, versions 1 and 2, in which a load balancer that does
// not speak HTTP sends the client's address
// (https://www.haproxy.org/download/3.0/doc/proxy-protocol.txt). A trusted peer must begin
// each connection with one. Any other peer must not, because it could claim any address. So a
// client that connects directly, such as a health check, is served under its own address.
//
// The library parses. Its listener is not used, because it does not tell a health check that
// connects and leaves from a missing header, and refuses a version 1 line in two segments.

func init() {
	// The stream module of nginx writes such lines for clients of another address family.
	proxyproto.V1AcceptIPv4InTCP6 = true
}

// proxyListener accepts connections whose peers are the clients that PROXY protocol headers
// name.
type proxyListener struct {
	net.Listener
	server  *Server
	refused redisx.Throttle
}

// Accept implements net.Listener. It does not wait for the header.
func (l *proxyListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &proxyConn{Conn: c, listener: l, buffer: bufio.NewReaderSize(c, headerBuffer), client: c.RemoteAddr()}, nil
}

// headerBuffer holds a version 1 header, of at most maxLine bytes, and nearly every other.
const headerBuffer = 256

// maxLine is the length of the longest version 1 header.
const maxLine = 107

// proxyConn is a connection that may begin with a header. Only one goroutine at a time
// may read and ask for addresses.
type proxyConn struct {
	net.Conn
	listener *proxyListener
	begun    bool          // the header has been looked for
	buffer   *bufio.Reader // nil when nothing is left in it
	client   net.Addr
}

// Raw returns the connection inside, for transport.Engine.Adopt.
func (c *proxyConn) Raw() net.Conn { return c.Conn }

// RemoteAddr returns the client's address, once something was read.
func (c *proxyConn) RemoteAddr() net.Addr { return c.client }

// Read reads what follows the header, which has the time limit of a request's first byte.
// If the header is missing, broken or not allowed, Read returns io.EOF, so that fasthttp
// closes the connection without an answer.
func (c *proxyConn) Read(p []byte) (int, error) {
	if !c.begun {
		c.begun = true
		if !c.readHeader() {
			return 0, io.EOF
		}
	}
	if c.buffer != nil && c.buffer.Buffered() > 0 {
		return c.buffer.Read(p)
	}
	c.buffer = nil
	return c.Conn.Read(p)
}

var (
	errClaimed = errors.New("the peer is not in HERALD_TRUSTED_PROXIES")
	errNotTCP  = errors.New("the client's connection is not TCP")
)

// readHeader sets the client's address. It returns false if the connection must close.
func (c *proxyConn) readHeader() bool {
	if _, err := c.buffer.Peek(1); err != nil {
		return false // the peer has closed the connection, or sent nothing in time
	}
	header, err := parseHeader(c.buffer)
	trusted := c.listener.server.o.TrustedProxies.Contains(ipOf(c.client))
	switch {
	case !trusted && errors.Is(err, proxyproto.ErrNoProxyProtocol):
		return true
	case !trusted:
		err = errClaimed
	case err == nil && header.Command.IsLocal(): // the proxy's own health check, or an unknown client
		return true
	case err == nil:
		client, ok := header.SourceAddr.(*net.TCPAddr)
		if ok {
			c.client = client
			return true
		}
		err = errNotTCP
	}
	if c.listener.refused.Allow() {
		c.listener.server.o.Log.Warn("closed a connection because of its PROXY protocol header", "peer", peerName(ipOf(c.client)), "error", err)
	}
	return false
}

// parseHeader waits for the whole header. It skips the additional fields of version 2.
func parseHeader(r *bufio.Reader) (*proxyproto.Header, error) {
	if start, _ := r.Peek(len("PROXY")); string(start) == "PROXY" {
		for n := len("PROXY") + 1; n <= maxLine; n++ {
			if line, err := r.Peek(n); err != nil || line[n-1] == '\n' {
				break
			}
		}
	}
	return proxyproto.Read(r)
}
