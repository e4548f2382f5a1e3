package delivery

import (
	"context"
	"fmt"
	"time"

	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// The queue of a Queued channel keeps each user's items in the order of Entry.Added, whatever their ranks and sources.
// take.lua claims the user's oldest item first, and a turn waits while another node has an older one.

const (
	orderPoll    = 2 * time.Millisecond
	orderTimeout = 2 * time.Second // so that an item that keeps failing does not stop the queue
)

// HasEarlier reports whether an entry's user has an older item in the main partition. It is false if Redis fails.
func (q *Queue) HasEarlier(ctx context.Context, e delayed.Entry) bool {
	return (q.Len() > 0 || q.HasBacklog()) && q.hasEarlier(ctx, MainPartition, e)
}

func (q *Queue) hasEarlier(ctx context.Context, lane Partition, e delayed.Entry) bool {
	found, _ := q.run(ctx, lane, earlierScript, fmt.Sprint(redisx.Escape(e.UserID), " ", e.Added)).Bool()

	return found
}

// awaitOrder returns when the user's older items have left the queue, or after orderTimeout.
func (t *Turn) awaitOrder(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()

	for t.q.spec.Queued && t.q.hasEarlier(ctx, t.Lane, t.Entry) {
		if !redisx.Sleep(ctx, orderPoll) {
			return
		}
	}
}
