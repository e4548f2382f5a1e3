package server

import (
	"errors"
	"fmt"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/login"
	"herald/internal/server/api"
)

// This file admits users by the app's own login (HERALD_AUTH_URL).

// appCookies returns the login.Visit if the app may be asked about it, otherwise "". A token decides
// even if it is bad, so that its client gets a new one.
func (s *Server) appCookies(c *fiber.Ctx, creds auth.Credentials) string {
	if s.Logins == nil || creds.HasToken() {
		return ""
	}
	return string(s.appVisit(c))
}

func (s *Server) appVisit(c *fiber.Ctx) login.Visit {
	return s.Logins.Visit(func(name string) []string { return values(c, name) }, s.self(c), s.clientAddress(c))
}

// askApp looks up the cookies of a request that has no live session; refused says why. The Origin is
// checked first, so that other sites cannot cause requests to the app.
func (s *Server) askApp(c *fiber.Ctx, cookies string, rule auth.OriginRule, from login.Caller, refused error) (auth.Principal, error) {
	if err := s.o.Origins.Admit(auth.MethodLogin, rule, s.source(c)); err != nil {
		return auth.Principal{}, err
	}
	p, err := s.Logins.Lookup(s.ctx, cookies, from)
	if errors.Is(err, auth.ErrNoLogin) && auth.MayBeLate(refused) {
		err = fmt.Errorf("%w, and %w", err, refused)
	}
	return p, err
}

// AppVisit implements api.AppVisitor.
func (r fiberRequest) AppVisit() login.Visit { return r.s.appVisit(r.c) }

// MayAskApp implements api.AppVisitor.
func (r fiberRequest) MayAskApp() bool {
	return r.c.Get("Authorization") == "" && r.s.o.Origins.Admit(auth.MethodLogin, auth.OriginRequired, r.s.source(r.c)) == nil
}

var _ api.AppVisitor = fiberRequest{}
