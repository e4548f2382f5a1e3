package stream

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"time"

	"herald/hub"
	"herald/internal/notify"
	"herald/internal/stream/transport"
)

// A poll is a stream that ends with its first frames, so there is only one way to resume.

// MaxPoll is how long a poll may wait for frames. Proxies commonly cut a request that is
// silent for 30 seconds.
const MaxPoll = 25 * time.Second

// atOnce is how long a poll with wait 0 may take to read the log.
const atOnce = 5 * time.Second

// missedDelay is how long a missed frame waits for other frames. A node that is subscribed again also repairs its users
// and checks their logins, and a client that was between two polls would not be told that its login has ended.
const missedDelay = 3 * time.Second

// AnswerPoll serves a client that polls: the answer to its one request holds the first
// frames of a stream, as JSON, and ends the connection. It waits for them as every stream
// does, at most for wait, and then answers 204. With wait 0 it answers at once, also
// without frames. head are further header lines for the answer. After an error the connection
// is closed.
func (s *Streams) AnswerPoll(conn transport.Conn, head string, early []byte, a Admission, wait time.Duration) error {
	p := &pollStream{answer: pollAnswer{conn: conn, head: head, atOnce: wait == 0}}
	p.answer.sock = func() *hub.Socket { return p.sock }
	if wait == 0 {
		wait = atOnce
	}
	a.until = time.Now().Add(wait)
	return s.serve(conn, &p.answer, nil, early, a, pollFrames, p)
}

// pollStream is a stream that ends with its first frames.
type pollStream struct {
	eventsStream
	answer pollAnswer
}

// refuse answers with a bye frame, and without hello.
func (p *pollStream) refuse(code notify.CloseCode, retryMs int) { p.stream.refuse(code, retryMs) }

// unavailable answers 503.
func (p *pollStream) unavailable() {
	p.answer.write(unavailableHead + p.answer.head + unavailableTail)
}

// replayed implements receiver: a page of the log is enough for one answer.
func (p *pollStream) replayed() bool { return p.answer.complete(false) }

// live implements receiver.
func (p *pollStream) live() { p.answer.complete(true) }

// pollAnswer is the hub's transport of a poll. It collects frames, and writes one HTTP
// answer with them. Its methods never block. Its lock is taken last: after Socket.mu.
type pollAnswer struct {
	// Static.
	conn   transport.Conn
	head   string             // header lines
	atOnce bool               // the client does not want to wait for frames
	sock   func() *hub.Socket // returns the socket that writes here

	mu     sync.Mutex
	hello  []byte    // guarded by mu: JSON; nil if the client was refused
	frames []byte    // guarded by mu: JSON, each with a comma behind it
	last   notify.ID // guarded by mu: where the client resumes from
	live   bool      // guarded by mu: the next frame completes the answer
	urgent bool      // guarded by mu: frames has one that should not wait
	done   bool      // guarded by mu: the answer is complete
	rest   []byte    // guarded by mu: what is not written yet of the answer
}

// Write implements hub.Transport. p is any number of records.
func (a *pollAnswer) Write(p []byte) (int, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.done {
		a.frames = slices.Grow(a.frames, len(p))
	}
	for rest := p; len(rest) > 0 && !a.done; {
		rest = a.addLocked(rest)
	}
	if a.live && a.urgent {
		a.answerLocked()
	}
	return len(p), nil
}

// addLocked takes one record off p.
func (a *pollAnswer) addLocked(p []byte) (rest []byte) {
	kind, id := p[0], notify.ID(binary.BigEndian.Uint64(p[1:]))
	end := recordHead + binary.BigEndian.Uint32(p[recordHead-4:])
	if kind == recordHello || kind == recordStored {
		a.last = id
	}
	if kind == recordMissed {
		a.sock().SetDeadline(time.Now().Add(missedDelay))
	} else if kind != recordHello {
		a.urgent = true
	}
	if frame := p[recordHead:end]; kind == recordHello {
		a.hello = bytes.Clone(frame)
	} else {
		a.frames = append(append(a.frames, frame...), ',')
	}
	return p[end:]
}

