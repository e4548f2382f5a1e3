package inbox

import (
	"context"
	"strconv"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Evictor removes notifications before their retention ends, to free memory. It implements retention.History.
type Evictor struct{ Boxes *Boxes }

// Oldest returns the oldest ID in each user's log, or 0 for an empty log.
func (e Evictor) Oldest(ctx context.Context, userIDs []string) ([]int64, error) {
	b := e.Boxes
	ctx, cancel := b.budget(ctx)
	defer cancel()

	heads := make([]*redis.XMessageSliceCmd, len(userIDs))
	_, err := redisx.Pipelined(ctx, b.rdb, func(p redisx.Pipeline) error {
		for i, userID := range userIDs {
			heads[i] = p.XRangeN(ctx, b.keys.Log(userID), "-", "+", 1)
		}
		return nil
	})
	if err != nil && !redis.HasErrorPrefix(err, "WRONGTYPE") { // a key of another type belongs to another program, so skip it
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

// Evict removes a user's notifications with IDs from oldest to upTo, and returns the oldest ID that is left, or 0. If
// Options.ExpiryEvents is set, it reports the unread notifications as expired, unless Redis is too full for that.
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
