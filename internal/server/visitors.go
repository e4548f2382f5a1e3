package server

import (
	"errors"
	"slices"
	"strings"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"herald/hub"
	"herald/internal/stream"
	"herald/limiter"
)

// This file admits visitors, who connect without a user and watch public resources.

var (
	errNoVisitors      = &problem{status: fiber.StatusForbidden, code: "forbidden", detail: "this gateway has no visitors, because HERALD_LIVE_PUBLIC is not set"}
	errAddressRequests = &problem{
		status: fiber.StatusTooManyRequests, code: "rate_limited", retryAfter: 1,
		detail: "the visitors of this address have sent too many requests (HERALD_USER_REQUEST_LIMIT)",
	}
	errCrowded = &problem{
		status: fiber.StatusServiceUnavailable, code: "overloaded", retryAfter: 5,
		detail: "this address has too many visitors on this node (HERALD_MAX_CONNECTIONS_PER_ADDRESS)",
	}
)

// hasFlag reports whether a query parameter is present, and not turned off or used for something else.
func hasFlag(r *fasthttp.RequestCtx, name string) bool {
	query := r.QueryArgs()

	return query.Has(name) && slices.Contains([]string{"", "1", "true"}, string(query.Peek(name)))
}

// isVisitor reports whether a request asks for a stream without a user. The demo has the same routes below a prefix.
func isVisitor(c *fiber.Ctx) bool {
	hasPath := func(path string) bool { return strings.HasSuffix(c.Path(), path) }

	return hasFlag(c.Context(), "visitor") && slices.ContainsFunc([]string{"/ws", "/events", "/poll"}, hasPath)
}

// rateFor returns the allowance of connects that a request counts toward.
func (s *Server) rateFor(c *fiber.Ctx) *limiter.Rate {
	if isVisitor(c) {
		return s.VisitorRate
	}

	return s.Rate
}

// admitVisitor is the part of admit that takes the place of credentials.
func (s *Server) admitVisitor(c *fiber.Ctx, over transportKind) (a stream.Admission, err error) {
	public := s.Public
	if strings.HasPrefix(c.Route().Path, demoPrefix) { // the demo alone does not open the ordinary routes to visitors
		public = s.DemoPublic
	}
	if len(public) == 0 {
		return a, errNoVisitors
	}

	address := hub.VisitorMark + limiter.Subject(s.clientIP(c))
	if !s.own.Allow(address) {
		s.warnOfSharedAddress(c)
		return a, errAddressRequests
	}

	a, err = s.wishes(c, address, over)
	if err != nil {
		return a, err
	}

	a.UserID = address

	for _, w := range a.Watches {
		if c.Method() != fiber.MethodPost && !public.Has(w.Thing) {
			detail := w.About + " is not public: a visitor can watch only what HERALD_LIVE_PUBLIC lists, without a workspace"
			return a, &problem{status: fiber.StatusForbidden, code: "forbidden", detail: detail}
		}
	}

	switch err = s.Hub.CheckVisitor(address); {
	case errors.Is(err, hub.ErrDraining):
		return a, errDraining
	case errors.Is(err, hub.ErrCrowded):
		s.warnOfSharedAddress(c)
		return a, errCrowded
	case err != nil:
		return a, errOverloaded
	}

	return a, s.unserved()
}

// warnOfSharedAddress logs that an address has reached a limit, if it may be a proxy's.
func (s *Server) warnOfSharedAddress(c *fiber.Ctx) {
	addr := s.clientIP(c)
	forwards := addr == peer(c) && (c.Get("X-Forwarded-For") != "" || c.Get("Forwarded") != "")

	if (isLocal(addr) || forwards) && s.sharedLog.Allow() {
		s.o.Log.Warn("the visitors of one address have reached its limits", "address", peerName(addr),
			"advice", "if it is your proxy, add it to HERALD_TRUSTED_PROXIES, and have it send X-Forwarded-For")
	}
}
