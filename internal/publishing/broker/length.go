package broker

import (
	"context"
	"slices"
	"strings"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// startTrims starts trimming the notification logs that the publish script has reported as too long (see length.lua).
// users holds the escaped IDs of the logs' owners, separated by spaces.
func (c *call) startTrims(users string) {
	for escaped := range strings.FieldsSeq(users) {
		// Unescape cannot fail, because the script returns the IDs that this call escaped.
		userID, _ := redisx.Unescape(escaped)
		done := c.b.boxes.StartTrim(userID)

		for _, r := range c.requests {
			if slices.ContainsFunc(r.drafts, func(d notify.Draft) bool { return d.UserID == userID }) {
				r.trims = append(r.trims, done)
			}
		}
	}
}

// awaitTrims makes a publisher wait briefly for the log trims that its requests have started, so that a flood of
// publishes cannot grow a log faster than it is trimmed.
func (b *Broker) awaitTrims(ctx context.Context, requests ...*request) {
	var timeout <-chan time.Time

	for _, r := range requests {
		for _, done := range r.trims {
			if timeout == nil {
				timeout = time.After(b.o.Budget / 2)
			}

			select {
			case <-done:
			case <-timeout:
				return
			case <-ctx.Done():
				return
			}
		}
	}
}
