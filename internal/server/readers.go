package server

import (
	"sync"
	"time"

	"github.com/gofiber/fiber/v2"
)

const (
	maxReaders = 4               // responses with pages of one inbox that a node holds at once
	readerWait = 2 * time.Second // how long a further request waits for its turn
)

var errReaders = &problem{status: 429, code: "rate_limited", detail: "too many requests for this inbox are in progress", retryAfter: 1}

// readers limits the concurrent requests for each inbox, and so the memory that slow clients can hold.
// The zero value works.
type readers struct {
	mu    sync.Mutex
	lines map[reader]*readerLine // guarded by mu
}

// reader is who reads an inbox. A user cannot use up the turns of the backend.
type reader struct {
	userID  string
	backend bool
}

type readerLine struct {
	all     *readers
	key     reader
	turns   chan struct{} // holds a token for each request in progress; never closed
	members int           // guarded by all.mu: requests that wait or are in progress
}

// enter waits for the request's turn, which lasts until its response is written.
func (r *readers) enter(c *fiber.Ctx, key reader) error {
	line := r.join(key)
	select {
	case line.turns <- struct{}{}:
		c.Locals(line.key, line) // fasthttp closes a request's values when it is done with the request
		return nil
	case <-time.After(readerWait):
		line.leave()
		return errReaders
	}
}

func (r *readers) join(key reader) *readerLine {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lines == nil {
		r.lines = map[reader]*readerLine{}
	}
	line := r.lines[key]
	if line == nil {
		line = &readerLine{all: r, key: key, turns: make(chan struct{}, maxReaders)}
		r.lines[key] = line
	}
	line.members++
	return line
}

// Close ends the turn of one request.
func (l *readerLine) Close() error {
	<-l.turns
	l.leave()
	return nil
}

func (l *readerLine) leave() {
	l.all.mu.Lock()
	defer l.all.mu.Unlock()
	if l.members--; l.members == 0 {
		delete(l.all.lines, l.key)
	}
}
