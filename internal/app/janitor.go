package app

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"herald/internal/app/config"
	"herald/internal/channel/email"
	"herald/internal/channel/webhook"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/operate/bodies"
	"herald/internal/operate/explain"
	"herald/internal/operate/retention"
	"herald/internal/redis/janitor"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/patterns/lock"
)

type janitorSettings struct {
	Janitor string `default:"03:30" placeholder:"HH:MM" help:"Sets the time of day, in UTC, at which the gateway cleans up expired data in Redis. Set it to \"off\" to skip the daily cleanup."`

	on bool
	at time.Duration // since midnight UTC
}

// Checks implements Checker.
func (s *janitorSettings) Checks(*Config) []config.Check {
	return []config.Check{config.That("HERALD_JANITOR", func() (err error) { s.at, s.on, err = janitorAt(s.Janitor); return })}
}

// janitorAt parses HERALD_JANITOR: a time of day, or off.
func janitorAt(s string) (at time.Duration, on bool, err error) {
	if config.IsOff(s) {
		return 0, false, nil
	}
	t, err := time.Parse("15:04", s)
	if err != nil || len(s) != len("15:04") {
		return 0, false, fmt.Errorf("%q must be a time of day (UTC) such as 03:30, or off", s)
	}
	return time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute, true, nil
}

// Module runs the Sweep of each module: once a day, after the retention or the length was lowered, and when
// memory runs short. Only the daily run can be turned off.
func (s *janitorSettings) Module(g *Gateway) (module.Module, error) {
	var reclaimer *janitor.Reclaimer // needs the keeper's Sweep
	if !g.cfg.embedded {             // which has no memory limit, and nothing from before the start
		g.add(module.Module{
			Run: func(ctx context.Context) { g.keeper.Run(ctx) },
			Sweep: func(ctx context.Context, userIDs []string) (janitor.Removed, error) {
				return g.keeper.Sweep(ctx, userIDs)
			},
			Contact:    func(ctx context.Context, userIDs ...string) { g.keeper.BeforeRead(ctx, userIDs...) },
			Subscribed: func() { g.keeper.Wake() }, // also after a loss of data
		})
		g.add(module.Module{Run: func(ctx context.Context) { reclaimer.Run(ctx) }})
	}

	j := s.newJanitor(g)
	limits := func() string { return fmt.Sprintf("%s:%d", g.retention().Duration, g.retention().Length) }
	reclaimer = janitor.NewReclaimer(j, limits, g.broker.Bus().Full)

	g.bodies = &bodies.Sweeper{
		Emails: g.emails, Inbox: g.broker.Boxes(), Schedule: g.schedule, Broadcasts: g.broadcasts, Sending: g.sending,
		Journal: g.explainer.Journal,
		Janitor: j, Locked: g.locksEmail, Log: g.log, Timeout: g.cfg.RedisTimeout, IsCommand: g.o.visiting,
		Resends: func(ctx context.Context, userIDs []string) (map[string][]notify.ID, error) {
			return g.fallback.PendingResends(ctx, email.Via.Name, userIDs)
		},
	}
	g.add(module.Module{Run: g.bodies.Run})
	reclaimer.MakeRoom = g.bodies.MakeRoom

	if !g.cfg.embedded {
		g.newKeeper(j, reclaimer)
	}

	if !s.on {
		return module.Module{}, nil
	}

	return api.Janitor(j), nil
}

// unknownHistory is what a node on a Cluster stores until it has read the deployment's record, so that it deletes
// nothing by mistake. Any other node stores nothing until then.
var unknownHistory = retention.Policy{Duration: 3650 * 24 * time.Hour, Length: 1_000_000}

// newKeeper sets Gateway.keeper, which decides how much this process stores.
func (g *Gateway) newKeeper(j *janitor.Janitor, reclaimer *janitor.Reclaimer) {
	boxes := g.broker.Boxes()
	journal := g.explainer.Journal

	o := retention.EnforcerOptions{
		Store:     g.cfg.RetentionStore(g.commands),
		Janitor:   j,
		Nodes:     HistoryNodes(g.members.Running),
		Rejecting: g.broker.Bus().Full,
		History:   userHistory{inbox.Evictor{Boxes: boxes}, journal},
		MakeRoom:  g.bodies.MakeRoom,
		FileBytes: g.emails.StoredFileBytes,
		LiveBytes: g.live.CurrentBytes,
		Log:       g.log,
		Apply: func(p retention.Policy) {
			boxes.Keep(p.Duration, p.Length)
			journal.SetRetention(p.Duration)
		},
		Extender: retention.Options{
			Inbox: inbox.Options{Keys: g.keys, ExpiryEvents: g.scriptEvents(webhook.Expired), Budget: g.budget, Log: g.log},
			Clean: reclaimer.CleanAll,
		},
	}
	if !g.o.visiting {
		host, _ := os.Hostname() // without a name the address tells enough
		o.Self = &retention.Node{Name: strings.TrimSpace(host + " " + g.publicText()), Policy: g.cfg.explicit}
		o.Nodes = HistoryNodes(g.members.Registered)
	}

	g.keeper = retention.NewEnforcer(o)

	if g.record != nil {
		g.keeper.Adopt(*g.record)
	} else {
		o.Apply(unknownHistory.AtLeast(g.retention()))
	}
}

func (s *janitorSettings) newJanitor(g *Gateway) *janitor.Janitor {
	oncePerDay := func(ctx context.Context, fn func(context.Context) error) (bool, error) {
		// The token is not needed: each chore checks a key again in the step that removes it.
		return g.locks.RunOncePerPeriod(ctx, "janitor", 24*time.Hour, func(ctx context.Context, _ lock.Token) error { return fn(ctx) })
	}

	var chores []janitor.Chore
	for _, m := range g.modules {
		if m.Sweep != nil {
			chores = append(chores, m.Sweep)
		}
	}

	waiting := func() { g.log.Info("bulk work waits until Redis has finished a rewrite or backup") }
	o := janitor.Options{Keys: g.keys, At: s.at, Budget: g.budget, Log: g.log, Yield: g.cfg.Yield(g.commands, waiting)}

	return janitor.New(g.commands, oncePerDay, chores, o)
}

// userHistory is the retention.History of notifications and their timelines.
type userHistory struct {
	inbox.Evictor
	journal *explain.Journal
}

// Evict implements retention.History.
func (h userHistory) Evict(ctx context.Context, userID string, oldest, upTo int64) (int64, error) {
	next, err := h.Evictor.Evict(ctx, userID, oldest, upTo)
	if err != nil {
		return 0, err
	}

	return next, h.journal.Evict(ctx, userID, upTo)
}
