package broker

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// On a Redis Cluster a script can only use keys of one slot, so a job is published in parts: a request for each
// user. Those for users of one server share a round trip. Each primary has its own queue, clock and health, so a
// failed shard delays no other. The broker sends to the primary directly, because WAIT and the deadline are per
// server. It retries only after MOVED, ASK and TRYAGAIN, which mean that nothing ran.

// doParts is Do on a cluster.
func (b *Broker) doParts(ctx context.Context, j *Job) error {
	if err := b.bindJob(ctx, j); err != nil {
		return err
	}

	parts := b.parts(ctx, j)
	j.requests = parts
	others := parts
	if j.Idempotency.First {
		if b.run(ctx, j, parts[:1]); parts[0].err != nil {
			return j.collect(parts[:1])
		}
		others = parts[1:]
	}
	b.run(ctx, j, others)
	b.awaitTrims(ctx, parts...)
	return j.collect(parts)
}

func (j *Job) userIDs() []string {
	list := make([]string, len(j.Drafts))
	for i := range j.Drafts {
		list[i] = j.Drafts[i].UserID
	}
	return list
}

// parts returns the parts of a job, in the order of their first drafts. Those whose fallbacks,
// expiries or things could not be stored have an error, and must not be run.
func (b *Broker) parts(ctx context.Context, j *Job) (parts []*request) {
	references, errs := make([][]string, len(j.Drafts)), make([]error, len(j.Drafts))
	if anyPlanned(j.Drafts) {
		all := make([]*notify.Draft, len(j.Drafts))
		for i := range j.Drafts {
			all[i] = &j.Drafts[i]
		}
		references, errs = b.refer(ctx, all...)
	}
	for i, err := range b.boxes.PlanExpiry(ctx, j.Drafts) {
		errs[i] = cmp.Or(errs[i], err)
	}
	for i, err := range b.listUsers(ctx, j.Drafts) {
		errs[i] = cmp.Or(errs[i], err)
	}
	byUser := make(map[string]*request, len(j.Drafts))
	for i, d := range j.Drafts {
		r := byUser[d.UserID]
		if r == nil {
			r = &request{}
			byUser[d.UserID], parts = r, append(parts, r)
		}
		r.drafts, r.places, r.references = append(r.drafts, d), append(r.places, i), append(r.references, references[i])
		if j.guards != nil {
			r.guards = append(r.guards, j.guards[i])
		}
		r.err = cmp.Or(r.err, errs[i])
	}
	for _, r := range parts {
		r.weight, r.receipts = weigh(r.drafts), make([]Receipt, len(r.drafts))
		b.complete(r, j)
	}
	return parts
}

// collect puts the receipts of the parts in the order of the job's drafts. It fails if no part succeeded.
func (j *Job) collect(parts []*request) (err error) {
	receipts, replayed, failed := make([]Receipt, len(j.Drafts)), true, 0
	for _, r := range parts {
		r.conclude()
		if r.err != nil {
			failed++
			if err == nil || errors.Is(r.err, errReplicas) { // any other error says that nothing was stored
				err = r.err
			}
		}
		replayed = replayed && r.replayed
		for i, place := range r.places {
			if receipts[place] = r.receipts[i]; r.err != nil {
				receipts[place] = Receipt{Err: r.err}
			}
		}
	}
	if failed == len(parts) {
		return err
	}
	j.Receipts, j.Replayed = receipts, replayed
	return nil
}

// run runs the parts, and stores the result of each in it. It sends a part again whose user's
// slot is moving to another server.
func (b *Broker) run(ctx context.Context, j *Job, parts []*request) {
	b.follow(ctx, j, slices.DeleteFunc(slices.Clone(parts), func(r *request) bool { return r.err != nil }))
}

// follow is run for parts that are new, or that Redis has redirected. It overwrites the slice.
func (b *Broker) follow(ctx context.Context, j *Job, parts []*request) {
	until := b.moved()
	for move := (redisx.Move{}); len(parts) > 0; {
		b.runOnce(ctx, j, parts)
		parts = slices.DeleteFunc(parts, func(r *request) bool { return !redisx.Moving(r.err) })
		if len(parts) == 0 || !move.Wait(ctx, until) {
			return
		}
	}
}

// moved returns until when a publish waits for its user's slot to arrive at another server. Redis
// answers all that time, so the wait is no part of Options.Budget.
func (b *Broker) moved() time.Time { return time.Now().Add(max(b.o.Budget, redisx.MoveTime)) }

// runOnce sends the parts of each server together, to all servers at the same time.
func (b *Broker) runOnce(ctx context.Context, j *Job, parts []*request) {
	byShard := map[*shard][]*request{}
	for _, r := range parts {
		s, err := b.shardOf(ctx, r.drafts[0].UserID, r.err)
		if r.err = nil; err != nil {
			r.err = redisx.Unavailable("publish", err)
			continue
		}
		r.untraced = len(byShard[s]) > 0 && j.guards == nil
		byShard[s] = append(byShard[s], r)
	}
	var all sync.WaitGroup
	bulk, weight := len(j.Drafts) > 1, weigh(j.Drafts)
	for s, requests := range byShard {
		if len(byShard) == 1 {
			s.publish(ctx, requests, bulk, weight)
		} else {
			all.Go(func() { s.publish(ctx, requests, bulk, weight) })
		}
	}
	all.Wait()
}
