package delivery

import (
	"context"
	"fmt"

	"herald/internal/redis/redisx"
)

// Lane is a part of a Queue with separate keys. All lanes share the channel's rate, concurrency and gate.
type Lane int

// The lanes.
const (
	MainLane   Lane = iota
	ResendLane      // resends
	Lanes           // their number
)

func (l Lane) key(keys redisx.Keyspace, channel, name string) string {
	return keys.Key(fmt.Sprintf("delivery%d:{%s}:%s", l+1, channel, name))
}

// ItemsKey returns the key of a channel's items; see Queue.itemsKey.
func (l Lane) ItemsKey(keys redisx.Keyspace, channel string) string {
	return l.key(keys, channel, "items")
}

// HasBacklog reports whether, as far as this node knows, items are waiting for their turn.
func (q *Queue) HasBacklog() bool {
	return q.backlog[MainLane].Load() || q.backlog[ResendLane].Load()
}

// urgentWaiting returns how many urgent items wait for their turn, 0 if Redis fails. Resends must not delay them.
func (q *Queue) urgentWaiting(ctx context.Context) int {
	ctx, cancel := context.WithTimeout(ctx, q.o.Budget)
	defer cancel()

	below := fmt.Sprint("(", firstOrdinaryRank)
	return int(q.rdb.ZCount(ctx, q.itemsKey(MainLane), "-inf", below).Val())
}
