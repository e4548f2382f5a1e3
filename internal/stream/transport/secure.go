package transport

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// Secure returns a listener whose connections speak TLS. l is a listener of Listen, or one around
// it whose connections have a method Raw. Engine.Adopt takes the connections, as it takes those of
// Listen.
//
// During the HTTP request crypto/tls reads from and writes to the connection as usual. An adopted
// connection must not wait, and crypto/tls can only wait. So crypto/tls then works in memory: an
// event loop gives it the bytes that have arrived, and what it has encrypted is written without
// waiting. While more bytes are needed its reads fail with a temporary error, after which it
// continues. A Blocking connection may wait, so it uses crypto/tls as usual.
func Secure(l net.Listener, config *tls.Config) net.Listener {
	config = config.Clone()
	config.DynamicRecordSizingDisabled = true // a write becomes one record for each 16 KiB
	return &secureListener{l, config}
}

type secureListener struct {
	net.Listener
	config *tls.Config
}

// Accept implements net.Listener. The handshake begins with the first read.
func (l *secureListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	w := &wire{Conn: c}
	return &secured{Conn: tls.Server(w, l.config), raw: c, wire: w}, nil
}

// secured is a connection of a secureListener.
type secured struct {
	*tls.Conn
	raw     net.Conn
	wire    *wire
	adopted atomic.Bool
}

// Handshake is tls.Conn's. It answers a client that speaks HTTP without TLS.
func (s *secured) Handshake() error {
	err := s.Conn.Handshake()
	if header, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		switch string(header.RecordHeader[:]) {
		case "GET /", "HEAD ", "POST ":
			_, _ = io.WriteString(s.raw, "HTTP/1.0 400 Bad Request\r\nContent-Type: text/plain\r\n\r\nThis port speaks HTTPS.\n")
		}
	}
	return err
}

// Close closes the connection. If it was adopted, it stays open, and Close only releases raw.
func (s *secured) Close() error {
	if s.adopted.Load() {
		return s.raw.Close()
	}
	return s.Conn.Close()
}

// Read is tls.Conn's. It credits the plaintext to the budget of overhead.
func (s *secured) Read(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	s.wire.overhead -= n
	return n, err
}

// adopt is Engine.Adopt for a connection that speaks TLS.
func (s *secured) adopt(e *Engine, unacked time.Duration) (Conn, error) {
	inner, err := e.Adopt(s.raw, unacked)
	if err != nil {
		return nil, err
	}
	s.adopted.Store(true)
	s.wire.overhead, s.wire.at = 0, time.Now()
	if b, ok := inner.(*Blocking); ok {
		s.wire.Conn, b.conn = b.conn, s
		return b, nil
	}
	s.wire.Conn = nil
	return &secureConn{Conn: inner.(lastWriter), tls: s.Conn, wire: s.wire}, nil
}

// lastWriter is a Conn to which something can be written while Drain waits.
type lastWriter interface {
	Conn
	// writeLast makes one write that does not wait. The connection closes after it, so its result
	// does not matter.
	writeLast(p []byte)
}

// secureConn is a connection of an event loop that speaks TLS.
type secureConn struct {
	Conn lastWriter // of the encrypted bytes
	tls  *tls.Conn
	wire *wire

	owed int // owned by the caller of Write: bytes, 0 or 1, that are encrypted but not reported as written
}

// secureChunk is how many bytes are encrypted before the result is written.
const secureChunk = 64 << 10

// Write implements Conn. Encrypted bytes that the kernel does not take must be sent before anything
// else. The caller calls Drain only if something is left to write. So Write then reports one byte
// less than it has encrypted; the next call begins with that byte and skips it.
func (c *secureConn) Write(p []byte) (int, error) { return c.write(p, c.Conn.Write) }

func (c *secureConn) write(p []byte, write func([]byte) (int, error)) (int, error) {
	n := min(c.owed, len(p))
	for {
		done, err := c.wire.flush(write)
		switch {
		case err != nil:
			return 0, err
		case !done:
			c.owed = min(n, 1)
			return n - c.owed, nil
		case n == len(p):
			c.owed = 0
			return n, nil
		}
		chunk := p[n:min(n+secureChunk, len(p))]
		if _, err := c.tls.Write(chunk); err != nil {
			return 0, err
		}
		n += len(chunk)
	}
}

// Drain implements Conn.
func (c *secureConn) Drain(step func(write func([]byte) (int, error)) bool) {
	c.Conn.Drain(func(write func([]byte) (int, error)) bool {
		return step(func(p []byte) (int, error) { return c.write(p, write) })
	})
}

