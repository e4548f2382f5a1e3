package app

import (
	"context"
	"time"

	"herald/internal/delivery/digests"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/operate/explain"
	"herald/internal/recipients/topics"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/internal/stream"
	"herald/sessions"
)

// explainer says why a user did not get a notification.
func explainer(g *Gateway) module.Module {
	d := explain.Deps{
		Broker: g.broker, Schedule: g.schedule, Hub: g.hub, History: g.history, Ask: g.members.Ask, Broadcasts: g.broadcasts,
		Transport: stream.Transport, Browsers: g.push.Browsers, Email: g.sendsEmail(), Digests: digests.New(g.commands, g.keys, g.budget),
		Redis: g.commands, Keys: g.keys, Journal: explain.NewJournal(g.commands, g.keys, g.budget, g.retention().Duration, g.log),
		Topics: topics.New(g.commands, topics.Options{Keys: g.keys, Budget: g.budget}), Phones: g.phones.Devices, Subscriptions: g.push.ListAll,
		Trouble: g.troubles().Of,
		Problem: func() string { _, detail := g.server.Readiness(); return detail },
		SawLoss: func() bool { return g.lastLoss.Load() != nil },
		RedisStarted: func(ctx context.Context) time.Time {
			r := g.sampler.Fresh(ctx, time.Second).Report
			if r.Info == nil || r.Info.Uptime == 0 {
				return time.Time{}
			}
			return r.At.Truncate(time.Second).Add(time.Second - r.Info.Uptime) // Redis counts whole seconds
		},
	}
	d.Channels = g.channels()
	d.Sending = g.sending
	d.Emails = g.emails
	d.Kept = g.keptHistory
	d.LogLength = g.logLength
	d.QuietSummary = g.cfg.QuietSummary
	d.KindLabel = g.kindLabel
	d.Flood = sendcontrol.NewFloodLimit(g.commands, g.keys, g.budget, g.cfg.flood)
	d.Bounces, d.Workspaces = g.bounces, g.workspaces
	if g.directory != nil {
		d.Preferences = g.directory.Preferences
	}
	if store, ok := g.sessions.store.(*sessions.Store); ok {
		d.Sessions = func(ctx context.Context, userID string) (int, error) {
			list, err := store.List(ctx, userID)
			return len(list), err
		}
	}
	g.explainer, g.history.Keep = explain.New(d), d.Journal.Keep
	g.history.Kept = d.Journal.Kept
	g.members.Answer(explain.Question, g.explainer.Answer)

	m := api.Timeline(g.explainer)
	m.Sweep = d.Journal.Sweep

	g.broker.Preferences().Complaints = d.Journal
	m.Routes = append(m.Routes, api.Repairs(g.broker.Preferences(), g.explainer, g.fallback)...)

	return m
}
