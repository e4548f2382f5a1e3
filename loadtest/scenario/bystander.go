//go:build linux

package scenario

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"herald/loadtest/clients"
	"herald/loadtest/measure"
	"herald/loadtest/wire"
)

// Metrics of Bystander.
const (
	LargeAlone    = "large request alone" // the median
	BystanderP99  = "bystander p99"
	BystanderWait = "bystander p99 in large requests" // BystanderP99 divided by LargeAlone
)

// Bystander keeps Options.Publishers requests for Options.Users users each in flight, and measures
// how long one other publisher waits beside them. The rate and the costs are per recipient.
func Bystander(ctx context.Context, st *Env, o Options) (*measure.Run, error) {
	if !st.Server.IsGateway() {
		return nil, fmt.Errorf("%w: requests for many users", ErrUnsupported)
	}
	var callers [2]*clients.Caller
	for i, n := range []int{1, o.Publishers} {
		var err error
		if callers[i], err = st.caller(n); err != nil {
			return nil, err
		}
		defer callers[i].Close()
	}
	one, many := callers[0], callers[1]
	request, incomplete := st.Server.NotifyAll(users(o.Users), wire.Message(o.Message)), int64(0)
	large := clients.Work{
		RetryAfter: true,
		Request:    func(dst []byte, _ int, _ time.Duration) []byte { return append(dst, request...) },
		Answer: func(_ int, r wire.Response, _ time.Duration) {
			if r.Status/100 == 2 && bytes.Count(r.Body, []byte(`"id":`)) != o.Users {
				incomplete++
			}
		},
	}
	st.phase("one large request at a time", 2*o.WarmUp)
	large.For = o.WarmUp
	one.Do(ctx, large) // creates the logs
	alone := one.Do(ctx, large)
	if alone.OK == 0 {
		return nil, fmt.Errorf("nothing could be published: %w", cmp.Or(alone.Err, ctx.Err()))
	}

	st.phase("large requests beside a bystander", o.Duration)
	ob, err := st.observe(st.interval(o.Duration), func() measure.Counts { return measure.Counts{Sent: many.Sent() * int64(o.Users)} })
	if err != nil {
		return nil, err
	}
	var crowd clients.Answers
	var running sync.WaitGroup
	large.For = o.Duration
	running.Go(func() { crowd = many.Do(ctx, large) })
	// On a schedule, so that many quick requests between two stalls do not hide them.
	small := one.Do(ctx, clients.Work{
		Request: st.publication(o.Message, func() int { return o.Users }), For: o.Duration,
		Schedule: measure.Schedule{PerSecond: cmp.Or(o.Rate, 100)}, Drop: true,
	})
	running.Wait()

	run := &measure.Run{}
	took, p99 := alone.Latency.Quantile(0.5).Seconds(), small.Latency.Quantile(0.99).Seconds()
	run.Add(LargeAlone, measure.Seconds, took)
	run.Add(BystanderP99, measure.Seconds, p99)
	run.Add(BystanderWait, measure.Times, p99/took)
	run.Latency(Response, small.Latency)
	run.Add(Errors, measure.Plain, 0)
	undone(run, int64(small.Failed), "%d requests of the bystander failed.")
	undone(run, int64(crowd.Failed), "%d large requests failed.")
	undone(run, incomplete, "%d responses lacked the id for a user.")
	return run, ob.end(run, perMessage, int64(crowd.OK*o.Users))
}
