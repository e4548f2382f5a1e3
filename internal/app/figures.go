package app

import (
	"herald/internal/api"
	"herald/internal/api/module"
	"herald/internal/feature/figures"
)

// figuresByKind counts what users read, get by e-mail and turn off.
func figuresByKind(g *Gateway) module.Module {
	preferences := g.broker.Preferences()

	return api.Figures(figures.New(figures.Deps{
		Redis: g.commands, Keys: g.keys, Budget: g.budget,
		Boxes: g.broker.Boxes(), Preferences: preferences, Workspaces: g.workspaces,
		Label:   func(kind string) string { return api.KindLabel(preferences.Catalogue(), kind, "en") },
		Journal: g.explainer.Journal.Past, Yielding: g.broadcasts.Yielding,
	}))
}
