package server

import (
	"net"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"herald/internal/stream/transport"
)

// Connections that could occupy a core are slowed. A pipelined request waits 1–100 ms by its size, and any other 1
// ms per 4 KiB, except an authenticated backend's and a connection's first. A request that takes over 1 ms to parse
// is read slowly. Only the delay by size works outside Linux.

// answerDelay returns how long a client waits for an answer. The sizes are in bytes.
//
// A pipelined request (RFC 9112, 9.3.2) waits 4 ms for each kB of request and answer, from 1 to 100 ms.
// Browsers and proxies do not pipeline. Any other request waits 1 ms for each full 4 KiB of its size.
func answerDelay(request, answer int, pipelined bool) time.Duration {
	if !pipelined {
		return time.Duration(request/(4<<10)) * time.Millisecond
	}
	return min(max(time.Duration(request+answer)*4*time.Microsecond, time.Millisecond), 100*time.Millisecond)
}

// fair counts the requests that are not from backends, and slows them down if they are pipelined or large.
// It skips the first request of a connection, which the listener has counted.
//
// fasthttp answers buffered requests without ever waiting, so one connection could occupy a processor.
// runtime.Gosched does not help: Go polls the network only when no goroutine is runnable.
func (s *Server) fair(next fasthttp.RequestHandler) fasthttp.RequestHandler {
	return func(c *fasthttp.RequestCtx) {
		pipelined := transport.EndRequest(c.Conn())
		next(c)
		backend := c.UserValue(backendKey{}) != nil
		if backend || c.ConnRequestNum() <= 1 {
			return
		}
		s.arrivals.Add(1)
		if pipelined {
			s.pipelined.Add(1)
		}
		size := len(c.Request.Header.RequestURI()) + len(c.Request.Header.RawHeaders()) + len(c.Request.Body())
		time.Sleep(answerDelay(size, len(c.Response.Body()), pipelined))
	}
}

// Arrivals counts the work that can delay a notification: new connections, and further requests on
// them that are not from backends.
func (s *Server) Arrivals() uint64 { return s.arrivals.Load() }

// countingListener counts the connections that it accepts.
type countingListener struct {
	net.Listener
	accepted *atomic.Uint64
}

// Accept implements net.Listener.
func (l countingListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err == nil {
		l.accepted.Add(1)
	}
	return c, err
}
