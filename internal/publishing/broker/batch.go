package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Requests for several users take turns, up to 1,000 notifications at a time on each node, so a single notification
// waits for about one round trip of each. Scheduled notifications that are due queue in the same way. A script that
// fails has stored nothing, and one that misses its deadline is sent once more. While Redis is silent, publishes are
// rejected at once.

// The work of a round trip is bounded by its weight: the bytes of the messages, but at least leastWeight for each.
// pieces.go bounds the commands of each script.
const (
	leastWeight = 2 << 10
	maxBatch    = 128 // small notifications in a batch, unless it is one job
	idealBatch  = 16

	// bulkWeight bounds the jobs of several drafts that are queued or in flight together.
	bulkWeight = notify.MaxRecipients * leastWeight

	// bulkPatience is for how many budgets such a job waits for its turn.
	bulkPatience = 10
)

func weigh(drafts []notify.Draft) (weight int) {
	for i := range drafts {
		weight += max(leastWeight, len(drafts[i].Message))
	}
	return weight
}

// newBatches returns the queue of a shard. An item is what one job has for that server.
func (s *shard) newBatches() redisx.Group[[]*request] {
	ideal := idealBatch
	if redisx.Clustered(s.b.rdb) {
		ideal = 0 // each request has its own run of the script, so waiting for others saves little
	}
	return redisx.Group[[]*request]{
		MaxItems: maxBatch, MaxWeight: maxBatch * leastWeight, MaxWait: s.b.o.Budget, Blocked: s.replication.Delay,
		Ideal: ideal, Patient: true, Send: s.publishBatch,
		Weight: func(requests []*request) (weight int) {
			for _, r := range requests {
				weight += r.weight
			}
			return weight
		},
	}
}

// publish publishes the requests that one job has for this server, and stores each result in its request.
// weight is that of the whole job, and bulk says that it has several drafts. The wait for its turn is not
// part of the budget, because nothing has been sent.
func (s *shard) publish(ctx context.Context, requests []*request, bulk bool, weight int) {
	if bulk && s.refuseIfSilent() == nil {
		share := int64(min(weight, bulkWeight))
		if err := s.awaitTurn(ctx, share); err != nil {
			fail(requests, s.refused(err))
			return
		}
		defer s.bulk.Release(share)
	}

	if slices.ContainsFunc(requests, func(r *request) bool { return len(r.drafts) > 1 }) {
		s.publishPieces(ctx, requests)
	} else {
		s.enqueue(ctx, requests)
	}
}

// enqueue sends requests with the next batch, and waits for their results. Each must fit into one run of a script.
func (s *shard) enqueue(ctx context.Context, requests []*request) {
	if err := s.refuseIfSilent(); err != nil {
		fail(requests, err)
		return
	}
	deadline, _ := ctx.Deadline()
	for _, r := range requests {
		r.deadline = deadline
	}
	if err := s.batches.Do(ctx, requests); err != nil {
		fail(requests, s.refused(err))
	}
}

func (s *shard) awaitTurn(ctx context.Context, share int64) error {
	if s.bulk.TryAcquire(share) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, bulkPatience*s.b.o.Budget)
	defer cancel()
	return s.bulk.Acquire(ctx, share)
}

func fail(requests []*request, err error) {
	for _, r := range requests {
		r.err = err
	}
}

// refused returns the error of a publish that was not sent because of err, such as that its time was
// over. Redis is the cause if it leaves a call unanswered, and answers no other.
func (s *shard) refused(err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		err = redisx.ErrOverloaded
	}
	if errors.Is(err, redisx.ErrOverloaded) && s.silence.Length() <= s.b.o.Budget/2 {
		return fmt.Errorf("publish: %w", err)
	}
	return redisx.Unavailable("publish", err)
}

// shortest is the least part of Options.Budget that is left for a publish when it is sent with others.
const shortest = 8

// publishBatch publishes a batch in one round trip, and stores each result in its request. The batch runs
// before the first of its publishers' deadlines, or not at all; a publisher whose deadline is imminent
// would fail the others, so it is left out.
func (s *shard) publishBatch(_ context.Context, batch [][]*request) {
	soonest := time.Now().Add(min(s.b.o.Budget/shortest, time.Second))
	var until time.Time
	all := make([]*request, 0, len(batch))
	for _, requests := range batch {
		if deadline := requests[0].deadline; !deadline.IsZero() {
			if deadline.Before(soonest) && len(batch) > 1 {
				fail(requests, s.refused(context.DeadlineExceeded))
				continue
			}
			if until.IsZero() || deadline.Before(until) {
				until = deadline
			}
		}
		all = append(all, requests...)
	}
	calls := s.b.calls(all)
	if len(calls) > 0 {
		s.run(calls, until)
	}
	for _, c := range calls {
		s.settle(c)
	}
	if slices.ContainsFunc(all, (*request).needsFollowUp) {
		for _, r := range all {
			r.split = true
		}
	}
}

// needsFollowUp reports whether the broker or its caller may call Redis again before the request gets its response.
func (r *request) needsFollowUp() bool {
	return r.err != nil || r.trims != nil || r.replayed || r.admission.Denied()
}

// settle gives the requests of a call the errors that callers get, and reports what they have caused.
func (s *shard) settle(c *call) {
	for _, r := range c.requests {
		s.b.reportDecisions(r, c.err == nil && r.err == nil, c.ran)
		if c.err != nil {
			r.err = c.err
		} else if r.err == nil && r.waits() && !r.admission.Denied() {
			r.err = c.unconfirmed
			if !r.replayed {
				r.added = len(r.drafts)
			}
		}
		s.b.suspect(r.err)
		r.err = s.failure(r.err)
		for i := range r.receipts {
			s.b.checkAnnounced(&r.receipts[i], r.replayed)
			if err := r.receipts[i].Err; err != nil {
				s.b.suspect(err)
				r.receipts[i].Err = s.failure(err)
			}
		}
		s.b.traceScript(r, c.sent)
	}
	if c.features.fallbacks && c.err == nil {
		s.b.o.Planned()
	}
}
