package app

import (
	"cmp"
	"context"
	"slices"

	"herald/internal/inbox/resources"
	"herald/internal/publishing/revise"
	"herald/internal/publishing/schedule"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// recalls returns the API module that lets backends recall or edit notifications by the resource that they are about.
func recalls(g *Gateway) module.Module { return api.Resources(g.reviser()) }

func (g *Gateway) reviser() revise.Reviser {
	return revise.Reviser{
		Broker: g.broker, Schedule: g.schedule, History: g.history,
		Resources: g.things, Emails: g.emails, Broadcasts: g.broadcasts, Budget: g.budget,
	}
}

// mutes returns the module with which users mute resources.
func mutes(g *Gateway) module.Module {
	return api.Mutes(g.broker.Preferences(), g.broker.Boxes(), g.things)
}

// listScheduled adds the recipient of each scheduled notification to the index of the resource that the notification is
// about, so that recalling the resource also finds notifications that are not yet published.
func (g *Gateway) listScheduled(ctx context.Context, items []schedule.Item) error {
	if !slices.ContainsFunc(items, func(item schedule.Item) bool { return item.Draft.About != "" }) {
		return nil
	}

	entries := make([]resources.Entry, len(items))
	for i, item := range items {
		entries[i] = resources.Entry{Resource: item.Draft.Labels().Thing(), UserID: item.Draft.UserID, At: resources.Due(item.When)}
	}

	return cmp.Or(g.things.Add(ctx, entries)...)
}
