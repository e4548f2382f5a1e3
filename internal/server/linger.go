package server

import (
	"errors"
	"io"
	"time"

	"github.com/valyala/fasthttp"
)

// Closing a connection that has unread bytes resets it. A client that is still sending its body then sees a network
// error instead of the 413, and retries. So the rest of a backend's body is read and discarded, within these limits.
const (
	maxDiscardedBody = 16<<20 + 1<<20 // 16 MiB, and room for the framing of its chunks
	discardSilence   = 2 * time.Second
	discardTimeout   = 30 * time.Second
)

// lingering wraps fasthttp's error handler. If a backend's body is too large, it sends the response at once, and closes
// the connection only when the client has stopped sending.
func (s *Server) lingering(reject func(*fasthttp.RequestCtx, error)) func(*fasthttp.RequestCtx, error) {
	return func(c *fasthttp.RequestCtx, err error) {
		reject(c, err)

		fromBackend, _ := s.backendBodies.Get(&c.Request.Header)
		if !fromBackend || !errors.Is(err, fasthttp.ErrBodyTooLarge) {
			return
		}

		conn := c.Conn()
		defer func() { _ = conn.Close() }() // so that fasthttp cannot send the response again

		c.SetConnectionClose()
		_ = conn.SetWriteDeadline(time.Now().Add(writeTimeout))
		_, err = c.Response.WriteTo(conn)

		body := io.LimitReader(conn, maxDiscardedBody)
		buffer := make([]byte, 32<<10)

		for end := time.Now().Add(discardTimeout); err == nil && time.Now().Before(end); {
			_ = conn.SetReadDeadline(time.Now().Add(discardSilence))
			_, err = body.Read(buffer)
		}
	}
}
