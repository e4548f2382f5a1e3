package broadcast

import (
	"context"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/janitor"
)

// Email describes a broadcast that has its own email content.
type Email struct {
	ID     string // the ID of the stored content
	Labels notify.Labels
	SentAt int64 // when the broadcast was published or came due, in Unix ms

	b *Broadcasts
	r *record
}

// ScanEmails calls f for each broadcast that has email content, perhaps more than once. It fails with
// redisx.ErrUnavailable.
func (b *Broadcasts) ScanEmails(ctx context.Context, f func(Email) error) error {
	// The pattern matches both the records that have moved to their own slots and those in the slot that all jobs
	// share.
	pattern := ownFamily.Key(b.o.Keys, "*", strings.Repeat("?", idLength))

	return janitor.Scan(ctx, b.rdb, pattern, janitor.Options{Budget: b.o.Budget, Step: scanStep}, func(keys []string) error {
		ids := make([]string, len(keys))
		for i, key := range keys {
			ids[i] = key[len(key)-idLength:]
		}

		records, err := b.read(ctx, []string{"v", "mode", "email", "kind", "workspace", "at", "finished", "delivered", "moved"}, ids...)
		if err != nil {
			return err
		}

		for _, r := range records {
			if r.emailID == "" {
				continue
			}

			labels := notify.Labels{Workspace: r.thing.Workspace, Kind: r.kind}
			if err := f(Email{ID: r.emailID, Labels: labels, SentAt: r.at, b: b, r: r}); err != nil {
				return err
			}
		}

		return nil
	})
}

// Recipients returns the users who have received the broadcast. The list is complete only if the broadcast has
// finished, and has reached no more than limit users.
func (e Email) Recipients(ctx context.Context, limit int) (userIDs []string, complete bool, _ error) {
	if e.r.mode != modeTopics || e.r.finished == 0 || e.r.delivered > int64(limit) {
		return nil, false, nil
	}

	pages, err := e.b.readPages(ctx, e.r, &redis.ZRangeBy{Min: "-", Max: "+"})
	userIDs = split(strings.Join(pages, "\n"))

	return userIDs, err == nil && int64(len(userIDs)) >= e.r.delivered, err
}
