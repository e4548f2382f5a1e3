package server

import (
	"github.com/gofiber/fiber/v2"

	"herald/internal/server/api"
)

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
