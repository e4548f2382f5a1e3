package server

import (
	"cmp"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"herald/auth"
	"herald/internal/login"
	"herald/internal/redis/redisx"
	"herald/limiter"
)

// visitor is the authenticated user of a browser's request whose Origin is allowed.
type visitor struct {
	auth.Principal
	since  time.Time // start of the check: a later revocation closes the connection
	ticket string    // the resume ticket that proved the user; "" if credentials did
}

// transportKind decides where a browser's request may carry credentials besides its
// headers. Only streams accept a token or a ticket in the query, because a link must not act
// for the user who follows it. Only WebSockets accept one in the subprotocol.
type transportKind int

const (
	plainHTTP transportKind = iota
	overPolls
	overSSE
	overWebSocket
)

// userParameter is the query parameter in which a page names the user whom it shows. It has the product's name,
// because the browser client copies the query of the app's gateway URL into every request.
const userParameter = "heraldUser"

var errOtherUser = &problem{
	status: fiber.StatusBadRequest, code: "other_user",
	detail: "the credentials do not belong to the user that heraldUser names; clear the page, and connect again without heraldUser",
}

// namesOtherUser reports whether a request is meant for somebody other than userID.
func namesOtherUser(r *fasthttp.RequestCtx, userID string) bool {
	return slices.ContainsFunc(r.QueryArgs().PeekMulti(userParameter), func(named []byte) bool { return string(named) != userID })
}

// visit checks the credentials, or the resume ticket, the Origin and the named user of a browser's request.
func (s *Server) visit(c *fiber.Ctx, rule auth.OriginRule, over transportKind) (visitor, error) {
	v := visitor{since: time.Now()}
	creds, ticket := s.offered(c, over)
	p, ok := s.returning(c, ticket, creds)
	if ok {
		v.ticket = ticket.Value
	} else {
		var err error
		if p, err = s.prove(c, creds, rule, over != plainHTTP); err != nil {
			if ticket.Present && errors.Is(err, auth.ErrNoCredentials) {
				err = auth.ErrTicket
			}
			return visitor{}, err
		}
		if err := s.checkLogout(p); err != nil {
			return visitor{}, s.rejectToken(c, creds, p.UserID, over, err)
		}
	}
	s.ticketCounts.count(ticket.Present, ok)
	v.Principal = p
	s.warnOfLogin(p.UserID)
	if over == plainHTTP && s.Broker.WaitsForReplicas() {
		c.Locals(principalKey{}, p) // names the slot whose replicas must confirm
	}
	err := s.o.Origins.Admit(p.Method, rule, s.source(c))
	if err == nil && namesOtherUser(c.Context(), p.UserID) { // after the Origin, so that other sites cannot guess who is logged in
		return visitor{}, errOtherUser
	}
	if err == nil && countsAsRequest(c, over) && !s.own.Allow(p.UserID) { // pages of other sites do not use it up
		err = errUserRequests
	}
	return v, err
}

// source returns which page a browser's request says that it is from.
func (s *Server) source(c *fiber.Ctx) auth.Source {
	return auth.Source{Origin: values(c, "Origin"), FetchSite: values(c, "Sec-Fetch-Site"), Referer: values(c, "Referer"), Self: s.self(c)}
}

// returning returns the user that a resume ticket proves. Beside session cookies of which none
// is live, the ticket of a token counts as the token would.
func (s *Server) returning(c *fiber.Ctx, ticket auth.Credential, creds auth.Credentials) (auth.Principal, bool) {
	if p, ok := s.Tickets.Admit(ticket, creds); ok {
		return p, s.allowReturn(c, p.UserID)
	}
	cookies := auth.Credentials{Cookies: creds.Cookies}
	creds.Cookies = nil
	p, ok := s.Tickets.Admit(ticket, creds)
	if !ok || p.Method != auth.MethodJWT || !s.allowReturn(c, p.UserID) {
		return auth.Principal{}, false
	}
	return p, s.noneLive(c, cookies)
}

// allowReturn counts a connect with a user's resume ticket, unless visit will reject it as meant for another user.
func (s *Server) allowReturn(c *fiber.Ctx, userID string) bool {
	return namesOtherUser(c.Context(), userID) || s.returns.Allow(userID)
}

