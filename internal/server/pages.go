package server

import (
	"bytes"
	"html"
	"strings"
	"time"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/web"
)

// page is GET /: the demo page.
func (s *Server) page(c *fiber.Ctx) error {
	c.Set("Content-Security-Policy", web.CSP)
	c.Set("Referrer-Policy", "no-referrer")
	c.Set("Content-Type", "text/html; charset=utf-8")
	c.Set("Cache-Control", "no-cache")
	if s.o.Demo && s.o.DashboardURL != "" {
		link := `id="dashboard" href="` + html.EscapeString(s.o.DashboardURL) + `"`
		return c.Send(bytes.Replace(web.Page(true), []byte(`id="dashboard" hidden`), []byte(link), 1))
	}
	return c.Send(web.Page(s.o.Demo))
}

// client is GET /herald.js, /inbox.js and the other web.ClientAssets, for pages of any site.
func (s *Server) client(c *fiber.Ctx) error {
	c.Set("Access-Control-Allow-Origin", "*") // a public file, sent without credentials
	return sendAsset(c, strings.TrimPrefix(c.Path(), "/"))
}

func (s *Server) asset(c *fiber.Ctx) error { return sendAsset(c, c.Params("name")) }

// demoPrefix is the path of a demo user. The session cookie is scoped to it, so that two
// tabs of one browser can be two users.
const demoPrefix = "/demo/as/:user"

// demoPath returns the path of a demo user, with the id escaped: it is also an attribute of a
// cookie, where a semicolon would begin another one.
func demoPath(userID string) string { return "/demo/as/" + redisx.Escape(userID) + "/" }

func (s *Server) demoLogin(c *fiber.Ctx, m api.Logins) error {
	if err := s.limit(c, s.Connects, "\x00demo", 1); err != nil { // no user id has a control character
		return err
	}
	if err := s.o.Origins.Check(values(c, "Origin"), s.self(c)); err != nil {
		return err
	}
	r, err := api.NewSession(fiberRequest{s: s, c: c})
	if err != nil {
		return err
	}
	id, session, err := m.Create(s.ctx, r.UserID, nil)
	if err != nil {
		return err
	}
	path := demoPath(r.UserID)
	s.setCookie(c, id, path, session.AbsoluteExpiresAt)
	return answerJSON(c, fiber.StatusOK, map[string]string{"userId": r.UserID, "path": path})
}

func (s *Server) demoLogOutEverywhere(c *fiber.Ctx, m api.Logins) error {
	v, err := s.visit(c, auth.OriginRequired, plainHTTP)
	if err != nil {
		return err
	}
	s.setCookie(c, "", demoPath(v.UserID), time.Unix(1, 0))
	body, err := m.RevokeUser(fiberRequest{s: s, c: c}, v.UserID)
	if err != nil {
		return err
	}
	return answerJSON(c, fiber.StatusOK, body)
}
