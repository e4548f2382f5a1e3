package inbox

import (
	"context"
	"strings"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// EachFrame calls f with each of a user's stored notifications, including email-only ones and the earlier events of
// groups. It may pass a notification more than once. It fails with redisx.ErrUnavailable.
func (b *Boxes) EachFrame(ctx context.Context, userID string, f func(frame string)) error {
	const pageBytes = 1 << 20

	// The log holds only the newest event of a notification group, and the earlier events are stored separately. An
	// event can move during this scan: a recall may move it into the log, and a newer event moves it out. So read the
	// earlier events both before and after the log, to miss none.
	if err := b.eachEarlierEvent(ctx, userID, f); err != nil {
		return err
	}

	for after, more := notify.ID(0), true; more; {
		page, err := b.StoredAfter(ctx, userID, after, MaxPage, pageBytes)
		if err != nil {
			return err
		}

		for _, e := range page.Entries {
			f(e.JSON)
			after = e.ID
		}
		more = page.Full && len(page.Entries) > 0
	}

	return b.eachEarlierEvent(ctx, userID, f)
}

func (b *Boxes) eachEarlierEvent(ctx context.Context, userID string, f func(frame string)) error {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	members, err := b.rdb.ZRangeByScore(ctx, b.keys.Changes(userID), scores(sortEarlier, 0, 1<<sortBits-1)).Result()
	if err != nil {
		return redisx.Unavailable("read a group's events", err)
	}

	for _, member := range members {
		_, frame, _ := strings.Cut(member, " ")
		f(frame)
	}

	return nil
}
