package server

import (
	"cmp"
	"context"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/api/module"
	"herald/limiter"
)

// adapt returns the handler of a module's route for Fiber.
func (s *Server) adapt(r module.Route) fiber.Handler {
	return func(c *fiber.Ctx) error {
		body, err := s.handle(r, fiberRequest{s: s, c: c, rawBody: r.RawBody})
		if err != nil {
			return err
		}
		status := cmp.Or(r.Status, fiber.StatusOK)
		switch body := body.(type) {
		case nil:
			return c.SendStatus(fiber.StatusNoContent)
		case module.JSON:
			return sendJSON(c.Status(status), body)
		case module.Page:
			policy := "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'"
			if body.Images {
				policy += "; img-src https: http:"
			}

			c.Set("Content-Security-Policy", policy)
			c.Set("Referrer-Policy", "no-referrer")
			c.Set("Content-Type", "text/html; charset=utf-8")
			c.Set("Cache-Control", "no-store")
			return c.Status(body.Status).SendString(body.HTML)
		default:
			return answerJSON(c, status, body)
		}
	}
}

// fiberRequest implements module.Request.
type fiberRequest struct {
	s       *Server
	c       *fiber.Ctx
	rawBody bool
}

func (r fiberRequest) Context() context.Context          { return r.s.ctx }
func (r fiberRequest) Principal() auth.Principal         { return principal(r.c) }
func (r fiberRequest) Param(name string) (string, error) { return param(r.c, name) }
func (r fiberRequest) UserParam() (string, error)        { return userParam(r.c) }
func (r fiberRequest) Query(name string) []string        { return queryValues(r.c, name) }
func (r fiberRequest) Header(name string) []string       { return values(r.c, name) }
func (r fiberRequest) CheckedBody() ([]byte, error)      { return checkedBody(r.c) }

// AuditUsers does nothing, because the route has no Audit. See auditedRequest.
func (fiberRequest) AuditUsers(...string) {}

func (r fiberRequest) Body() ([]byte, error) {
	if r.rawBody {
		return r.c.Request().Body(), nil
	}

	return jsonBody(r.c)
}

func (r fiberRequest) SessionCookies() (list []string) {
	for _, cookie := range auth.CookieValues(r.Header("Cookie"), r.s.o.Cookie) {
		list = append(list, cookie.Value)
	}
	return list
}

func (r fiberRequest) Guess(credential string, check func() (wrong bool)) error {
	subject := limiter.Subject(r.s.clientIP(r.c))
	if d, over := r.s.Refused.Known(subject, credential, true); over {
		return r.s.limited(r.c, d)
	}
	if check() {
		r.s.Refused.Refused(r.s.ctx, subject, credential)
	}
	return nil
}
