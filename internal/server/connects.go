package server

import (
	"context"
	"sync"
	"time"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/base/failpoint"
	"herald/internal/notify"
	"herald/internal/stream"
	"herald/internal/stream/handshake"
	"herald/limiter"
	"herald/sessions"
)

// This file admits plain handshakes in bulk, with one call to Redis for each step of a batch. It
// understands only those that prove the user with one session cookie, or with a resume ticket. All
// others are served one by one, and so is each that would be refused. So refusals have one
// implementation.
//
// Against a build without this path, gateway and Redis spend 24% less CPU on a page load with a session cookie
// (loadtest pair --loads=page), and 31% less on a reconnect (loadtest storm). These are medians of six alternating
// rounds with 2,000 connections on two cores. Clients with a JWT are not batched.
//
// This path is off over TLS, without event loops, with request logging, on a Cluster, with the PROXY protocol and
// with another program's sessions.

// bulkSessions is implemented by the gateway's own sessions.
type bulkSessions interface {
	UseEach(ctx context.Context, ids []string) ([]sessions.Session, error)
}

const (
	maxConnects = 128 // handshakes of a batch
	// slowBatch is how long a batch may take until the handshakes behind it are served one by one.
	slowBatch = 50 * time.Millisecond
)

// connects collects plain handshakes while a batch is in flight. So the busier the gateway, the larger
// the batches.
type connects struct {
	sessions bulkSessions // static; nil: there are no batches

	mu      sync.Mutex
	waiting []*plainHandshake // guarded by mu
	busy    bool              // guarded by mu: a goroutine serves batches
	began   time.Time         // guarded by mu: when it began with the last one
}

func newConnects(s *Server) *connects {
	c := &connects{}
	if !s.o.LogRequests && s.Broker.Single() {
		c.sessions, _ = s.Sessions.(bulkSessions)
	}
	return c
}

