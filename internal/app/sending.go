package app

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/outbox"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/delivery/sourcestats"
	"herald/internal/membership"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// sendingSettings holds the setting that pauses all outgoing messages on this node. Every delivery channel takes its
// work from a queue, so the pause works by passing the setting to each queue's runner as due.Options.Paused.
type sendingSettings struct {
	Sending string `enum:"on,paused" default:"on" placeholder:"on|paused" help:"Set this to \"paused\" to stop this node from sending emails, push notifications, badge counts and webhooks. The node still queues them, and inboxes and open connections keep working."`
}

func (s *sendingSettings) sendingPaused() bool { return s.Sending == "paused" }

const (
	sendersCheckInterval  = 5 * time.Second
	pauseReminderInterval = time.Hour
)

var queueLifetimes = fmt.Sprintf("the queues keep emails, push notifications and webhooks for %.0f days, and retry failed ones for %.0f hours",
	delivery.LongestWait.Hours()/24, outbox.DefaultMaxAge.Hours())

// sendingQuestion names the request between nodes that makes the receiver reload the sending state from Redis: whether
// the operator has paused sending, and which queued messages the operator has discarded.
const sendingQuestion = "sending"

// sendingState returns the module that keeps this node's copy of the sending state up to date. That state says whether
// the operator has paused sending, and which queued messages the operator has discarded.
func sendingState(g *Gateway) module.Module {
	g.flows = sourcestats.New(g.commands, g.keys, g.budget)
	g.sending = sendcontrol.New(g.commands, g.keys, g.budget, func(paused bool) {
		if paused {
			g.log.Warn(api.PauseDetail(g.sending.Cached()))
		} else {
			g.log.Info("sending has resumed")
		}
	})

	g.sending.OnResume = func() {
		g.fallback.Resume()
		g.webhooks.Resume()
	}

	g.members.Answer(sendingQuestion, func(ctx context.Context, _ []byte) ([]byte, error) {
		_, err := g.sending.Refresh(ctx)
		if g.sending.Paused() {
			g.fallback.DropDiscardedDigests()
		}

		g.notify(func(m module.Module) func() { return m.Wake })
		// Save this node's publish counts now, so that an operator's discard also sees the sources (a workspace and a
		// kind) that have only just begun to publish.
		_, _, _ = g.flows.Save(ctx)

		return nil, err
	})

	return module.Module{Run: g.sending.Run}
}

// tellSendingChanged implements api.SendingDeps.Tell. A node that does not respond still reads the change by itself
// before it sends anything.
func (g *Gateway) tellSendingChanged(ctx context.Context) (pausedNodes string) {
	var nodes []membership.About
	for _, response := range g.members.Ask(ctx, sendingQuestion, nil) {
		nodes = append(nodes, response.About)
	}

	if paused, _ := splitBySending(nodes); paused != noNodes {
		return paused
	}

	return ""
}

// Module implements Feature.
func (s *sendingSettings) Module(g *Gateway) (module.Module, error) {
	if s.sendingPaused() {
		g.log.Warn(api.SendingPaused + "; " + queueLifetimes)
		g.add(module.Module{Run: g.logSenders})
	}

	return api.Sending(g.sendingDeps()), nil
}

func (g *Gateway) sendingDeps() api.SendingDeps {
	return api.SendingDeps{
		NodePaused: g.cfg.sendingPaused(), Store: g.sending, Sources: g.flows, Fallback: g.fallback, Catalogue: g.broker.Preferences().Catalogue,
		Log: g.log, Tell: g.tellSendingChanged, Troubles: g.troubles(), Webhooks: g.webhooks,
	}
}

// logSenders logs which nodes are still sending, after each change and as a periodic reminder, until ctx ends.
func (g *Gateway) logSenders(ctx context.Context) {
	var logged string
	var loggedAt time.Time

	for ; ctx.Err() == nil; redisx.Sleep(ctx, sendersCheckInterval) {
		others, err := g.members.Running(ctx)
		if err != nil {
			continue // the heartbeat logs failures of Redis
		}

		_, senders := splitBySending(others)
		if senders != logged || time.Since(loggedAt) >= pauseReminderInterval {
			g.log.Warn("HERALD_SENDING=paused on this node; nodes that still send: " + senders)
			logged, loggedAt = senders, time.Now()
		}
	}
}

const noNodes = "none"

// splitBySending returns the names of the paused nodes and of the sending nodes. In place of an empty list, it returns
// the text noNodes.
func splitBySending(nodes []membership.About) (paused, senders string) {
	list := func(paused bool) string {
		var names []string
		for _, n := range nodes {
			if n.SendingPaused == paused {
				names = append(names, n.Host+" "+n.Listen)
			}
		}

		slices.Sort(names)
		return cmp.Or(strings.Join(names, ", "), noNodes)
	}

	return list(true), list(false)
}

// findings warns if "gateway doctor" itself runs with HERALD_SENDING=paused. This check needs no Redis.
func (s *sendingSettings) findings() []redisinfo.Finding {
	if !s.sendingPaused() {
		return nil
	}

	return []redisinfo.Finding{{
		Name: "sending", Level: redisinfo.Warn, Text: api.SendingPaused,
		Advice: "to resume, restart it with HERALD_SENDING=on; " + queueLifetimes,
	}}
}

// storedFindings implements storedFinder.
func (s *sendingSettings) storedFindings(rdb redisx.Commands, keys redisx.Keyspace, timeout time.Duration) []redisinfo.Finding {
	findings := s.pausedNodes(rdb, keys, timeout)

	state, err := sendcontrol.New(rdb, keys, timeout, nil).Refresh(context.Background())
	if err == nil && state.Paused { // doctor's other checks report a Redis failure
		findings = append(findings, redisinfo.Finding{Name: "sending", Level: redisinfo.Warn, Text: api.SharedPause(state), Advice: api.ResumeAdvice(state)})
	}

	return findings
}

// pausedNodes reports the nodes that run with HERALD_SENDING=paused, whatever doctor's own setting is.
func (s *sendingSettings) pausedNodes(rdb redisx.Commands, keys redisx.Keyspace, timeout time.Duration) []redisinfo.Finding {
	members := membership.New(rdb, "doctor", membership.Options{Keys: keys, Budget: timeout})

	// members.Running takes seconds, because it waits for heartbeats. So first call members.Registered, which is fast,
	// and stop if it shows nothing to report.
	var paused, senders string
	for _, read := range []func(context.Context) ([]membership.About, error){members.Registered, members.Running} {
		nodes, err := read(context.Background())
		if err != nil {
			return nil // doctor's other checks report a Redis failure
		}

		paused, senders = splitBySending(nodes)
		if paused == noNodes && !s.sendingPaused() {
			return nil
		}
	}

	f := redisinfo.Finding{Name: "sending", Text: "nodes with HERALD_SENDING=paused: " + paused + "; nodes that still send: " + senders}

	var advice []string
	if senders != noNodes {
		advice = append(advice, "to hold all messages, restart every node with HERALD_SENDING=paused, because they share the queues")
	}
	if !s.sendingPaused() { // if doctor's own setting is "paused", s.findings already gives this advice
		advice = append(advice, "to resume, restart the paused nodes with HERALD_SENDING=on", queueLifetimes)
	}
	if len(advice) > 0 {
		f.Level = redisinfo.Warn
		f.Advice = strings.Join(advice, "; ")
	}

	return []redisinfo.Finding{f}
}
