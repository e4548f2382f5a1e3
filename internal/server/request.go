package server

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"herald/auth"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/audit"
	"herald/internal/server/api/module"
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

			if body.Location != "" {
				c.Location(body.Location)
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

// LimitUser implements api.UserLimiter.
func (r fiberRequest) LimitUser(userID string) error {
	if !r.s.own.Allow(userID) {
		return errUserRequests
	}

	return nil
}

// ReportLimit implements api.LimitReporter.
func (r fiberRequest) ReportLimit(d limiter.Decision) error { return r.s.limited(r.c, d) }

// handle calls a module's handler, and logs the route's audit line. A rejected request has read and changed
// nothing, so it gets none.
func (s *Server) handle(m module.Route, r module.Request) (any, error) {
	if m.Audit == "" {
		return m.Handle(r)
	}

	audited := &auditedRequest{Request: r}
	if userID, err := r.UserParam(); err == nil {
		audited.users = []string{userID}
	}

	body, err := m.Handle(audited)
	if err == nil || translate(err).status >= http.StatusInternalServerError {
		audit.Entry{Action: m.Audit, By: r.Principal(), Users: audited.users, Failed: err != nil}.Log(s.o.Log)
	}

	return body, err
}

// auditSupport logs an audit line if support staff, and not a backend, have read an inbox. `gateway tail` reads it
// several times a second, so a repeated read gets no line for a minute or two.
func (s *Server) auditSupport(c *fiber.Ctx) error {
	by := principal(c)

	err := c.Next()
	if err != nil || by.Require(auth.ScopePublish) == nil {
		return err
	}

	userID, _ := userParam(c) // the handler has checked it
	read := [2]string{api.ClientName(by), userID}

	_, isRepeated := s.auditedReads.Get(read)
	if !isRepeated {
		s.auditedReads.Set(read, true)
		audit.Entry{Action: "inbox", By: by, Users: []string{userID}}.Log(s.o.Log)
	}

	return nil
}

// auditedRequest is a request to a route with Audit.
type auditedRequest struct {
	module.Request
	users []string
}

func (r *auditedRequest) AuditUsers(userIDs ...string) { r.users = userIDs }

// HandleAdmin serves a request that the admin listener has admitted to a module's route, with the audit line, the
// wait for replicas and the errors of the API.
func (s *Server) HandleAdmin(m module.Route, r module.Request) (any, error) {
	var body any

	err := s.checkAdminParameters(m, r)
	if err == nil {
		body, err = s.handle(m, r)
	}
	if err == nil && waitsForReplicas(route{Route: m}) && s.Broker.WaitsForReplicas() {
		err = s.Broker.AwaitReplicas(r.Context(), s.touchedByAdmin(m, r))
	}
	if err == nil {
		return body, nil
	}

	p := translate(err)
	if p == errInternal {
		s.o.Log.Error("request failed", "path", "/"+m.Admin, "error", err)
	}

	return nil, &module.Problem{Status: p.status, Code: p.code, Detail: p.detail, RetryAfter: p.retryAfter}
}

// touchedByAdmin is touched for a request to the admin listener.
func (s *Server) touchedByAdmin(m module.Route, r module.Request) redisx.SlotRange {
	if s.Broker.Single() {
		return redisx.AllSlots
	}
	if m.Slots != nil {
		return m.Slots(r)
	}
	if userID, err := r.UserParam(); err == nil {
		return redisx.UserSlot(userID)
	}

	return redisx.AllSlots
}

// checkAdminParameters is checkParameters for the admin listener, where the query also has the parameters of the path.
func (s *Server) checkAdminParameters(m module.Route, request module.Request) error {
	r := route{Route: m}

	raw, ok := request.(interface {
		Raw() (query string, body []byte)
	})
	if !ok || !r.isBackendWrite() {
		return nil
	}

	for segment := range strings.SplitSeq(r.path(), "/") {
		name, isParameter := strings.CutPrefix(segment, ":")
		if isParameter {
			r.Parameters = append(slices.Clip(r.Parameters), name)
		}
	}

	text, body := raw.Raw()

	var query fasthttp.Args
	query.Parse(text)

	return s.checkParameters(r, &query, body)
}