// add adds a handshake unless it must be served by itself. If wake is true, the caller must start a
// goroutine that serves batches.
func (c *connects) add(h *plainHandshake) (added, wake bool) {
	if c.sessions == nil || failpoint.On(failpoint.ReadBeforeJoin) { // a batch joins without that mistake
		return false, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	if wake = !c.busy; wake {
		c.busy, c.began = true, now
	} else if now.Sub(c.began) > slowBatch {
		return false, false
	}
	c.waiting = append(c.waiting, h)
	return true, wake
}

// take returns the next batch. After an empty one the goroutine must exit.
func (c *connects) take() []*plainHandshake {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := min(len(c.waiting), maxConnects)
	c.busy, c.began = n > 0, time.Now()
	list := c.waiting[:n:n]
	if c.waiting = c.waiting[n:]; len(c.waiting) == 0 {
		c.waiting = nil // its memory refers to handshakes that are over
	}
	return list
}

// batch is handshakes that are admitted together.
type batch struct {
	server *Server
	list   []*plainHandshake
	others []*plainHandshake // must be served one by one
}

// admitAll admits handshakes and opens their streams. It returns those that must be served one by one.
func (s *Server) admitAll(list []*plainHandshake) (others []*plainHandshake) {
	defer func() {
		if v := recover(); v != nil {
			s.panicked("handshakes", v)
			for _, h := range list {
				_ = h.Close()
			}
			others = nil
		}
	}()
	if s.Hub.Draining() || s.Hub.Full() || s.unserved() != nil || !s.Rate.Ready() {
		return list
	}
	b := &batch{server: s, list: make([]*plainHandshake, 0, len(list))}
	var returning []*plainHandshake // with a ticket, which proves the user without Redis
	for _, h := range list {
		switch {
		case !h.examine():
			b.others = append(b.others, h)
		case h.client.ByTicket:
			returning = append(returning, h)
		default:
			b.list = append(b.list, h)
		}
	}
	if len(b.list) > 0 {
		b.authenticate()
		b.limit()
	}
	b.list = append(b.list, returning...)
	// Ready comes first: Allow would count a refusal that the handler counts again.
	b.keep(func(int, *plainHandshake) bool { return s.Rate.Ready() && s.Rate.Allow() == 0 })
	b.open()
	return b.others
}

// keep moves the handshakes to others for which ok is false.
func (b *batch) keep(ok func(i int, h *plainHandshake) bool) {
	kept := b.list[:0]
	for i, h := range b.list {
		if ok(i, h) {
			kept = append(kept, h)
		} else {
			b.others = append(b.others, h)
		}
	}
	b.list = kept
}

// each returns a text of each handshake.
func (b *batch) each(text func(h *plainHandshake) string) []string {
	list := make([]string, len(b.list))
	for i, h := range b.list {
		list[i] = text(h)
	}
	return list
}

// authenticate looks the sessions up.
func (b *batch) authenticate() {
	s := b.server
	found, err := s.connects.sessions.UseEach(s.ctx, b.each(func(h *plainHandshake) string { return h.session }))
	b.keep(func(i int, h *plainHandshake) bool {
		if err != nil || !notify.ValidUserID(found[i].UserID) || namesOtherUser(&h.http, found[i].UserID) {
			return false
		}
		h.who = auth.Principal{Method: auth.MethodSession, UserID: found[i].UserID, SessionHandle: found[i].Handle, Expires: found[i].ExpiresAt}
		return true
	})
}

// limit counts the connects of the users.
func (b *batch) limit() {
	if len(b.list) == 0 {
		return
	}
	s := b.server
	decisions := s.Connects.AllowEach(s.ctx, b.each(func(h *plainHandshake) string { return h.who.UserID }))
	b.keep(func(i int, h *plainHandshake) bool {
		h.decided = &decisions[i]
		return h.decided.Allowed
	})
}

// open takes the connections over from HTTP.
func (b *batch) open() {
	if len(b.list) == 0 {
		return
	}
	s := b.server
	clients := make([]stream.Client, 0, len(b.list))
	for _, h := range b.list {
		if h.client.SetPrincipal(h.who); !h.client.ByTicket {
			h.client.Ticket = s.Tickets.Issue(h.who)
		}
		var err error
		h.client.Conn, err = s.engine.Adopt(h.Conn, 0)
		_ = h.Close() // the adopted connection stays open
		if err != nil {
			s.o.Log.Debug("a connection cannot be taken over", "error", err)
			continue
		}
		clients = append(clients, h.client)
	}
	s.Streams.OpenWebSockets(clients)
	for _, h := range b.list {
		h.release()
	}
}

// examine checks what the request alone decides. It returns false if the handshake must be served by
// itself.
func (h *plainHandshake) examine() bool {
	s := h.server
	if !h.parse() || irregularHandshake(&h.http.Request.Header) != nil {
		return false
	}
	c := s.app.AcquireCtx(&h.http)
	defer s.app.ReleaseCtx(c)
	if query := h.http.QueryArgs(); query.Has("visitor") || query.Has("watch") {
		return false
	}
	response := handshake.Check(copyRequest(c))
	if response.Status != fiber.StatusSwitchingProtocols {
		return false
	}
	h.client.Head = response.Head()
	checked := time.Now() // before the credentials are
	a, err := position(c)
	if err != nil || !h.prove(c) || s.o.Origins.Admit(h.who.Method, auth.OriginOfWebSocket, s.source(c)) != nil {
		return false
	}
	a.CheckedAt = checked
	if a.ByTicket = h.session == ""; a.ByTicket {
		if namesOtherUser(&h.http, h.who.UserID) || !s.returns.Allow(h.who.UserID) {
			return false
		}
		s.ticketCounts.count(true, true)
		a.Ticket = h.ticket
	}
	h.client.Admission = a
	return true
}

// prove checks a resume ticket, or finds the cookie of a session to look up. It returns false for all
// other credentials.
func (h *plainHandshake) prove(c *fiber.Ctx) (ok bool) {
	s := h.server
	creds, ticket := s.offered(c, overWebSocket)
	if h.who, ok = s.Tickets.Admit(ticket, creds); ok {
		h.session, h.ticket = "", ticket.Value
		return true
	}
	h.who = auth.Principal{Method: auth.MethodSession}
	h.session, ok = creds.OnlySession()
	return ok && !ticket.Present && sessions.ValidID(h.session) && !s.Refused.Over(limiter.Subject(s.clientIP(c)))
}

// countConnect counts a connect of a user, unless its batch has.
func (s *Server) countConnect(c *fiber.Ctx, userID string) limiter.Decision {
	if h, ok := c.Context().Conn().(*plainHandshake); ok && h.decided != nil {
		return *h.decided
	}
	return s.Connects.Allow(s.ctx, userID, 1)
}
