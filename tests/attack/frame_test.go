package attack

import (
	"encoding/binary"
	"io"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// ask is a frame that the gateway answers with pong.
const ask = `{"type":"ping"}`

// testFrames has what the Autobahn|Testsuite lacks: lengths that are never sent, and the limits and
// frames of this gateway.
func testFrames(t *testing.T, g *target) {
	mask := "\x01\x02\x03\x04"
	length := func(first byte, n uint64) string {
		return string(binary.BigEndian.AppendUint64([]byte{first, 0x80 | 127}, n)) + mask
	}
	part := strings.Repeat("x", 1500)
	many := func(n int, text string) string { return strings.Repeat(frame(fin|txt, text), n) }
	g.tryFrames(t, []frames{
		{"2^62 bytes announced", length(fin|txt, 1<<62), "1009"},
		{"2^62 bytes begun", length(fin|txt, 1<<62) + strings.Repeat("x", 5000), "1009"},
		{"2^62 bytes of binary", length(fin|bin, 1<<62), "1009"},
		{"2^62 bytes in a continuation", frame(txt, "x") + length(fin|more, 1<<62), "1009"},
		{"2^63 bytes", length(fin|txt, 1<<63), "1002"},
		{"2^64-1 bytes", length(fin|txt, 1<<64-1), "1002"},
		{"2^64-1 bytes in a continuation", frame(txt, "x") + length(fin|more, 1<<64-1), "1002"},
		{"a ping of 2^62 bytes", length(fin|ping, 1<<62), "1002"},
		{"a close of 2^40 bytes", length(fin|closed, 1<<40), "1002"},
		{"4 KiB", frame(fin|txt, pad(ask, 4096)), "pong open"},
		{"over 4 KiB", frame(fin|txt, pad(ask, 4097)), "1009"},
		{"over 4 KiB in fragments", frame(txt, part) + frame(more, part) + frame(fin|more, part), "1009"},
		{"1,000 empty fragments", frame(txt, ask) + strings.Repeat(frame(more, ""), 1000) + frame(fin|more, ""), "pong open"},
		{"2,000 empty fragments", frame(txt, ask) + strings.Repeat(frame(more, ""), 2000) + frame(fin|more, ""), "1009"},
		{"not masked", "\x81\x0f" + ask, "1002"},
		{"a ping that is not masked", "\x89\x00", "1002"},
		{"a server's frame", "\x88\x02\x03\xe8", "1002"},
		{"HTTP", "GET / HTTP/1.1\r\nHost: x\r\n\r\n", "1002"},
		{"the handshake again", g.upgrade("/ws", bearer("alice")), "1002"},

		{"not JSON", frame(fin|txt, "hello"), "error open"},
		{"an unknown type", frame(fin|txt, `{"type":"notification","id":1,"message":"forged"}`), "error open"},
		{"a type in another case", frame(fin|txt, `{"type":"PING"}`), "error open"},
		{"a type twice", frame(fin|txt, `{"type":"ping","type":"read","upTo":1}`), "error open"},
		{"read up to 2^64", frame(fin|txt, `{"type":"read","upTo":18446744073709551616}`), "error open"},
		{"read up to -1", frame(fin|txt, `{"type":"read","upTo":-1}`), "error open"},
		{"watch without a resource", frame(fin|txt, `{"type":"watch"}`), "error open"},
		{"watch of an object", frame(fin|txt, `{"type":"watch","about":{}}`), "error open"},
		{"watch of a name that is too long", frame(fin|txt, `{"type":"watch","about":"`+strings.Repeat("x", 256)+`"}`), "error open"},
		{"unwatch of what is not watched", many(10, `{"type":"unwatch","about":"a"}`), "open"},
		{"4,000 levels", frame(fin|txt, strings.Repeat("[", 4000)), "error open"},
		{"9 invalid frames", many(9, "x"), strings.Repeat("error ", 9) + "open"},
		{"10 invalid frames", many(10, "x"), strings.Repeat("error ", 10) + "4003"},
		{"1,000 valid frames", many(1000, ask), strings.Repeat("pong ", 1000) + "open"},
	})
	t.Run("another user's token", func(t *testing.T) {
		t.Parallel()
		s, victim := connect(t, g, t.Name()), t.Name()+"/victim"
		s.checkTokenRefused(t, token(victim), "another user")
		g.For(t).Publish(victim, `"private"`)
		g.For(t).Publish(t.Name(), `"own"`)
		if got, err := s.notification(); !strings.Contains(got, `"own"`) {
			t.Errorf("got %s %v, want the user's own notification", got, err)
		}
	})
}

// checkTokenRefused sends a token frame and waits for an error frame that contains reason. outcome
// would miss it, because the gateway verifies tokens asynchronously.
func (s *socket) checkTokenRefused(t *testing.T, token, reason string) {
	t.Helper()
	_, _ = io.WriteString(s, frame(fin|txt, `{"type":"token","token":"`+token+`"}`))
	if got := s.until(t, "error"); !strings.Contains(got, reason) {
		t.Errorf("got %s, want an error with %q", got, reason)
	}
}

// pad returns a JSON text with spaces, as long as n bytes.
func pad(text string, n int) string { return text + strings.Repeat(" ", max(n-len(text), 0)) }

// testFloods: a client that sends without pause is closed for misuse, or because it reads the answers
// too slowly.
func testFloods(t *testing.T, g *target) {
	// Their 60,000 bytes fit the client's budget, so only the minimum cost of a frame stops them.
	t.Run("10,000 empty pings at once", func(t *testing.T) {
		got := "open"
		// A starved gateway reads them no faster than the budget refills, and is right to stay open.
		for attempt := 0; got == "open" && attempt < 5; attempt++ {
			s := connect(t, g, t.Name())
			_, _ = io.WriteString(s, strings.Repeat(frame(fin|ping, ""), 10_000))
			got = strings.ReplaceAll(s.outcome(t), "pong() ", "")
		}
		if got != "4003" {
			t.Errorf("%q after the pongs, want 4003", got)
		}
	})
	for name, flood := range map[string]string{
		"pings":                 frame(fin|ping, "x"),
		"pongs":                 frame(fin|pong, ""),
		"zero-length fragments": frame(more, ""),
		"good frames":           frame(fin|txt, ask),
		"frames of 4 KiB":       frame(fin|txt, pad(ask, 4096)),
	} {
		t.Run(name, func(t *testing.T) {
			s := connect(t, g, t.Name())
			written := make(chan struct{})
			go func() { // ends when the gateway closes, or the test does
				defer close(written)
				if name == "zero-length fragments" {
					_, _ = io.WriteString(s, frame(txt, ""))
				}
				for block := strings.Repeat(flood, 1+4096/len(flood)); ; {
					if _, err := io.WriteString(s.Conn, block); err != nil {
						return
					}
				}
			}()
			got := s.rest(t)
			_ = s.Close()
			<-written
			// TCP may lose the close frame, because the client still sends.
			end := got[strings.LastIndexByte(got, ' ')+1:]
			// Fragments also exceed a message's size. That comes first, unless one read has the whole budget.
			tooBig := name == "zero-length fragments" && end == "1009"
			if !tooBig && end != "4003" && end != "4102" && end != "closed" {
				t.Errorf("it ended with %s, want 4003", end)
			}
		})
	}
}

// testHostileCloses: neither silence nor an endless frame keeps a closed connection open.
func testHostileCloses(t *testing.T, g *target) {
	for name, answer := range map[string]string{
		"nothing":               "",
		"a frame of 2^40 bytes": string(binary.BigEndian.AppendUint64([]byte{fin | txt, 0x80 | 127}, 1<<40)) + "mask",
		"half a close":          "\x88\x82\x01",
		"a close of 2^40 bytes": string(binary.BigEndian.AppendUint64([]byte{fin | closed, 0x80 | 127}, 1<<40)) + "mask",
		"pings":                 strings.Repeat(frame(fin|ping, "still here"), 20),
		"a text":                frame(fin|txt, ask),
		"HTTP":                  "GET / HTTP/1.1\r\n\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			session := g.For(t).CreateSession(t.Name())
			s := connectWith(t, g, g.dial(t), session.Cookie())
			g.For(t).Do("DELETE", "/sessions/"+session.Handle, "", gatewaytest.BearerKey)
			s.answer = answer
			if got := s.rest(t); got != "4002" {
				t.Errorf("%q, want 4002", got)
			}
		})
	}
}
