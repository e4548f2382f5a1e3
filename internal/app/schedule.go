package app

import (
	"herald/internal/inbox/history"
	"herald/internal/publishing/schedule"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// scheduler stores notifications for later, and hands them to the publisher when they are due.
func scheduler(g *Gateway) module.Module {
	g.schedule = schedule.New(g.commands, g.node, g.publisher.Due, schedule.Options{
		Keys: g.keys, Budget: g.budget, Replicas: g.broker.Replicas(), Log: g.log,
		Turn: g.members.Turn, Added: g.members.Signal, RecordLife: g.recordLife(), Adding: g.listScheduled,
		Replaced: func(old schedule.Entry, newID string) {
			move := history.Event{What: history.Cancelled, UserID: old.Draft.UserID, Ref: old.ID, Why: history.MovedTo + newID}
			g.history.Add(move.Labelled(old.Draft.Labels()))
		},
	})
	g.publisher.Schedule = g.schedule
	return api.Schedule(g.schedule, g.history, g.things)
}
