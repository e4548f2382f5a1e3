package publishing

import (
	"context"
	"errors"
	"slices"

	"herald/internal/message/via"
	"herald/internal/redis/membership"
	"herald/notify"
	"herald/patterns/idempotent"
)

// A node of release 0.10.0 drops the later steps of a scheduled notification, and holds back a whole fallback that names
// a custom channel. So both wait until Publisher.Updated succeeds.

func namesCustom(f *notify.Fallback) bool { return slices.ContainsFunc(f.Channels(), via.IsCustom) }

func needsUpdatedNodes(item *notify.BatchItem) bool {
	f := item.Fallback

	return item.Err == nil && f != nil && (len(f.Later) > 0 || namesCustom(f))
}

// checkNodes rejects a whole request if one of its items must wait, unless it repeats one that was accepted.
func (p *Publisher) checkNodes(ctx context.Context, r *Request) {
	if p.Updated == nil || !r.has(needsUpdatedNodes) {
		return
	}

	// Such a node publishes the other items of a batch, and a retry here must not be taken for the same request.
	if r.Batch && r.Idempotency.Key != "" {
		r.Idempotency.Print = idempotent.Fingerprint("steps", []byte(r.Idempotency.Print))
	}

	if err := p.Updated.Check(ctx); err != nil && !p.isRetry(ctx, r) {
		r.Refused = err
	}
}

// mayWaitForNodes reports whether publishing a request with one draft could have to ask Redis about the nodes.
func (p *Publisher) mayWaitForNodes(r *Request) bool {
	if p.Updated == nil || len(r.drafts) != 1 {
		return false
	}

	return (r.has(needsUpdatedNodes) || namesCustom(r.drafts[0].FallbackUnder(p.Fallbacks))) && !p.Updated.Open()
}

const outdatedRule = "until all nodes are updated, a rule in HERALD_FALLBACK omits custom channels"

// ruleIsTooNew reports whether a draft's fallback f comes from a rule, and names a custom channel while an older node runs.
func (p *Publisher) ruleIsTooNew(d *notify.Draft, f *notify.Fallback) bool {
	if d.Fallback != nil || p.Updated == nil || !namesCustom(f) {
		return false
	}

	_, outdated := errors.AsType[*membership.OutdatedError](p.Updated.Check(context.Background()))

	return outdated
}

// FallbackOf returns the fallback with which a draft is published now, or nil.
func (p *Publisher) FallbackOf(d *notify.Draft) *notify.Fallback {
	f := d.FallbackUnder(p.Fallbacks)
	if p.ruleIsTooNew(d, f) {
		return f.Without(via.IsCustom)
	}

	return f
}
