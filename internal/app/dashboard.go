package app

import (
	"cmp"
	"maps"
	"slices"

	"herald/auth"
	"herald/internal/delivery"
	"herald/internal/server/admin"
	"herald/internal/server/api/module"
)

// dashboard serves the admin listener, with the metrics of the modules before it.
func dashboard(g *Gateway) module.Module {
	l := g.limits
	g.admin = admin.New(admin.Deps{
		Server: g.server, Hub: g.hub, Broker: g.broker, Members: g.members, Warning: g.warning.Load,
		Limits: map[string]admin.Limit{"publish": l.publishes, "workspace": l.workspaces, "connect": l.refused, "user-connect": l.connects, "connect-rate": l.rate},
		Redis:  g.sampler, RedisCalls: g.connector.Calls, Latency: g.latency, Explainer: g.explainer,
		Broadcasts: g.broadcasts, Fallback: g.fallback, Webhooks: g.webhooks, Modules: g.modules, Auth: g.credentials.auth,
		Refusals: l.refused, WrongKey: g.server.WrongKey, Handle: g.server.HandleAdmin, Sending: g.sending.Cached, Surging: g.sendingDeps().HasSpike,
		ChannelLabels: g.channelLabels,
	}, admin.Options{
		Listen: g.cfg.AdminListen, Level: g.cfg.Level, Version: g.o.Version, Keys: g.keys, Log: g.log,
		LoginRequired: g.cfg.loginRequired(), Keyless: g.keylessScopes(),
	})
	return module.Module{}
}

// keylessScopes returns admin.Options.Keyless.
func (g *Gateway) keylessScopes() auth.Scopes {
	switch {
	case g.o.visiting: // the command can read Redis anyway
		return auth.ScopeTimeline
	case !g.cfg.demo || g.cfg.loginRequired():
		return 0
	case g.cfg.embedded:
		return auth.ScopeTimeline | auth.ScopeSupport | auth.ScopeSending
	default: // this Redis may hold a real deployment, whose messages the demo must not resend or discard
		return auth.ScopeTimeline
	}
}

// channelLabels implements admin.Deps.ChannelLabels.
func (g *Gateway) channelLabels() map[string]string {
	labels := map[string]string{}

	for _, ch := range g.channels() {
		labelled, ok := ch.(delivery.Labelled)
		if !ok {
			continue
		}

		label := englishLabel(labelled.Label())
		if label != "" {
			labels[ch.Spec().Name] = label
		}
	}

	return labels
}

// englishLabel picks a label's text for the operators' pages, which are in English. If the label has no "en", it picks
// the first language in alphabetical order, so that all nodes agree.
func englishLabel(label any) string {
	byLanguage, _ := label.(map[string]string)
	if len(byLanguage) == 0 {
		text, _ := label.(string)
		return text
	}

	languages := slices.Sorted(maps.Keys(byLanguage))

	return cmp.Or(byLanguage["en"], byLanguage[languages[0]])
}
