package webhook

import (
	"context"
	"encoding/json"
	"strings"

	"herald/internal/delivery"
	"herald/internal/delivery/outbox"
	"herald/internal/delivery/unsent"
)

// EachPending lists a user's events in an outbox. It passes the events of fallbacks to unacked, with the arguments of
// Options.Refresh, and all others to visit.
func EachPending(ctx context.Context, box *outbox.Outbox, userID string, visit unsent.Visit, unacked func(eventID, frame string) error) error {
	return box.Each(ctx, userID, func(it outbox.Item, queued unsent.Item) error {
		id := strings.TrimPrefix(it.ID, idPrefix)
		_, single := delivery.ParseEventID(id)
		_, digest := delivery.ParseDigestID(id)

		if !single && !digest {
			visit(queued)
			return nil
		}

		var stored struct {
			Data struct{ Notification json.RawMessage }
		}
		_ = json.Unmarshal(it.Body, &stored) // encode has written it

		return unacked(id, string(stored.Data.Notification))
	})
}
