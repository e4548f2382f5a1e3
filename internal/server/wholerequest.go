package server

import (
	"bufio"
	"bytes"

	"github.com/valyala/fasthttp"
)

// wholeRequests parses requests that have arrived whole. Its memory is used again.
type wholeRequests struct {
	in   *bufio.Reader
	text bytes.Reader // what in reads
}

// plainHead is the longest head of a plain request, in bytes.
const plainHead = 4 << 10

func newWholeRequests() *wholeRequests {
	w := &wholeRequests{}
	w.in = bufio.NewReaderSize(&w.text, plainHead)
	return w
}

// parse parses p into r. It returns false if only fasthttp's server can serve p: it is not exactly one
// well-formed request, or the connection ends or waits for more after it.
func (w *wholeRequests) parse(r *fasthttp.Request, p []byte) bool {
	w.text.Reset(p)
	w.in.Reset(&w.text)
	return r.ReadLimitBody(w.in, len(p)) == nil && w.in.Buffered()+w.text.Len() == 0 && malformed(&r.Header) == nil &&
		persistent(&r.Header) && !r.MayContinue() && len(r.URI().PathOriginal()) > 0 // which a Host that is not valid leaves empty
}

// persistent reports whether the connection stays open after the answer (RFC 9112, 9.3).
func persistent(h *fasthttp.RequestHeader) bool { return h.IsHTTP11() && !h.ConnectionClose() }
