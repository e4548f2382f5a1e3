package server

import (
	"net"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"herald/internal/transport"
)

// pipelinePause returns the delay of an answer to a pipelined request (RFC 9112, 9.3.2). It is 4 ms
// for each kB of the body, at least 1 ms and at most 100 ms. Browsers and proxies do not pipeline.
func pipelinePause(bodyBytes int) time.Duration {
	return min(max(time.Duration(bodyBytes)*4*time.Microsecond, time.Millisecond), 100*time.Millisecond)
}

// fair counts the requests that are not from backends, and slows them down if they are pipelined.
//
// fasthttp answers buffered requests without ever waiting, so one connection could occupy a processor.
// runtime.Gosched does not help: Go polls the network only when no goroutine is runnable.
func (s *Server) fair(next fasthttp.RequestHandler) fasthttp.RequestHandler {
	return func(c *fasthttp.RequestCtx) {
		pipelined := transport.Pipelined(c.Conn())
		next(c)
		if c.UserValue(principalKey{}) != nil { // a backend, or a demo user who publishes
			return
		}
		if c.ConnRequestNum() > 1 { // the listener has counted the first
			s.arrivals.Add(1)
		}
		if pipelined {
			s.pipelined.Add(1)
			time.Sleep(pipelinePause(len(c.Response.Body())))
		}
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
