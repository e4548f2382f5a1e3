package publishing

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
)

// Broadcasts takes notifications for topics and for everyone (broadcast.Broadcasts).
type Broadcasts interface {
	Accept(ctx context.Context, d *notify.Draft, to *notify.Audience, when notify.When, idem broker.Idempotency) (id string, replayed bool, err error)
	// RecordOwner returns the name that stands in for a user in the key of a broadcast's idempotency record.
	RecordOwner() string
	// Warnings returns the warnings for the response to a request.
	Warnings(ctx context.Context, d *notify.Draft, to *notify.Audience) []string
}

// broadcast reports whether the request is for topics or for everyone. A batch never is.
func (r *Request) broadcast() bool { return len(r.Items) == 1 && r.Items[0].Audience != nil }

func (p *Publisher) publishBroadcast(ctx context.Context, r *Request) (body []byte, replayed bool, _ error) {
	if p.Broadcasts == nil {
		return nil, false, &notify.FieldError{Field: "topics and everyone", Problem: "are not supported by this server"}
	}
	item := &r.Items[0]
	warnings := p.Broadcasts.Warnings(ctx, &r.drafts[0], item.Audience)
	id, replayed, err := p.Broadcasts.Accept(ctx, &r.drafts[0], item.Audience, item.When, r.Idempotency)
	if err != nil {
		return nil, replayed, err
	}
	body, err = p.render(r, []Receipt{{Broadcast: id, Warning: strings.Join(warnings, "; ")}})
	return body, replayed, err
}

// Copier publishes the copies of broadcasts as their recipients want them.
type Copier struct{ p *Publisher }

// Copier returns what Broadcasts publish with. Call it before the first publish.
func (p *Publisher) Copier() Copier {
	p.direct = new(atomic.Uint64)
	return Copier{p}
}

func (p *Publisher) countDirect() {
	if p.direct != nil {
		p.direct.Add(1)
	}
}

// Direct returns how many requests this node has had that were no broadcasts.
func (c Copier) Direct() uint64 { return c.p.direct.Load() }

// Copy is broker.PublishCopies for drafts that are not marked yet.
func (c Copier) Copy(ctx context.Context, drafts []notify.Draft, copies []broker.Copy) ([]broker.Receipt, error) {
	if _, err := c.p.mark(ctx, drafts); err != nil {
		return nil, err
	}
	return c.p.Broker.PublishCopies(ctx, drafts, copies)
}

// Mark sets Skip of ephemeral drafts that their recipients do not want now, by both sources of preferences.
// It sets Quiet instead during a recipient's pause.
// After an error some drafts are not marked, and none may be sent.
func (c Copier) Mark(ctx context.Context, drafts []notify.Draft) error {
	if _, err := c.p.mark(ctx, drafts); err != nil {
		return err
	}
	for _, err := range c.p.Broker.Preferences().Mark(ctx, drafts) {
		if errors.Is(err, redisx.ErrUnavailable) { // a damaged record mutes nothing
			return err
		}
	}
	return nil
}
