package server

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// These tests hold the event loop to the WebSocket library, which owns the connections of a server
// with Options.Goroutines. Both get the same bytes and must send the same frames. The deliberate
// differences are outside what is compared:
//
//   - The library numbers its pings. The event loop's are empty, so that all connections share one frame.
//   - The budget of inbound bytes is charged for each read, and the event loop reads more at once. So
//     a flood is closed with 4003 after a different number of responses.
//   - Only without an event loop does crypto/tls write to the socket itself, so only there does an
//     invalid TLS record get an alert before the connection closes.
//   - The library cannot tell U+FFFD in a client's close reason from invalid UTF-8, so both get 1007.
//   - Without an event loop a blocked write may delay the end of a connection by a second.

func bothModes(t *testing.T) (loop, library *testServer) {
	return newTestServer(t), newTestServer(t, func(p *testOptions) { p.goroutines = true })
}

func handshakeOf(user string) string {
	return "GET /ws HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer " + gatewaytest.UserToken(user) + "\r\n" + usualHead + "\r\n"
}

func TestBothModesRespondToFramesAlike(t *testing.T) {
	t.Parallel()
	loop, library := bothModes(t)
	endings := map[string]bool{}
	for seed := range uint64(500) {
		g := frameGenerator{rand.New(rand.NewPCG(seed, 6455))}
		segments := g.segments(handshakeOf(fmt.Sprint("user", seed)), g.conversation())
		got, want := loop.converse(segments), library.converse(segments)
		if !slices.Equal(got, want) {
			t.Fatalf("seed %d sends %.600q\nthe event loop: %q\nthe library:    %q", seed, segments[1:], got, want)
		}
		endings[want[len(want)-1]] = true
	}
	for _, code := range []uint16{1000, 1002, 1003, 1007, 1009, 4003} {
		prefix := "88 " + string(binary.BigEndian.AppendUint16(nil, code))
		if !slices.ContainsFunc(slices.Collect(maps.Keys(endings)), func(e string) bool { return strings.HasPrefix(e, prefix) }) {
			t.Errorf("no conversation ended with %d", code)
		}
	}
}

