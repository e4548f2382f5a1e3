package app

import (
	"context"
	"slices"

	"herald/internal/api"
	"herald/internal/api/module"
	"herald/internal/redis/janitor"
	"herald/internal/store/addresses"
)

// addressesAbility says that a node updates the index of addresses with each contact.
const addressesAbility = "addresses1"

// contactSearch finds users by their e-mail address.
func contactSearch(g *Gateway) module.Module {
	index := g.broker.Preferences().Addresses()
	pace := janitor.Options{Keys: g.keys, Budget: g.budget, Log: g.log, Yield: g.cfg.Yield(g.commands, func() {})}

	scanner := addresses.NewScanner(index, addresses.ScannerOptions{
		Janitor: janitor.New(g.commands, nil, nil, pace),
		AllNodesIndex: func(ctx context.Context) (bool, error) {
			return g.members.CheckAllListedHave(ctx, addressesAbility)
		},
		Log: g.log,
	})

	return api.ContactSearch(index, scanner)
}

// forgettingNode records that a node may have written contacts without the index, before its last trace is removed.
func (g *Gateway) forgettingNode(ctx context.Context, abilities []string) error {
	if slices.Contains(abilities, addressesAbility) {
		return nil
	}

	return g.broker.Preferences().Addresses().Invalidate(ctx)
}
