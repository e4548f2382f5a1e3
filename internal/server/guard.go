package server

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/base/input"
	"herald/internal/notify"
	"herald/internal/publishing"
	"herald/limiter"
)

// publisher admits backends whose API key or JWT has one of the scopes.
func (s *Server) publisher(oneOf ...auth.Scopes) fiber.Handler {
	return func(c *fiber.Ctx) error {
		p, err := s.Auth.Publisher(s.ctx, auth.BackendBearer(values(c, "Authorization")), oneOf...)
		if errors.Is(err, auth.ErrCredentials) {
			s.wrongKeys.add(s.clientIP(c))
		}
		if err != nil {
			return err
		}

		err = s.checkBackendLogout(p)
		if err != nil {
			return err
		}

		c.Locals(principalKey{}, p)
		c.Locals(backendKey{}, true)
		s.warnOfPath(c)
		return c.Next()
	}
}

type principalKey struct{}

// backendKey marks a request that publisher has admitted.
type backendKey struct{}

func principal(c *fiber.Ctx) auth.Principal {
	p, _ := c.Locals(principalKey{}).(auth.Principal)
	return p
}

// limit counts cost for the subject and sets the limit's headers. It returns a 429 problem
// over the limit.
func (s *Server) limit(c *fiber.Ctx, l *limiter.Limiter, subject string, cost int) error {
	return s.limited(c, l.Allow(s.ctx, subject, cost))
}

// limited sets a limit's headers. It returns a 429 problem if the limit refuses.
func (s *Server) limited(c *fiber.Ctx, d limiter.Decision) error {
	setLimitHeaders(c, d)
	if d.Allowed {
		return nil
	}

	return rateLimited(d)
}

// workspaceLimited returns the 429 problem of a workspace's limit. The headers are those of the key's limit, as in
// every response to a publish, unless the request can never pass: the SDKs give up if it has more recipients than
// X-RateLimit-Limit, which a batch for several workspaces may well have.
func workspaceLimited(c *fiber.Ctx, key limiter.Decision, over *publishing.WorkspaceError) error {
	if over.Decision.TooCostly {
		setLimitHeaders(c, over.Decision)
	} else {
		setLimitHeaders(c, key)
	}

	p := rateLimited(over.Decision)
	p.detail = "workspace " + over.Workspace + ": " + p.detail

	return p
}

func setLimitHeaders(c *fiber.Ctx, d limiter.Decision) {
	for name, value := range d.Headers() {
		c.Set(name, value)
	}
}

// rateLimited returns the problem of a denial.
func rateLimited(d limiter.Decision) *problem {
	p := &problem{status: 429, code: "rate_limited", detail: "too many requests", retryAfter: d.RetrySeconds()}
	if d.TooCostly { // only a publish costs more than one
		p.detail = fmt.Sprintf("this request is larger than the rate limit allows at once: split it into requests of at most %d recipients", d.Limit.N)
		p.retryAfter = 0
	}
	if setting := limitSettings[d.Scope]; setting != "" {
		p.detail += " (" + setting + " is " + d.Limit.String() + ")"
	}

	return p
}

// limitSettings are the settings of the limits, by their scope.
var limitSettings = map[string]string{
	"publish": "HERALD_PUBLISH_LIMIT", "connect": "HERALD_CONNECT_LIMIT", "user-connect": "HERALD_USER_CONNECT_LIMIT",
	"workspace": "HERALD_WORKSPACE_LIMIT", "live": "HERALD_LIVE_LIMIT",
}

// cors lets the pages of allowed sites read the answers (WHATWG Fetch, 3.3). It refuses
// nothing: visit checks the Origin. The Origin null, which every sandboxed frame has, gets
// no credentials: its pages send tokens.
func (s *Server) cors(c *fiber.Ctx) error {
	if isVisitor(c) {
		c.Set("Access-Control-Allow-Origin", "*")
		c.Set("Access-Control-Expose-Headers", exposedHeaders)
		return c.Next()
	}
	c.Set("Vary", "Origin")
	origin := values(c, "Origin")
	if len(origin) == 1 && s.o.Origins.Check(origin, s.self(c)) == nil {
		c.Set("Access-Control-Allow-Origin", origin[0])
		if !auth.Opaque(origin[0]) {
			c.Set("Access-Control-Allow-Credentials", "true")
		}
		c.Set("Access-Control-Expose-Headers", exposedHeaders)
	}
	return c.Next()
}

