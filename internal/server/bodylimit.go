package server

import (
	"fmt"

	"github.com/gofiber/fiber/v2"

	"herald/internal/server/api/module"
)

// bodyGuards returns what rejects a body by its size, before a handler parses it. Server.bodyLimit has
// already cut off larger ones, but it closes the connection, and many clients then miss the response.
func bodyGuards(r module.Route) []fiber.Handler {
	limit := r.MaxBody
	if limit == nil {
		if r.Guard.Caller == module.ByBackend || r.Guard.Caller == module.ByProvider {
			return nil
		}
		limit = func() int { return smallBody }
	}
	return []fiber.Handler{func(c *fiber.Ctx) error {
		if size, most := len(c.Request().Body()), limit(); size > most {
			return &problem{status: errBody.status, code: errBody.code, detail: fmt.Sprintf("the body has %d bytes, but this route accepts at most %d", size, most)}
		}
		return c.Next()
	}}
}
