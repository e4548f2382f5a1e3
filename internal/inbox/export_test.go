package inbox

import (
	"context"

	"herald/internal/notify"
)

// Before is like After for the entries before an id, newest first. List reads the log in the same way.
func (b *Boxes) Before(ctx context.Context, userID string, before notify.ID, limit, bytes int) (Page, error) {
	s := snapshot{b: b, userID: userID}

	return s.page(ctx, cursor{from: max(before-1, 0), backward: true}, limit, bytes)
}
