package server

import (
	"bufio"
	"strings"
	"testing"

	"github.com/valyala/fasthttp"
)

// Authentication costs most of a connect with a token, so a request without a body must not be
// authenticated for the limit of its body.
func TestOnlyALargeBodyNeedsAuthentication(t *testing.T) {
	s := &Server{} // to authenticate would panic
	for _, head := range []string{
		"GET /ws HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer x\r\n\r\n",
		"POST /notify HTTP/1.1\r\nHost: h\r\nContent-Length: 65536\r\n\r\n",
	} {
		var h fasthttp.RequestHeader
		if err := h.Read(bufio.NewReader(strings.NewReader(head))); err != nil {
			t.Fatal(err)
		}
		if c := s.bodyLimit(&h); c.MaxRequestBodySize != 0 {
			t.Errorf("%q: the limit is %d", head, c.MaxRequestBodySize)
		}
	}
}
