package server

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"herald/internal/base/input"
)

// This file rejects a backend's write that has a parameter which its route does not read. The caller may have meant
// that parameter to narrow the request, so ignoring it could send or delete too much. Users' routes have no such check,
// because the browser client copies the query of its gateway URL into every request.

// maxParameterName is how many bytes of a parameter's name an error quotes.
const maxParameterName = 64

// Every route ignores these query parameters, which API gateways, proxies and HTTP libraries add. docs/protocol.md
// lists them.
var (
	ignoredNames = []string{
		"_", "_token", "authenticity_token",
		"api_key", "api-key", "apikey", "apiKey", "access_token", "subscription-key", "appkey", "appname",
		"trace_id", "traceId", "span_id", "spanId", "request_id", "requestId", "correlation_id", "correlationId",
	}
	ignoredPrefixes = []string{"utm_", "X-Amz-"}
)

var (
	emptyBody  = regexp.MustCompile(`^(null|\{\s*\})?$`)
	firstField = regexp.MustCompile(`^\{\s*"([^"]{1,64})"`)
)

// parameterGuards returns the middleware that calls checkParameters, if the route is a backend's write.
func (s *Server) parameterGuards(r route) []fiber.Handler {
	if !r.isBackendWrite() {
		return nil
	}

	return []fiber.Handler{func(c *fiber.Ctx) error {
		err := s.checkParameters(r, c.Context().QueryArgs(), c.Request().Body())
		if err != nil {
			return err
		}

		return c.Next()
	}}
}

// checkParameters returns a 400 problem if a request has a query parameter or a body that its route does not read.
func (s *Server) checkParameters(r route, query *fasthttp.Args, body []byte) error {
	for key := range query.All() {
		name := string(key)
		if slices.Contains(r.Parameters, name) || s.ignoresParameter(name) {
			continue
		}

		name = strings.ToValidUTF8(name[:min(len(name), maxParameterName)], "?")
		parameter := cmp.Or(name, "a value without a name") + " in the query"

		return unsupportedParameter(parameter, r.queryAdvice(), r.Advice, "if a proxy adds it, list it in HERALD_IGNORED_PARAMETERS")
	}

	if r.method() != fiber.MethodDelete && !r.NoBody {
		return nil
	}

	body = bytes.TrimSpace(input.Text(body))
	if emptyBody.Match(body) {
		return nil
	}

	parameter := "a body"
	if field := firstField.FindSubmatch(body); field != nil {
		parameter = strings.ToValidUTF8(string(field[1]), "?") + " in the body"
	}

	return unsupportedParameter(parameter, "this route takes no body", r.queryAdvice(), r.Advice)
}

func (s *Server) ignoresParameter(name string) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(name, prefix) }

	return slices.Contains(ignoredNames, name) || slices.ContainsFunc(ignoredPrefixes, hasPrefix) || slices.Contains(s.o.IgnoredParameters, name)
}

// queryAdvice says what a route takes in its query.
func (r route) queryAdvice() string {
	switch {
	case len(r.Parameters) > 0:
		return "this route's query takes only " + strings.Join(r.Parameters, ", ")
	case r.method() == fiber.MethodDelete || r.NoBody:
		return "this route takes no query parameters"
	}

	return "this route takes no query parameters, so its fields belong in the body"
}

func unsupportedParameter(parameter string, advice ...string) error {
	advice = slices.DeleteFunc(advice, func(text string) bool { return text == "" })

	return badRequest(parameter + " is not supported here, and nothing was changed: " + strings.Join(advice, "; "))
}

// rejectMisplacedFilters rejects a user's POST /inbox/read that has a filter in its query, because the route reads filters
// only from its body. A query parameter "ref" may be an HTTP referrer instead of a filter, so it is rejected only if
// the body names a resource in "about".
func rejectMisplacedFilters(c *fiber.Ctx) error {
	query := c.Context().QueryArgs()

	inBody := func(name string) bool {
		value := input.Field(input.Text(c.Request().Body()), []string{name})

		return value != nil && string(value) != "null"
	}

	for _, name := range []string{"workspace", "about", "ref"} {
		if query.Has(name) && !inBody(name) && (name != "ref" || inBody("about")) {
			return unsupportedParameter(name+" in the query", readAdvice)
		}
	}

	return c.Next()
}