// converse sends the segments and FIN. It returns the first byte and the payload of each frame that
// arrives until the connection ends.
func (h *testServer) converse(segments [][]byte) (frames []string) {
	h.t.Helper()
	c, err := net.Dial("tcp", strings.TrimPrefix(h.url, "http://"))
	if err != nil {
		h.t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	r := bufio.NewReader(c)
	_, _ = c.Write(segments[0])
	if resp, err := http.ReadResponse(r, nil); err != nil || resp.StatusCode != http.StatusSwitchingProtocols {
		h.t.Fatalf("the handshake: %v, %v", resp, err)
	}
	for _, s := range segments[1:] {
		_, _ = c.Write(s) // fails if the server has closed
	}
	_ = c.(*net.TCPConn).CloseWrite()
	rest, _ := io.ReadAll(r) // ends with a reset if bytes followed the client's close frame
	for len(rest) > 0 {
		head, size := 2, int(rest[1])
		if size == 126 {
			head, size = 4, int(binary.BigEndian.Uint16(rest[2:]))
		}
		if head+size > len(rest) {
			return append(frames, fmt.Sprintf("not a frame: %x", rest))
		}
		payload := string(rest[head : head+size])
		if strings.HasPrefix(payload, `{"type":"hello"`) {
			payload = "hello" // the rest is random
		}
		frames, rest = append(frames, fmt.Sprintf("%x %s", rest[0], payload)), rest[head+size:]
	}
	return frames
}

// frameGenerator makes what a client sends: mostly valid frames, and some that break a rule or a limit.
type frameGenerator struct{ *rand.Rand }

func oneOf[T any](g frameGenerator, choices ...T) T { return choices[g.IntN(len(choices))] }

// The first byte of a final frame (RFC 6455, 5.2).
const (
	finalFragment, finalText, finalBinary = 0x80, 0x81, 0x82
	finalClose, finalPing, finalPong      = 0x88, 0x89, 0x8a
)

func (g frameGenerator) conversation() (b []byte) {
	for range g.IntN(8) {
		b = append(b, g.valid()...)
	}
	if g.IntN(3) == 0 { // what follows is inside a message
		b = append(b, g.frame(finalText&^finalFragment, "{")...)
	}
	b = append(b, g.suspect()...)
	b = append(b, g.valid()...)
	if g.IntN(5) == 0 {
		return b[:g.IntN(len(b)+1)]
	}
	return append(b, g.frame(finalClose, "\x03\xe8done")...)
}

func (g frameGenerator) valid() []byte {
	if g.IntN(3) == 0 {
		return g.control()
	}
	const ping = `{"type":"ping"}`
	return g.message(oneOf(g, ping, ping, ping+strings.Repeat(" ", oneOf(g, 110, 111, 4096-len(ping))), "", "ä€😀", `{"type":"other"}`))
}

func (g frameGenerator) control() []byte {
	return g.frame(oneOf[byte](g, finalPing, finalPong), strings.Repeat("\xfe", oneOf(g, 0, 1, 7, 125)))
}

// message cuts a text into fragments, with control frames between some of them.
func (g frameGenerator) message(text string) (b []byte) {
	first := byte(finalText)
	for range g.IntN(4) {
		n := g.IntN(len(text) + 1)
		b = append(b, g.frame(first&^finalFragment, text[:n])...)
		if first, text = finalFragment, text[n:]; g.IntN(3) == 0 {
			b = append(b, g.control()...)
		}
	}
	return append(b, g.frame(first, text)...)
}

func (g frameGenerator) suspect() []byte {
	switch g.IntN(10) {
	case 0: // any opcode and reserved bits
		return g.frame(byte(g.IntN(16))|oneOf[byte](g, 0, 0x80, 0x80, 0x90, 0xa0, 0xc0), "\x03\xe8")
	case 1:
		return []byte{oneOf[byte](g, finalText, finalPing, finalClose), 0} // not masked
	case 2:
		return g.frame(oneOf[byte](g, finalPing, finalPong, finalClose), strings.Repeat("x", 126))
	case 3:
		return g.message(oneOf(g, strings.Repeat("x", 4097), "\xff", "\xed\xa0\x80", "€"[:2]))
	case 4: // a length whose payload never comes
		head := []byte{oneOf[byte](g, finalText, finalFragment, finalPing), 0x80 | 127}
		return append(binary.BigEndian.AppendUint64(head, oneOf[uint64](g, 5000, 1<<62, 1<<63)), "mask"...)
	case 5:
		code := oneOf[uint16](g, 0, 999, 1000, 1003, 1004, 1005, 1006, 1007, 1014, 1015, 2999, 3000, 4999, 5000)
		return g.frame(finalClose, string(binary.BigEndian.AppendUint16(nil, code))+oneOf(g, "", "why", "\xff"))
	case 6:
		return g.frame(oneOf[byte](g, finalClose, finalBinary), oneOf(g, "", "\x03"))
	case 7:
		return slices.Repeat(g.frame(finalText, "x"), oneOf(g, 3, 10))
	case 8: // around the limit of a message's frames
		return slices.Concat(g.frame(finalText&^finalFragment, ""), slices.Repeat([]byte("\x00\x80mask"), 1360+g.IntN(8)), g.frame(finalFragment, ""))
	}
	b := g.valid()
	b[g.IntN(min(len(b), 2))] ^= 1 << g.IntN(8)
	return b
}

// frame returns a masked frame. Its length is sometimes encoded in more bytes than it needs.
func (g frameGenerator) frame(first byte, payload string) []byte {
	b := []byte{first, 0x80 | byte(len(payload))}
	if form := g.IntN(20); form == 0 {
		b = binary.BigEndian.AppendUint64([]byte{first, 0x80 | 127}, uint64(len(payload)))
	} else if form == 1 || len(payload) > 125 {
		b = binary.BigEndian.AppendUint16([]byte{first, 0x80 | 126}, uint16(len(payload)))
	}
	key := binary.BigEndian.AppendUint32(nil, g.Uint32())
	b = append(b, key...)
	for i := range len(payload) {
		b = append(b, payload[i]^key[i%4])
	}
	return b
}

// segments cuts b at random places. The first segment is the request, perhaps with the beginning of b.
func (g frameGenerator) segments(request string, b []byte) [][]byte {
	early := oneOf(g, 0, g.IntN(min(len(b), 300)+1))
	list := [][]byte{append([]byte(request), b[:early]...)}
	for b = b[early:]; len(b) > 0; {
		n := 1 + g.IntN(min(len(b), oneOf(g, 3, 3000)))
		list, b = append(list, b[:n]), b[n:]
	}
	return list
}
