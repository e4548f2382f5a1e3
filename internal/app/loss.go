package app

import (
	"context"
	"strings"
	"time"

	"herald/internal/redis/redisinfo"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// A node detects a loss of data by a counter on every primary, which it increments every 2 s and within 0.1 s of a
// change to preferences, contacts or topics. After a loss of more than 30 s, it pauses sending.
//
// Limit: Not every loss of data is noticed. A node cannot see a loss that happened before its start, or one of only the
// last 2 s of writes (0.1 s for preferences, contacts and topics). No alert fires then, and sending is not paused, so
// monitor Redis's restarts too.

// lossWatch notices when Redis has lost data. It watches the routes of the modules before it.
func lossWatch(g *Gateway) module.Module {
	pulse := redisinfo.NewPulse(g.commands, g.node, redisinfo.PulseOptions{
		Keys: g.keys, Budget: g.budget, Lost: g.dataLost, Unfit: func() bool { return g.broker.Bus().Trouble() != nil },
		Reconnected: g.connector.Reconnected, Pause: g.sending.PauseAfterSetback,
		ReloadPause: func(ctx context.Context) error {
			_, err := g.sending.Refresh(ctx)
			return err
		},
		DataAge: g.cfg.RetentionStore(g.commands).LimitsAge,
	})
	m := api.Losses(pulse)
	m.Incident = g.lastLoss.Load
	if g.cfg.embedded { // it ends with the node
		return m
	}
	api.AfterWrites(g.modules, pulse.Soon)
	m.Run, m.Subscribed = pulse.Run, pulse.Soon
	g.sending.Setbacks = pulse
	return m
}

// dataLost reports a loss, and makes the modules read Redis again.
func (g *Gateway) dataLost(loss redisinfo.Loss) {
	g.lastLoss.Store(&module.Incident{
		Title: "Redis has lost data", At: time.Now(),
		Detail: "Notifications and preferences may be missing. Restore a backup if you need them, and run `gateway doctor` to check Redis's persistence.",
	})
	attrs := []any{"found", "rolled back to an earlier state"}
	if loss.Empty {
		attrs[1] = "empty, or as it was before this node started"
	}
	if loss.Shards != nil {
		attrs = append(attrs, "shards", strings.Join(loss.Shards, ", "))
	}
	g.log.Error("Redis has lost data: notifications, preferences, unsubscribes and topics' members may be missing",
		append(attrs, "advice", "restore a backup if needed, and run `gateway doctor` to check persistence")...)
	g.notify(func(m module.Module) func() { return m.DataLost })
	g.notify(func(m module.Module) func() { return m.Subscribed })
	g.notify(func(m module.Module) func() { return m.Wake })
}
