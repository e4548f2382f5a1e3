package broker

import (
	"context"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Unknown is the newest id of a user for whom Redis gave no answer.
const Unknown notify.ID = -1

// position is where a user's stream is.
type position struct {
	newest  notify.ID // 0 without any, Unknown where Redis gives no answer within the budget
	touched notify.ID // when the inbox last changed otherwise, Unix ms
	read    notify.ID // when the read position last moved, Unix ms
	chosen  notify.ID // when the preferences last changed, Unix ms
}

// positions reads those of many users, in one round trip to each server.
func (b *Broker) positions(ctx context.Context, userIDs []string) []position {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	cmds := make([]*redis.SliceCmd, len(userIDs))
	_, _ = redisx.Pipelined(ctx, b.rdb, func(p redisx.Pipeline) error { // each command has its own error
		for i, id := range userIDs {
			if !b.doubtful(ctx, id) {
				cmds[i] = p.HMGet(ctx, b.stateKey(id), "last", "changed", "readAt", "seenAt", "chosenAt")
			}
		}
		return nil
	})
	list := make([]position, len(userIDs))
	for i, cmd := range cmds {
		if list[i].newest = Unknown; cmd == nil || cmd.Err() != nil {
			continue
		}
		var n [5]notify.ID
		for field, value := range cmd.Val() {
			text, _ := value.(string) // nil: there is none
			n[field], _ = notify.ParseID(text)
		}
		list[i] = position{newest: n[0], touched: max(n[1], n[2], n[3], n[4]), read: n[2], chosen: n[4]}
	}
	return list
}

// doubtful reports whether a read is better left for later, because the user's server in a
// cluster answers nothing. It would delay reads for others. A single server has no others.
func (b *Broker) doubtful(ctx context.Context, userID string) bool {
	if b.shards.Only() != nil {
		return false
	}
	s, err := b.shardOf(ctx, userID, nil)
	return err != nil || s.silence.Doubtful()
}
