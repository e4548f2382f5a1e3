package redisx

import (
	"context"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/wakeup"
)

// This file tells Replicas whether the Sentinels may be replacing the primary.

const (
	// helloPeriod is how long Sentinels may take to tell each other about a new primary.
	helloPeriod = 2 * time.Second
	// promotionDelay is less than the 100 ms that a Sentinel needs from the start of a failover to the promotion.
	promotionDelay = 60 * time.Millisecond
	// askGap is the least time between two requests to a Sentinel. It must be shorter than promotionDelay.
	askGap = 40 * time.Millisecond
)

// SentinelReports holds the latest reply of each listed Sentinel. The zero value stands for a Redis without Sentinels.
type SentinelReports struct {
	primary string // the address that this node uses
	answers []answer
}

// SentinelReports returns the Sentinels' latest replies without blocking. With refresh it also asks them again.
func (c *Connector) SentinelReports(refresh bool) SentinelReports {
	p := c.primary
	if p == nil {
		return SentinelReports{}
	}

	if refresh {
		for _, news := range p.news {
			wakeup.Send(news)
		}
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	return SentinelReports{primary: p.addr, answers: slices.Clone(p.answers)}
}

// votes counts the Sentinels that have reported since a time that addr is the primary, and that they can reach it.
func (s SentinelReports) votes(addr string, since time.Time) (n int) {
	for _, a := range s.answers {
		if a.err == nil && a.addr == addr && !a.failingOver && !a.unreachable && !a.at.Before(since) {
			n++
		}
	}

	return n
}

// unanimous reports whether all Sentinels have voted for addr since a time. No failover had begun then, because the
// Sentinel that leads one knows about it first. It is false if there are Sentinels that this node does not ask.
func (s SentinelReports) unanimous(addr string, since time.Time) bool {
	anyUnlisted := slices.ContainsFunc(s.answers, func(a answer) bool { return a.otherSentinels >= len(s.answers) })

	return !anyUnlisted && s.votes(addr, since) == len(s.answers)
}

// replicas returns the highest number of replicas that a Sentinel knows.
func (s SentinelReports) replicas() (n int) {
	for _, a := range s.answers {
		n = max(n, a.replicas)
	}

	return n
}

// ruleOutFailover reports whether a majority has voted for addr at least helloPeriod after a replica dropped out. By
// then it would know if that replica had been promoted. dropped is zero if this node has never seen a replica of addr
// confirm a write.
func (s SentinelReports) ruleOutFailover(addr string, dropped, now time.Time) bool {
	if dropped.IsZero() && s.replicas() == 0 {
		return true // there is nothing to promote
	}

	since := []time.Time{now.Add(-outdated), dropped.Add(helloPeriod)}
	for _, a := range s.answers {
		if a.addr == addr && a.failingOver {
			since = append(since, a.at.Add(helloPeriod))
		}
	}

	return len(s.answers) == 0 || s.votes(addr, slices.MaxFunc(since, time.Time.Compare)) > len(s.answers)/2
}

// unequalReplicas returns the number of replicas if their priorities differ, and otherwise 0. It ignores a Sentinel
// that has been silent for longer than the others.
func (s SentinelReports) unequalReplicas() (n int) {
	for _, a := range s.answers {
		stale := slices.ContainsFunc(s.answers, func(other answer) bool { return other.at.Sub(a.at) > outdated })
		if !stale {
			n = max(n, a.unequalReplicas)
		}
	}

	return n
}

// readUnequalReplicas asks one Sentinel for unequalReplicas. Replicas that are down count, because they can be back in
// time for a promotion.
func (c *Connector) readUnequalReplicas(ctx context.Context, sentinel *redis.SentinelClient) int {
	var priorities []string
	for _, replica := range sentinel.Replicas(ctx, c.t.Primary).Val() { // an ACL may forbid it
		if replica["master-host"] != "?" { // otherwise the Sentinel has not read its priority yet
			priorities = append(priorities, replica["slave-priority"])
		}
	}

	if slices.ContainsFunc(priorities, func(priority string) bool { return priority != priorities[0] }) {
		return len(priorities)
	}

	return 0
}
