package publishing

import (
	"context"
	"errors"
	"slices"

	"herald/internal/channel/email/emailcontent"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
)

// Each notification counts once toward the rate limits, in the attempt that stores it. An attempt is first charged for
// all of its notifications, because most attempts are the first. Afterwards it gets back the cost of what it did not
// store. If a limit denies it, it is charged again without the notifications that an earlier attempt has stored.

// cost returns how many of a request's notifications may remain to be stored.
func (r *Request) cost() int {
	if r.Refused != nil {
		return 0
	}

	cost := len(r.drafts)
	for _, stored := range r.stored {
		if stored {
			cost--
		}
	}

	return cost
}

// settleLimits refunds what an attempt was charged for notifications that it did not store, and updates out.Decision.
func (p *Publisher) settleLimits(client string, r *Request, out *Outcome, err error) {
	refund := 0
	var added []*notify.Draft

	switch {
	case err == nil && !out.Replayed && len(r.drafts) == 1: // the usual case has nothing to refund
	case err == nil, errors.Is(err, redisx.ErrUnconfirmed):
		added = r.added(out.Replayed, err)
		refund = r.charged - len(added)
	case r.reserved == nil && (r.isRejection(err) || errors.Is(err, emailcontent.ErrFilesFull)):
		// The cost keeps a client from repeating its mistake without end. With a workspace it is refunded, because the
		// workspace's limit does not count the request, and so cannot keep it from using up the publisher's.
	case r.charged == 1 && p.Permits != nil && !errors.Is(err, broker.ErrMayBeRetry):
		// A busy node has paid with a permit, which cannot be refunded. Trying would only add load during a failure.
	case r.storedNothing(err):
		refund = r.charged
	}

	// If a refund fails, the cost counts until it leaves the time window.
	if refund > 0 {
		failed := p.Limit.Revoke(context.Background(), client, refund, out.Decision)
		if failed == nil {
			out.Decision.Remaining = min(out.Decision.Remaining+refund, out.Decision.Limit.N)
		}
	}

	r.charged = 0
	p.settleReservations(r, added, refund > 0, err)
}

// added returns the drafts that an attempt has stored. The attempt has succeeded, or is unconfirmed.
func (r *Request) added(replayed bool, err error) []*notify.Draft {
	added := r.job.Added()

	// Scheduled notifications take effect with the first immediate one, or else with the request's success.
	othersAdded := len(added) > 0 && added[0] == &r.job.Drafts[0]
	switch {
	case r.broadcast():
		othersAdded = !replayed
	case r.scheduled == len(r.drafts):
		othersAdded = !replayed && err == nil
	}

	for i := range r.drafts {
		if othersAdded && (r.broadcast() || r.whens[i].Scheduled()) {
			added = append(added, &r.drafts[i])
		}
	}

	return added
}

// findStored reports for each draft whether an earlier attempt has stored it. It returns nil if none has.
func (p *Publisher) findStored(ctx context.Context, r *Request) []bool {
	if !p.isRetry(ctx, r) {
		return nil
	}

	idem := r.Idempotency
	complete := r.broadcast()
	if !complete && r.scheduled > 0 {
		response, _ := p.Idempotency(idem.Client).Result(ctx, idem.Key) // without it, the retry pays for what may be stored
		complete = response != nil
		idem = r.immediateHalf()
	}

	stored := slices.Repeat([]bool{complete}, len(r.drafts))
	if complete {
		return stored
	}
	if r.scheduled == len(r.drafts) {
		return nil
	}

	immediate := p.Broker.Stored(ctx, idem, r.immediateUsers())
	next := 0
	for i := range stored {
		if r.whens[i].Scheduled() {
			stored[i] = immediate[0]
		} else {
			stored[i] = immediate[next]
			next++
		}
	}

	return stored
}

// sampledRecords is how many users' records isRetry reads on a Cluster. Every denied request pays for them. An attempt
// that has stored much has hardly missed all of these users.
const sampledRecords = 16

// isRetry reports whether Redis has an idempotency record of this exact request.
func (p *Publisher) isRetry(ctx context.Context, r *Request) bool {
	idem := r.Idempotency

	switch {
	case idem.Key == "":
		return false
	case r.scheduled > 0 && !r.broadcast():
		claimed, err := p.Idempotency(idem.Client).Claimed(ctx, idem.Key, idem.Print)
		return err == nil && claimed
	}

	owners := p.recordOwners(r)

	return p.Broker.Recorded(ctx, idem, owners[:min(len(owners), sampledRecords)]...)
}

// recordOwners returns the users under whom a request has its idempotency records.
func (p *Publisher) recordOwners(r *Request) []string {
	switch {
	case r.broadcast() && p.Broadcasts != nil:
		return []string{p.Broadcasts.RecordOwner()}
	case p.Broker.Single() || r.scheduled == len(r.drafts): // all recipients share one record
		return []string{r.drafts[0].UserID}
	}

	return r.immediateUsers()
}
