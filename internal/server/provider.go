package server

import (
	"net/http"
	"slices"
	"strings"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"herald/internal/server/api/module"
)

var errPassword = &problem{status: 401, code: "unauthorized", detail: "the password of HTTP Basic is missing or wrong: use a URL such as https://name:secret@host/path"}

// providerKey is the key in fiber.Ctx.Locals that marks a request which providerGuard has accepted.
type providerKey struct{}

// providerGuard checks the HTTP Basic password on a webhook from another service, such as an email provider. Failed
// attempts are never rate limited, because Amazon SNS first sends a request without the password, and adds the password
// only after it has received a 401.
func providerGuard(g module.Guard) fiber.Handler {
	return func(c *fiber.Ctx) error {
		if !hasPassword(&c.Request().Header, g) {
			c.Set("WWW-Authenticate", `Basic realm="herald"`)
			return errPassword
		}

		c.Locals(providerKey{}, true)

		return c.Next()
	}
}

func hasPassword(h *fasthttp.RequestHeader, g module.Guard) bool {
	request := http.Request{Header: http.Header{"Authorization": {string(h.Peek("Authorization"))}}}
	_, password, ok := request.BasicAuth()

	return ok && g.Password(password)
}

// providerGuardOf returns the guard of the provider route (a route for another service's webhooks) that matches a
// request. It needs only the headers, so it can be called before the body is read and the request is routed.
func (s *Server) providerGuardOf(h *fasthttp.RequestHeader) (module.Guard, bool) {
	for _, r := range s.providerRoutes {
		path, _, _ := strings.Cut(string(h.RequestURI()), "?")
		if slices.EqualFunc(segments(r.path()), segments(path), fitsSegment) {
			return r.Guard, true
		}
	}

	return module.Guard{}, false
}

// skipBody makes the server respond without reading the body, and then close the connection.
func skipBody(h *fasthttp.RequestHeader) {
	h.Del("Expect")
	h.SetContentLength(0)
	h.SetConnectionClose()
}