// exposedHeaders are those of an answer that a page of another origin may read.
const exposedHeaders = "Retry-After, X-RateLimit-Limit, X-RateLimit-Remaining, X-RateLimit-Reset, RateLimit-Policy, RateLimit"

// preflight answers a CORS preflight request. Without the headers that cors sets, the
// browser takes the answer as a refusal.
func preflight(c *fiber.Ctx) error {
	c.Set("Access-Control-Allow-Methods", "GET, POST, PUT, PATCH, DELETE")
	c.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, Last-Event-ID, Cache-Control, traceparent")
	if isVisitor(c) {
		c.Set("Access-Control-Allow-Headers", "*, Authorization") // the wildcard leaves that header out
	}
	c.Set("Access-Control-Max-Age", "7200") // Chromium's limit
	return c.SendStatus(fiber.StatusNoContent)
}

// values returns copies of every value of a header. fasthttp reuses a request's memory
// after the answer, so only values, queryValues and param take strings out of it.
func values(c *fiber.Ctx, name string) []string {
	var list []string
	for _, v := range c.Request().Header.PeekAll(name) {
		list = append(list, string(v))
	}
	return list
}

func queryValues(c *fiber.Ctx, name string) []string {
	var list []string
	for _, v := range c.Context().QueryArgs().PeekMulti(name) {
		list = append(list, string(v))
	}
	return list
}

// param returns a path parameter, unescaped once.
func param(c *fiber.Ctx, name string) (string, error) {
	v, err := url.PathUnescape(c.Params(name))
	if err != nil {
		return "", badRequest(name + " in the path is not correctly percent-encoded")
	}
	return strings.Clone(v), nil
}

// userParam returns the path's user id.
func userParam(c *fiber.Ctx) (string, error) {
	id, err := param(c, "user")
	if err == nil && !notify.ValidUserID(id) {
		err = &notify.FieldError{Field: "the user id in the path", Problem: notify.ErrUserID.Error()}
	}
	return id, err
}

// jsonBody returns the body of a request that must be JSON, without a byte order mark. It never
// decompresses, because a few bytes can expand to gigabytes. The body is valid until the answer.
func jsonBody(c *fiber.Ctx) ([]byte, error) {
	h := &c.Request().Header
	if len(h.Peek("Content-Encoding")) > 0 {
		return nil, errEncoding
	}
	mediaType, _, _ := strings.Cut(string(h.ContentType()), ";")
	mediaType = strings.TrimSpace(mediaType)
	mergePatch := c.Method() == fiber.MethodPatch && strings.EqualFold(mediaType, "application/merge-patch+json")
	if !mergePatch && !strings.EqualFold(mediaType, "application/json") && c.Locals(providerKey{}) == nil {
		return nil, errType
	}
	return input.Text(c.Request().Body()), nil
}

// changed returns the visitor and the JSON body of a browser's request that changes something.
func (s *Server) changed(c *fiber.Ctx) (v visitor, body []byte, err error) {
	v, err = s.visit(c, auth.OriginRequired, plainHTTP)
	if err != nil {
		return v, nil, err
	}
	body, err = checkedBody(c)
	return v, body, err
}

// checkedBody is jsonBody for parsers that do not say where a mistake in the JSON is.
func checkedBody(c *fiber.Ctx) ([]byte, error) {
	body, err := jsonBody(c)
	if err != nil {
		return nil, err
	}
	if err := notify.CheckJSON(body); err != nil {
		return nil, &notify.FieldError{Problem: err.Error()}
	}
	return body, nil
}
