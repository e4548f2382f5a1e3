package server

import (
	"strconv"
	"sync"
	"time"

	"github.com/valyala/fasthttp"

	"herald/internal/publishing"
	"herald/internal/stream/transport"
)

// bulkAnswers are the answers of a batch. They are written together.
type bulkAnswers struct {
	mu     sync.Mutex     // taken before those of bulkConns
	list   []*bulkRequest // guarded by mu
	failed bool           // guarded by mu: list has the answer to a publish that failed
	burst  *transport.Burst

	date struct {
		sync.Mutex
		unix int64
		line string // the Date header of that second
	}
}

// add adds the answer of q, and writes them all if it is the last of its batch. failed answers may have
// no batch: they are written by the next flush at the latest.
func (a *bulkAnswers) add(q *bulkRequest, last, failed bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.failed = a.failed || failed
	if a.list = append(a.list, q); last || len(a.list) == answersAtOnce {
		a.writeLocked()
	}
}

// flush writes the answers if one is to a publish that failed.
func (a *bulkAnswers) flush() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.failed {
		a.writeLocked()
	}
}

// answersAtOnce is how many answers wait for each other at most.
const answersAtOnce = 32

// writeLocked writes the answers. It has the lock of each connection meanwhile, because the next request
// may arrive before Write returns, and must not find the connection busy.
func (a *bulkAnswers) writeLocked() {
	written := a.list[:0]
	for _, q := range a.list {
		q.conn.mu.Lock()
		if a.burst.Add(q.conn.conn, q.out) {
			written = append(written, q)
			continue
		}
		q.conn.mu.Unlock()
		q.conn.answer(q.out, q.last)
		q.release()
	}
	a.burst.Write()
	for i, q := range written {
		n, err := a.burst.Result(i)
		q.conn.answeredLocked(q.last || err != nil || n < len(q.out)) // the client does not read
		q.conn.mu.Unlock()
		q.release()
	}
	clear(a.list)
	a.list, a.failed = a.list[:0], false
}

// dateLine returns the Date header of now.
func (a *bulkAnswers) dateLine() string {
	now := time.Now()
	a.date.Lock()
	defer a.date.Unlock()
	if now.Unix() != a.date.unix {
		a.date.unix = now.Unix()
		a.date.line = "Date: " + string(fasthttp.AppendHTTPDate(nil, now)) + "\r\n"
	}
	return a.date.line
}

// appendAccepted appends the answer to a publish that succeeded. It is byte for byte that of publish,
// which needs fasthttp and takes several times as long.
func appendAccepted(b []byte, date string, out publishing.Outcome) []byte {
	b = append(append(b, "HTTP/1.1 200 OK\r\n"...), date...)
	b = append(b, "Content-Type: application/json\r\nContent-Length: "...)
	b = strconv.AppendInt(b, int64(len(out.Body)), 10)
	b = append(b, "\r\nX-Content-Type-Options: nosniff\r\n"...)
	for name, value := range out.Decision.Headers() {
		b = append(fasthttp.AppendNormalizedHeaderKey(b, name), ": "...)
		b = append(append(b, value...), "\r\n"...)
	}
	b = append(b, "Cache-Control: no-store\r\n\r\n"...)
	return append(b, out.Body...)
}
