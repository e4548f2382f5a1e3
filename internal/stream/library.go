package stream

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/coder/websocket"

	"herald/hub"
	"herald/internal/notify"
	"herald/internal/stream/handshake"
	"herald/internal/stream/transport"
)

// libraryStream is a WebSocket stream whose connection the library owns: it performs the handshake,
// and reads and writes every frame. It serves where there is no event loop, and is the reference
// that webSocketStream is tested against.
//
// Each direction has its own library connection. The library responds to a ping, a close or a protocol
// error from inside Read, gives up if that write takes five seconds, and writes nothing after a close
// frame. With a single connection such a response would overtake queued messages, leave no room for
// bye, and disconnect a client that reads slowly. So the control frames of in wait in the socket's
// queue like everything else.
type libraryStream struct {
	stream

	// Static once served.
	in  *websocket.Conn // reads; sends pings and pongs, and answers a close
	out *websocket.Conn // sends messages, and begins a close

	// Owned by the reader.
	early   []byte
	guard   *guard
	echo    []byte // in's close frame
	refused bool   // the handshake was answered with 503

	batch *bufio.Writer // owned by send: where out writes
}

// AcceptWebSocket is OpenWebSocket for a connection with its own goroutine. The WebSocket library
// responds to the handshake r, which must be valid, and then owns the connection.
func (s *Streams) AcceptWebSocket(conn *transport.Blocking, r *http.Request, early []byte, a Admission) error {
	ws := &libraryStream{early: early}
	in, response, err := handshake.Accept(r, inward{ws}, bufio.NewReaderSize(nil, 128))
	if err == nil {
		ws.out, err = handshake.Assume(outward{ws}, bufio.NewReaderSize(nil, 16))
	}
	if err != nil {
		conn.Abandon()
		return err
	}
	ws.in, conn.Send = in, ws.send
	in.SetReadLimit(notify.MaxClientFrame)
	o := s.begin(conn, conn, command(sendRaw, response.Head()), a, libraryCommands, ws)
	defer o.abandon()
	ws.join(a, ws)
	ws.sock.Uncork()
	conn.Pull(ws.pull, ws.End)
	o.started = true
	return nil
}

// unavailable responds with 503 instead of 101.
func (ws *libraryStream) unavailable() {
	ws.refused = true
	ws.sock.Cork(command(sendRaw, unavailableHead))
	ws.sock.AnswerClose(notify.CloseOverloaded, command(sendRaw, unavailableTail))
}

// pull reads the connection until it ends. After a goodbye it discards what the client still sends.
func (ws *libraryStream) pull(conn io.Reader) {
	defer func() { _ = ws.in.CloseNow() }() // ends the wait for a pong
	if !ws.refused {
		ws.guard = newGuard(ws.sock, io.MultiReader(bytes.NewReader(ws.early), conn))
		ws.early = nil
		if !ws.read() {
			return
		}
	}
	ws.sock.SetDeadline(time.Time{})
	_, _ = io.CopyN(io.Discard, conn, maxDiscarded)
}

// read handles messages until the stream closes. It returns false if the connection is lost.
func (ws *libraryStream) read() bool {
	for {
		kind, data, err := ws.in.Read(context.Background())
		if err != nil {
			return ws.closeAfter(err)
		}
		ping, code := ws.message(kind == websocket.MessageText, data, func() {})
		if code != 0 {
			ws.sock.Fail(code)
			return true
		}
		if ping {
			ws.sock.Send("pong", notify.PongFrame())
		}
	}
}

// closeAfter says goodbye after a read error. It returns false if the connection is lost.
func (ws *libraryStream) closeAfter(err error) bool {
	var closed websocket.CloseError
	var exceeded limitError
	switch {
	case errors.Is(err, errLost):
		return false
	case errors.As(err, &exceeded):
		ws.sock.Fail(notify.CloseCode(exceeded))
	case !errors.As(err, &closed):
		ws.sock.Fail(notify.CloseProtocol)
	case strings.ContainsRune(closed.Reason, utf8.RuneError): // the library replaces invalid bytes instead of failing
		ws.sock.Fail(notify.CloseNotUTF8)
	default:
		ws.sock.AnswerClose(notify.CloseNormal, ws.echo)
	}
	return true
}

// inward is the connection as in sees it.
type inward struct{ ws *libraryStream }

func (c inward) Read(p []byte) (int, error) { return c.ws.guard.Read(p) }

// Write gets one control frame. closeAfter decides whether a close frame is sent.
func (c inward) Write(frame []byte) (int, error) {
	if frame[0]&opBits == opClose {
		c.ws.echo = command(sendRaw, frame)
	} else {
		c.ws.sock.SendRaw(command(sendRaw, frame))
	}
	return len(frame), nil
}

// outward is the connection as out sees it. It has nothing to read, so Close does not wait for the
// client's close frame: in reads that, and the hub limits the wait.
type outward struct{ ws *libraryStream }

func (outward) Read([]byte) (int, error)      { return 0, io.EOF }
func (c outward) Write(p []byte) (int, error) { return c.ws.batch.Write(p) }

var batches = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, 16<<10) }}

// send carries out the commands in p. It blocks while the client does not read; the hub's queue limit
// and timers end that by closing the connection.
func (ws *libraryStream) send(conn io.Writer, p []byte) error {
	batch := batches.Get().(*bufio.Writer)
	batch.Reset(conn)
	ws.batch = batch
	defer func() {
		ws.batch = nil
		batch.Reset(nil)
		batches.Put(batch)
	}()
	for len(p) > 0 {
		end := commandHead + binary.BigEndian.Uint32(p[1:])
		switch data := p[commandHead:end]; p[0] { // batch remembers a write error for Flush
		case sendRaw:
			_, _ = batch.Write(data)
		case sendText:
			_ = ws.out.Write(context.Background(), websocket.MessageText, data)
		case sendPing:
			ws.background(ws.ping)
		case sendClose:
			code := notify.CloseCode(binary.BigEndian.Uint16(data))
			_ = ws.out.Close(websocket.StatusCode(code), code.Reason())
		}
		p = p[end:]
	}
	return batch.Flush()
}

// ping waits for the pong only because the library does. The hub closes a silent connection.
func (ws *libraryStream) ping() {
	ctx, cancel := context.WithTimeout(context.Background(), ws.s.o.Ping)
	defer cancel()
	_ = ws.in.Ping(ctx)
}

// A libraryStream's queue holds commands for send: one of these bytes, the length of the data in four
// bytes, and the data.
const (
	sendRaw   = 'r' // the HTTP response, or a control frame of in
	sendText  = 't'
	sendPing  = 'p'
	sendClose = 'c' // the data is the close code

	commandHead = 1 + 4
)

func command[T string | []byte](kind byte, data T) []byte {
	b := append(make([]byte, 0, commandHead+len(data)), kind)
	return append(binary.BigEndian.AppendUint32(b, uint32(len(data))), data...)
}

// libraryFraming turns what the hub sends into commands.
type libraryFraming struct{ webSocketFraming }

var (
	libraryCommands hub.Framing = &libraryFraming{}
	pingCommand                 = command(sendPing, "")
)

func (*libraryFraming) Encode(m notify.Frame) []byte { return command(sendText, m.JSON) }
func (*libraryFraming) Ping() []byte                 { return pingCommand }

func (*libraryFraming) Goodbye(code notify.CloseCode, retryAfterMs int) []byte {
	bye := command(sendText, notify.ByeFrame(code, retryAfterMs))
	return append(bye, command(sendClose, binary.BigEndian.AppendUint16(nil, uint16(code)))...)
}
