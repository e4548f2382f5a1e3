package server

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"herald/internal/stream/handshake"
)

// This file is the bridge from fasthttp to the WebSocket library, and the only place
// that takes a connection away from fasthttp. Before a change, note:
//
//   - The library takes net/http's types. The conversion of fasthttpadaptor aliases memory
//     that the next request reuses, and collapses repeated headers; its Hijacker loses
//     the 101. So the few headers that the library reads are copied.
//   - The transport takes the socket out of fasthttp's connection, and the hijack
//     handler returns at once. fasthttp then closes its connection and reuses the
//     request and its buffers. The handler must not touch *fiber.Ctx.
//   - Bytes that arrived in one segment with the request are in fasthttp's reader.

// checkHandshake has the library validate a handshake. It returns a copy of the request, and the
// response with status 101.
func checkHandshake(c *fiber.Ctx) (r *http.Request, response handshake.Response, _ error) {
	if p := irregularHandshake(&c.Request().Header); p != nil {
		return nil, response, p
	}
	r = copyRequest(c)
	if response = handshake.Check(r); response.Status == http.StatusSwitchingProtocols {
		return r, response, nil
	}
	response.Header.Del("Content-Type")
	response.Header.Del("X-Content-Type-Options")
	for name, v := range response.Header {
		c.Set(name, v[0])
	}
	if response.Status == http.StatusUpgradeRequired {
		return nil, response, &problem{status: response.Status, code: "upgrade_required", detail: "this path requires a WebSocket: send Upgrade: websocket"}
	}
	return nil, response, &problem{status: response.Status, code: "bad_handshake", detail: "the WebSocket handshake is not valid (RFC 6455, 4.2.1)"}
}

var (
	errHandshakeBody = &problem{status: 400, code: "bad_handshake", detail: "a WebSocket handshake must not have a body"}
	errTwoVersions   = &problem{status: 400, code: "bad_handshake", detail: "there are several Sec-WebSocket-Version headers"}
)

// irregularHandshake returns the problem of a handshake that the library would accept, or nil. A proxy
// could take a body for the first frames, or the other way round.
func irregularHandshake(h *fasthttp.RequestHeader) *problem {
	switch {
	case h.ContentLength() > 0 || indexFold(h.RawHeaders(), "transfer-encoding:") >= 0: // fasthttp forgets that header with the last chunk
		return errHandshakeBody
	case len(h.PeekAll("Sec-Websocket-Version")) > 1:
		return errTwoVersions
	}
	return nil
}

// copyRequest copies what the library reads of a request: every value of a few headers.
func copyRequest(c *fiber.Ctx) *http.Request {
	r := &http.Request{Method: c.Method(), Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, Header: http.Header{}}
	if !c.Request().Header.IsHTTP11() {
		r.Proto, r.ProtoMinor = "HTTP/1.0", 0
	}
	for _, name := range handshake.Headers {
		r.Header[name] = values(c, name)
	}
	return r
}

// hijack takes the connection away from fasthttp and passes it to serve. After serve
// has returned, fasthttp closes its own connection. early is what the client has sent
// right behind the request.
func (s *Server) hijack(c *fiber.Ctx, serve takeOverFunc) {
	if h, ok := c.Context().Conn().(*plainHandshake); ok {
		h.take = serve
		return
	}
	c.Context().HijackSetNoResponse(true)
	c.Context().Hijack(func(hc net.Conn) {
		defer s.recovered("hijack")
		if raw, early, err := detach(hc); err == nil {
			serve(raw, early)
		}
	})
}

// detach returns the raw connection behind fasthttp's, and what fasthttp has read of it
// beyond the request.
func detach(hc net.Conn) (raw net.Conn, early []byte, err error) {
	u, ok := hc.(interface{ UnsafeConn() net.Conn })
	if !ok {
		_ = hc.Close()
		return nil, nil, errors.New("fasthttp has no UnsafeConn")
	}
	raw = u.UnsafeConn()
	// A deadline in the past fails every read that would reach beyond fasthttp's buffer.
	_ = raw.SetReadDeadline(time.Unix(1, 0))
	if early, err = readEarly(hc); !errors.Is(err, os.ErrDeadlineExceeded) {
		_ = raw.Close()
		return nil, nil, errors.Join(errors.New("connection lost before the upgrade"), err)
	}
	return raw, early, raw.SetDeadline(time.Time{})
}

// readEarly reads until the deadline's error, when the buffer is empty. A nil error means
// more bytes than fasthttp's buffer can hold.
func readEarly(r io.Reader) (early []byte, err error) {
	b := earlyBuffers.Get().(*[512]byte)
	defer earlyBuffers.Put(b)
	for err == nil && len(early) <= maxHead {
		var n int
		n, err = r.Read(b[:])
		early = append(early, b[:n]...)
	}
	return early, err
}

var earlyBuffers = sync.Pool{New: func() any { return new([512]byte) }}
