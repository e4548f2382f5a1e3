// Package quiet releases the connections that wait for the end of their user's quiet hours. It keeps nothing in
// Redis: each node watches its own connections, and a client that reconnects reads the log anyway.
package quiet

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

// Sockets are the connections of this node (hub.Hub).
type Sockets interface {
	Parked(userID string) bool
	Release(userID string)
}

// Lookup returns for each user how long it is until the quiet hours end or must be checked again; 0 if they
// are over.
type Lookup func(ctx context.Context, userIDs []string) []time.Duration

// Many users' hours end in the same minute, and each released connection reads its log. So at most atOnce
// users are handled between two pauses.
const (
	atOnce = 500
	pause  = 50 * time.Millisecond
)

// Waker checks the quiet hours of users with parked connections, at first and whenever they may have ended.
type Waker struct {
	// Static after construction.
	sockets Sockets
	lookup  Lookup
	work    chan struct{} // holds one token while users may be due; never closed

	mu  sync.Mutex
	due map[string]bool // guarded by mu

	timers map[string]*time.Timer // owned by Run
}

// NewWaker returns a waker. It works while Run runs.
func NewWaker(sockets Sockets, lookup Lookup) *Waker {
	return &Waker{sockets: sockets, lookup: lookup, work: make(chan struct{}, 1), due: map[string]bool{}, timers: map[string]*time.Timer{}}
}

// Check queues a check of the user's quiet hours. It never blocks.
func (w *Waker) Check(userID string) {
	w.mu.Lock()
	w.due[userID] = true
	w.mu.Unlock()
	wakeup.Send(w.work)
}

// Run checks users until ctx ends.
func (w *Waker) Run(ctx context.Context) {
	defer func() {
		for _, t := range w.timers {
			t.Stop()
		}
	}()
	for wakeup.Next(ctx, w.work) {
		for users := range slices.Chunk(w.take(), atOnce) {
			w.check(ctx, users)
			if !redisx.Sleep(ctx, pause) {
				return
			}
		}
	}
}

// take returns the users who are due, and still have a parked connection.
func (w *Waker) take() []string {
	w.mu.Lock()
	due := w.due
	w.due = map[string]bool{}
	w.mu.Unlock()
	for userID := range due {
		if t := w.timers[userID]; t != nil {
			t.Stop()
			delete(w.timers, userID)
		}
		if !w.sockets.Parked(userID) {
			delete(due, userID)
		}
	}
	return slices.Collect(maps.Keys(due))
}

func (w *Waker) check(ctx context.Context, users []string) {
	for i, wait := range w.lookup(ctx, users) {
		if userID := users[i]; wait > 0 {
			w.timers[userID] = time.AfterFunc(wait, func() { w.Check(userID) })
		} else {
			w.sockets.Release(userID)
		}
	}
}
