package stream

import (
	"bufio"
	"errors"
	"io"
	"math"
	"time"

	"herald/hub"
	"herald/internal/notify"
)

// guard passes a client's bytes to the WebSocket library one frame at a time, and enforces the limits
// that the library lacks: the budget of inbound bytes, the timeout of a message, the size that a frame
// announces, and the number of empty fragments. The library decides what breaks the protocol.
type guard struct {
	sock    *hub.Socket
	from    *bufio.Reader
	inbound inbound
	message splitter // only counts the frames of the current message
	left    int      // bytes of the current frame that the library has not read
}

// limitError is the close code for a limit that the client has exceeded.
type limitError notify.CloseCode

func (e limitError) Error() string { return notify.CloseCode(e).Reason() }

// errLost replaces the connection's errors. The library would take io.EOF within a frame for the end of
// the message.
var errLost = errors.New("the connection is lost")

func newGuard(sock *hub.Socket, conn io.Reader) *guard {
	g := &guard{sock: sock}
	g.from = bufio.NewReaderSize(metered{g, conn}, 1024)
	return g
}

// Read implements io.Reader.
func (g *guard) Read(p []byte) (int, error) {
	if g.left == 0 {
		if err := g.nextFrame(); err != nil {
			return 0, err
		}
	}
	n, err := g.from.Read(p[:min(len(p), g.left)])
	g.left -= n
	return n, err
}

// nextFrame waits for the header of a frame and checks it.
func (g *guard) nextFrame() error {
	h, err := g.peekHead()
	if err != nil {
		return err
	}
	switch g.message.check(h) {
	case pieceTooBig:
		return limitError(notify.CloseTooBig)
	case pieceInvalid:
		g.left = math.MaxInt // the library rejects it
		return nil
	}
	g.left = h.head + int(h.payload)
	size := g.left
	switch {
	case !h.isData(): // the library would wait only five seconds for the payload
		if _, err := g.from.Peek(size); err != nil {
			return err
		}
	case !h.fin():
		g.message.add(h)
		return nil
	default:
		size += g.message.frames
		g.message = splitter{}
	}
	if !g.inbound.charge(max(minCost-size, 0)) {
		return limitError(notify.CloseMisuse)
	}
	return nil
}

// peekHead returns the next header. Between messages, its first byte starts the timeout.
func (g *guard) peekHead() (frameHead, error) {
	if g.message.frames == 0 {
		g.sock.SetDeadline(time.Time{})
		if _, err := g.from.Peek(1); err != nil {
			return frameHead{}, err
		}
		g.sock.SetDeadline(time.Now().Add(messageTimeout))
	}
	for n := 2; ; n++ {
		p, err := g.from.Peek(n)
		if h, ok := parseHead(p); ok || err != nil {
			return h, err
		}
	}
}

// metered charges what is read from a connection to the guard's budget.
type metered struct {
	guard *guard
	conn  io.Reader
}

func (m metered) Read(p []byte) (int, error) {
	n, err := m.conn.Read(p)
	if n == 0 && err != nil {
		return 0, errLost
	}
	m.guard.sock.Heard()
	if !m.guard.inbound.spend(n, time.Now()) {
		return 0, limitError(notify.CloseMisuse)
	}
	return n, nil
}
