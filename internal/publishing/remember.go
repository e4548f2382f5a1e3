package publishing

import (
	"errors"

	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
)

// Limit: A retry publishes again once its key is forgotten. That happens HERALD_IDEMPOTENCY_TTL after its last use,
// when Redis has lost the key, and when you switch to an API key with another name.

// mostRemembered is for how many recipients of one refused request the refusal is remembered.
const mostRemembered = 100

// rememberFailure notes that a request's recipients get nothing, because it failed.
func (p *Publisher) rememberFailure(client string, r *Request, err error) {
	missed := r.drafts
	if stopped, ok := errors.AsType[*broker.IncompleteError](err); ok {
		missed, err = r.missedBy(stopped), stopped.Cause
	}

	e := history.Event{Ref: client}
	switch {
	case err == nil, errors.Is(err, redisx.ErrUnconfirmed): // it was stored
		return
	case errors.Is(err, ErrDenied):
		e.What = history.Denied
	case errors.Is(err, redisx.ErrOverloaded):
		e.What, e.Why = history.Failed, history.Overloaded
	case redisx.Full(err):
		e.What, e.Why = history.Failed, history.Full
	case errors.Is(err, redisx.ErrUnavailable):
		e.What = history.Failed
	default:
		return
	}
	for i := range missed[:min(len(missed), mostRemembered)] {
		e.UserID = missed[i].UserID
		p.History.Add(e.Labelled(missed[i].Labels()))
	}
}

// missedBy returns the drafts that were not published when the request stopped partway. It returns none if the error
// counts only one user's drafts among several, as on a Redis Cluster.
func (r *Request) missedBy(stopped *broker.IncompleteError) []notify.Draft {
	_, now := r.split() // the scheduled drafts have taken effect with the first piece
	if len(now) != stopped.Total {
		return nil
	}

	return now[stopped.Done:]
}

// rememberUnwanted notes what recipients did not want, or not at this hour, by HERALD_RECIPIENTS_URL.
// The broker notes what stored preferences decide.
func (p *Publisher) rememberUnwanted(drafts []notify.Draft, receipts []Receipt) {
	if p.Recipients == nil {
		return
	}
	for i, r := range receipts {
		d := &drafts[i]
		switch {
		case r.Skip != d.Skip:
		case r.Skip != 0:
			p.rememberSkip(d)
		case r.FailedOpen:
			p.rememberFailedOpen(d.UserID, r.ID)
		case d.Quiet && r.ID != 0:
			p.History.Add(history.Event{What: history.Quiet, UserID: d.UserID, ID: r.ID})
		}
	}
}

// rememberSkip notes the Skip that HERALD_RECIPIENTS_URL has given a draft.
func (p *Publisher) rememberSkip(d *notify.Draft) {
	p.History.Add(history.Event{What: history.Skipped, UserID: d.UserID, Why: p.Broker.Preferences().WhySkipped(d, d.Skip), Ref: d.Broadcast}.Labelled(d.Labels()))
}
