package app

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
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

func (g *Gateway) channelReports() delivery.Reports {
	reports := g.fallback.Reports()
	if g.webhooks != nil {
		reports[via.Webhook.Name] = g.webhooks.Report()
	}

	return reports
}

// troubleReporter tells the doctor and the other nodes what this node's channels have met.
func troubleReporter(g *Gateway) module.Module {
	g.members.Answer(runsQuestion, func(context.Context, []byte) ([]byte, error) { return json.Marshal(g.channelReports().Runs()) })

	return module.Module{Run: func(ctx context.Context) {
		var peers sync.WaitGroup
		defer peers.Wait()

		peers.Go(func() { delivery.FollowPeers(ctx, g.channelReports, g.askForRuns) })
		g.troubles().Follow(ctx, g.troubled, g.channelReports)
	}}
}

const runsQuestion = "runs"

// askForRuns returns the answers of the other nodes. It leaves out a node that is silent, or too old for the question.
func (g *Gateway) askForRuns(ctx context.Context) (all []delivery.Runs) {
	for _, answer := range g.members.Ask(ctx, runsQuestion, nil) {
		var runs delivery.Runs
		if !answer.Self && answer.Err == nil && json.Unmarshal(answer.Body, &runs) == nil {
			all = append(all, runs)
		}
	}

	return all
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
