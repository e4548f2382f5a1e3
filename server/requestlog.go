package server

import (
	"time"

	"github.com/valyala/fasthttp"
)

// maxLoggedPath is how much of a path is logged, in bytes.
const maxLoggedPath = 512

// logged logs a line for each request, if Options.LogRequests is set. The line has nothing of the
// query, the headers and the body, which may hold secrets. It names a backend's key, or its JWT's subject.
// A stream is logged when it begins.
func (s *Server) logged(next fasthttp.RequestHandler) fasthttp.RequestHandler {
	if !s.o.LogRequests {
		return next
	}
	return func(c *fasthttp.RequestCtx) {
		began := time.Now()
		next(c)
		f := s.app.AcquireCtx(c)
		defer s.app.ReleaseCtx(f)
		line := []any{
			"method", string(c.Method()), "path", string(c.Path()[:min(len(c.Path()), maxLoggedPath)]), "status", c.Response.StatusCode(),
			"took", time.Since(began).Round(time.Microsecond), "client", s.clientIP(f).String(),
		}
		if backend, _ := c.UserValue(backendKey{}).(bool); backend {
			line = append(line, "key", principal(f).Name)
		}
		if id := traceID(c); id != "" {
			line = append(line, "trace_id", id)
		}
		s.o.Log.Info("request", line...)
	}
}

// loggedUnparsed logs the requests that reach no handler: malformed, too large or too slow ones.
// Their line has no method and path, because any bytes of the request could be in their place.
func (s *Server) loggedUnparsed(refuse func(*fasthttp.RequestCtx, error)) func(*fasthttp.RequestCtx, error) {
	if !s.o.LogRequests {
		return refuse
	}
	return func(c *fasthttp.RequestCtx, err error) {
		refuse(c, err)
		f := s.app.AcquireCtx(c)
		defer s.app.ReleaseCtx(f)
		s.o.Log.Info("request", "status", c.Response.StatusCode(), "client", s.clientIP(f).String())
	}
}
