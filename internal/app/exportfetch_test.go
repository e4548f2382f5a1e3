package app

import (
	"context"

	"herald/internal/recipients"
)

// FetchForMessage fetches a user's preferences as a fallback does.
func (g *Gateway) FetchForMessage(ctx context.Context, userID string) (recipients.Preferences, error) {
	return g.directory.ForMessage(ctx, userID)
}
