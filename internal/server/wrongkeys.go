package server

import (
	"context"
	"log/slog"
	"net/netip"
	"sync"
	"time"
)

// wrongKeysEvery is the shortest time between two warnings about wrong API keys.
const wrongKeysEvery = time.Minute

// wrongKeys warns about requests with a wrong API key. It logs the first at once, and sums up the others once a
// minute. It locks nobody out, because a stranger could then lock out a backend that shares their proxy.
type wrongKeys struct {
	ctx context.Context // nothing is logged once it has ended
	log *slog.Logger

	mu      sync.Mutex
	waiting bool       // guarded by mu: a warning was logged within the last minute
	count   int        // guarded by mu: requests since the last warning
	client  netip.Addr // guarded by mu: the sender of the latest request
}

func (w *wrongKeys) add(client netip.Addr) {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.count++
	w.client = client

	if !w.waiting {
		w.reportLocked()
	}
}

func (w *wrongKeys) reportLocked() {
	w.waiting = w.count > 0 && w.ctx.Err() == nil
	if !w.waiting {
		return
	}

	w.log.Warn("rejected a wrong API key or backend token", "client", w.client.String(), "count", w.count)
	w.count = 0

	time.AfterFunc(wrongKeysEvery, func() {
		w.mu.Lock()
		defer w.mu.Unlock()

		w.reportLocked()
	})
}

// WrongKey counts a request to the admin listener that had a wrong API key, for the warning in the log.
func (s *Server) WrongKey(client netip.Addr) { s.wrongKeys.add(client) }
