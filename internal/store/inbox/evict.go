package inbox

import (
	"context"
	"strconv"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/notify"
)

// Evictor removes notifications before the retention ends them. It is a janitor.History.
type Evictor struct{ Boxes *Boxes }

// Oldest returns the oldest id in each user's log, or 0.
func (e Evictor) Oldest(ctx context.Context, userIDs []string) ([]int64, error) {
	b := e.Boxes
	ctx, cancel := b.budget(ctx)
	defer cancel()

	heads := make([]*redis.XMessageSliceCmd, len(userIDs))
	_, err := b.rdb.Pipelined(ctx, func(p redis.Pipeliner) error {
		for i, userID := range userIDs {
			heads[i] = p.XRangeN(ctx, b.keys.Log(userID), "-", "+", 1)
		}
		return nil
	})
	if err != nil && !redis.HasErrorPrefix(err, "WRONGTYPE") { // another program's key is no log
		return nil, redisx.Unavailable("read the start of histories", err)
	}

	ids := make([]int64, len(userIDs))
	for i, head := range heads {
		if entries := head.Val(); len(entries) > 0 {
			ids[i] = int64(idOf(entries[0]))
		}
	}

	return ids, nil
}

// Evict removes a user's notifications from the oldest id up to another, and returns the oldest one that is left,
// or 0. With Options.ExpiryEvents it reports the unread ones, unless a full Redis rejects that.
func (e Evictor) Evict(ctx context.Context, userID string, oldest, upTo int64) (int64, error) {
	b := e.Boxes
	if b.o.ExpiryEvents != nil {
		err := b.reportEnded(ctx, userID, notify.ID(upTo))
		if err != nil && !redisx.Full(err) {
			return 0, err
		}
	}

	op := &operation{b: b, userID: userID, from: notify.ID(oldest), upTo: notify.ID(upTo)}
	reply, err := b.change(ctx, "delete old notifications", b.scripts.evict, op)
	if err != nil || len(reply) == 0 {
		return 0, err
	}

	return strconv.ParseInt(reply[0], 10, 64)
}
