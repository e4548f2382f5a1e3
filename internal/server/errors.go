package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"herald/auth"
	"herald/hub"
	"herald/internal/channel/email/emailcontent"
	"herald/internal/inbox"
	"herald/internal/live"
	"herald/internal/login"
	"herald/internal/notify"
	"herald/internal/publishing/broadcast"
	"herald/internal/publishing/broker"
	"herald/internal/publishing/schedule"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
	"herald/patterns/idempotent"
	"herald/sessions"
)

// problem is an error as the client sees it: application/problem+json (RFC 9457).
type problem struct {
	status     int
	code       string // the short, stable error of the body
	detail     string
	retryAfter int    // seconds; 0: no Retry-After
	action     string // the one that was taken instead
}

func (p *problem) Error() string { return p.code + ": " + p.detail }

// Problems without variable parts.
var (
	errNotFound      = &problem{status: 404, code: "not_found", detail: "there is nothing at this path"}
	errMethod        = &problem{status: 405, code: "method_not_allowed", detail: "this path does not support this method; see Allow"}
	errEncoding      = &problem{status: 415, code: "unsupported_encoding", detail: "Content-Encoding is not supported: send the body uncompressed"}
	errType          = &problem{status: 415, code: "unsupported_media_type", detail: "Content-Type must be application/json"}
	errBody          = &problem{status: 413, code: "too_large", detail: "the body is larger than 1 MiB, or than 64 KiB without a valid API key or token; an email's attachments may have 512 KiB together"}
	errHead          = &problem{status: 431, code: "header_too_large", detail: "the request headers, including cookies and token, are larger than 32 KiB"}
	errUserRequests  = &problem{status: 429, code: "rate_limited", detail: "this user has sent too many requests (HERALD_USER_REQUEST_LIMIT)", retryAfter: 1}
	errDraining      = &problem{status: 503, code: "draining", detail: "this node is shutting down", retryAfter: 1}
	errOverloaded    = &problem{status: 503, code: "overloaded", detail: "this node has reached its connection limit", retryAfter: 5}
	errBusy          = &problem{status: 503, code: "overloaded", detail: "this node is receiving more publish requests than it can handle; nothing from this request was stored", retryAfter: 1}
	errNotSubscribed = &problem{status: 503, code: "unavailable", detail: "this node has lost its subscription to Redis", retryAfter: 1}
	errUnavailable   = &problem{status: 503, code: "unavailable", detail: "Redis is not available", retryAfter: 1}
	errNoApp         = &problem{status: 503, code: "unavailable", detail: "the app did not say who is logged in (HERALD_AUTH_URL); the log of this node has the details", retryAfter: 1}
	errFull          = &problem{status: 503, code: "unavailable", detail: "Redis is out of memory (maxmemory) and cannot store new data", retryAfter: 1}
	errForbidden     = &problem{status: 503, code: "unavailable", detail: "Redis does not have or permit a command that this request needs; gateway doctor names it", retryAfter: 1}
	errUnconfirmed   = &problem{status: 503, code: "unconfirmed", detail: "too few Redis replicas confirmed this request in time (HERALD_WAIT_REPLICAS); it may have taken effect, and a failover may undo it: retry it", retryAfter: 1}
	errIncomplete    = &problem{status: 503, code: "unconfirmed", detail: "only some of this request's notifications were stored; send the same request again, with the same Idempotency-Key if it had one, to send the rest", retryAfter: 1}
	errSession       = &problem{status: 404, code: "not_found", detail: "this session does not exist, or has ended"}
	errScheduled     = &problem{status: 404, code: "not_found", detail: "this scheduled notification does not exist: it was delivered, cancelled or never scheduled"}
	errRunning       = &problem{status: 409, code: "idempotency_in_progress", detail: "the first request with this Idempotency-Key is still running", retryAfter: 1}
	errInternal      = &problem{status: 500, code: "internal", detail: "internal error; the log of this node has the details"}
)

func badRequest(detail string) *problem {
	return &problem{status: 400, code: "bad_request", detail: detail}
}

