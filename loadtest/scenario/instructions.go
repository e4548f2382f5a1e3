//go:build linux

package scenario

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"herald/loadtest/clients"
	"herald/loadtest/measure"
	"herald/loadtest/wire"
)

// Metrics of the scenarios that run Redis under callgrind. An operation is a request with all that
// it causes.
const (
	RedisInstructions = "redis instructions per operation"
	RedisIdle         = "idle instructions subtracted"
	RedisScripts      = "script runs per operation" // shows how well operations were batched
)

// callgrindTimeout is the timeout for responses and deliveries.
const callgrindTimeout = time.Minute

// Notifications per user in Traffic.Instructions. Numbers instead of durations give the inboxes the
// same sizes on every machine.
const (
	warmUpEach  = 4
	countedEach = 8
)

// Instructions counts Redis's instructions for the traffic to users with one socket each. It needs
// target.Setup.Callgrind.
func (t Traffic) Instructions(ctx context.Context, st *Env, o Options) (*measure.Run, error) {
	f, err := t.open(ctx, st, o.Users)
	if err != nil {
		return nil, err
	}
	defer f.set.Close()
	f.env.patience = callgrindTimeout
	caller, err := st.caller(o.Publishers)
	if err != nil {
		return nil, err
	}
	defer caller.Close()
	caller.SetTimeout(callgrindTimeout)
	// Each round begins with another user, or the same users would get all notifications that are read.
	i := -1
	request := stamped(t.template(st.Server, o.Message), func() int { i++; return (i + i/o.Users) % o.Users })
	publish := func(n int) error {
		snap := f.env.snapshot(f.set)
		if a := caller.Do(ctx, clients.Work{Count: n, Request: request}); a.OK < n {
			return fmt.Errorf("%d of %d requests succeeded: %w", a.OK, n, cmp.Or(a.Err, ctx.Err()))
		}
		if got := snap.await(ctx, int64(n)); got != int64(n) {
			return fmt.Errorf("%d of %d notifications arrived", got, n)
		}
		f.settle(ctx)
		return nil
	}
	st.phase("warming up", 0)
	if err := publish(warmUpEach * o.Users); err != nil {
		return nil, err
	}
	run, err := st.countInstructions(ctx, countedEach*o.Users, func() error { return publish(countedEach * o.Users) })
	if err != nil {
		return nil, err
	}
	f.verify(ctx, run)
	return run, nil
}

// GroupInstructions counts Redis's instructions for one request that adds an actor to a group of
// Options.Users offline users, who all have the group's item already. It needs target.Setup.Callgrind.
func GroupInstructions(ctx context.Context, st *Env, o Options) (*measure.Run, error) {
	caller, err := st.caller(1)
	if err != nil {
		return nil, err
	}
	defer caller.Close()
	caller.SetTimeout(callgrindTimeout)
	publish := func(actor string) clients.Answers {
		group := fmt.Sprintf(`"group":{"key":"post:9","actor":{"id":%q,"name":%[1]q}},`, actor)
		request := st.Server.NotifyAllWith(users(o.Users), group, wire.Message(o.Message))
		return caller.Do(ctx, clients.Work{Count: 1, Request: func(dst []byte, _ int, _ time.Duration) []byte { return append(dst, request...) }})
	}
	st.phase("creating the group's items", 0)
	if a := publish("Ana"); a.OK == 0 {
		return nil, fmt.Errorf("create the group's items: %w", cmp.Or(a.Err, ctx.Err()))
	}
	// The script may outlast the gateway's longest timeout. So the inboxes show whether the request
	// succeeded, not the response.
	var counted clients.Answers
	run, err := st.countInstructions(ctx, 1, func() error { counted = publish("Ben"); return ctx.Err() })
	if err != nil {
		return nil, err
	}
	st.phase("checking the inboxes", 0)
	user, grouped := -1, 0
	caller.Do(ctx, clients.Work{
		Count:   o.Users,
		Request: stamped(st.Server.InboxOf(), func() int { user++; return user }),
		Answer: func(_ int, r wire.Response, _ time.Duration) {
			grouped += bytes.Count(r.Body, []byte(`"actorCount":2`))
		},
	})
	if grouped != o.Users {
		return nil, errors.Join(fmt.Errorf("%d of %d users have both actors; after a timeout, try fewer --users", grouped, o.Users), counted.Err, ctx.Err())
	}
	return run, nil
}

func (st *Env) countInstructions(ctx context.Context, operations int, work func() error) (*measure.Run, error) {
	st.phase("counting instructions", 0)
	counted, idle, err := st.Server.CountInstructions(ctx, work)
	if err != nil {
		return nil, err
	}
	run := &measure.Run{}
	run.Add(RedisInstructions, measure.Plain, counted.Instructions/float64(operations))
	run.Add(RedisIdle, measure.Plain, idle.Instructions/float64(operations))
	if operations > 1 { // the runs of a single request are lost among those of the polls
		run.Add(RedisScripts, measure.Plain, counted.Scripts/float64(operations))
	}
	run.Add(Errors, measure.Plain, 0)
	return run, nil
}