// complete answers if there are frames, or if the stream is live and the client does not
// want to wait. If the stream is live, the next frame completes the answer. It returns
// whether the answer is complete.
func (a *pollAnswer) complete(live bool) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.live = live
	if len(a.frames) > 0 || live && a.atOnce {
		a.answerLocked()
	}
	return a.done
}

// Close implements hub.Transport: the socket has ended because its time is over, behind a
// bye frame, or because the client is gone.
func (a *pollAnswer) Close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.answerLocked()
	a.conn.Close() // also if the client has not taken the whole answer
}

const pollHead = "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\nConnection: close\r\n"

// answerLocked answers with the frames at hand. Only the first answer counts.
func (a *pollAnswer) answerLocked() {
	if a.done {
		return
	}
	if len(a.frames) == 0 && !a.atOnce {
		a.writeLocked([]byte("HTTP/1.1 204 No Content\r\n" + pollHead + a.head + "\r\n"))
		return
	}
	const start = `{"frames":[`
	frames, end := bytes.TrimSuffix(a.frames, []byte(",")), "]}"
	if a.hello != nil {
		end = fmt.Sprintf(`],"last":%d,"hello":%s}`, a.last, a.hello)
	}
	head := fmt.Appendf(nil, "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n%s%s\r\n%s",
		len(start)+len(frames)+len(end), pollHead, a.head, start)
	a.writeLocked(slices.Concat(head, frames, []byte(end)))
}

// write answers with the whole text of an answer, head included.
func (a *pollAnswer) write(answer string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.writeLocked([]byte(answer))
}

// writeLocked closes the connection behind the answer.
func (a *pollAnswer) writeLocked(answer []byte) {
	a.done, a.rest, a.frames, a.hello = true, answer, nil, nil
	if a.flushLocked(a.conn.Write) {
		return
	}
	a.sock().SetDeadline(time.Now().Add(EventsTimeout)) // for a client that reads slowly
	a.conn.Drain(func(write func([]byte) (int, error)) bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		return a.flushLocked(write)
	})
}

// flushLocked returns true when the connection is closed.
func (a *pollAnswer) flushLocked(write func([]byte) (int, error)) bool {
	n, err := write(a.rest)
	if a.rest = a.rest[n:]; err == nil && len(a.rest) > 0 {
		return false
	}
	a.rest = nil
	a.conn.Close()
	return true
}

// Drain implements hub.Transport. It is never called, because Write takes everything.
func (a *pollAnswer) Drain(func(func([]byte) (int, error)) bool) {}

// CloseWrite implements hub.Transport.
func (a *pollAnswer) CloseWrite() {}

// pollFraming frames what the hub sends as records: a byte for the kind, the id to resume
// from in eight bytes, the frame's length in four, and the frame.
type pollFraming struct{}

var pollFrames hub.Framing = &pollFraming{}

const recordHead = 1 + 8 + 4

const (
	recordHello   = 'h'
	recordStored  = 's' // moves the client's position
	recordPassing = 'p'
	recordMissed  = 'm'
)

func (*pollFraming) Encode(m notify.Frame) []byte {
	kind := byte(recordPassing)
	switch {
	case m.Event == "hello":
		kind = recordHello
	case m.Event == "missed":
		kind = recordMissed
	case m.ID != 0 || m.Event == "gap":
		kind = recordStored
	}
	b := append(make([]byte, 0, recordHead+len(m.JSON)), kind)
	b = binary.BigEndian.AppendUint64(b, uint64(m.ID))
	b = binary.BigEndian.AppendUint32(b, uint32(len(m.JSON)))
	return append(b, m.JSON...)
}

func (*pollFraming) Transport() string  { return "poll" }
func (*pollFraming) Persistent() bool   { return false }
func (*pollFraming) Ping() []byte       { return nil }
func (*pollFraming) AnswersClose() bool { return false }
func (*pollFraming) AnswersPing() bool  { return false }

// Goodbye implements hub.Framing. The end of the socket completes the answer.
func (f *pollFraming) Goodbye(code notify.CloseCode, retryAfterMs int) []byte {
	return f.Encode(notify.Frame{Event: "bye", JSON: string(notify.ByeFrame(code, retryAfterMs))})
}