// translate is the only table from errors to answers.
func translate(err error) *problem {
	var p *problem
	var ofModule *module.Problem
	var field *notify.FieldError
	var full *schedule.FullError
	var running *idempotent.RunningError
	var taken *inbox.TakenError
	var httpErr *fiber.Error
	switch {
	case errors.As(err, &p):
		return p
	case errors.As(err, &ofModule):
		return &problem{status: ofModule.Status, code: ofModule.Code, detail: ofModule.Detail, retryAfter: ofModule.RetryAfter}
	case errors.As(err, &field) && field.Size:
		return &problem{status: 413, code: "too_large", detail: field.Error()}
	case errors.As(err, &field):
		return badRequest(field.Error())
	case errors.Is(err, auth.ErrNoCredentials), errors.Is(err, auth.ErrCredentials):
		return &problem{status: 401, code: "unauthorized", detail: auth.Detail(err)}
	case errors.Is(err, auth.ErrTwoUsers):
		return &problem{status: 400, code: "two_users", detail: auth.Detail(err)}
	case errors.Is(err, auth.ErrTwoOrigins):
		return &problem{status: 400, code: "bad_request", detail: auth.Detail(err)}
	case errors.Is(err, auth.ErrScope):
		return &problem{status: 403, code: "insufficient_scope", detail: auth.Detail(err)}
	case errors.Is(err, auth.ErrNoOrigin), errors.Is(err, auth.ErrOrigin):
		return &problem{status: 403, code: "origin_not_allowed", detail: auth.Detail(err)}
	case errors.Is(err, sessions.ErrNotFound):
		return errSession
	case errors.Is(err, sessions.ErrData):
		return badRequest(err.Error())
	case errors.Is(err, schedule.ErrNotFound):
		return errScheduled
	case errors.As(err, &full):
		return &problem{status: 409, code: "schedule_full", detail: full.Error() + ": cancel some, or wait"}
	case errors.Is(err, broadcast.ErrNotFound):
		return &problem{status: 404, code: "not_found", detail: err.Error()}
	case errors.Is(err, broadcast.ErrBacklog):
		return &problem{status: 429, code: "backlog_full", detail: err.Error() + " (HERALD_BROADCAST_BACKLOG)", retryAfter: 1}
	case errors.Is(err, broadcast.ErrAnnouncements), errors.Is(err, emailcontent.ErrFilesFull):
		return &problem{status: 429, code: "backlog_full", detail: err.Error(), retryAfter: 60}
	case errors.Is(err, live.ErrFull):
		return &problem{status: 429, code: "backlog_full", detail: err.Error(), retryAfter: 10}
	case errors.Is(err, inbox.ErrGone):
		return errNoNotification
	case errors.Is(err, inbox.ErrNoAction):
		return badRequest("action is not the id of one of the message's actions")
	case errors.As(err, &taken):
		return &problem{status: 409, code: "action_taken", detail: taken.Error(), action: taken.Action}
	case errors.As(err, &running), errors.Is(err, idempotent.ErrSuperseded), errors.Is(err, schedule.ErrFenced):
		return errRunning
	case errors.Is(err, broker.ErrMismatch), errors.Is(err, idempotent.ErrMismatch):
		return &problem{status: 422, code: "idempotency_mismatch", detail: "this Idempotency-Key was already used with a different request"}
	case errors.Is(err, login.ErrUnavailable):
		return errNoApp
	case isOverload(err):
		return busyFor(err)
	case errors.Is(err, redisx.ErrUnavailable), errors.Is(err, auth.ErrUnavailable), errors.Is(err, idempotent.ErrUnavailable):
		return redisFailure(err)
	case errors.Is(err, hub.ErrDraining):
		return errDraining
	case errors.Is(err, fasthttp.ErrBodyTooLarge):
		return errBody
	case errors.As(err, &httpErr):
		return fromHTTP(httpErr)
	}
	return errInternal
}

// redisFailure returns the problem of a call to Redis that failed.
func redisFailure(err error) *problem {
	_, incomplete := errors.AsType[*broker.IncompleteError](err)

	switch {
	case incomplete, errors.Is(err, schedule.ErrIncomplete):
		return errIncomplete
	case errors.Is(err, redisx.ErrUnconfirmed):
		return errUnconfirmed
	case redisx.Full(err):
		return errFull
	case redisx.Forbidden(err):
		return errForbidden
	}
	return errUnavailable
}

// isOverload reports whether a publish was refused before it was sent, though Redis answers.
func isOverload(err error) bool {
	return errors.Is(err, redisx.ErrOverloaded) && !errors.Is(err, redisx.ErrUnavailable)
}

// busyFor returns errBusy with the time to try again that err has.
func busyFor(err error) *problem {
	p := *errBusy
	if overload, ok := errors.AsType[*redisx.OverloadError](err); ok {
		p.retryAfter = max(p.retryAfter, int(math.Ceil(overload.RetryAfter.Seconds())))
	}
	return &p
}

// fromHTTP translates errors of Fiber and fasthttp. It drops their texts, which quote
// parts of the request.
func fromHTTP(err *fiber.Error) *problem {
	switch err.Code {
	case http.StatusRequestEntityTooLarge:
		return errBody
	case http.StatusRequestHeaderFieldsTooLarge:
		return errHead
	case http.StatusNotFound:
		return errNotFound
	case http.StatusMethodNotAllowed:
		return errMethod
	case http.StatusRequestTimeout:
		return &problem{status: 408, code: "timeout", detail: "the request did not arrive in time"}
	case http.StatusInternalServerError:
		return errInternal
	}

	detail := "the request is not valid HTTP"
	for _, c := range malformedCauses {
		if strings.Contains(err.Message, c.phrase) {
			detail += ": " + c.cause
			break
		}
	}

	return &problem{status: 400, code: "bad_request", detail: detail}
}

// malformedCauses explain the mistakes that a client library or a proxy can make. fasthttp has no error values for
// most of them, so a test holds its phrases.
var malformedCauses = []struct{ phrase, cause string }{
	{"conflicting content-type headers", "it has two different Content-Type headers; send only one"},
	{"duplicate content-length header", "it has two Content-Length headers; send only one"},
	{"too many host headers", "it has two Host headers; send only one"},
}

