package redisx

import "time"

// Callers that wait for their responses come back in groups, and left alone those groups are of any size.
// A small one pays a whole call's cost for a few items. With one large group, Redis and this process take
// turns instead of working at the same time. Group.Ideal steers batches away from both.

const (
	maxLinger = time.Millisecond
	// lingerFrom is the smallest batch that shows a busy node. A quiet one never waits.
	lingerFrom = 4
	// overlapFrom is the smallest batch that is worth sending while others wait for replicas.
	overlapFrom = 8
)

// mostLocked returns how many items the next batch may take: half of a long queue.
func (g *Group[T]) mostLocked() int {
	if g.Ideal == 0 {
		return g.MaxItems
	}
	return min(g.MaxItems, max(g.Ideal, len(g.queue)/2))
}

// overlapsLocked reports whether the queue may go as a further batch, because those in flight spend most of their time
// waiting for replicas.
func (g *Group[T]) overlapsLocked() bool {
	return g.Blocked != nil && g.busy < maxAlone && len(g.queue) >= overlapFrom && g.Blocked() > 0
}

// lingerLocked lets a short queue wait briefly for the callers of the batch that has just ended.
func (g *Group[T]) lingerLocked(ended int) {
	if ended < lingerFrom || len(g.queue) >= g.Ideal {
		return
	}
	g.wanted = min(ended+len(g.queue), g.Ideal)
	if g.linger != nil {
		g.linger.Reset(maxLinger)
		return
	}
	g.linger = time.AfterFunc(maxLinger, func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.stopLingeringLocked()
		g.begin(g.startLocked())
	})
}

func (g *Group[T]) stopLingeringLocked() {
	if g.wanted > 0 {
		g.wanted = 0
		g.linger.Stop()
	}
}
