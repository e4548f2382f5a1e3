package app

import (
	"time"

	"herald/internal/channel/email"
	"herald/internal/publishing"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/patterns/idempotent"
)

// idempotencyLease is the time after which a request whose node died may be repeated.
const idempotencyLease = 5 * time.Second

// recordLife is how long the record of a request that schedules lives. After an outage it decides whether
// pending entries are delivered, so a short HERALD_IDEMPOTENCY_TTL does not apply.
func (g *Gateway) recordLife() time.Duration { return max(g.cfg.IdempotencyTTL, 24*time.Hour) }

// publisher is the path that every publish takes.
func publisher(g *Gateway) module.Module {
	p := &publishing.Publisher{Broker: g.broker, Limit: g.limits.publishes, Fallbacks: g.cfg.fallback, History: g.history, Idempotency: func(client string) *idempotent.Processor {
		return idempotent.New(g.commands, client, idempotent.Options{Lease: idempotencyLease, Keep: g.recordLife(), Budget: g.budget, Prefix: g.keys.Prefix})
	}}
	p.Emails = g.emails
	p.Permits = g.limits.permits
	p.WorkspaceLimit = g.limits.workspaces
	p.LogDenials(g.log)
	if g.directory != nil { // never an interface that holds nil
		p.Recipients = g.directory
	}
	if why := findFeature[*webhookSettings](g.cfg).noFallbacks(); why != "" {
		p.WithoutWebhooks(why, g.log)
	}
	if g.sendsEmail() {
		warnOfEmptyEmails(p, g.log)
		g.add(g.emailUseRecorder(p))
	} else {
		p.WithoutChannel(email.Via.Name, noSMTP, g.log)
	}
	findFeature[*emailSettings](g.cfg).warnOfRelativeURLs(p, g.log, g.workspaces)
	g.warnOfUnlistedChannels(p)
	g.publisher = p
	return api.Publishing(p)
}
