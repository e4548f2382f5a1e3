package stream

import (
	"encoding/binary"
	"strconv"
	"sync"
	"time"
	"unicode/utf8"

	"herald/hub"
	"herald/internal/notify"
)

// webSocketStream is a WebSocket stream on an event loop. Frames to the client bypass the
// WebSocket library: they are encoded once for all of a user's sockets and written
// without waiting. What the client sends is split into whole messages here and parsed
// by the library.
type webSocketStream struct {
	stream

	mu      sync.Mutex
	begun   *splitter // guarded by mu: has the beginning of a message; nil if there is none
	inbound inbound   // guarded by mu
}

// messageTimeout is how long a message may take from its first byte to its last.
const messageTimeout = 10 * time.Second

// unavailableHead and unavailableTail replace the 101 of a client that cannot get hello.
const (
	unavailableBody = `{"type":"about:blank","title":"Service Unavailable","status":503,"detail":"Redis is not available","error":"unavailable"}`
	unavailableHead = "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/problem+json\r\n" +
		"Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\nRetry-After: 1\r\nConnection: close\r\n"
)

var unavailableTail = "Content-Length: " + strconv.Itoa(len(unavailableBody)) + "\r\n\r\n" + unavailableBody

// unavailable answers 503 instead of 101.
func (ws *webSocketStream) unavailable() {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.sock.Cork([]byte(unavailableHead))
	ws.sock.AnswerClose(notify.CloseOverloaded, []byte(unavailableTail))
	ws.discardLocked()
}

// Receive implements transport.Receiver.
func (ws *webSocketStream) Receive(p []byte) bool {
	ws.sock.Heard()
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if ws.inbound.discarding {
		ws.inbound.charge(len(p))
		return ws.inbound.spent <= maxDiscarded
	}
	if !ws.inbound.spend(len(p), time.Now()) {
		ws.closeLocked(notify.CloseMisuse)
		return true
	}
	var in splitter
	if ws.begun != nil {
		in = *ws.begun
		joined := joinedPool.Get().(*[]byte)
		defer joinedPool.Put(joined)
		*joined = append(append((*joined)[:0], in.rest...), p...)
		p = *joined
	}
	ws.handleLocked(in, p)
	return true
}

// joinedPool has buffers for the beginning of a message and what has arrived behind it. That may be 64 KiB,
// and a client that sends much must not make much garbage: others wait while it is collected.
var joinedPool = sync.Pool{New: func() any { return new([]byte) }}

// handleLocked handles every message in p and keeps an incomplete one for later. Pongs are sent together:
// each write is a system call, and a client may send two thousand pings at once.
func (ws *webSocketStream) handleLocked(in splitter, p []byte) {
	var pongs []byte
	flush := func() {
		if len(pongs) > 0 {
			ws.sock.SendRaw(pongs)
			pongs = nil
		}
	}
	for {
		kind, raw, left := in.next(p)
		code := notify.CloseProtocol
		if raw != nil && !ws.inbound.charge(max(minCost-len(raw), 0)) {
			kind, code = pieceInvalid, notify.CloseMisuse
		}
		switch p = left; kind {
		case piecePing:
			if pongs == nil { // what is left may be more pings of this size
				pongs = make([]byte, 0, (len(raw)-4)*(1+len(left)/len(raw)))
			}
			pongs = appendPong(pongs, raw)
			continue
		case piecePong:
			continue
		case pieceMessage:
			var ping bool
			if ping, code = ws.messageLocked(raw, flush); ping {
				pongs = append(pongs, pongText...)
			}
			if code == 0 {
				continue
			}
		case pieceTooBig:
			code = notify.CloseTooBig
		}
		flush()
		switch kind {
		case pieceIncomplete:
			ws.keepLocked(in, left)
		case pieceClose:
			ws.answerCloseLocked(raw)
		default:
			ws.closeLocked(code)
		}
		return
	}
}

// pongText answers the frame {"type":"ping"}.
var pongText = textFrame(string(notify.PongFrame()))

