package delayed

import (
	"context"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Each calls visit for all entries of the queue, until visit fails. It may miss entries while nodes work on the queue.
func (k *Keys) Each(ctx context.Context, rdb redisx.Commands, visit func(Entry) error) error {
	visitText := func(entry string) error {
		added, user, text := cut(entry)

		userID, ok := redisx.Unescape(user)
		if !ok || userID == "" { // an erasure has blanked the entry
			return nil
		}

		return visit(Entry{UserID: userID, Text: text, Added: added})
	}

	for shard, key := range k.dueKeys() {
		err := EachInRange(ctx, rdb.ZRange, key, func(member string) error {
			if strings.Contains(member, " ") {
				return visitText(member)
			}

			return EachInRange(ctx, rdb.LRange, k.listKey(shard, member), visitText)
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// EachInRange calls visit for each element of a list or a sorted set, given its command for reading a range.
func EachInRange(ctx context.Context, read func(context.Context, string, int64, int64) *redis.StringSliceCmd, key string, visit func(string) error) error {
	for start := int64(0); ; start += scanChunk {
		page, err := read(ctx, key, start, start+scanChunk-1).Result()
		if len(page) == 0 {
			return redisx.Wrap("read a queue", err)
		}

		for _, element := range page {
			err = visit(element)
			if err != nil {
				return err
			}
		}
	}
}
