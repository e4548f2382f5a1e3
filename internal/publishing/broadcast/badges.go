package broadcast

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// An announcement is a broadcast to everyone. When one is recalled, nothing updates an offline user's inbox, but the
// badge on the user's phone may still count it as unread. So each announcement keeps a badge list: the users whose
// badge was computed while the announcement was in their inbox.

// ApplyRecalls must be called before a user's badge is computed. It removes recalled announcements from the user's
// inbox. For each other announcement in the inbox, it adds the user to the badge list, which Options.Recalled receives
// if that announcement is recalled later. Unlike Contact, it adds no announcements to the inbox, so it is suitable for
// an offline user. It costs nothing if there are no announcements. If it fails, the recalled announcements are removed
// by the next call of Contact for the user.
func (b *Broadcasts) ApplyRecalls(ctx context.Context, userID string) {
	current := b.current()
	if len(current) == 0 {
		return
	}

	have, err := b.readAnnounced(ctx, []string{userID})

	var counted []*record
	for _, r := range current {
		c := have[0][r.id]
		switch {
		case err != nil || c.id == 0:
		case !r.recalled:
			counted = append(counted, r)
		case c.rev < r.rev:
			err = b.reviseAnnounced(ctx, []revision{{userID, c.id, r}})
		}
	}

	if err == nil && len(counted) > 0 {
		err = b.listBadge(ctx, userID, counted)
	}
	if err != nil {
		b.warn(ctx, "a badge may count a recalled announcement", err)
	}
}

func (b *Broadcasts) listBadge(ctx context.Context, userID string, counted []*record) error {
	within, cancel := b.budget(ctx)
	defer cancel()

	_, err := redisx.Pipelined(within, b.rdb, func(p redisx.Pipeline) error {
		for _, r := range counted {
			p.ZAdd(within, b.badgesKey(r.id), redis.Z{Member: userID})
			p.PExpireAt(within, b.badgesKey(r.id), time.UnixMilli(r.begun+r.lasts))
		}
		return nil
	})

	if delayed.While(b.announcedKey).Erased(ctx, b.rdb, userID, b.o.Budget) {
		return errors.Join(err, b.unlistBadge(ctx, userID))
	}
	return err
}

// unlistBadge removes an erased user from the badge lists of all announcements. The user's announcedKey must already be
// deleted, so that a concurrent listBadge notices the erasure and undoes its own addition (see delayed.While).
func (b *Broadcasts) unlistBadge(ctx context.Context, userID string) error {
	ctx, cancel := b.budget(ctx)
	defer cancel()

	ids, err := b.rdb.ZRange(ctx, b.liveKey(), 0, -1).Result()
	if len(ids) > 0 {
		_, err = redisx.Pipelined(ctx, b.rdb, func(p redisx.Pipeline) error {
			for _, id := range ids {
				p.ZRem(ctx, b.badgesKey(id), userID)
			}
			return nil
		})
	}

	return redisx.Wrap("erase broadcasts", err)
}

// reportRecalls passes the users on the badge lists of recalled announcements to Options.Recalled. Every node does
// this, so that the work is finished even if one node dies.
func (b *Broadcasts) reportRecalls(ctx context.Context) error {
	for _, r := range b.current() {
		for r.recalled && !r.reported && b.o.Recalled != nil {
			more, err := b.reportPage(ctx, r.id)
			if err != nil {
				return err
			}
			r.reported = !more
		}
	}

	return nil
}

func (b *Broadcasts) reportPage(ctx context.Context, id string) (more bool, _ error) {
	within, cancel := b.budget(ctx)
	defer cancel()

	users, err := b.rdb.ZRange(within, b.badgesKey(id), 0, pageSize-1).Result()
	if len(users) == 0 {
		return false, err
	}

	if err := b.o.Recalled(ctx, users); err != nil {
		return false, err
	}

	within, cancel = b.budget(ctx)
	defer cancel()

	return true, b.rdb.ZRem(within, b.badgesKey(id), users).Err()
}
