package hub

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/notify"
)

// Drain refuses further joins and closes every socket with 4101, one after the other at
// even intervals, so that other nodes get the clients at an even rate. It returns when all
// have left, at the latest after within: no peer can delay it. If ctx ends earlier, the
// rest is closed at once.
func (h *Hub) Drain(ctx context.Context, within time.Duration) {
	h.draining.Store(true)
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	sockets := h.all()
	if h.sockets.Load() == 0 {
		h.signalEmpty()
	}
	began := time.Now()
	spread := within - min(h.o.CloseWithin, within/4) // the last ones need time to answer
	for i, s := range sockets {
		h.awaitEmpty(ctx, time.Until(began.Add(spread*time.Duration(i)/time.Duration(len(sockets)))))
		s.Close(notify.CloseDraining, retryAfterMs())
	}
	h.awaitEmpty(ctx, within)
	for _, s := range h.all() {
		s.End()
	}
}

// Shed closes up to n sockets with 4101 at even intervals, and returns how many. It takes the oldest, so no client
// moves twice before all have moved once. Polls end by themselves, and are left alone. Shed takes less than within,
// and stops early if ctx ends or proceed, which it calls before each close, returns false.
func (h *Hub) Shed(ctx context.Context, n int, within time.Duration, proceed func() bool) (closed int) {
	if n <= 0 {
		return 0
	}

	sockets := slices.DeleteFunc(h.all(), func(s *Socket) bool {
		return !s.framing.Persistent() || !s.isOpen()
	})

	began := time.Now()
	now := uint32(began.UnixMilli())
	slices.SortFunc(sockets, func(a, b *Socket) int { return cmp.Compare(now-b.opened, now-a.opened) })
	sockets = sockets[:min(n, len(sockets))]

	for i, s := range sockets {
		due := began.Add(within * time.Duration(i) / time.Duration(len(sockets)))
		h.awaitEmpty(ctx, time.Until(due))

		if ctx.Err() != nil || !proceed() {
			break
		}

		if s.isOpen() {
			s.Close(notify.CloseDraining, retryAfterMs())
			closed++
		}
	}

	return closed
}

func (s *Socket) isOpen() bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.state == open
}

// awaitEmpty waits until the last socket has left, d has passed or ctx ends.
func (h *Hub) awaitEmpty(ctx context.Context, d time.Duration) {
	if d > 0 {
		wakeup.Wait(ctx, d, h.empty)
	}
}

// retryAfterMs is a random delay of one to two seconds.
func retryAfterMs() int { return 1000 + rand.IntN(1000) }

func (h *Hub) signalEmpty() {
	h.drainMu.Lock()
	defer h.drainMu.Unlock()
	select {
	case <-h.empty:
	default:
		close(h.empty)
	}
}
