package delivery

import (
	"context"
	"fmt"
	"time"

	"herald/internal/base/wakeup"
)

// Resumer is a Channel that holds something back by itself after failures, such as one mobile app or one sender.
type Resumer interface {
	// Resume makes the channel try those again. It must not block.
	Resume()
}

// Resume ends the channel's pause on this node, unless another attempt could get the sender's account locked. Messages
// that were postponed because of the pause become due at once. Resume never blocks.
func (q *Queue) Resume() {
	q.gate.Resume()
	if ch, ok := q.channel.(Resumer); ok {
		ch.Resume()
	}

	q.resumes.Add(1)
	q.requestWake()
}

func (q *Queue) requestWake() { wakeup.Send(q.wake) }

// wakeOnRequest waits for calls of requestWake, until ctx ends. After each call, all queue items that are marked as
// resumable become due at once. An item has that mark if, for example, the channel's pause has postponed it (see
// score.go).
func (q *Queue) wakeOnRequest(ctx context.Context) {
	for wakeup.Next(ctx, q.wake) {
		for partition := range NumPartitions {
			_ = q.runner.Persist(ctx, func() error { return q.wakePartition(ctx, partition) }) // it fails only if ctx ends
			q.runner.Visit(int(partition), time.Now())
		}

		q.runner.Look()
	}
}

func (q *Queue) wakePartition(ctx context.Context, partition Partition) (err error) {
	for page := "+inf"; page != ""; {
		within, cancel := context.WithTimeout(ctx, q.o.Budget)
		page, err = wakeScript.Run(within, q.rdb, []string{q.itemsKey(partition)}, page).Text()
		cancel()

		if err != nil {
			return fmt.Errorf("resume postponed messages: %w", err)
		}
	}

	return nil
}
