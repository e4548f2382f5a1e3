package stream

import (
	"bufio"
	"context"
	"errors"
	"io"
	"sync"

	"github.com/coder/websocket"

	"herald/internal/notify"
	"herald/internal/stream/handshake"
)

// parser is one connection of the WebSocket library that parses the messages of many
// clients, one whole message at a time. So a silent client costs nothing, where a
// library connection for each would cost kilobytes.
//
// A byte of one client that stayed in the parser would reach the next client. So a
// parser gets exactly one whole message from the splitter. If it has not consumed all
// of it, it is thrown away.
type parser struct {
	lib *websocket.Conn
	br  *bufio.Reader // lib's
	in  []byte        // what lib has not read yet
}

// errParser means that the library has not consumed exactly what it was given.
var errParser = errors.New("the parser was given more or less than one message")

// newParser creates a library connection from a handshake that no client has sent.
func newParser() (*parser, error) {
	p := &parser{br: bufio.NewReaderSize(nil, 1024)}
	var err error
	p.lib, err = handshake.Assume(parserConn{p}, p.br)
	if err != nil {
		return nil, err
	}
	p.lib.SetReadLimit(notify.MaxClientFrame)
	return p, nil
}

// parse returns the message that raw is, and whether it is text. After an error p
// must not be used again.
func (p *parser) parse(raw []byte) (text bool, data []byte, err error) {
	p.in = raw
	defer func() { p.in = nil }()
	typ, r, err := p.lib.Reader(context.Background())
	if err != nil {
		return false, nil, err
	}
	if data, err = io.ReadAll(r); err != nil {
		return false, nil, err
	}
	if len(p.in) > 0 || p.br.Buffered() > 0 {
		return false, nil, errParser
	}
	return typ == websocket.MessageText, data, nil
}

// parserConn is the connection that the library sees. It holds one message, and
// discards what the library writes.
type parserConn struct{ p *parser }

func (c parserConn) Read(b []byte) (int, error) {
	if len(c.p.in) == 0 {
		return 0, io.ErrUnexpectedEOF
	}
	n := copy(b, c.p.in)
	c.p.in = c.p.in[n:]
	return n, nil
}

func (parserConn) Write(b []byte) (int, error) { return len(b), nil }

// parsers is a pool. It holds as many parsers as messages were ever parsed at once.
type parsers struct {
	mu   sync.Mutex
	idle []*parser // guarded by mu
}

// parse parses one whole message, as parser.parse does.
func (ps *parsers) parse(raw []byte) (text bool, data []byte, err error) {
	p, err := ps.take()
	if err != nil {
		return false, nil, err
	}
	text, data, err = p.parse(raw)
	if err != nil {
		_ = p.lib.CloseNow()
		return false, nil, err
	}
	ps.mu.Lock()
	ps.idle = append(ps.idle, p)
	ps.mu.Unlock()
	return text, data, nil
}

func (ps *parsers) take() (*parser, error) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if n := len(ps.idle); n > 0 {
		p := ps.idle[n-1]
		ps.idle = ps.idle[:n-1]
		return p, nil
	}
	return newParser()
}
