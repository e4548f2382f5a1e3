package app

import (
	"herald/internal/channel/webhook"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/internal/stream/presence"
)

// online tracks who is connected. Webhooks report who comes and goes, if those events are wanted.
func online(g *Gateway) module.Module {
	o := presence.Options{Keys: g.keys, Budget: g.budget, Log: g.log, Alone: g.alone()}
	if g.webhooks.Wants(webhook.Online) || g.webhooks.Wants(webhook.Offline) {
		o.Report = g.webhooks.Presence
	}
	g.presence = presence.New(g.commands, g.members, g.hub, o)
	return api.Presence(g.presence)
}
