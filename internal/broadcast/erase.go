package broadcast

import (
	"context"
	"slices"

	"herald/internal/redisx"
)

// Erase forgets which broadcasts a user has got. The user's memberships must be gone, or a running job may
// add another. It fails with redisx.ErrUnavailable, and is safe to retry.
func (b *Broadcasts) Erase(ctx context.Context, userID string) error {
	within, cancel := b.budget(ctx)
	defer cancel()
	ids, err := b.rdb.ZRange(within, b.copiesKey(userID), 0, -1).Result()
	if err != nil && !foreign(err) {
		return redisx.Unavailable("erase broadcasts", err)
	}
	for some := range slices.Chunk(ids, 50) {
		if err := b.leavePages(ctx, userID, some); err != nil {
			return redisx.Unavailable("erase broadcasts", err)
		}
	}
	ctx, cancel = b.budget(ctx)
	defer cancel()
	for _, key := range []string{b.copiesKey(userID), b.announcedKey(userID)} { // one by one, because the slot may be moving
		if err := b.rdb.Del(ctx, key).Err(); err != nil {
			return redisx.Unavailable("erase broadcasts", err)
		}
	}
	return nil
}

func (b *Broadcasts) leavePages(ctx context.Context, userID string, ids []string) error {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	calls := make([]redisx.Call, len(ids))
	for i, id := range ids {
		calls[i] = redisx.Call{Keys: []string{b.pagesKey(id)}, Args: []any{userID}}
	}
	for _, reply := range redisx.RunEach(ctx, b.rdb, eraseScript.Script, calls) {
		if err := reply.Err(); err != nil {
			return err
		}
	}
	return nil
}
