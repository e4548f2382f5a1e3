package server

import (
	"bufio"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"testing"
)

// usualHead are the headers of a handshake as browsers send them for herald.js.
const usualHead = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n" +
	"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Protocol: herald.v1\r\n"

// A request behind an empty line is no plain handshake, so fasthttp's server reads it.
func TestFasthttpAndPlainHandshakesAnswerAlike(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	cookie := "Cookie: " + h.cookie("42") + "\r\n"
	for name, head := range map[string]string{
		"admitted":            cookie + usualHead,
		"no credentials":      usualHead,
		"a foreign page":      cookie + usualHead + "Origin: https://elsewhere.example\r\n",
		"another version":     cookie + strings.Replace(usualHead, "13", "8", 1),
		"an ambiguous length": cookie + usualHead + "Transfer-Encoding: gzip\r\n",
		"a last request":      strings.Replace(usualHead, "Upgrade", "Upgrade, close", 1),
	} {
		request := "GET /ws HTTP/1.1\r\nHost: " + strings.TrimPrefix(h.url, "http://") + "\r\n" + head + "\r\n"
		plain, other := h.exchange(request), h.exchange("\r\n"+request)
		if plain != other {
			t.Errorf("%s:\n%s\nbut from fasthttp:\n%s", name, plain, other)
		}
	}
}

func TestBothModesRespondToHandshakesAlike(t *testing.T) {
	t.Parallel()
	loop, library := bothModes(t)
	cookies := map[*testServer]string{loop: loop.cookie("42"), library: library.cookie("42")}
	valid := strings.SplitAfter(usualHead, "\r\n")
	changes := [][2]string{
		{"", ""},
		{"Connection: ", "Connection: keep-alive, "}, {"Upgrade\r", "Upgrade, close\r"}, {"Upgrade\r", "keep-alive\r"},
		{"herald.v1", "herald.v1, x"}, {"herald.v1", "x, herald.v1"}, {"herald.v1", "herald.v10"},
		{"websocket", "h2c"}, {"websocket", "WebSocket"}, {"Version: 13", "Version: 8"},
		{"ZQ==", "ZQ="}, {"ZQ==", "ZZZZ"}, {"HTTP/1.1", "HTTP/1.0"}, {"Authorization", "Other"},
		{"Host", "Sec-WebSocket-Extensions: permessage-deflate\r\nHost"}, {"Host", "Transfer-Encoding: gzip\r\nHost"},
		{"Host", "Origin: https://elsewhere.example\r\nHost"},
	}
	for _, line := range valid[:len(valid)-1] {
		changes = append(changes, [2]string{line, ""}, [2]string{line, line + line})
	}
	r := rand.New(rand.NewPCG(6, 455))
	statuses := map[string]bool{}
	for i := range 4 * len(changes) { // each change alone, then with a random second one
		request := handshakeOf("42")
		request = strings.Replace(request, changes[i%len(changes)][0], changes[i%len(changes)][1], 1)
		if second := changes[r.IntN(len(changes))]; i >= len(changes) {
			request = strings.Replace(request, second[0], second[1], 1)
		}
		withCookie := r.IntN(2) == 0 // the event loop admits those in batches
		exchange := func(h *testServer) string {
			if withCookie {
				return h.exchange(strings.Replace(request, "Authorization: ", "Cookie: "+cookies[h]+"\r\nOther: ", 1))
			}
			return h.exchange(request)
		}
		got, want := exchange(loop), exchange(library)
		if got != want {
			t.Errorf("%s\nthe event loop:\n%s\nthe library:\n%s", request, got, want)
		}
		statuses[want[:3]] = true
	}
	for _, status := range []string{"101", "400", "401", "426"} {
		if !statuses[status] {
			t.Errorf("no handshake got %s", status)
		}
	}
}

func TestOnlyARefusedWebSocketIsDisconnected(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	for head, stays := range map[string]bool{usualHead: false, "": true} {
		answer := h.exchange("GET /ws HTTP/1.1\r\nHost: x\r\n" + head + "\r\n")
		if !strings.HasPrefix(answer, "401") || strings.Contains(answer, "\nthen 200") != stays {
			t.Errorf("with the head %q:\n%s", head, answer)
		}
	}
}

// exchange returns the answer to a request on a new connection, and whether the connection serves a
// second one.
func (h *testServer) exchange(request string) string {
	h.t.Helper()
	c, err := net.Dial("tcp", strings.TrimPrefix(h.url, "http://"))
	if err != nil {
		h.t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	_, _ = io.WriteString(c, request)
	r := bufio.NewReader(c)
	resp, err := http.ReadResponse(r, nil)
	if err != nil {
		return err.Error()
	}
	resp.Header.Del("Date")
	var text strings.Builder
	text.WriteString(resp.Status + "\n")
	_ = resp.Header.Write(&text)
	if resp.StatusCode == http.StatusSwitchingProtocols {
		return text.String()
	}
	_, _ = io.Copy(&text, resp.Body)
	_, _ = io.WriteString(c, "GET /health/live HTTP/1.1\r\nHost: x\r\n\r\n")
	if next, err := http.ReadResponse(r, nil); err == nil {
		text.WriteString("\nthen " + next.Status)
	}
	return text.String()
}
