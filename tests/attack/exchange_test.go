package attack

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// A row is one attack over HTTP.
type row struct {
	name string
	send string // the bytes
	want string // all answers: "401 unauthorized" is status and error, "closed" none
}

// patience is the timeout for everything that must happen.
const patience = 2 * time.Minute

// try runs each row on a connection from an address of its own, so that no row uses up the limits
// of another.
func (g *target) try(t *testing.T, rows []row) {
	t.Helper()
	for _, r := range rows {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			if got := g.answers(t, g.dial(t), r.send); got != r.want {
				t.Errorf("answered %q, want %q", got, r.want)
			}
		})
	}
}

var addresses atomic.Uint32

// dial opens a connection from an address that no other has. It speaks TLS if the gateway does.
func (g *target) dial(t testing.TB) net.Conn {
	t.Helper()
	return g.secure(g.dialTCP(t))
}

// dialTCP is dial without TLS.
func (g *target) dialTCP(t testing.TB) net.Conn {
	t.Helper()
	return g.dialFrom(t, nextAddress())
}

func (g *target) dialFrom(t testing.TB, address string) net.Conn {
	t.Helper()
	conn, err := dial(g.Addr(), address, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// dial sets SO_RCVBUF before it connects, if that is not 0, so that the window is small from the
// first segment on.
func dial(to, from string, recvBuffer int) (net.Conn, error) {
	d := net.Dialer{Timeout: patience, LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	if recvBuffer > 0 {
		d.Control = func(_, _ string, c syscall.RawConn) (err error) {
			return errors.Join(c.Control(func(fd uintptr) {
				err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, recvBuffer)
			}), err)
		}
	}
	return d.Dial("tcp", to)
}

// answers sends bytes and returns what the gateway answers until it closes the connection. An
// attacker's second request that hides in the first one would be answered too.
func (g *target) answers(t testing.TB, conn net.Conn, request string) string {
	t.Helper()
	_ = conn.SetDeadline(time.Now().Add(patience))
	written := make(chan struct{})
	go func() { // the gateway may refuse and close before it has read everything
		defer close(written)
		_, _ = io.WriteString(conn, request)
	}()
	defer func() { _ = conn.Close(); <-written }()
	method, path := requestLine(request)
	var all []string
	for br := bufio.NewReader(conn); ; {
		resp, err := http.ReadResponse(br, &http.Request{Method: method})
		switch {
		case errors.Is(err, io.ErrUnexpectedEOF) && len(all) == 0:
			return "closed"
		case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET) && len(all) > 0:
			return strings.Join(all, ", ")
		case err != nil:
			return strings.Join(append(all, err.Error()), ", ")
		}
		answer, endless := g.check(t, method, path, resp)
		if resp.StatusCode != http.StatusContinue {
			path = "" // of the requests behind the first one
		}
		if all = append(all, answer); endless {
			return strings.Join(all, ", ")
		}
		if len(all) == 1 && !resp.Close { // what it has received is still answered
			<-written
			_ = conn.(interface{ CloseWrite() error }).CloseWrite()
		}
	}
}

// check returns a response as a row's want has it. endless is true for a stream. Every response
// must be as documented, and repeat no secret.
func (g *target) check(t testing.TB, method, path string, resp *http.Response) (answer string, endless bool) {
	t.Helper()
	answer = fmt.Sprint(resp.StatusCode)
	if resp.StatusCode == http.StatusContinue {
		return answer, false
	}
	if resp.StatusCode == http.StatusSwitchingProtocols || resp.ContentLength < 0 && resp.Header.Get("Content-Type") == "text/event-stream" {
		return answer, true
	}
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return answer + " " + err.Error(), true
	}
	if text := headerText(resp.Header) + string(body); strings.Contains(text, marker) {
		t.Errorf("the answer repeats the request's secret: %.1000s", text)
	}
	if err := documented().Check(method, path, resp.StatusCode, resp.Header, string(body)); err != nil {
		t.Errorf("the answer is not as documented: %v", err)
	}
	if v := resp.Header.Get("WWW-Authenticate"); resp.StatusCode == 401 && !strings.HasPrefix(v, "Bearer") {
		t.Errorf("401 with the challenge %q", v)
	}
	if resp.StatusCode < 400 || method == http.MethodHead {
		return answer, false
	}
	var problem struct{ Error string }
	if err := json.Unmarshal(body, &problem); err != nil || resp.Header.Get("Content-Type") != "application/problem+json" {
		return fmt.Sprintf("%s %.200q", answer, body), false
	}
	return answer + " " + problem.Error, false
}

// requestLine returns no path if the request does not begin as HTTP does.
func requestLine(request string) (method, path string) {
	line, _, _ := strings.Cut(request, "\r\n")
	method, path, _ = strings.Cut(line, " ")
	path, version, _ := strings.Cut(path, " ")
	if version != "HTTP/1.1" || !strings.HasPrefix(path, "/") {
		return "", ""
	}
	return method, path
}

func headerText(h http.Header) string {
	var b strings.Builder
	_ = h.Write(&b) // a builder cannot fail
	return b.String()
}

// marker is in every made-up secret that a row sends.
const marker = "s3cr3t"

// nextAddress returns an unused loopback address.
func nextAddress() string {
	n := addresses.Add(1)
	return fmt.Sprintf("127.%d.%d.%d", 1+n>>16, n>>8&0xff, n&0xff)
}
