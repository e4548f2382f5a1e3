package server

import (
	"bufio"
	"bytes"
	"io"
	"net/http"
	"testing"

	"github.com/valyala/fasthttp"
)

// FuzzRequestEnd: where net/http and fasthttp both accept a request that is not ambiguous, they see
// its end in the same place. Otherwise a proxy in front could be made to pass on a second request
// inside the first.
func FuzzRequestEnd(f *testing.F) {
	const head = "POST /notify HTTP/1.1\r\nHost: x\r\n"
	for _, seed := range []string{
		"Content-Length: 3\r\n\r\nabcGET / HTTP/1.1\r\n\r\n", "Transfer-Encoding: chunked\r\n\r\n3;a=b\r\nabc\r\n0\r\n\r\nrest",
		"Content-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", "Transfer-Encoding: identity\r\n\r\n", "Content-Length: 3\r\nContent-Length: 0\r\n\r\nabc",
		"X: y\r\n Content-Length: 3\r\nContent-Length: 0\r\n\r\nabc", "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\nX: y\r\n\r\nrest", "Content-Length:3\n\nabc", "\r\n",
	} {
		f.Add([]byte(head + seed))
	}
	f.Add([]byte("GET / HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabcrest"))
	f.Fuzz(func(t *testing.T, data []byte) {
		ours, ourBody, ok := byFasthttp(data)
		if !ok {
			return
		}
		theirs, theirBody, ok := byNetHTTP(data)
		if ok && (!bytes.Equal(ours, theirs) || !bytes.Equal(ourBody, theirBody)) {
			t.Errorf("%q\nfasthttp: body %q, rest %q\nnet/http: body %q, rest %q", data, ourBody, ours, theirBody, theirs)
		}
	})
}

func byFasthttp(data []byte) (rest, body []byte, ok bool) {
	var r fasthttp.Request
	br := bufio.NewReaderSize(bytes.NewReader(data), maxHead)
	err := r.ReadLimitBody(br, maxBody)
	if err == nil && r.MayContinue() { // ReadLimitBody leaves the body to its caller then
		err = r.ContinueReadBody(br, maxBody, false)
	}
	if err != nil || ambiguous(&r.Header) {
		return nil, nil, false
	}
	rest, _ = io.ReadAll(br)
	return rest, r.Body(), true
}

func byNetHTTP(data []byte) (rest, body []byte, ok bool) {
	br := bufio.NewReaderSize(bytes.NewReader(data), maxHead)
	r, err := http.ReadRequest(br)
	if err != nil {
		return nil, nil, false
	}
	if body, err = io.ReadAll(r.Body); err != nil {
		return nil, nil, false
	}
	rest, _ = io.ReadAll(br)
	return rest, body, true
}

// FuzzProxyHeader: a header ends where the client's own bytes begin, and never takes more than it
// may.
func FuzzProxyHeader(f *testing.F) {
	f.Add([]byte("PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\nGET / HTTP/1.1\r\n\r\n"))
	f.Add([]byte("PROXY UNKNOWN\r\n"))
	f.Add([]byte("\r\n\r\n\x00\r\nQUIT\n\x21\x11\x00\x0c\x7f\x00\x00\x01\x7f\x00\x00\x01\x00\x01\x00\x02GET"))
	f.Fuzz(func(t *testing.T, data []byte) {
		r := bufio.NewReaderSize(bytes.NewReader(data), headerBuffer)
		header, err := parseHeader(r)
		rest, _ := io.ReadAll(r)
		if err == nil && !bytes.HasSuffix(data, rest) {
			t.Errorf("%q: %v leaves %q", data, header, rest)
		}
		if err == nil && bytes.HasPrefix(data, []byte("PROXY")) && len(data)-len(rest) > maxLine {
			t.Errorf("a line of %d bytes", len(data)-len(rest))
		}
	})
}
