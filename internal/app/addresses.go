package app

import (
	"herald/internal/recipients/addresses"
	"herald/internal/redis/janitor"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// contactSearch returns the module that finds users by their email address.
func contactSearch(g *Gateway) module.Module {
	index := g.broker.Preferences().Addresses()
	pace := janitor.Options{Keys: g.keys, Budget: g.budget, Log: g.log, Yield: g.cfg.Yield(g.commands, func() {})}

	scanner := addresses.NewScanner(index, addresses.ScannerOptions{
		Janitor: janitor.New(g.commands, nil, nil, pace),
		Log:     g.log,
	})

	return api.ContactSearch(index, scanner)
}
