package server

import (
	"errors"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/base/duration"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/stream"
	"herald/internal/stream/transport"
)

// ws is GET /ws. If it refuses a handshake, it closes the connection. A WebSocket client uses a new one
// for its next try, and to wait for a second request would add a third to the cost of a refusal.
func (s *Server) ws(c *fiber.Ctx) error {
	rule := auth.OriginOfWebSocket
	if len(c.Request().Header.Peek("Upgrade")) == 0 {
		rule = auth.OriginOfEvents // a page asks by fetch why its upgrade failed
	} else {
		c.Context().SetConnectionClose() // if refused: an admitted client gets another head
	}
	a, err := s.admit(c, rule, overWebSocket)
	if err != nil {
		return err
	}
	request, response, err := checkHandshake(c)
	if err == nil {
		err = s.enter(c)
	}
	if err != nil {
		return err
	}
	c.Status(fiber.StatusSwitchingProtocols) // only for the log: the client gets response
	s.takeOver(c, 0, func(conn transport.Conn, early []byte) error {
		if own, ok := conn.(*transport.Blocking); ok {
			return s.Streams.AcceptWebSocket(own, request, early, a)
		}
		return s.Streams.OpenWebSocket(conn, response.Head(), early, a)
	})
	return nil
}

// events is GET /events: the same stream as server-sent events (WHATWG HTML, 9.2).
func (s *Server) events(c *fiber.Ctx) error {
	a, err := s.admit(c, auth.OriginOfEvents, overSSE)
	if err == nil {
		err = s.enter(c)
	}
	if err != nil {
		return s.refuseEvents(c, err)
	}
	head := eventsHead(corsLines(c))
	s.takeOver(c, stream.EventsTimeout, func(conn transport.Conn, early []byte) error {
		return s.Streams.OpenEvents(conn, head, early, a)
	})
	return nil
}

// eventsCaching keeps proxies from storing, compressing and so delaying an event stream
// (RFC 9111, 5.2.2.6).
const eventsCaching = "no-cache, no-transform"

// eventsHead is the head of the answer, with room for the stream's opening. The body ends
// with the connection, so it needs no chunks. X-Accel-Buffering keeps nginx from buffering
// it.
func eventsHead(cors string) []byte {
	return append(make([]byte, 0, 512+stream.OpeningBytes),
		"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nCache-Control: "+eventsCaching+"\r\n"+
			"X-Accel-Buffering: no\r\nX-Content-Type-Options: nosniff\r\nConnection: close\r\n"+cors+"\r\n"...)
}

// corsLines returns the header lines that Server.cors has set, for an answer that is not
// written by fasthttp.
func corsLines(c *fiber.Ctx) string {
	var b strings.Builder
	for _, name := range []string{"Vary", "Access-Control-Allow-Origin", "Access-Control-Allow-Credentials", "Access-Control-Expose-Headers"} {
		if v := c.GetRespHeader(name); v != "" {
			b.WriteString(name + ": " + v + "\r\n")
		}
	}
	return b.String()
}

// poll is GET /poll: the next frames of the user's stream as one JSON answer.
func (s *Server) poll(c *fiber.Ctx) error {
	wait, err := pollWait(c)
	if err != nil {
		return err
	}
	a, err := s.admit(c, auth.OriginOfEvents, overPolls)
	if err != nil {
		return err
	}
	head := corsLines(c)
	s.takeOver(c, stream.EventsTimeout, func(conn transport.Conn, early []byte) error {
		return s.Streams.AnswerPoll(conn, head, early, a, wait)
	})
	return nil
}

// pollWait returns ?wait=, how long a poll waits for frames.
func pollWait(c *fiber.Ctx) (time.Duration, error) {
	v := queryValues(c, "wait")
	if len(v) == 0 {
		return stream.MaxPoll, nil
	}
	if wait, err := duration.Seconds(v[0]); err == nil && wait >= 0 && wait <= stream.MaxPoll {
		return wait, nil
	}
	return 0, &notify.FieldError{Field: "wait", Problem: "must be a duration from 0 to 25s, such as 10 or 10s"}
}

