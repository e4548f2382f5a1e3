package server

import (
	"github.com/gofiber/fiber/v2"

	"herald/internal/server/api"
)

// SessionManager is implemented by Deps.Sessions if the gateway itself keeps the
// sessions. Sessions of another program can be looked up, but not managed.
type SessionManager = api.SessionManager

// manage calls f with the gateway's own sessions, or responds 409 if another program keeps them.
func (s *Server) manage(f func(*fiber.Ctx, api.Logins) error) fiber.Handler {
	return func(c *fiber.Ctx) error {
		m, err := api.NewLogins(s.Sessions, s.Push)
		if err != nil {
			return err
		}
		return f(c, m)
	}
}
