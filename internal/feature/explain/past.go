package explain

import (
	"context"

	"herald/internal/store/history"
)

// Past returns the events in a user's journal, newest first. It fails with redisx.ErrUnavailable.
func (j *Journal) Past(ctx context.Context, userID string) ([]history.Event, error) {
	events, _, err := j.read(ctx, userID)

	return events, err
}
