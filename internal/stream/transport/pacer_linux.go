package transport

import (
	"net"
	"time"
)

// pacer limits the share of a processor that parsing one request takes. A few bytes can cost much:
// fasthttp parses an incomplete head again after each read, and skips chunk extensions of any length.
//
// The time between two reads is the parser's. It is tiny for an ordinary body, however large or slow.
// The zero value is ready for a connection's first request.
type pacer struct {
	reads   int           // of this request
	drained bool          // the last read of this request left nothing in the socket
	served  bool          // the connection had a request before this one
	readAt  time.Time     // when the last read returned; zero during freeReads
	parsing time.Duration // time between reads that no pause has paid for
}

const (
	freeReads   = 4                // are not timed: enough for a TLS handshake, or an ordinary request
	freeParsing = time.Millisecond // of each request
	pauseFactor = 20               // a pause is this many times as long as the parsing before it
	minPause    = time.Millisecond // Go's timers are not finer
	// maxPause protects honest clients on a busy machine, where waiting for a processor looks like parsing.
	maxPause = 20 * time.Millisecond
)

// beforeRead pauses if the request has taken too long to parse.
func (p *pacer) beforeRead() {
	if p.readAt.IsZero() {
		return
	}
	p.parsing += time.Since(p.readAt)
	if pause := (p.parsing - freeParsing) * pauseFactor; pause >= minPause {
		time.Sleep(min(pause, maxPause))
		p.parsing = freeParsing
	}
}

// afterRead records a read. drained is false if it filled its buffer.
func (p *pacer) afterRead(drained bool) {
	p.drained = drained
	if p.reads++; p.reads > freeReads {
		p.readAt = time.Now()
	}
}

// EndRequest marks the end of a request on a connection of Listen or Secure. The reader must call it for
// each request: otherwise serving counts as parsing, and reads slow down.
//
// It reports whether the request seems pipelined: it needed no read, or its last read filled the buffer.
// That is never so for a first request, or for other connections.
func EndRequest(c net.Conn) (pipelined bool) {
	if s, ok := c.(*secured); ok {
		c = s.raw
	}
	if a, ok := acceptedOf(c); ok {
		pipelined = a.pacer.served && !a.pacer.drained
		a.pacer = pacer{served: true}
	}
	return pipelined
}
