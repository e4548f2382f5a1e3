package publishing

import (
	"context"
	"sync/atomic"

	"herald/broker"
	"herald/internal/broadcast"
	"herald/notify"
)

// Broadcasts takes notifications for topics and for everyone (broadcast.Broadcasts).
type Broadcasts interface {
	Accept(ctx context.Context, d *notify.Draft, to *notify.Audience, when notify.When, idem broker.Idempotency) (id string, replayed bool, err error)
}

// broadcast reports whether the request is for topics or for everyone. A batch never is.
func (r *Request) broadcast() bool { return len(r.Items) == 1 && r.Items[0].Audience != nil }

func (p *Publisher) publishBroadcast(ctx context.Context, r *Request) (body []byte, replayed bool, _ error) {
	if p.Broadcasts == nil {
		return nil, false, &notify.FieldError{Field: "topics and everyone", Problem: "are not supported by this server"}
	}
	item := &r.Items[0]
	id, replayed, err := p.Broadcasts.Accept(ctx, &r.drafts[0], item.Audience, item.When, r.Idempotency)
	if err != nil {
		return nil, false, err
	}
	body, err = p.render(r, []Receipt{{Broadcast: id}})
	return body, replayed, err
}

// Copier returns what Broadcasts publish their copies with. Call it before the first publish.
func (p *Publisher) Copier() broadcast.Publisher {
	p.direct = new(atomic.Uint64)
	return copier{p}
}

func (p *Publisher) countDirect() {
	if p.direct != nil {
		p.direct.Add(1)
	}
}

type copier struct{ p *Publisher }

func (c copier) Direct() uint64 { return c.p.direct.Load() }

func (c copier) Copy(ctx context.Context, drafts []notify.Draft, copies []broker.Copy) ([]broker.Receipt, error) {
	if _, err := c.p.mark(ctx, drafts); err != nil {
		return nil, err
	}
	return c.p.Broker.PublishCopies(ctx, drafts, copies)
}

func (c copier) Mark(ctx context.Context, drafts []notify.Draft) error {
	_, err := c.p.mark(ctx, drafts)
	return err
}