// fail is the error handler: it answers a request with the problem of its error.
func (s *Server) fail(c *fiber.Ctx, err error) error {
	p := translate(err)
	if p.status == http.StatusRequestEntityTooLarge && s.o.Demo && c.Path() == demoEmailPath {
		return s.rejectEmailPreview(c)
	}
	if isOverload(err) {
		s.overloaded.Add(1)
	}
	if p == errInternal {
		s.o.Log.Error("request failed", "path", loggedPath(c.Context()), "error", err)
	}
	s.logOutage(c, p, err)
	if p.code == errUnavailable.code && p != errNoApp {
		if cause := s.outageCause(); cause != "" {
			p = unavailable(cause)
		}
	}
	if p == errFull {
		s.Broker.Bus().FoundFull()
	}
	if challenge := auth.Challenge(err); challenge != "" {
		c.Set("WWW-Authenticate", challenge)
	}
	s.answerProblem(c.Context(), p)
	return nil
}

// logOutage logs, at most once a second, that requests fail because of Redis.
func (s *Server) logOutage(c *fiber.Ctx, p *problem, err error) {
	ofRedis := p == errUnavailable || p == errUnconfirmed || p == errFull || p == errForbidden || errors.Is(err, redisx.ErrUnavailable)
	if ofRedis && s.outage.Allow() {
		s.o.Log.Warn("responded with 503", "path", loggedPath(c.Context()), "error", err)
	}
}

func (s *Server) answerProblem(c *fasthttp.RequestCtx, p *problem) {
	s.errorCounts.count(p.status)
	s.countRejectedRequest(c)
	if p.retryAfter > 0 {
		c.Response.Header.Set("Retry-After", strconv.Itoa(p.retryAfter))
	}
	body := problemBody{Type: "about:blank", Title: http.StatusText(p.status), Status: p.status, Detail: p.detail, Error: p.code, Action: p.action}
	if p.status == http.StatusTooManyRequests {
		body.RetryAfter = p.retryAfter
	}
	b, _ := json.Marshal(body) // strings and integers: cannot fail
	c.Response.Header.Set("Content-Type", "application/problem+json")
	c.Response.Header.Set("Cache-Control", "no-store")
	c.SetStatusCode(p.status)
	c.SetBody(b)
}

type problemBody struct {
	Type       string `json:"type"`
	Title      string `json:"title"`
	Status     int    `json:"status"`
	Detail     string `json:"detail"`
	Error      string `json:"error"`
	RetryAfter int    `json:"retryAfter,omitempty"` // seconds
	Action     string `json:"action,omitempty"`
}

// answerJSON answers with v as JSON.
func answerJSON(c *fiber.Ctx, status int, v any) error {
	body, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode response: %w", err)
	}
	c.Status(status)
	return sendJSON(c, body)
}

// sendJSON answers with a JSON text.
func sendJSON(c *fiber.Ctx, body []byte) error {
	c.Set("Content-Type", "application/json")
	c.Set("Cache-Control", "no-store")
	return c.Send(body)
}

// recover turns a panic of a handler into a 500 answer.
func (s *Server) recover(c *fiber.Ctx) (err error) {
	defer func() {
		if v := recover(); v != nil {
			s.panicked("handler", v)
			err = errInternal
		}
	}()
	return c.Next()
}

// recovered logs a panic. Use it with defer.
func (s *Server) recovered(where string) {
	if v := recover(); v != nil {
		s.panicked(where, v)
	}
}

func (s *Server) panicked(where string, v any) {
	s.panics.Add(1)
	s.o.Log.Error("panic", "where", where, "panic", fmt.Sprint(v), "stack", string(debug.Stack()))
}

// secure sets the header that every answer has.
func (s *Server) secure(c *fiber.Ctx) error {
	harden(c)
	return c.Next()
}

// harden keeps browsers from guessing the type of an answer.
func harden(c *fiber.Ctx) { c.Set("X-Content-Type-Options", "nosniff") }

// errorCounts counts error answers, separately for the statuses that deserve an alert.
type errorCounts struct{ unauthorized, forbidden, limited, unavailable, internal, other atomic.Uint64 }

func (r *errorCounts) count(status int) {
	switch status {
	case 401:
		r.unauthorized.Add(1)
	case 403:
		r.forbidden.Add(1)
	case 429:
		r.limited.Add(1)
	case 503:
		r.unavailable.Add(1)
	case 500:
		r.internal.Add(1)
	default:
		r.other.Add(1)
	}
}

// byStatus returns the counts by the status label of the metric.
func (r *errorCounts) byStatus() map[string]uint64 {
	return map[string]uint64{
		"401": r.unauthorized.Load(), "403": r.forbidden.Load(), "429": r.limited.Load(),
		"500": r.internal.Load(), "503": r.unavailable.Load(), "other": r.other.Load(),
	}
}

// redact cuts fasthttp's message before the first line break or quote, which may begin
// a part of a request.
func redact(format string, args []any) string {
	line := fmt.Sprintf(format, args...)
	if i := strings.IndexAny(line, "\r\n\""); i >= 0 {
		line = line[:i] + "…"
	}
	return line
}
