// Package handshake runs the WebSocket library's opening handshake without net/http's server.
package handshake

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"net"
	"net/http"

	"github.com/coder/websocket"

	"herald/auth"
)

// Headers are all the request headers that the library reads.
var Headers = [...]string{
	"Connection", "Upgrade", "Sec-Websocket-Version", "Sec-Websocket-Key", "Sec-Websocket-Protocol", "Sec-Websocket-Extensions",
}

var options = websocket.AcceptOptions{
	Subprotocols:       []string{auth.Subprotocol},
	InsecureSkipVerify: true, // the server checks the Origin, more strictly than the library does
	CompressionMode:    websocket.CompressionDisabled,
}

// Response is the library's response to a handshake.
type Response struct {
	Status int // 101 if the handshake is valid
	Header http.Header
}

// Head returns the status line and the headers of a response with status 101.
func (r Response) Head() []byte {
	head := append(make([]byte, 0, 192), "HTTP/1.1 101 Switching Protocols\r\n"...)
	for _, name := range []string{"Upgrade", "Connection", "Sec-Websocket-Accept", "Sec-Websocket-Protocol"} {
		if v := r.Header.Get(name); v != "" {
			head = append(append(append(append(head, name...), ": "...), v...), "\r\n"...)
		}
	}
	return append(head, "\r\n"...)
}

// Check returns the response to r. It creates no library connection, which would cost kilobytes.
func Check(r *http.Request) Response {
	w := &responseWriter{header: http.Header{}}
	_, _ = websocket.Accept(w, r, &options) // fails at the latest when it calls Hijack
	return Response{w.status, w.header}
}

// Accept returns a library connection that uses rw, and the response that the caller must send first.
// The library reads through buffer, which it attaches to rw. Closing the library connection does not
// close rw.
func Accept(r *http.Request, rw io.ReadWriter, buffer *bufio.Reader) (*websocket.Conn, Response, error) {
	w := &responseWriter{header: http.Header{}, rw: rw, buffer: buffer}
	c, err := websocket.Accept(w, r, &options)
	return c, Response{w.status, w.header}, err
}

// Assume is Accept for a handshake that has taken place elsewhere.
func Assume(rw io.ReadWriter, buffer *bufio.Reader) (*websocket.Conn, error) {
	c, _, err := Accept(&http.Request{Method: http.MethodGet, ProtoMajor: 1, ProtoMinor: 1, Header: http.Header{
		"Connection": {"Upgrade"}, "Upgrade": {"websocket"},
		"Sec-Websocket-Version": {"13"}, "Sec-Websocket-Key": {"AAAAAAAAAAAAAAAAAAAAAA=="},
	}}, rw, buffer)
	return c, err
}

// responseWriter records the library's response, and hands it rw as the hijacked connection.
type responseWriter struct {
	header http.Header
	status int
	rw     io.ReadWriter // nil: Hijack fails
	buffer *bufio.Reader
}

func (w *responseWriter) Header() http.Header         { return w.header }
func (w *responseWriter) Write(p []byte) (int, error) { return len(p), nil }
func (w *responseWriter) WriteHeader(status int)      { w.status = cmp.Or(w.status, status) }

var errCheckOnly = errors.New("the handshake is only checked")

// writeBuffer holds any control frame, so each reaches rw in one Write.
const writeBuffer = 192

func (w *responseWriter) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	if w.rw == nil {
		return nil, nil, errCheckOnly
	}
	return hijacked{rw: w.rw}, bufio.NewReadWriter(w.buffer, bufio.NewWriterSize(w.rw, writeBuffer)), nil
}

// hijacked is a net.Conn as far as the library uses one: as an io.ReadWriteCloser.
type hijacked struct {
	net.Conn // nil
	rw       io.ReadWriter
}

func (c hijacked) Read(p []byte) (int, error)  { return c.rw.Read(p) }
func (c hijacked) Write(p []byte) (int, error) { return c.rw.Write(p) }
func (hijacked) Close() error                  { return nil }