// refuseEvents answers a refused request for an event stream. If a client that asks for
// text/event-stream is refused for now, it gets 200, retry and bye: after an error status
// a browser's EventSource never reconnects. Other refusals and other clients get err.
//
// Credentials that were not checked, because their address is over the limit or Redis is down,
// get the same answer. So it does not reveal whether they are valid.
func (s *Server) refuseEvents(c *fiber.Ctx, err error) error {
	p := translate(err)
	if p.status != fiber.StatusServiceUnavailable && p.status != fiber.StatusTooManyRequests ||
		!asksForEvents(c) || errors.Is(err, auth.ErrNoCredentials) {
		return err
	}
	s.logOutage(c, p, err)
	s.errorCounts.count(p.status)
	code := notify.CloseOverloaded
	if p == errDraining {
		code = notify.CloseDraining
	}
	c.Context().SetConnectionClose() // the next try may reach another node
	c.Set("Content-Type", "text/event-stream")
	c.Set("Cache-Control", eventsCaching)
	c.Set("X-Accel-Buffering", "no")
	return c.Send(stream.EventsBye(code, p.code, time.Duration(p.retryAfter)*time.Second))
}

// asksForEvents reports whether Accept names text/event-stream, as every EventSource's
// does.
func asksForEvents(c *fiber.Ctx) bool {
	for _, v := range values(c, "Accept") {
		for part := range strings.SplitSeq(v, ",") {
			name, _, _ := strings.Cut(part, ";")
			if strings.EqualFold(strings.TrimSpace(name), "text/event-stream") {
				return true
			}
		}
	}
	return false
}

// admit makes every check that a stream's request must pass before its connection is taken
// over, the cheapest first. An exception is an EventSource while the node drains: its
// credentials are checked before it gets errDraining.
func (s *Server) admit(c *fiber.Ctx, rule auth.OriginRule, over transportKind) (a stream.Admission, err error) {
	draining := s.Hub.Draining()
	if draining && !(over == overSSE && asksForEvents(c)) {
		return a, errDraining
	}
	if over != overPolls {
		if retryAfter := s.rateFor(c).Full(); retryAfter > 0 { // enter counts the client later
			return a, tooManyConnects(retryAfter)
		}
	}
	if isVisitor(c) {
		return s.admitVisitor(c, over)
	}
	v, err := s.visit(c, rule, over)
	if err != nil {
		if user := auth.ExpiredUser(err); user != "" {
			s.History.Add(history.Event{What: history.Refused, UserID: user, Why: history.TokenExpired})
		}
		return a, err
	}
	defer func() {
		if err != nil {
			s.History.Add(history.Event{What: history.Refused, UserID: v.UserID, Why: translate(err).code})
		}
	}()
	if a, err = s.wishes(c, v.UserID, over); err != nil {
		return a, err
	}
	a.SetPrincipal(v.Principal)
	a.CheckedAt = v.since
	if v.Method == auth.MethodLogin {
		a.Cookies = string(s.Logins.Keep(s.appVisit(c), v.Principal))
	}
	if draining {
		return a, errDraining
	}
	if s.Hub.Full() {
		return a, errOverloaded
	}
	if err := s.unserved(); err != nil {
		return a, err
	}
	if a.Ticket, a.ByTicket = v.ticket, v.ticket != ""; !a.ByTicket {
		if !countsAsRequest(c, over) {
			if err := s.limited(c, s.countConnect(c, v.UserID)); err != nil {
				return a, err
			}
		}
		a.Ticket = s.Tickets.Issue(v.Principal)
	}
	return a, nil
}

// countsAsRequest reports whether a request counts toward its user's request limit, and not as a connect. A client may need
// many polls a minute, and it replaces its event stream with a POST whenever it watches other resources.
func countsAsRequest(c *fiber.Ctx, over transportKind) bool {
	return over <= overPolls || c.Method() == fiber.MethodPost
}

