package server

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/server/api"
	"herald/sessions"
)

var errAppLogin = &problem{status: 409, code: "foreign_sessions", detail: "this login is managed by the app (HERALD_AUTH_URL): log out there"}

// logOut is DELETE /sessions/current: it revokes the session and deletes the cookie. If the
// request has several session cookies, it revokes all of their sessions: they are the same
// user's, or visit had refused.
func (s *Server) logOut(c *fiber.Ctx) error {
	v, err := s.visit(c, auth.OriginRequired, plainHTTP)
	if errors.Is(err, auth.ErrCredentials) && s.o.Origins.Admit(auth.MethodSession, auth.OriginRequired, s.source(c)) == nil {
		for _, handle := range s.cookieHandles(c) { // the subscriptions of an expired session end too
			if err := s.Push.EndSession(s.ctx, handle); err != nil {
				return err
			}
		}
	}
	if err != nil && !errors.Is(err, errUserRequests) { // a stolen cookie must not keep its owner from logging out
		return err
	}
	if v.SessionHandle == "" {
		return api.ErrNoSession
	}
	if v.Method == auth.MethodLogin {
		return errAppLogin
	}
	return s.manage(func(c *fiber.Ctx, m api.Logins) error {
		revoked := 0
		for _, cookie := range auth.CookieValues(values(c, "Cookie"), s.o.Cookie) {
			switch err := m.End(s.ctx, sessions.Handle(cookie.Value)); {
			case err == nil:
				revoked++
			case !errors.Is(err, sessions.ErrNotFound):
				return err
			}
		}
		if revoked == 0 {
			return errSession
		}
		s.setCookie(c, "", strings.TrimSuffix(strings.Clone(c.Path()), "sessions/current"), time.Unix(1, 0))
		return answerJSON(c, fiber.StatusOK, api.RevokedBody{Revoked: revoked})
	})(c)
}

// setCookie sets the session cookie. An expiry in the past deletes it. fasthttp's own cookies
// would unescape the path.
func (s *Server) setCookie(c *fiber.Ctx, id, path string, expires time.Time) {
	cookie := http.Cookie{
		Name: s.o.Cookie, Value: id, Path: path, Expires: expires, HttpOnly: true, SameSite: http.SameSiteLaxMode,
		Secure: strings.HasPrefix(s.self(c), "https:"),
	}
	c.Response().Header.Add("Set-Cookie", cookie.String())
}
