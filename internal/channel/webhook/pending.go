package webhook

import (
	"context"
	"strings"

	"herald/internal/delivery/outbox"
	"herald/internal/delivery/unsent"
)

// EachPending lists a user's events in an outbox. It passes the events of fallbacks to unacked, with the arguments of
// Options.Refresh, and all others to visit.
func EachPending(ctx context.Context, box *outbox.Outbox, userID string, visit unsent.Visit, unacked func(eventID, frame string) error) error {
	return box.Each(ctx, userID, func(it outbox.Item, queued unsent.Item) error {
		if !isUnacked(it) {
			visit(queued)
			return nil
		}

		return unacked(strings.TrimPrefix(it.ID, idPrefix), string(parseStored(it).Data.Notification))
	})
}
