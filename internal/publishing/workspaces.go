package publishing

import (
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"sync"
	"syscall"

	"herald/internal/channel/email/emailcontent"
	"herald/internal/notify"
	"herald/internal/publishing/schedule"
	"herald/internal/redis/redisx"
	"herald/limiter"
	"herald/patterns/idempotent"
)

// A request first reserves its cost against the rate limit of each workspace that it names. Only then is the
// publisher's own rate limit checked. With this order, a denial by a workspace never requires a refund to the
// publisher's limit, whether that limit is enforced in the Redis publish script or with a permits.Pool. If the
// request is then rejected, by the publisher's limit or for any other reason, the workspace reservations are canceled.

// WorkspaceError means that a workspace's rate limit has rejected the request. It wraps ErrDenied. With this error,
// Outcome.Decision describes the publisher's limit, not the workspace's. The request has not been charged to the
// publisher's limit.
type WorkspaceError struct {
	Workspace string
	Decision  limiter.Decision // the decision of the workspace's limit
}

func (e *WorkspaceError) Error() string {
	return "publishing: the rate limit of the workspace " + strconv.Quote(e.Workspace) + " was exceeded"
}

// Unwrap returns ErrDenied.
func (*WorkspaceError) Unwrap() error { return ErrDenied }

// charge is the amount that a request counts against one workspace's rate limit.
type charge struct {
	workspace string
	cost      int
	decision  limiter.Decision
}

// needsReservation reports whether a request still has to pass the limits of its workspaces.
func (p *Publisher) needsReservation(r *Request) bool {
	if p.WorkspaceLimit == nil || p.WorkspaceLimit.Limit().Off() || r.Refused != nil || r.reserved != nil {
		return false
	}

	for i := range r.drafts {
		if r.drafts[i].Workspace != "" {
			return true
		}
	}

	return false
}

// charges returns the cost of a request's remaining drafts for each of its workspaces.
func (r *Request) charges() []charge {
	var list []charge
	index := map[string]int{}

	for i := range r.drafts {
		workspace := r.drafts[i].Workspace
		if workspace == "" || (r.stored != nil && r.stored[i]) {
			continue
		}

		if _, ok := index[workspace]; !ok {
			index[workspace] = len(list)
			list = append(list, charge{workspace: workspace})
		}
		list[index[workspace]].cost++
	}

	return list
}

// admitToWorkspaces reserves a request's cost against the rate limits of its workspaces, or returns why the request is
// rejected.
func (p *Publisher) admitToWorkspaces(ctx context.Context, client string, r *Request) (Outcome, error) {
	charges := r.charges()

	// A reservation that is later canceled can cause other requests to be denied needlessly in the meantime. Such a
	// cancellation is more likely if the request has several workspaces or its publisher was denied recently. In those
	// cases, check all limits before reserving anything.
	var denial *WorkspaceError
	if len(charges) > 1 || p.denials.recent(client) {
		denial = decideAll(ctx, charges, p.WorkspaceLimit.Check)
		if denial == nil {
			decision := p.Limit.Check(ctx, client, r.cost())
			if !decision.Allowed {
				p.Limit.Count(decision)
				return Outcome{Decision: decision}, ErrDenied
			}
		}
	}

	if denial == nil && len(charges) > 0 {
		denial = p.reserve(ctx, r, charges)
	}
	if denial == nil {
		return Outcome{}, nil
	}

	return Outcome{Decision: p.Limit.Check(ctx, client, 0)}, denial
}

// reserveAtOnce tries to reserve a single workspace's cost without waiting for Redis, and reports whether it has
// succeeded.
func (p *Publisher) reserveAtOnce(client string, r *Request) bool {
	if !p.WorkspaceLimit.InMemory() || p.denials.recent(client) {
		return false
	}

	return p.reserve(context.Background(), r, r.charges()) == nil
}

// reserve reserves either all charges or none.
func (p *Publisher) reserve(ctx context.Context, r *Request, charges []charge) *WorkspaceError {
	denial := decideAll(ctx, charges, p.WorkspaceLimit.Reserve)
	if denial != nil {
		p.cancel(charges)
		return denial
	}

	r.reserved = charges

	return nil
}

func (p *Publisher) cancel(charges []charge) {
	forEach(charges, func(c *charge) {
		// If this fails, the cost keeps counting against the workspace until it leaves the limiter's time window.
		_ = p.WorkspaceLimit.Revoke(context.Background(), c.workspace, c.cost, c.decision)
	})
}

// settleReservations is called when a request has ended. It cancels the workspace reservations if the request has
// stored nothing. Otherwise it counts one decision in the workspace limiter's statistics. If the request was only
// partly stored, it keeps the cost of the added drafts, and cancels the rest.
func (p *Publisher) settleReservations(r *Request, added []*notify.Draft, partly bool, err error) {
	charges := r.reserved
	if charges == nil {
		return
	}
	r.reserved = nil

	if err != nil && r.storedNothing(err) {
		p.cancel(charges)
		return
	}

	if partly {
		kept := map[string]int{}
		for _, d := range added {
			kept[d.Workspace]++
		}
		for i := range charges {
			charges[i].cost = max(charges[i].cost-kept[charges[i].workspace], 0)
		}
		p.cancel(charges)
	}

	failedOpen := slices.IndexFunc(charges, func(c charge) bool { return c.decision.FailedOpen })
	p.WorkspaceLimit.Count(charges[max(failedOpen, 0)].decision)
}

// storedNothing reports whether a request that has ended with err is taken to have stored no notification.
//
// If Redis has not responded in time, that is likely but not certain, because Redis rejects a publish that reaches it
// late. Such a request must not count, or the retries during an outage would lock the workspace out. A connection that
// breaks is different: Redis may well have run the publish, and only the requests that were under way are affected.
func (r *Request) storedNothing(err error) bool {
	is := func(target error) bool { return errors.Is(err, target) }

	if slices.ContainsFunc([]error{redisx.ErrUnconfirmed, io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET}, is) {
		return false
	}

	return r.isRejection(err) || slices.ContainsFunc([]error{
		ErrDenied, emailcontent.ErrFilesFull, schedule.ErrFenced,
		redisx.ErrOverloaded, redisx.ErrUnavailable, idempotent.ErrUnavailable,
	}, is)
}

// decideAll calls decide for each charge, and stores the rate limit's decision in the charge. It returns the denial
// that lasts longest, or nil if no charge was denied.
func decideAll(ctx context.Context, charges []charge, decide func(context.Context, string, int) limiter.Decision) *WorkspaceError {
	forEach(charges, func(c *charge) { c.decision = decide(ctx, c.workspace, c.cost) })

	var longest *WorkspaceError
	for _, c := range charges {
		switch {
		case c.decision.Allowed:
		case c.decision.TooCostly:
			return &WorkspaceError{Workspace: c.workspace, Decision: c.decision}
		case longest == nil || c.decision.RetryAfter > longest.Decision.RetryAfter:
			longest = &WorkspaceError{Workspace: c.workspace, Decision: c.decision}
		}
	}

	return longest
}

// forEach calls f for all charges concurrently, so that they share round trips and one timeout.
func forEach(charges []charge, f func(*charge)) {
	if len(charges) == 1 {
		f(&charges[0])
		return
	}

	var all sync.WaitGroup
	for i := range charges {
		all.Go(func() { f(&charges[i]) })
	}
	all.Wait()
}
