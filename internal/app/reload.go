package app

import (
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// reloader watches the files of the settings that the modules can change.
type reloader struct{}

// Module implements Feature.
func (reloader) Module(g *Gateway) (m module.Module, err error) {
	var all []module.Reload
	for _, other := range g.modules {
		all = append(all, other.Reloads...)
	}
	if g.reloader, err = g.cfg.NewReloader(all, g.log); err != nil {
		return m, err
	}
	m = api.Reloading(g.reloader.Refused)
	m.Run = g.reloader.Run
	return m, nil
}

// Reload reads the settings' files now, as on SIGHUP, and logs the result. Otherwise changes are noticed
// within a few seconds.
func (g *Gateway) Reload() { g.reloader.Reload() }
