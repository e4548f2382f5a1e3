package inbox

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// scores returns the range of a sort in Keys.Changes between two ids or times.
func scores(sort int64, from, upTo notify.ID) *redis.ZRangeBy {
	return &redis.ZRangeBy{Min: strconv.FormatInt(sort<<sortBits+int64(from), 10), Max: strconv.FormatInt(sort<<sortBits+int64(upTo), 10)}
}

// Remains returns Read, Devices and Deliveries of a notification that was gone at end. Acks and reads cover
// ranges of ids, so only those from before the end count. unsure reports that one was left out because its time is
// no longer known.
func (b *Boxes) Remains(ctx context.Context, userID string, id notify.ID, end time.Time) (n Notification, unsure bool, _ error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	p := redisx.NewPipeline(b.rdb)
	hashes := map[string]*redis.MapStringStringCmd{
		"r": p.HGetAll(ctx, b.keys.Reads(userID)), "a": p.HGetAll(ctx, b.keys.Acks(userID)), "p": p.HGetAll(ctx, b.keys.Ranges(userID)),
	}
	reached, last := p.ZRangeByScore(ctx, b.keys.Changes(userID), scores(sortReached, id, id)), p.HGet(ctx, b.keys.State(userID), "last")
	runs := p.ZRangeByScore(ctx, b.keys.Changes(userID), scores(sortRun, id, 1<<sortBits-1))
	if _, err := p.Exec(ctx); err != nil && !isNil(err) {
		return n, false, redisx.Unavailable("look for a notification", err)
	}
	var details []string // as describe.lua returns them
	for kind, hash := range hashes {
		for device, value := range hash.Val() {
			details = append(details, kind+device, value)
		}
	}
	for _, member := range reached.Val() {
		details = append(details, "s", member)
	}
	for _, member := range runs.Val() {
		details = append(details, "d", member)
	}
	newest, _ := last.Int64() // 0 without one
	all := Notification{Read: true}
	all.addDetails(id, notify.ID(newest), details)
	n.Deliveries = all.Deliveries
	for _, h := range all.Devices {
		unsure = unsure || h.Acknowledged && h.AcknowledgedAt.IsZero()
		h.Acknowledged = !h.AcknowledgedAt.IsZero() && !h.AcknowledgedAt.After(end)
		if h.Read = h.Read && !h.ReadAt.After(end); h.Read || h.Acknowledged {
			n.Read, n.Devices = n.Read || h.Read, append(n.Devices, h)
		}
	}
	return n, unsure, nil
}

// Removed returns the ids of a user's last 1,000 recalled or replaced notifications that are within the retention.
func (b *Boxes) Removed(ctx context.Context, userID string) (ids []notify.ID, _ error) {
	members, err := b.changesIn(ctx, userID, scores(sortChanged, 0, 1<<sortBits-1))
	horizon := notify.ID(time.Now().Add(-b.Stored()).UnixMilli())
	return slices.DeleteFunc(idsAfter("c", members), func(id notify.ID) bool { return id < horizon }), err
}

func (b *Boxes) changesIn(ctx context.Context, userID string, by *redis.ZRangeBy) ([]string, error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	members, err := b.rdb.ZRangeByScore(ctx, b.keys.Changes(userID), by).Result()
	if err != nil {
		return nil, redisx.Unavailable("read a user's changes", err)
	}
	return members, nil
}

// idsAfter returns the ids of those members that consist of a letter and an id.
func idsAfter(letter string, members []string) (ids []notify.ID) {
	for _, member := range members {
		number, ok := strings.CutPrefix(member, letter)
		if id, err := notify.ParseID(number); ok && err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}
