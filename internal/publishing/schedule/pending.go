package schedule

import (
	"context"

	"herald/internal/delivery/unsent"
	"herald/internal/redis/redisx"
)

// EachPending lists a user's entries.
func (s *Scheduler) EachPending(ctx context.Context, userID string, visit unsent.Visit) error {
	ids, err := s.rdb.HKeys(ctx, s.userKey(userID)).Result()

	for _, id := range ids {
		stop := func(ctx context.Context) error {
			_, err := s.CancelEach(ctx, userID, []string{id})
			return err
		}

		visit(unsent.Item{Kind: unsent.Scheduled, UserID: userID, ID: id, Created: acceptedAt(id), Stop: stop})
	}

	return redisx.Wrap("list scheduled", err)
}
