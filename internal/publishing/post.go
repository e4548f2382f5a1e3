package publishing

import (
	"context"
	"errors"
	"fmt"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
	"herald/limiter"
)

// The fast path for publishes serves a Cluster if the limit is off or high enough for blocks. A request with a key
// to bind, or a fallback or expiry to plan, goes back to the router. One that finds no local permit, needs a
// workspace's window in Redis, or that Redis redirects, continues on the ordinary path in a goroutine, so neither the
// event loop nor the rest of its batch waits.

// Postable reports whether a request can be passed to Post. That is a Plain one, or on a Redis Cluster one
// that usually needs only its user's shard: the limit is off or has Permits, and there is no key to
// bind, fallback to plan or thing to list.
func (p *Publisher) Postable(r *Request) bool {
	if p.Plain(r) {
		return true
	}
	return p.simple(r) && (p.Permits != nil || p.Limit.Limit().Off()) && !p.Broker.Binds(r.Idempotency) &&
		r.drafts[0].About == "" && r.drafts[0].Fallback == nil && notify.FallbackOf(p.Fallbacks, r.drafts[0].Kind) == nil
}

// Post is Publish for an event loop, which cannot wait. The request must be Postable. It is sent with
// the next Flush at the latest. answered gets the result, once, and must be quick; it may be called
// before Post returns. last is as in broker.Broker.Post.
func (p *Publisher) Post(client string, r *Request, answered func(out Outcome, err error, last bool)) {
	key := p.Limit.Key(client)

	var permit broker.Admission
	ok := !p.needsLookup(r) && (!p.needsReservation(r) || p.reserveAtOnce(client, r))
	if ok {
		permit, ok = p.permit(key)
	}
	if !ok {
		go respond(answered, true, func() (Outcome, error) { // within the budgets; the caller waits for answered
			return p.Publish(context.Background(), client, r)
		})
		return
	}
	if p.Limit.InMemory() {
		p.postWithLocalLimit(client, r, answered)
		return
	}
	if permit.Asked {
		key = ""
	}
	p.Broker.Post(p.job(r, key), func(err error, last bool) {
		if permit.Asked {
			r.job.Admission = permit
		}
		p.finishPosted(client, r, p.decision(r, err), err, answered, last)
	})
}

// postWithLocalLimit is Post for a limit in memory, which decides before Redis is called.
func (p *Publisher) postWithLocalLimit(client string, r *Request, answered func(out Outcome, err error, last bool)) {
	decision := p.Limit.Ask(context.Background(), client, 1)
	if !decision.Allowed {
		p.finishPosted(client, r, decision, ErrDenied, answered, true)
		return
	}

	p.Broker.Post(p.job(r, ""), func(err error, last bool) { p.finishPosted(client, r, decision, err, answered, last) })
}

// finishPosted responds to a request whose job has ended with jobErr. Unless the request was published or rejected for
// overload, finish may call Redis, and so it needs a goroutine.
func (p *Publisher) finishPosted(client string, r *Request, decision limiter.Decision, jobErr error, answered func(Outcome, error, bool), last bool) {
	published := jobErr == nil && decision.Allowed && !r.job.Replayed
	if published || errors.Is(jobErr, redisx.ErrOverloaded) {
		p.finishJob(client, r, decision, jobErr, answered, last)
		return
	}

	go p.finishJob(client, r, decision, jobErr, answered, true) // within the budgets; the caller waits for answered
}

func (p *Publisher) finishJob(client string, r *Request, decision limiter.Decision, jobErr error, answered func(Outcome, error, bool), last bool) {
	respond(answered, last, func() (Outcome, error) {
		out, err := p.outcome(r, decision, jobErr)

		return p.finish(context.Background(), client, r, out, err)
	})
}

// permit spends a local permit, and returns it as the publish script would. Without Permits none is
// needed, and the Admission is zero. If ok is false, the limit's shard must be asked.
func (p *Publisher) permit(key string) (_ broker.Admission, ok bool) {
	if p.Permits == nil {
		return broker.Admission{}, true
	}
	s, ok := p.Permits.TakeOne(key)
	return broker.Admission{Asked: ok, Clock: s.Clock.UnixMicro(), Numbers: [3]int64{0, int64(s.Remaining), s.Reset.Microseconds()}}, ok
}

// respond passes a result to answered. A panic becomes an error, because the other requests of the batch
// need their responses too.
func respond(answered func(Outcome, error, bool), last bool, result func() (Outcome, error)) {
	var out Outcome
	var err error
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("publish: panic: %v", v)
		}
		answered(out, err, last)
	}()
	out, err = result()
}

// Flush sends what Post has queued.
func (p *Publisher) Flush() { p.Broker.Flush() }