// noneLive reports whether all session cookies are refused. It counts possible guesses, and
// does not look them up over the limit, as prove does.
func (s *Server) noneLive(c *fiber.Ctx, cookies auth.Credentials) bool {
	subject := limiter.Subject(s.clientIP(c))
	if s.Refused.Over(subject) {
		cookies = cookies.WithoutShort()
	}
	_, err := s.Auth.Authenticate(s.ctx, cookies)
	if _, short := cookies.Deciding(); short && auth.MayBeLate(err) {
		s.Refused.Refused(s.ctx, subject, "")
	}
	return errors.Is(err, auth.ErrCredentials) || errors.Is(err, auth.ErrNoCredentials)
}

// offered returns the credentials of a request, and its resume ticket.
func (s *Server) offered(c *fiber.Ctx, over transportKind) (creds auth.Credentials, ticket auth.Credential) {
	creds = auth.Credentials{
		Bearer:  auth.Given(auth.ParseBearer(values(c, "Authorization"))),
		Cookies: auth.CookieValues(values(c, "Cookie"), s.o.Cookie),
	}
	if over == plainHTTP {
		return creds, auth.Credential{}
	}
	creds.Query = auth.Given(auth.QueryToken(queryValues(c, "token")))
	var protocols []string
	if over == overWebSocket {
		protocols = values(c, "Sec-WebSocket-Protocol")
		token, err := auth.BearerSubprotocol(protocols)
		creds.Subprotocol = auth.Given(token, token != "", err)
	}
	return creds, auth.Ticket(queryValues(c, "ticket"), protocols)
}

// prove checks credentials, and asks the app if none decides. An address that keeps sending bad ones
// gets 429, and bad ones that it repeats are not checked again (limiter.Refusals).
func (s *Server) prove(c *fiber.Ctx, creds auth.Credentials, rule auth.OriginRule, stream bool) (auth.Principal, error) {
	addr := s.clientIP(c)
	subject, cookies := limiter.Subject(addr), s.appCookies(c, creds)
	over := s.Refused.Over(subject)
	if over {
		// A short session id is not looked up then. What else the request has may be good.
		long := creds.WithoutShort()
		if value, _ := long.Deciding(); value != "" || cookies != "" {
			creds = long
		}
	}
	deciding, short := creds.Deciding()
	deciding = cmp.Or(cookies, deciding)
	if d, known := s.Refused.Known(subject, deciding, short); known {
		s.refusedByLimit(addr)
		return auth.Principal{}, s.limited(c, d)
	}
	p, err := s.Auth.Authenticate(s.ctx, creds)
	if cookies != "" && (errors.Is(err, auth.ErrCredentials) || errors.Is(err, auth.ErrNoCredentials)) {
		guessed := short && auth.MayBeLate(err)
		p, err = s.askApp(c, cookies, rule, login.Caller{Address: subject, Suspect: over}, err)
		p.Guessed = guessed && !errors.Is(err, auth.ErrCredentials) // which is counted below
	}
	if stream && auth.MayBeLate(err) && !s.Refused.Over(subject) {
		p, err = s.lookAgain(creds, err)
	}
	if p.Guessed {
		s.Refused.Refused(s.ctx, subject, "")
	}
	if errors.Is(err, auth.ErrNoCredentials) && c.Get("Cookie") != "" {
		s.unreadCookies()
	}
	if !errors.Is(err, auth.ErrCredentials) {
		return p, err
	}
	s.refusedCookie(err)
	if tooMany := s.limited(c, s.Refused.Refused(s.ctx, subject, deciding)); tooMany != nil {
		s.refusedByLimit(addr)
		return auth.Principal{}, tooMany
	}
	return auth.Principal{}, err
}

const (
	// lateSession is after how long a stream's session is looked for again: a page connects
	// while its log-in is still being written.
	lateSession = 100 * time.Millisecond
	// maxLate bounds the requests that wait for that.
	maxLate = 256
)

// lookAgain checks credentials once more whose session was not found, after lateSession. It
// returns refused at once if too many wait already.
func (s *Server) lookAgain(creds auth.Credentials, refused error) (auth.Principal, error) {
	select {
	case s.late <- struct{}{}:
		defer func() { <-s.late }()
	default:
		return auth.Principal{}, refused
	}
	redisx.Sleep(s.ctx, lateSession)
	return s.Auth.Authenticate(s.ctx, creds)
}

// ticketCounts counts requests with a resume ticket.
type ticketCounts struct{ accepted, refused atomic.Uint64 }

func (t *ticketCounts) count(present, accepted bool) {
	switch {
	case accepted:
		t.accepted.Add(1)
	case present:
		t.refused.Add(1)
	}
}
