package stream

import (
	"bytes"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"herald/hub"
	"herald/internal/notify"
)

// eventsStream is a stream of server-sent events (WHATWG HTML, 9.2). A client sends nothing on
// it; what arrives is ignored, within its budget of inbound bytes. The connection is read only
// to notice its end.
type eventsStream struct {
	stream
	inbound inbound // owned by the caller of Receive
}

// Receive implements transport.Receiver.
func (e *eventsStream) Receive(p []byte) bool {
	if !e.inbound.spend(len(p), time.Now()) {
		e.sock.Close(notify.CloseMisuse, 0) // only the first call counts
	}
	return true
}

// unavailable says goodbye in the stream: after a 503 an EventSource never comes back.
func (e *eventsStream) unavailable() {
	e.stream.refuse(notify.CloseOverloaded, RetryMs(time.Second))
}

// refuse answers 204 instead of the head if the session was revoked while the client
// connected.
func (e *eventsStream) refuse(code notify.CloseCode, retryMs int) {
	if code != notify.CloseRevoked {
		e.stream.refuse(code, retryMs)
		return
	}
	e.sock.Cork([]byte(goneHead))
	e.sock.AnswerClose(code, []byte(goneTail))
}

// EventsTimeout is how long a client of server-sent events may leave bytes unacknowledged. It
// never sends anything, so only TCP notices that it is gone.
const EventsTimeout = 25 * time.Second

// eventStreamFraming frames what the hub sends as server-sent events.
type eventStreamFraming struct{}

var (
	eventStream hub.Framing = &eventStreamFraming{}
	heartbeat               = []byte(": ping\n\n")
)

// Encode implements hub.Framing. A line break in the frame, which JSON has only
// between its tokens, starts another data line; the client joins the lines with a
// newline. hello and gap have an id even if it is 0: without one a reconnecting
// EventSource sends no Last-Event-ID, and what was stored meanwhile is lost silently.
func (*eventStreamFraming) Encode(m notify.Frame) []byte {
	b := make([]byte, 0, len(m.JSON)+64)
	b = append(b, "event: "...)
	b = append(b, m.Event...)
	if m.ID != 0 || m.Event == "hello" || m.Event == "gap" {
		b = append(b, "\nid: "...)
		b = strconv.AppendInt(b, int64(m.ID), 10)
	}
	b = append(b, "\ndata: "...)
	if strings.ContainsAny(m.JSON, "\r\n") {
		frame := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(m.JSON)
		b = append(b, strings.ReplaceAll(frame, "\n", "\ndata: ")...)
	} else {
		b = append(b, m.JSON...)
	}
	return append(b, "\n\n"...)
}

func (*eventStreamFraming) Transport() string  { return "sse" }
func (*eventStreamFraming) Persistent() bool   { return true }
func (*eventStreamFraming) Ping() []byte       { return heartbeat }
func (*eventStreamFraming) AnswersClose() bool { return false }
func (*eventStreamFraming) AnswersPing() bool  { return false }

// Goodbye implements hub.Framing. An EventSource reconnects after retry, whatever the
// code. After CloseTooManyConns each of its reconnects may close another connection of
// the user, so it is sent away for at least half a minute.
func (w *eventStreamFraming) Goodbye(code notify.CloseCode, retryAfterMs int) []byte {
	b := w.Encode(notify.Frame{Event: "bye", JSON: string(notify.ByeFrame(code, retryAfterMs))})
	retry := retryAfterMs
	if code == notify.CloseTooManyConns {
		retry = 30_000 + rand.IntN(30_000)
	}
	if retry > 0 {
		b = append(bytes.TrimSuffix(b, []byte("\n")), "retry: "...)
		b = strconv.AppendInt(b, int64(retry), 10)
		b = append(b, "\n\n"...)
	}
	return b
}

// EventsBye is the whole body of an event stream that is refused for now. A browser's
// EventSource comes back after it, and never after an error status (WHATWG HTML, 9.2.3).
func EventsBye(code notify.CloseCode, reason string, retryAfter time.Duration) []byte {
	ms := RetryMs(retryAfter)
	b := appendRetry(nil, ms)
	return append(b, eventStream.Encode(notify.Frame{Event: "bye", JSON: string(notify.ByeFrameFor(code, reason, ms))})...)
}

// RetryMs returns a random delay in ms: at least least and one second, spread over four
// seconds or half of least, so that clients that were sent away together do not return
// together.
func RetryMs(least time.Duration) int {
	ms := int(max(least, time.Second) / time.Millisecond)
	return ms + rand.IntN(max(4000, ms/2))
}

func appendRetry(b []byte, ms int) []byte {
	return append(strconv.AppendInt(append(b, "retry: "...), int64(ms), 10), '\n')
}

// OpeningBytes is how much OpenEvents appends to the head of the answer, at most.
const OpeningBytes = 16 + paddingBytes + 2

// paddingBytes is a comment that makes the first write longer than what a compressing
// proxy collects before it passes anything on: Caddy 512 bytes, Traefik and Express
// 1,024, older Go middleware 1,400.
const paddingBytes = 2048

var padding = ":" + strings.Repeat(" ", paddingBytes) + "\n"

// appendOpening appends what every stream begins with.
func appendOpening(b []byte) []byte { return append(appendRetry(b, RetryMs(0)), padding...) }

// gone is the whole answer to an EventSource that must not come back: 204 stops it
// (WHATWG HTML, 9.2.3). It is written in two parts, as a stream's head and its goodbye.
const (
	goneHead = "HTTP/1.1 204 No Content\r\n"
	goneTail = "Cache-Control: no-store\r\nConnection: close\r\n\r\n"
)
