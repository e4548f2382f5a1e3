package explain

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/notify"
)

// digests says for which digests a notification is collected; "" for none, or if Redis fails.
func (e *Explainer) digests(ctx context.Context, userID string, id notify.ID) string {
	if e.Digests == nil {
		return ""
	}
	closes, _ := e.Digests.Pending(ctx, userID, id)
	var sentences []string
	for _, channel := range slices.Sorted(maps.Keys(closes)) {
		at := clock(time.UnixMilli(closes[channel]))
		sentences = append(sentences, fmt.Sprintf("It is in a digest via %s, which is due at %s or after the user's quiet hours.", channel, at))
	}
	return strings.Join(sentences, " ")
}
