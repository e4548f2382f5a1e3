package inbox

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"herald/internal/redis/redisx"
)

const (
	maxGather = 20 * time.Millisecond
	// gatherEach is how much each operation of a batch delays the next batch. So a node begins to gather
	// at 500 operations a second, and a single one after a pause goes at once.
	gatherEach = 2 * time.Millisecond
)

// gatherer holds back operations that no request waits for, so that their batches are larger. Group commit
// alone finds only two or three at a time, because Redis responds so fast.
type gatherer struct {
	longest time.Duration // static: how long an operation may be held

	mu   sync.Mutex
	held []heldOperation // guarded by mu; release will be called unless it is empty
	next time.Time       // guarded by mu: no release before
}

type heldOperation struct {
	*operation
	batcher *batcher
	done    func(error)
}

// post runs an operation without waiting. done gets its error in another goroutine, and must not block.
func (g *gatherer) post(b *batcher, op *operation, done func(error)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.held = append(g.held, heldOperation{op, b, done}); len(g.held) == 1 {
		time.AfterFunc(time.Until(g.next), g.release)
	}
}

// do is batcher.do for an operation that may be held back.
func (g *gatherer) do(ctx context.Context, b *batcher, op *operation) (string, error) {
	op.until, _ = ctx.Deadline()
	done := make(chan error, 1)
	g.post(b, op, func(err error) { done <- err })
	if err := <-done; err != nil && !redisx.Moving(err) {
		return "", err
	}
	return b.result(op)
}

// release sends what is held.
func (g *gatherer) release() {
	g.mu.Lock()
	held := g.held
	g.held = make([]heldOperation, 0, len(held))
	g.next = time.Now().Add(min(g.longest, time.Duration(len(held))*gatherEach))
	g.mu.Unlock()

	ctx, cancel := context.WithDeadline(context.Background(), held[0].until) // if a cluster's slots are unknown
	defer cancel()
	var groups []*redisx.Group[*operation]
	for _, h := range held {
		group, err := h.batcher.groups.Of(ctx, h.key())
		if err != nil {
			h.done(err)
			continue
		}
		group.Post(h.operation, func(err error, _ bool) { h.done(cmp.Or(err, h.err)) })
		if !slices.Contains(groups, group) {
			groups = append(groups, group)
		}
	}
	for _, group := range groups {
		group.Flush()
	}
}
