package explain

import (
	"context"

	"herald/internal/inbox/history"
)

// Past returns the events in a user's journal, which records what became of the user's notifications and messages. The
// newest event comes first. It fails with redisx.ErrUnavailable.
func (j *Journal) Past(ctx context.Context, userID string) ([]history.Event, error) {
	events, _, err := j.read(ctx, userID)

	return events, err
}
