package app

import (
	"context"
	"strings"
	"time"

	"herald/internal/channel/webhook"
	"herald/internal/delivery/outbox"
	"herald/internal/delivery/unsent"
	"herald/internal/fallback"
	"herald/internal/notify"
	"herald/internal/redis/janitor"
)

// EachPending lists all that a gateway would send without any further request. It changes nothing.
func (v *CommandGateway) EachPending(ctx context.Context, visit unsent.Visit) error {
	g := v.g

	messages, err := g.fallback.NewLister(ctx, visit)
	if err == nil {
		err = messages.Queued(ctx)
	}

	if err == nil {
		err = g.broadcasts.EachPending(ctx, visit)
	}

	if err != nil {
		return err
	}

	return janitor.Scan(ctx, g.commands, g.keys.Key("user:*"), janitor.Options{Budget: g.budget, Pause: time.Microsecond}, func(keys []string) error {
		for _, key := range keys {
			err := unsent.SkipDamage(g.listUserKey(ctx, key, messages, visit))
			if err != nil {
				return err
			}
		}

		return nil
	})
}

func (g *Gateway) listUserKey(ctx context.Context, key string, messages *fallback.Lister, visit unsent.Visit) error {
	userID, suffix, _ := g.keys.CutUserKey(key)

	switch suffix {
	case "postponed", "postponed2":
		return messages.Postponed(ctx, userID, key)
	case "windows":
		return messages.Digested(ctx, userID)
	case "scheduled":
		return g.schedule.EachPending(ctx, userID, visit)
	case "outbox:webhook", "outbox:webhook2": // g.webhooks is nil if the command lacks HERALD_WEBHOOK_URL
		box := outbox.New(g.commands, strings.TrimPrefix(suffix, "outbox:"), nil, outbox.Options{Keys: g.keys, Budget: g.budget})

		return webhook.EachPending(ctx, box, userID, visit, func(eventID, frame string) error {
			return messages.Stored(ctx, notify.ViaWebhook, userID, eventID, frame)
		})
	}

	return nil
}
