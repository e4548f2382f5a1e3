package app

import (
	"context"
	"time"

	"herald/internal/app/config"
	"herald/internal/publishing/broadcast"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

type broadcastSettings struct {
	BroadcastBacklog int `default:"10000" help:"Limits how many broadcasts can be scheduled, and separately how many can be running. Further broadcasts get a 429 response. So that one workspace cannot block the others, a workspace that uses less than 1% of the limit can still add broadcasts, until the total reaches twice the limit."`
}

// Checks implements Checker.
func (s *broadcastSettings) Checks(*Config) []config.Check {
	return []config.Check{config.That("HERALD_BROADCAST_BACKLOG", func() error { return config.AtLeast(int64(s.BroadcastBacklog), 1) })}
}

// announcedQuestion makes the nodes read the broadcasts to everyone again, so that any of them serves a
// contact that follows the publisher's response.
const announcedQuestion = "announced"

// autoAnnouncementTTL keeps a long history from greeting new users with months of announcements.
const autoAnnouncementTTL = 7 * 24 * time.Hour

// Module implements Feature.
func (s *broadcastSettings) Module(g *Gateway) (module.Module, error) {
	ttl := func() time.Duration {
		if g.retention().Auto {
			return autoAnnouncementTTL
		}

		return 0
	}

	b := broadcast.New(g.commands, g.broker, g.hub, g.publisher.Copier(), g.members, broadcast.Options{
		Keys: g.keys, Budget: g.budget, KeyLife: g.cfg.IdempotencyTTL, Backlog: s.BroadcastBacklog,
		AnnouncementTTL: ttl, FallbackOf: g.publisher.FallbackOf, Log: g.log,
		Announced: func(ctx context.Context) { g.members.Ask(ctx, announcedQuestion, nil) },
		Recalled:  g.phones.Badges().Check,
	})
	g.members.Answer(announcedQuestion, func(context.Context, []byte) ([]byte, error) { b.Changed(); return nil, nil })
	g.broadcasts, g.publisher.Broadcasts = b, b
	return api.Broadcasts(b, g.emails), nil
}
