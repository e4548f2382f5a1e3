package app

import (
	"herald/internal/operate/export"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/sessions"
)

// userExport returns the module that exports a user's data on request.
func userExport(g *Gateway) module.Module {
	own, _ := g.sessions.store.(*sessions.Store)

	return api.Export(export.New(export.Deps{
		Redis: g.commands, Keys: g.keys, Budget: g.budget, Boxes: g.broker.Boxes(), Emails: g.emails, Sessions: own,
		LastFetched: newLastFetched(g).read,
	}))
}
