package server

import (
	"slices"
	"strings"
	"sync"

	"github.com/gofiber/fiber/v2"
)

// maxSegments is the longest path for which a route is suggested.
const maxSegments = 16

// nearMisses returns a middleware that explains a 404 if the path is that of a route but for its slashes
// or a prefix, as happens when a base URL and a path are joined.
func (s *Server) nearMisses() fiber.Handler {
	routes := sync.OnceValue(func() (all [][]string) {
		for _, r := range s.app.GetRoutes(true) {
			if r.Method == fiber.MethodOptions && r.Path != "/" { // which every path has, if only for a 405
				all = append(all, segments(r.Path))
			}
		}
		return all
	})
	return func(c *fiber.Ctx) error {
		err := c.Next()
		router, ok := err.(*fiber.Error)
		if !ok || router.Code != fiber.StatusNotFound || strings.Count(c.Path(), "/") > maxSegments {
			return err
		}

		emptySegment := strings.Contains(strings.TrimLeft(c.Path(), "/")+"/", "//")
		if emptySegment && c.Method() == fiber.MethodDelete {
			return errEmptySegment
		}

		return notFound(segments(c.Path()), routes())
	}
}

// errEmptySegment does not advise removing the slash: DELETE /users/ana/devices/ would then remove every device.
var errEmptySegment = &problem{
	status: 404, code: errNotFound.code,
	detail: errNotFound.detail + "; it has a doubled or trailing slash, so an id may be missing, and without that slash it may delete more than you mean",
}

func notFound(path []string, routes [][]string) *problem {
	for prefix := range path {
		i := slices.IndexFunc(routes, func(route []string) bool { return slices.EqualFunc(route, path[prefix:], fitsSegment) })
		if i < 0 {
			continue
		}
		advice := "remove the doubled or trailing slash"
		if prefix > 0 {
			advice = "remove the prefix, in the client or in the proxy"
		}
		return &problem{status: 404, code: errNotFound.code, detail: errNotFound.detail + "; for /" + strings.Join(routes[i], "/") + ", " + advice}
	}
	return errNotFound
}

func segments(path string) []string {
	return strings.FieldsFunc(path, func(r rune) bool { return r == '/' })
}

func fitsSegment(pattern, segment string) bool { return pattern[0] == ':' || pattern == segment }
