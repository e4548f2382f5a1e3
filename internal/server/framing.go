package server

import (
	"bytes"
	"errors"
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"herald/auth"
)

// front refuses some requests before the router, whose answers do not have our format.
func (s *Server) front(next fasthttp.RequestHandler) fasthttp.RequestHandler {
	return func(c *fasthttp.RequestCtx) {
		if s.leaving.Load() {
			c.SetConnectionClose() // the next request should reach another node
		}
		switch p := malformed(&c.Request.Header); {
		case p != nil:
			c.SetConnectionClose() // the bytes behind it may belong to either reading
			s.answerProblem(c, p)
		case !knownMethod(c.Method()):
			s.answerProblem(c, errUnknownMethod)
		default:
			next(c)
		}
	}
}

var (
	errFraming       = badRequest("the request's length is ambiguous: Transfer-Encoding must be chunked, and without Content-Length")
	errUnknownMethod = &problem{status: 501, code: "method_not_implemented", detail: "this server does not support the method"}
	errVersion       = badRequest("the HTTP version must be 1.1 or 1.0")
	errManyHeaders   = &problem{status: 431, code: errHead.code, detail: "the request has more than " + strconv.Itoa(maxHeaders) + " headers"}
)

// maxHeaders is the most header lines of a request. A proxy may give each cookie its own.
const maxHeaders = 256

// malformed returns the problem of a request that fasthttp accepts and HTTP/1.1 does not, or nil.
func malformed(h *fasthttp.RequestHeader) *problem {
	switch {
	case !h.IsHTTP11() && !bytes.HasPrefix(h.Protocol(), []byte("HTTP/1.")):
		return errVersion
	case bytes.Count(h.RawHeaders(), []byte("\n")) > maxHeaders+1: // with the empty line
		return errManyHeaders
	case ambiguous(h):
		return errFraming
	}
	return nil
}

func knownMethod(m []byte) bool {
	switch string(m) {
	case "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "CONNECT", "TRACE":
		return true
	}
	return false
}

// ambiguous reports whether two parsers could see the request's end in different
// places (RFC 9112, 6.3 and 11.2): a Transfer-Encoding other than chunked, or one beside
// a Content-Length. fasthttp accepts some of these, so this reads the raw head.
func ambiguous(h *fasthttp.RequestHeader) bool {
	raw := h.RawHeaders()
	if indexFold(raw, "transfer-encoding") < 0 {
		return false
	}
	encodings, lengths := 0, 0
	for line := range bytes.Lines(raw) {
		name, value, _ := strings.Cut(string(line), ":")
		switch strings.ToLower(strings.Trim(name, " \t\r\n")) {
		case "transfer-encoding":
			encodings++
			if !strings.EqualFold(strings.Trim(value, " \t\r\n"), "chunked") {
				return true
			}
		case "content-length":
			lengths++
		}
	}
	return encodings > 1 || encodings == 1 && lengths > 0
}

// indexFold returns where b first has the lower-case ASCII text s in any case, -1 if nowhere.
func indexFold(b []byte, s string) int {
	for i := 0; i+len(s) <= len(b); i++ {
		if b[i]|0x20 == s[0]|0x20 && strings.EqualFold(string(b[i:i+len(s)]), s) {
			return i
		}
	}
	return -1
}

// smallBody is the maximum body of an unauthenticated request, in bytes. A backend's key
// or token is checked before its body is read, so it may send more.
const smallBody = 64 << 10

// maxMembersBody is the maximum body of a change of a topic's members, in bytes. It fits 10,000 of the
// longest ids, even if the encoder escapes all that is not ASCII.
const maxMembersBody = 4 << 20

// bodyLimit is called when a request's head has been read. fasthttp then allocates
// Content-Length bytes at once.
func (s *Server) bodyLimit(h *fasthttp.RequestHeader) fasthttp.RequestConfig {
	const chunked = -1
	if n := h.ContentLength(); n != chunked && n <= smallBody {
		return fasthttp.RequestConfig{}
	}

	limit := smallBody
	guard, forProvider := s.providerGuardOf(h)
	switch {
	case s.o.Demo && string(h.RequestURI()) == demoEmailPath:
		limit = maxBody
	case !forProvider:
		limit = s.backendBodyLimit(h)
	case hasPassword(h, guard):
		limit = maxBody
	default:
		skipBody(h) // it needs the 401, not a 413, to come back with the password
	}

	s.backendBodies.Set(h, limit > smallBody && h.ContentLength() <= maxDiscardedBody)

	if h.ContentLength() > limit {
		h.Del("Expect") // or fasthttp would ask for the body with 100 Continue, and then send 413
	}
	return fasthttp.RequestConfig{MaxRequestBodySize: limit}
}

// backendBodyLimit returns smallBody unless the request has a backend's key or token.
func (s *Server) backendBodyLimit(h *fasthttp.RequestHeader) int {
	_, err := s.Auth.Publisher(s.ctx, auth.BackendBearer([]string{string(h.Peek("Authorization"))}), auth.ScopePublish)
	if err != nil && !errors.Is(err, auth.ErrScope) {
		return smallBody
	}

	if bytes.HasPrefix(h.RequestURI(), []byte("/topics/")) {
		return maxMembersBody
	}

	return maxBody
}
