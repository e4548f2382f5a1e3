package app

import (
	"context"
	"fmt"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/channel/email"
	"herald/internal/delivery"
	"herald/internal/notify/via"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
)

func (g *Gateway) troubles() delivery.Troubles {
	return delivery.Troubles{Redis: g.commands, Keys: g.keys, Budget: g.budget}
}

// troubleChanged is the delivery.GateOptions.Changed of all channels.
func (g *Gateway) troubleChanged() { wakeup.Send(g.troubled) }

// troubleReporter tells the doctor and the other nodes what this node's channels have met.
func troubleReporter(g *Gateway) module.Module {
	return module.Module{Run: func(ctx context.Context) {
		g.troubles().Follow(ctx, g.troubled, func() delivery.Reports {
			reports := g.fallback.Reports()
			if g.webhooks != nil {
				reports[via.Webhook.Name] = g.webhooks.Report()
			}
			return reports
		})
	}}
}

// storedFindings implements storedFinder. E-mail's are part of DiagnoseEmail.
func (*fallbackSettings) storedFindings(rdb redisx.Commands, keys redisx.Keyspace, timeout time.Duration) (list []redisinfo.Finding) {
	for _, channel := range via.Names() {
		advice := "correct what the service names"
		if via.IsCustom(channel) {
			advice = "look in your app's log, and check that it has the channel's secret"
		}

		if channel != email.Via.Name {
			list = append(list, troubleFindings(rdb, keys, timeout, channel, channel+" delivery", advice)...)
		}
	}
	return list
}

// troubleFindings returns what a node reports about a channel, if any does.
func troubleFindings(rdb redisx.Commands, keys redisx.Keyspace, timeout time.Duration, channel, name, advice string) []redisinfo.Finding {
	t := delivery.Troubles{Redis: rdb, Keys: keys, Budget: timeout}.Of(context.Background(), channel)
	if t == (delivery.Trouble{}) {
		return nil
	}
	f := redisinfo.Finding{
		Name: name, Level: redisinfo.Warn, Advice: "the messages are kept; " + advice,
		Text: fmt.Sprintf("%v ago on a node, %s", time.Since(time.UnixMilli(t.At)).Round(time.Second), t.Words),
	}
	if t.Paused {
		f.Level, f.Text = redisinfo.Fail, "paused: "+f.Text
	} else if t.Run {
		f.Level, f.Text = redisinfo.Fail, fmt.Sprintf("it has failed for each of the last %d recipients: %s", delivery.LongRun, f.Text)
		f.Advice = advice + "; GET /failures lists who has been missed for good"
	}

	if t.NextProbe != 0 {
		next := time.UnixMilli(t.NextProbe)
		f.Text += fmt.Sprintf("; the next probe is in %v, at %s", max(time.Until(next), 0).Round(time.Second), next.UTC().Format("15:04:05 UTC"))

		if !t.RisksLockout {
			f.Advice += "; to probe at once, run gateway sending resume"
		}
	}

	return []redisinfo.Finding{f}
}
