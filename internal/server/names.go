package server

import (
	"sync/atomic"

	"github.com/gofiber/fiber/v2"

	"herald/internal/notify"
)

// doubtedNames says which sources of names have been warned of. Each is logged once, without the name.
type doubtedNames struct{ paths, logins atomic.Bool }

// warnOfPath logs a user id or topic in a backend's path that a publish would warn of.
func (s *Server) warnOfPath(c *fiber.Ctx) {
	for _, name := range c.Route().Params {
		if name != "user" && name != "topic" {
			continue
		}
		value, _ := param(c, name) // the handler rejects a malformed one
		if text := notify.NameWarning("a name in a request's path", value); text != "" && !s.doubted.paths.Swap(true) {
			s.o.Log.Warn(text, "route", c.Route().Method+" "+c.Route().Path)
		}
	}
}

// warnOfLogin logs such a user id in a token, a session or the app's response. That user misses what is
// published to the intended id.
func (s *Server) warnOfLogin(userID string) {
	if text := notify.NameWarning("the user id of a login", userID); text != "" && !s.doubted.logins.Swap(true) {
		s.o.Log.Warn(text, "advice", "check what your app puts into its tokens or sessions, or returns at HERALD_AUTH_URL")
	}
}
