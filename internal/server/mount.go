package server

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/server/api/module"
)

// route is a module.Route with Fiber's handlers in place of Handle.
type route struct {
	module.Route
	handlers []fiber.Handler
	stream   bool                         // it has no HEAD: there are no headers to ask for without opening it
	gone     func(*fiber.Ctx, error) bool // recognizes errors besides 404 that say that something is gone or taken
}

func on(pattern string, guard module.Guard, handlers ...fiber.Handler) route {
	return route{Route: module.Route{Pattern: pattern, Guard: guard}, handlers: handlers}
}

func (r route) goneIf(gone func(*fiber.Ctx, error) bool) route { r.gone = gone; return r }
func (r route) confirming() route                              { r.Confirm = true; return r }
func (r route) streaming() route                               { r.stream = true; return r }

func (r route) takingUpTo(bytes int) route {
	r.MaxBody = func() int { return bytes }
	return r
}

// reading sets Parameters.
func (r route) reading(parameters ...string) route {
	r.Parameters = parameters

	return r
}

// advising sets Advice.
func (r route) advising(advice string) route {
	r.Advice = advice

	return r
}

func (r route) method() string { method, _, _ := strings.Cut(r.Pattern, " "); return method }
func (r route) path() string   { _, path, _ := strings.Cut(r.Pattern, " "); return path }

func (r route) forBrowsers() bool {
	return r.Guard.Caller == module.ByUser || r.Guard.Caller == module.ByBrowser
}

func (r route) isBackendWrite() bool {
	return r.Guard.Caller == module.ByBackend && r.method() != fiber.MethodGet
}

// routeMethods are the methods that a route may have, in the order of the Allow header.
var routeMethods = []string{"GET", "POST", "PUT", "PATCH", "DELETE"}

// mount registers routes. It fails if one is malformed, has no guard, is there twice or reads an ignored parameter.
func (s *Server) mount(all []route) error {
	var paths []string
	byPath := map[string]map[string]route{}
	for _, r := range all {
		if byPath[r.path()] == nil {
			paths, byPath[r.path()] = append(paths, r.path()), map[string]route{}
		}
		_, twice := byPath[r.path()][r.method()]
		switch {
		case !slices.Contains(routeMethods, r.method()) || !strings.HasPrefix(r.path(), "/"):
			return fmt.Errorf("route %q must be a method and a path", r.Pattern)
		case r.Guard.Caller == 0:
			return fmt.Errorf("route %q has no guard", r.Pattern)
		case twice:
			return fmt.Errorf("route %q appears twice", r.Pattern)
		}
		for _, name := range r.Parameters {
			if slices.Contains(s.o.IgnoredParameters, name) {
				return fmt.Errorf("HERALD_IGNORED_PARAMETERS must not list %s: %s reads it, so ignoring it elsewhere could change too much", name, r.Pattern)
			}
		}
		byPath[r.path()][r.method()] = r

		if r.Guard.Caller == module.ByProvider {
			s.providerRoutes = append(s.providerRoutes, r)
		}
	}
	// Fiber takes the first match, so /sessions/current must come before /sessions/:handle.
	slices.SortStableFunc(paths, func(a, b string) int { return strings.Count(a, ":") - strings.Count(b, ":") })
	for _, path := range paths {
		s.mountPath(path, byPath[path])
	}
	return nil
}

// mountPath registers the routes of one path, by method. Other methods get 405.
func (s *Server) mountPath(path string, routes map[string]route) {
	var allow []string
	add := func(method string, handlers ...fiber.Handler) {
		s.app.Add(method, path, handlers...)
		allow = append(allow, method)
	}
	cors := false
	for _, method := range routeMethods {
		r, ok := routes[method]
		if !ok {
			continue
		}
		last := len(r.handlers) - 1
		handlers := append(slices.Concat(s.guards(r.Guard), bodyGuards(r.Route), s.parameterGuards(r), r.handlers[:last]), s.confirmed(r, r.handlers[last]))
		add(method, handlers...)
		if method == "GET" && !r.stream {
			add("HEAD", handlers...)
		}
		cors = cors || r.forBrowsers()
	}
	if cors {
		add("OPTIONS", s.cors, preflight)
	}
	allowed := strings.Join(allow, ", ")
	s.app.All(path, func(c *fiber.Ctx) error {
		c.Set("Allow", allowed)
		return errMethod
	})
}

func (s *Server) guards(g module.Guard) []fiber.Handler {
	switch g.Caller {
	case module.ByUser:
		return []fiber.Handler{s.cors, s.user}
	case module.ByBrowser:
		return []fiber.Handler{s.cors}
	case module.ByProvider:
		return []fiber.Handler{providerGuard(g)}
	case module.ByAnyone:
		return nil
	}
	return []fiber.Handler{s.publisher(g.Scopes...)}
}

// user admits a user's token or cookie. A request that may change something needs an Origin.
func (s *Server) user(c *fiber.Ctx) error {
	rule := auth.OriginRequired
	if c.Method() == fiber.MethodGet || c.Method() == fiber.MethodHead {
		rule = auth.OriginOptional
	}
	v, err := s.visit(c, rule, plainHTTP)
	if err != nil {
		return err
	}
	c.Locals(principalKey{}, v.Principal)
	return c.Next()
}
