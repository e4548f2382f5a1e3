package broker

import (
	"context"
	"slices"
	"strings"
	"time"

	"herald/internal/redis/redisx"
	"herald/notify"
)

// startTrims scans the logs that the script has found too long (length.lua), given their escaped users.
func (c *call) startTrims(users string) {
	for escaped := range strings.FieldsSeq(users) {
		userID, _ := redisx.Unescape(escaped) // the call has sent it
		done := c.b.boxes.StartTrim(userID)

		for _, r := range c.requests {
			if slices.ContainsFunc(r.drafts, func(d notify.Draft) bool { return d.UserID == userID }) {
				r.trims = append(r.trims, done)
			}
		}
	}
}

// awaitTrims lets a publisher wait a little for the scans that it has caused, so that a flood cannot outrun them.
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
