package publishing

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
	"herald/patterns/idempotent"
)

// This file lets the retry of a request without an idempotency key complete the first attempt. broker/retries.go
// explains how.

// needsLookup reports whether a request must look for an unfinished attempt before it is published. For most single
// notifications, the publish script says so instead.
func (p *Publisher) needsLookup(r *Request) bool {
	if r.Body == nil || r.Refused != nil || len(r.drafts) == 0 {
		return false
	}

	return !r.single() || hasEmail(&r.Items[0]) || p.needsKey(r) || p.unsaved.count.Load() > 0
}

// needsKey reports whether a request needs a generated key from the start. It does if it can fail after storing
// something, unless Broker.Suspend can write its idempotency record afterwards.
func (p *Publisher) needsKey(r *Request) bool {
	switch {
	case r.single(): // Suspend needs the notification in the log, where a newer one may have replaced it
		return (r.drafts[0].CollapseKey != "" || r.drafts[0].Group != nil) && p.Broker.WaitsForReplicas()
	case !r.broadcast() && r.isWithdrawnAfterFailure():
		return false
	}

	return len(r.drafts) > broker.OnePiece || p.Broker.WaitsForReplicas()
}

// isWithdrawnAfterFailure reports whether a request only has notifications that the schedule removes again if it fails.
// That is too late for one that is due soon, or that replaces another.
func (r *Request) isWithdrawnAfterFailure() bool {
	return !r.has(func(item *notify.BatchItem) bool {
		return item.Err == nil && (item.ScheduleKey != "" || max(item.When.Delay, time.Until(item.When.At)) < time.Minute)
	})
}

// lookUp gives a request the key of an identical one that is unfinished. If there is none, it generates a key if the
// request needs one.
func (p *Publisher) lookUp(ctx context.Context, r *Request) error {
	idem := &r.Idempotency
	idem.Print = idempotent.Fingerprint("", r.Body)
	idem.Unique = true

	err := p.unsaved.flush(ctx, idem.Print)
	if err != nil {
		return err
	}

	idem.Key, err = p.Broker.Resume(ctx, p.keyless(r))
	r.continues = idem.Key != ""

	if r.continues {
		r.stored = p.findStored(ctx, r)
	} else if err == nil && p.needsKey(r) {
		idem.Key = broker.GenerateKey()
	}

	return err
}

func (p *Publisher) keyless(r *Request) broker.Keyless {
	return broker.Keyless{Idempotency: r.Idempotency, Users: p.recordOwners(r), Single: r.single()}
}

// needsSecondTry reports whether a failed request must be published once more, and prepares it for that. There are two
// reasons: the script has asked for a lookup, or a limit has denied a retry whose remaining notifications cost less.
func (p *Publisher) needsSecondTry(ctx context.Context, r *Request, err error) bool {
	switch {
	case errors.Is(err, broker.ErrMayBeRetry):
		r.Refused = p.lookUp(ctx, r)
		return true
	case !errors.Is(err, ErrDenied) || r.Refused != nil:
		return false
	case r.Body == nil:
		r.stored = p.findStored(ctx, r)
	case r.Idempotency.Print != "": // lookUp has run before the limit decided
		return false
	case !p.Limit.InMemory() || p.Broker.WaitsForReplicas(): // otherwise a single notification is never unconfirmed
		_ = p.lookUp(ctx, r) // after an error the denial stands
	}

	return r.stored != nil
}

// keepsKey reports whether the retry of a request that has failed with err will have the same idempotency key.
func (r *Request) keepsKey(err error) bool {
	return r.Idempotency.Key != "" && (r.Body == nil || r.continues || !r.storedNothing(err))
}

// finishKeyless keeps what the retry of a failed request needs, or deletes it after a success. It returns the request's
// error.
func (p *Publisher) finishKeyless(ctx context.Context, r *Request, err error) error {
	switch {
	case r.Body == nil:
	case err == nil:
		if r.Idempotency.Key != "" && (r.scheduled == 0 || r.broadcast()) { // scheduled notifications may still depend on the records
			p.Broker.DeleteRecords(ctx, p.keyless(r))
		}
	case r.keepsKey(err):
		p.unsaved.add(ctx, r.Idempotency.Print, p.Broker.Suspend(ctx, p.keyless(r), nil))

		if _, running := errors.AsType[*idempotent.RunningError](err); running { // the first attempt still has its lease
			return redisx.Unavailable("publish", redisx.ErrUnconfirmed)
		}
	case r.single() && len(r.job.Added()) == 1:
		r.Idempotency.Key = broker.GenerateKey()
		r.Idempotency.Print = idempotent.Fingerprint("", r.Body)
		p.unsaved.add(ctx, r.Idempotency.Print, p.Broker.Suspend(ctx, p.keyless(r), &r.job))
		p.keepFailedOpen(ctx, r.Idempotency, r.failedOpen, false)
	}

	return err
}

// unsavedRequests holds the unfinished requests that could not be listed in Redis yet, because it is down or rejects
// writes. Usually these are only the ones that were running when the outage began.
type unsavedRequests struct {
	all   sync.Map // *unsavedRequest → nil
	count atomic.Int64
}

type unsavedRequest struct {
	print string
	save  func(context.Context) error
}

const (
	saveInterval = 100 * time.Millisecond // between two tries to list an unfinished request
	maxUnsaved   = 1000                   // on a Cluster, new requests can keep failing while their list's shard is down
)

// add calls save now, and then in the background until it returns nil.
func (u *unsavedRequests) add(ctx context.Context, print string, save func(context.Context) error) {
	err := save(ctx)
	if err == nil || u.count.Load() >= maxUnsaved {
		return
	}

	request := &unsavedRequest{print: print, save: save}
	u.all.Store(request, nil)
	u.count.Add(1)

	go func() {
		for err != nil {
			time.Sleep(saveInterval)
			err = save(context.Background())
		}

		u.all.Delete(request)
		u.count.Add(-1)
	}()
}

// flush lists the requests with a fingerprint now, so that their retry cannot overtake them on this node.
func (u *unsavedRequests) flush(ctx context.Context, print string) (err error) {
	for key := range u.all.Range {
		if request := key.(*unsavedRequest); request.print == print && err == nil {
			err = request.save(ctx)
		}
	}

	return err
}
