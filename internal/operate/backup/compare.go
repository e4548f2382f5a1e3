package backup

import (
	"context"
	"fmt"
	"io"
	"strings"

	"herald/internal/redis/redisx"
)

// manyKeys is how many users and topics a shard must have had for its emptiness to count as a loss, while
// other shards have records.
const manyKeys = 5

// Compare checks whether an export may replace an earlier file. It fails if Redis, or one of its shards, has
// nothing of what the file has. If the export lacks less than that, but more than ordinary deletions would
// explain, lacks says what.
func (b *Backup) Compare(ctx context.Context, now Exported, earlier io.Reader) (lacks string, _ error) {
	had, emptied, damaged := Summary{}, map[string]map[string]bool{}, false
	unreadable := read(earlier, b.kinds, func(k *kind, record any) error {
		had[k.name]++
		key := k.key(record)
		damaged = damaged || now.damagedKeys[key]
		if shard := redisx.Shard(ctx, b.rdb, key); shard != "" && !now.shards[shard] && len(emptied[shard]) < manyKeys {
			if emptied[shard] == nil {
				emptied[shard] = map[string]bool{}
			}
			emptied[shard][key] = true
		}
		return ctx.Err()
	})
	if err := ctx.Err(); err != nil {
		return "", err
	}
	switch {
	case len(now.Summary) > 0:
	case len(had) > 0:
		return "", fmt.Errorf("there are no records in Redis (%s), but the file has %s: Redis has lost its data, or REDIS_URL or HERALD_KEY_PREFIX is wrong", b.o.Keys, b.Describe(had))
	case unreadable != nil:
		return "", fmt.Errorf("there are no records in Redis (%s), and the file may have some (%w)", b.o.Keys, unreadable)
	}
	for shard, keys := range emptied {
		if len(keys) == manyKeys {
			return "", fmt.Errorf("the shard %s has no records, but the file has some that belong there: it has lost its data", shard)
		}
	}
	var missing []string
	if unreadable != nil {
		missing = append(missing, "the content of a file that is not a whole export")
	}
	if damaged {
		missing = append(missing, "a record that is damaged in Redis")
	}
	for _, k := range b.kinds {
		if gone := had[k.name] - now.Summary[k.name]; gone > had[k.name]/2 || gone > had[k.name]/10 && gone >= 10 {
			missing = append(missing, fmt.Sprintf("%ss (%d before, %d now)", k.noun, had[k.name], now.Summary[k.name]))
		}
	}
	return strings.Join(missing, " and "), nil
}