// wishes returns what a request for a stream asks for: its position, and its live resources.
func (s *Server) wishes(c *fiber.Ctx, userID string, over transportKind) (a stream.Admission, err error) {
	a, err = position(c)
	if err != nil {
		return a, err
	}

	a.Watches, err = watches(c)
	s.own.Charge(userID, len(a.Watches)*watchWeight/requestWeight)

	if err != nil || !hasFlag(c.Context(), "raw") {
		return a, err
	}
	if len(a.Watches) != 1 || over != overSSE || c.Method() == fiber.MethodPost {
		return a, &notify.FieldError{Field: "raw", Problem: "needs GET /events with exactly one watch"}
	}

	watch := notify.Watch{Thing: a.Watches[0].Thing, Seq: int64(a.Resume), Answered: true, Raw: true}

	return stream.Admission{Raw: true, Watches: []notify.Watch{watch}}, nil
}

// watches returns the live resources that the body of a POST names, or the query of a GET.
func watches(c *fiber.Ctx) ([]notify.Watch, error) {
	if c.Method() != fiber.MethodPost {
		return notify.ParseWatchQuery(queryValues(c, "watch"), queryValues(c, "workspace"))
	}

	body, err := jsonBody(c)
	if err != nil {
		return nil, err
	}

	return notify.ParseWatches(body)
}

// enter counts an admitted client in the node's rate of connects, right before its connection is
// taken over. So neither bad credentials nor a page that asks why its upgrade failed use it up.
func (s *Server) enter(c *fiber.Ctx) error {
	if retryAfter := s.rateFor(c).Allow(); retryAfter > 0 {
		return tooManyConnects(retryAfter)
	}
	return nil
}

// tooManyConnects is the answer to a connect beyond HERALD_CONNECT_RATE.
func tooManyConnects(retryAfter time.Duration) error {
	return &problem{
		status: fiber.StatusServiceUnavailable, code: "overloaded", detail: "this node has reached its limit of new connections per second",
		retryAfter: int((retryAfter + time.Second - 1) / time.Second),
	}
}

// position returns what the client says that it has, and whether it wants notifications in quiet hours.
func position(c *fiber.Ctx) (a stream.Admission, err error) {
	if a.Resume, a.Resuming, err = since(c); err != nil {
		return a, err
	}
	if v := queryValues(c, "changed"); len(v) > 0 {
		last, err := notify.ParseID(v[0])
		if err != nil {
			return a, &notify.FieldError{Field: "changed", Problem: err.Error()}
		}
		a.Changed = last + 1
	}
	if v := queryValues(c, "quiet"); len(v) > 0 {
		if a.Quiet, err = strconv.ParseBool(v[0]); err != nil {
			return a, &notify.FieldError{Field: "quiet", Problem: "must be true or false"}
		}
	}
	return a, nil
}

// since returns the id that the client wants to resume from. Last-Event-ID takes
// precedence over ?lastEventId= and ?since=, because an EventSource repeats its first
// URL when it reconnects.
func since(c *fiber.Ctx) (id notify.ID, ok bool, err error) {
	places := []struct {
		name   string
		values []string
	}{
		{"Last-Event-ID", values(c, "Last-Event-ID")},
		{"lastEventId", queryValues(c, "lastEventId")},
		{"since", queryValues(c, "since")},
	}
	for _, p := range places {
		if len(p.values) == 0 {
			continue
		}
		if id, err = notify.ParseID(p.values[0]); err != nil || len(p.values) > 1 {
			return 0, false, &notify.FieldError{Field: p.name, Problem: notify.ErrID.Error()}
		}
		return id, true, nil
	}
	return 0, false, nil
}

// takeOver takes the connection away from fasthttp and serves it with open. unacked is
// transport.Engine.Adopt's.
func (s *Server) takeOver(c *fiber.Ctx, unacked time.Duration, open func(conn transport.Conn, early []byte) error) {
	s.hijack(c, func(raw net.Conn, early []byte) {
		conn, err := s.engine.Adopt(raw, unacked)
		if err == nil {
			err = open(conn, early)
		}
		if err != nil {
			s.o.Log.Debug("a connection cannot be taken over", "error", err)
		}
	})
}
