package delivery

import (
	"context"

	"herald/internal/queue/delayed"
)

// Each calls visit for all items of the queue, until visit fails. It may miss items while nodes work on the queue.
func (q *Queue) Each(ctx context.Context, visit func(delayed.Entry) error) error {
	for partition := range NumPartitions {
		err := delayed.EachInRange(ctx, q.rdb.ZRange, q.itemsKey(partition), func(member string) error {
			return visit(q.decode(member, "", 0).Entry)
		})
		if err != nil {
			return err
		}
	}

	return nil
}