// CloseWrite implements Conn.
func (c *secureConn) CloseWrite() {
	c.notifyClose()
	c.Conn.CloseWrite()
}

// Close implements Conn.
func (c *secureConn) Close() {
	c.notifyClose()
	c.Conn.Close()
}

// notifyClose tells the peer that nothing was cut off (RFC 8446, 6.1), unless something is.
func (c *secureConn) notifyClose() {
	if c.wire.waiting() > 0 {
		return
	}
	_ = c.tls.CloseWrite() // fails if it was called before
	c.wire.flushLast(c.Conn.writeLast)
}

// Start implements Conn.
func (c *secureConn) Start(r Receiver) error { return c.Conn.Start(&decrypter{conn: c, to: r}) }

// Abandon implements Conn.
func (c *secureConn) Abandon() { c.Conn.Abandon() }

// decrypter decrypts what arrives, and passes it on to a Receiver.
type decrypter struct {
	conn *secureConn
	to   Receiver
}

// A peer may send this much that is not plaintext; more closes its connection. The Receiver's own
// limits cannot see key updates (RFC 8446, 4.6.3), which take microseconds each.
const (
	overheadRate  = 16 << 10 // bytes per second
	overheadBurst = 64 << 10 // bytes at once
)

var plaintexts = sync.Pool{New: func() any { return new([4 << 10]byte) }}

// maxWaiting bounds the encrypted bytes that wait for the peer. Write leaves at most a chunk. A peer
// could add to these with requests for new keys, which crypto/tls answers while it reads.
const maxWaiting = 2 * secureChunk

// Receive implements Receiver.
func (d *decrypter) Receive(p []byte) bool {
	b := plaintexts.Get().(*[4 << 10]byte)
	defer plaintexts.Put(b)
	d.conn.wire.arrived = p
	for {
		n, err := d.conn.tls.Read(b[:])
		d.conn.wire.overhead -= n
		if n > 0 && !d.to.Receive(b[:n]) {
			return false
		}
		if err != nil {
			return errors.Is(err, errAllRead) && d.conn.wire.waiting() <= maxWaiting
		}
	}
}

// End implements Receiver.
func (d *decrypter) End() { d.to.End() }

// wire is what crypto/tls reads from and writes to.
type wire struct {
	net.Conn // nil once an event loop has adopted it

	// Owned by the reader.
	arrived  []byte    // from the event loop, and not read yet by crypto/tls
	overhead int       // bytes that carried no plaintext, less overheadRate for each second
	at       time.Time // when overhead was last reduced; zero until the connection is adopted

	mu  sync.Mutex
	out []byte // guarded by mu: encrypted, and not written yet; nil if empty
}

// errAllRead is a temporary error, after which a tls.Conn can be read again.
var errAllRead = os.ErrDeadlineExceeded

var errOverhead = errors.New("transport: too many TLS records without plaintext")

// Read implements net.Conn.
func (w *wire) Read(p []byte) (int, error) {
	if !w.at.IsZero() {
		now := time.Now()
		regained := int(min(now.Sub(w.at), time.Minute).Seconds() * overheadRate)
		if w.overhead, w.at = max(w.overhead-regained, 0), now; w.overhead > overheadBurst {
			return 0, errOverhead
		}
	}
	n, err := w.read(p)
	w.overhead += n
	return n, err
}

func (w *wire) read(p []byte) (int, error) {
	if w.Conn != nil {
		return w.Conn.Read(p)
	}
	if len(w.arrived) == 0 {
		return 0, errAllRead
	}
	n := copy(p, w.arrived)
	w.arrived = w.arrived[n:]
	return n, nil
}

// Write implements net.Conn.
func (w *wire) Write(p []byte) (int, error) {
	if w.Conn != nil {
		return w.Conn.Write(p)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.out = append(w.out, p...)
	return len(p), nil
}

// SetWriteDeadline implements net.Conn. tls.Conn's CloseWrite calls it.
func (w *wire) SetWriteDeadline(t time.Time) error {
	if w.Conn != nil {
		return w.Conn.SetWriteDeadline(t)
	}
	return nil
}

// flush writes what is encrypted. done is false if the kernel took only a part.
func (w *wire) flush(write func([]byte) (int, error)) (done bool, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.out) == 0 {
		return true, nil
	}
	n, err := write(w.out)
	if w.out = w.out[n:]; len(w.out) == 0 {
		w.out = nil
	}
	return w.out == nil, err
}

func (w *wire) flushLast(write func([]byte)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.out) > 0 {
		write(w.out)
		w.out = nil
	}
}

func (w *wire) waiting() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.out)
}
