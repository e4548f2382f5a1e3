package broker

import (
	"context"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// call is one run of a script. All its requests have the same script and admitKey.
type call struct {
	b        *Broker
	requests []*request
	features features // that any of them needs
	commands int      // the sum of their first drafts' estimates; only requests with one draft share a call

	// Written by shard.run. Without an error each request has its result.
	deadline    int64 // by the shard's clock
	cmd         *redis.Cmd
	sent        time.Time // the first time; zero: never
	ran         int64     // when, by the shard's clock
	err         error
	lost        bool  // there was no reply
	unconfirmed error // too few replicas have it
}

// calls divides requests into calls. A request joins the last call that suits it and has room, unless a later call
// has one of its users. On a Redis Cluster a script can only use one user's keys, so each request has its own call.
func (b *Broker) calls(requests []*request) (calls []*call) {
	for _, r := range requests {
		var c *call
		commands := estimateCommands(&r.drafts[0])
		for i := len(calls) - 1; i >= 0 && c == nil && r.script == publishScript && b.shards.Only() != nil; i-- {
			first := calls[i].requests[0]
			if first.script == r.script && first.admitKey == r.admitKey && calls[i].commands+commands <= maxCommands {
				c = calls[i]
			} else if calls[i].hasUser(r.drafts[0].UserID) {
				break
			}
		}
		if c == nil {
			c = &call{b: b}
			calls = append(calls, c)
		}
		c.requests = append(c.requests, r)
		c.features.add(r)
		c.commands += commands
	}
	return calls
}

func (c *call) hasUser(userID string) bool {
	return slices.ContainsFunc(c.requests, func(r *request) bool {
		return slices.ContainsFunc(r.drafts, func(d notify.Draft) bool { return d.UserID == userID })
	})
}

// inOrder returns how many of some prepared calls can share a round trip. Redis may lack one of their scripts,
// which is then sent again after the others have run. So no user may be in calls of different scripts.
func inOrder(calls []*call) int {
	script := func(c *call) any { return c.cmd.Args()[1] }
	if !slices.ContainsFunc(calls, func(c *call) bool { return script(c) != script(calls[0]) }) {
		return len(calls)
	}
	byUser := map[string]any{}
	for n, c := range calls {
		for _, r := range c.requests {
			for i := range r.drafts {
				if earlier, ok := byUser[r.drafts[i].UserID]; ok && earlier != script(c) {
					return n
				}
				byUser[r.drafts[i].UserID] = script(c)
			}
		}
	}
	return len(calls)
}

// prepare makes the call's command for an attempt.
func (c *call) prepare(ctx context.Context, a attempt) {
	rows := make([]row, 0, len(c.requests))
	for _, r := range c.requests {
		for i := range r.drafts {
			rows = append(rows, row{call: c, r: r, i: i, here: c.b.o.IsHere(r.drafts[i].UserID)})
		}
	}
	c.deadline, c.features.sharded = a.deadline, a.sharded
	c.cmd = redisx.Command(ctx, c.b.scripts.of(variant{c.requests[0].script, c.features}), c, rows...)
}

// waits reports whether replicas must confirm one of the call's requests.
func (c *call) waits() bool { return c.requests[0].waits() }

// waits reports whether the request depends on replicas. One with tickets does not: a replica that lacks
// its publish still has the ticket.
func (r *request) waits() bool { return r.script != ticketsScript }
