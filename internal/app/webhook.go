package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"herald/internal/app/config"
	"herald/internal/channel/webhook"
	"herald/internal/delivery"
	"herald/internal/delivery/outbox"
	"herald/internal/fallback"
	"herald/internal/inbox"
	"herald/internal/net/fetch"
	"herald/internal/notify"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

type webhookSettings struct {
	WebhookURL    string         `name:"webhook-url" placeholder:"URL" help:"Names the URL in your backend that receives webhooks. It can be a private address, and can use plain HTTP."`
	WebhookSecret config.Entries `secret:"" reload:"" placeholder:"SECRETS" help:"Lists the secrets with which the gateway signs webhooks, separated by commas. Each has the form \"whsec_<base64>\"."`
	WebhookEvents string         `placeholder:"TYPES" default:"notification.unacked" help:"Lists the events that are sent to HERALD_WEBHOOK_URL, separated by commas. The choices are \"notification.unacked\", \"notification.read\", \"notification.expired\", \"notification.action\", \"user.online\", \"user.offline\" and \"contact.bounced\"."`

	secrets []webhook.Secret
	events  []string
}

// Checks implements Checker.
func (s *webhookSettings) Checks(*Config) []config.Check {
	return []config.Check{
		config.IfSet("HERALD_WEBHOOK_URL", s.WebhookURL, fetch.CheckURL),
		config.That("HERALD_WEBHOOK_SECRET", s.parseSecrets),
		config.That("HERALD_WEBHOOK_EVENTS", func() (err error) { s.events, err = webhookEvents(s.WebhookEvents); return }),
	}
}

func (s *webhookSettings) parseSecrets() (err error) {
	switch {
	case s.WebhookURL == "" && len(s.WebhookSecret) > 0:
		return errors.New("signs what is sent to HERALD_WEBHOOK_URL, which is not set")
	case s.WebhookURL != "":
		s.secrets, err = webhook.ParseSecrets(s.WebhookSecret)
	}
	return err
}

func webhookEvents(s string) (types []string, _ error) {
	for kind := range strings.SplitSeq(s, ",") {
		kind = strings.TrimSpace(kind)
		if !slices.Contains(webhook.Types, kind) {
			return nil, fmt.Errorf("%q is not one of %s", kind, strings.Join(webhook.Types, ", "))
		}
		types = append(types, kind)
	}
	return types, nil
}

// Module implements Feature.
func (s *webhookSettings) Module(g *Gateway) (module.Module, error) {
	if s.WebhookURL == "" {
		events := outbox.New(g.shared, "webhook", nil, outbox.Options{Keys: g.keys, Budget: g.budget, Log: g.log})
		return api.QueuedWebhooks(events), nil
	}
	g.webhooks = webhook.New(g.shared, webhook.Options{
		URL: s.WebhookURL, Secrets: s.secrets, Events: s.events, Tracer: g.tracer, Troubled: g.troubleChanged,
		FallbacksHeld: func() bool { return g.sending.MustHold() },
		Tried: func(ctx context.Context, a webhook.Attempt) {
			g.fallback.Tried(ctx, notify.ViaWebhook, fallback.Attempt(a))
		},
		Refresh: func(ctx context.Context, userID, eventID, frame string) (delivery.Message, bool, error) {
			return g.fallback.Refresh(ctx, notify.ViaWebhook, userID, eventID, frame)
		},
		Outbox: outbox.Options{
			Keys: g.keys, Budget: g.budget, Log: g.log, Turn: g.members.Turn, Added: g.members.Signal, While: inbox.Keys{Keyspace: g.keys}.State,
			Paused: g.cfg.sendingPaused(), Held: func() bool { return g.sending.MustHoldWebhooks() },
		},
	})
	m := api.Webhooks(g.webhooks)
	if g.webhooks.Wants(webhook.Unacked) {
		m.Delivery = g.webhooks.Channel(inbox.Keys{Keyspace: g.keys}.State)
	}
	m.Reloads = []module.Reload{{Setting: "HERALD_WEBHOOK_SECRET", Parse: func(lines []string, _ module.ReadFile) (func(), error) {
		parsed, err := webhook.ParseSecrets(lines)
		return func() { g.webhooks.SetSecrets(parsed) }, err
	}}}
	return m, nil
}

// noFallbacks says why fallbacks cannot go via webhook; "" if they can.
func (s *webhookSettings) noFallbacks() string {
	if s.WebhookURL == "" {
		return "HERALD_WEBHOOK_URL is not set"
	}
	return unless(slices.Contains(s.events, webhook.Unacked), "HERALD_WEBHOOK_EVENTS does not include "+webhook.Unacked)
}

// scriptEvents returns nil if events of a type are not wanted.
func (g *Gateway) scriptEvents(kind string) inbox.Events {
	if e := g.webhooks.ScriptEvents(kind); e != nil {
		return e
	}
	return nil
}
