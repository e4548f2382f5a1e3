package server

import (
	"regexp"
	"time"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"herald/auth"
)

// maxLoggedPath is how much of a path is logged, in bytes.
const maxLoggedPath = 512

// secretInPath matches the rest of a path from where callers put a secret by mistake: in place of a handle or an ID, in
// a query whose question mark is missing, or anywhere as a JWT. Its group ends with the secret's first eight characters.
var secretInPath = regexp.MustCompile(`(?is)((?:/(?:sessions?|devices|subscriptions|unsubscribe)/+|(?:token|ticket)=).{8}|\b(?-i:eyJ).{5}).+`)

// loggedPath returns a request's path as it may be logged, with any secret shortened. It does not ask Fiber, which
// knows no path on the fast path for publishes.
func loggedPath(c *fasthttp.RequestCtx) string {
	path := string(c.Path())

	return secretInPath.ReplaceAllString(path[:min(len(path), maxLoggedPath)], "$1...")
}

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
			"method", string(c.Method()), "path", loggedPath(c), "status", c.Response.StatusCode(),
			"took", time.Since(began).Round(time.Microsecond), "client", s.clientIP(f).String(),
		}
		if name := s.backendName(f); name != "" {
			line = append(line, "key", name)
		}
		if id := traceID(c); id != "" {
			line = append(line, "trace_id", id)
		}
		s.o.Log.Info("request", line...)
	}
}

// backendName returns the name of a request's API key, even if the request was rejected, or the subject of an admitted
// backend's JWT. Otherwise it returns "".
func (s *Server) backendName(c *fiber.Ctx) string {
	if c.Locals(backendKey{}) != nil {
		return principal(c).Name
	}

	key, _ := s.Auth.Keys().Lookup(auth.BackendBearer(values(c, "Authorization")).Value)
	return key.Name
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
