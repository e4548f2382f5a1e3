package outbox

import (
	"context"

	"herald/internal/delivery/unsent"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// Each calls visit for each of a user's items, until visit fails. queued describes the item, and can remove it.
func (b *Outbox) Each(ctx context.Context, userID string, visit func(it Item, queued unsent.Item) error) error {
	fields, err := b.rdb.HGetAll(ctx, b.itemsKey(userID)).Result()
	if err != nil {
		return redisx.Unavailable("read the outbox", err)
	}

	for field, value := range fields {
		remove := func(ctx context.Context) error {
			err := b.unlist(ctx, userID, []string{field})
			if err == nil {
				err = b.rdb.HDel(ctx, b.itemsKey(userID), field).Err()
			}

			return redisx.Wrap("remove an item", err)
		}

		it := (&claim{queue: redisx.Escape(userID)}).parse("", field, value)

		err = visit(it, unsent.Item{Kind: unsent.Webhook, UserID: userID, ID: it.ID, Created: keyschema.Number(field) / 1000, Stop: remove})
		if err != nil {
			return err
		}
	}

	return nil
}
