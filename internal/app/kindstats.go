package app

import (
	"herald/internal/operate/kindstats"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// kindStats returns the module that counts which kinds users read, get by email and turn off.
func kindStats(g *Gateway) module.Module {
	preferences := g.broker.Preferences()

	return api.KindStats(kindstats.New(kindstats.Deps{
		Redis: g.commands, Keys: g.keys, Budget: g.budget,
		Boxes: g.broker.Boxes(), Preferences: preferences, Workspaces: g.workspaces,
		Label:   g.kindLabel,
		Journal: g.explainer.Journal.Past, Yielding: g.broadcasts.Yielding,
	}))
}

// kindLabel returns a kind's label for the operators' pages, which are in English.
func (g *Gateway) kindLabel(kind string) string {
	return api.KindLabel(g.broker.Preferences().Catalogue(), kind, "en")
}