// keepLocked keeps the beginning of a message, which must be complete within
// messageTimeout.
func (ws *webSocketStream) keepLocked(in splitter, left []byte) {
	if len(left) == 0 {
		ws.begun = nil
		ws.sock.SetDeadline(time.Time{})
		return
	}
	if len(in.rest) == 0 {
		ws.sock.SetDeadline(time.Now().Add(messageTimeout))
	}
	in.keep(left)
	ws.begun = new(in)
}

// closeLocked fails the connection: it sends the goodbye and FIN. What the client sends
// until it has received them is read and discarded.
func (ws *webSocketStream) closeLocked(code notify.CloseCode) {
	ws.sock.Fail(code)
	ws.discardLocked()
}

// discardLocked discards what the client still sends.
func (ws *webSocketStream) discardLocked() {
	ws.inbound.discarding, ws.begun = true, nil
	ws.sock.SetDeadline(time.Time{})
}

// messageLocked is message for the frames of a whole message.
func (ws *webSocketStream) messageLocked(raw []byte, flush func()) (ping bool, code notify.CloseCode) {
	text, data, err := ws.s.parsers.parse(raw)
	if err != nil {
		return false, notify.CloseProtocol
	}
	return ws.message(text, data, flush)
}

// answerCloseLocked answers the client's close frame.
func (ws *webSocketStream) answerCloseLocked(raw []byte) {
	answer, code := closeAnswer(raw)
	if code != notify.CloseNormal {
		ws.closeLocked(code)
		return
	}
	ws.sock.AnswerClose(code, answer)
	ws.discardLocked()
}

// closeAnswer returns the answer to a masked close frame: the same code and reason
// (RFC 6455, 5.5.1), with CloseNormal. For an invalid payload it returns only the code
// to close with.
func closeAnswer(raw []byte) (answer []byte, _ notify.CloseCode) {
	answer = append(make([]byte, 0, len(raw)), finBit|opClose, 0)
	answer = appendPayload(answer, raw)
	payload := answer[2:]
	answer[1] = byte(len(payload))
	switch {
	case len(payload) == 0:
	case len(payload) == 1 || !validCloseCode(binary.BigEndian.Uint16(payload)):
		return nil, notify.CloseProtocol
	case !utf8.Valid(payload[2:]):
		return nil, notify.CloseNotUTF8
	}
	return answer, notify.CloseNormal
}

// validCloseCode reports whether a close frame may carry the code (RFC 6455, 7.4, and
// IANA's registry).
func validCloseCode(code uint16) bool {
	switch code {
	case 1004, 1005, 1006:
		return false
	}
	return code >= 1000 && code <= 1014 || code >= 3000 && code <= 4999
}

// webSocketFraming frames what the hub sends as unmasked text messages (RFC 6455).
type webSocketFraming struct{}

var (
	webSocket hub.Framing = &webSocketFraming{}
	pingFrame             = []byte{finBit | opPing, 0}
)

func (*webSocketFraming) Transport() string            { return "websocket" }
func (*webSocketFraming) Encode(m notify.Frame) []byte { return textFrame(m.JSON) }
func (*webSocketFraming) Persistent() bool             { return true }
func (*webSocketFraming) Ping() []byte                 { return pingFrame }
func (*webSocketFraming) AnswersClose() bool           { return true }
func (*webSocketFraming) AnswersPing() bool            { return true }

func (*webSocketFraming) Goodbye(code notify.CloseCode, retryAfterMs int) []byte {
	b := textFrame(string(notify.ByeFrame(code, retryAfterMs)))
	reason := code.Reason()
	b = append(b, finBit|opClose, byte(2+len(reason)))
	b = binary.BigEndian.AppendUint16(b, uint16(code))
	return append(b, reason...)
}

// textFrame returns one unmasked text message.
func textFrame(text string) []byte {
	n := len(text)
	b := make([]byte, 0, 10+n)
	switch {
	case n < 126:
		b = append(b, finBit|opText, byte(n))
	case n <= 0xffff:
		b = append(b, finBit|opText, 126)
		b = binary.BigEndian.AppendUint16(b, uint16(n))
	default:
		b = append(b, finBit|opText, 127)
		b = binary.BigEndian.AppendUint64(b, uint64(n))
	}
	return append(b, text...)
}
