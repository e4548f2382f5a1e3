package attack

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"herald/loadtest/wire"
)

// The first byte of a frame is one of these opcodes and bits (RFC 6455, 5.2).
const (
	more   = 0x0 // a continuation
	txt    = 0x1
	bin    = 0x2
	closed = 0x8
	ping   = 0x9
	pong   = 0xa
	fin    = 0x80
)

// frame returns a client's frame.
func frame(first byte, payload string) string {
	mask := [4]byte{0x12, 0x34, 0x56, 0x78}
	b := append(frameHead(first, uint64(len(payload))), mask[:]...)
	for i := range len(payload) {
		b = append(b, payload[i]^mask[i%4])
	}
	return string(b)
}

// frameHead returns the header of a masked frame, without the mask.
func frameHead(first byte, length uint64) []byte {
	switch {
	case length < 126:
		return []byte{first, 0x80 | byte(length)}
	case length <= 0xffff:
		return binary.BigEndian.AppendUint16([]byte{first, 0x80 | 126}, uint16(length))
	}
	return binary.BigEndian.AppendUint64([]byte{first, 0x80 | 127}, length)
}

// closing returns a close frame.
func closing(code int, reason string) string {
	return frame(fin|closed, string(binary.BigEndian.AppendUint16(nil, uint16(code)))+reason)
}

// socket is a WebSocket client that can send anything.
type socket struct {
	net.Conn
	br     *bufio.Reader
	parser wire.Parser
	got    []received // not read by next yet
	hello  string     // the first frame
	answer string     // rest sends it when the close frame has arrived
}

type received struct {
	op      wire.Opcode
	payload string
}

// connect opens a socket of that user and reads its hello.
func connect(t testing.TB, g *target, userID string) *socket {
	t.Helper()
	return connectWith(t, g, g.dial(t), bearer(userID))
}

func connectWith(t testing.TB, g *target, conn net.Conn, header ...string) *socket {
	t.Helper()
	return connectTo(t, g, conn, "/ws", header...)
}

func connectTo(t testing.TB, g *target, conn net.Conn, path string, header ...string) *socket {
	t.Helper()
	s := &socket{Conn: conn, br: bufio.NewReader(conn)}
	_ = conn.SetDeadline(time.Now().Add(patience))
	if _, err := io.WriteString(conn, g.upgrade(path, header...)); err != nil {
		t.Fatal(err)
	}
	resp, err := http.ReadResponse(s.br, nil)
	if err != nil || resp.StatusCode != http.StatusSwitchingProtocols {
		t.Fatalf("not connected: %v %+v", err, resp)
	}
	s.hello = s.until(t, "hello")
	return s
}

// next returns what the gateway sends next. It answers pings.
func (s *socket) next() (received, error) {
	_ = s.SetDeadline(time.Now().Add(patience))
	buf := make([]byte, 4096)
	for len(s.got) == 0 {
		n, err := s.br.Read(buf)
		if n == 0 && err != nil { // TLS may return the last bytes together with io.EOF
			return received{}, err
		}
		err = s.parser.Feed(buf[:n], func(op wire.Opcode, payload []byte) {
			if op == wire.Ping {
				_, _ = io.WriteString(s, frame(fin|pong, string(payload)))
				return
			}
			s.got = append(s.got, received{op, string(payload)})
		})
		if err != nil {
			return received{}, err
		}
	}
	r := s.got[0]
	s.got = s.got[1:]
	return r, nil
}

// until waits for a frame of that type and returns it.
func (s *socket) until(t testing.TB, typ string) string {
	t.Helper()
	for {
		r, err := s.next()
		if err != nil || r.op == wire.Close {
			t.Fatalf("waiting for a %s frame: %v %x", typ, err, r.payload)
		}
		if typeOf(r.payload) == typ {
			return r.payload
		}
	}
}

func typeOf(text string) string {
	var frame struct{ Type string }
	if err := json.Unmarshal([]byte(text), &frame); err != nil {
		return fmt.Sprintf("not JSON: %.100q", text)
	}
	return frame.Type
}

// stillThere is the payload of a ping that asks whether a connection is open.
const stillThere = "still there?"

// outcome returns what the gateway answers to a client's frames: the types of texts, the payloads
// of pongs, and at last "open" or the close code; "closed" without a close frame. The connection
// must end within six seconds after a close frame.
func (s *socket) outcome(t testing.TB) string {
	t.Helper()
	_, _ = io.WriteString(s, frame(fin|ping, stillThere)) // fails if it is closed already
	return s.rest(t)
}

// rest is outcome without a question: it waits for the end.
func (s *socket) rest(t testing.TB) string {
	t.Helper()
	var all []string
	for {
		r, err := s.next()
		switch word := typeOf(r.payload); {
		case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
			return strings.Join(append(all, "closed"), " ")
		case err != nil:
			return strings.Join(append(all, err.Error()), " ")
		case r.op == wire.Close:
			if s.answer != "" {
				_, _ = io.WriteString(s.Conn, s.answer)
			}
			s.checkEnd(t)
			return strings.Join(append(all, strconv.Itoa(wire.CloseCode([]byte(r.payload)))), " ")
		case r.op == wire.Pong && r.payload == stillThere:
			return strings.Join(append(all, "open"), " ")
		case r.op == wire.Pong:
			all = append(all, "pong("+r.payload+")")
		case word != "bye" && word != "ticket":
			all = append(all, word)
		}
	}
}

// checkEnd checks that nothing follows a close frame, and that the connection ends soon, whether or
// not the client answers.
func (s *socket) checkEnd(t testing.TB) {
	t.Helper()
	linger := 20 * time.Second // less than a ping interval, after which the gateway would close it anyway
	if *long {
		linger = 6 * time.Second
	}
	_ = s.SetReadDeadline(time.Now().Add(linger))
	rest, err := io.ReadAll(s.br)
	if err != nil && !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("waiting for the end: %v", err)
	}
	if len(rest) > 0 {
		t.Errorf("%q followed the close frame", rest)
	}
}

// A frames row is one attack over an open WebSocket.
type frames struct {
	name string
	send string // what follows the handshake
	want string // as outcome returns it
}

// tryFrames runs each row on a connection, and as a user, of its own. If a name ends with
// octetwise, each byte is sent alone; if with framewise, each frame, of at most 125 bytes.
func (g *target) tryFrames(t *testing.T, rows []frames) {
	t.Helper()
	for _, r := range rows {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			s := connect(t, g, t.Name())
			for rest := r.send; rest != ""; {
				n := len(rest)
				switch {
				case strings.HasSuffix(r.name, octetwise):
					n = 1
				case strings.HasSuffix(r.name, framewise):
					n = 2 + 4 + int(rest[1]&0x7f) // with the mask
				}
				if _, err := io.WriteString(s, rest[:n]); err != nil {
					break // it is closed already
				}
				rest = rest[n:]
			}
			if got := s.outcome(t); got != r.want {
				t.Errorf("%q, want %q", got, r.want)
			}
		})
	}
}

const (
	octetwise = ", octet by octet"
	framewise = ", frame by frame"
)
