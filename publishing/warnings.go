package publishing

import (
	"log/slog"
	"strings"
	"time"

	"herald/internal/redisx"
	"herald/notify"
)

// warnEvery is the interval between log lines about the same mistake in the configuration.
const warnEvery = time.Hour

// missingChannel is why fallbacks cannot go via a channel.
type missingChannel struct {
	name    string
	warning string
	log     *slog.Logger
	lines   redisx.Throttle
}

// WithoutWebhooks tells p that fallbacks via webhook are not sent, and why. A notification whose
// fallback names that way then gets a Receipt.Warning, which is logged once an hour. Call it before
// the first publish.
func (p *Publisher) WithoutWebhooks(why string, log *slog.Logger) {
	p.WithoutChannel(notify.ViaWebhook, why, log)
}

// WithoutChannel is WithoutWebhooks for any channel.
func (p *Publisher) WithoutChannel(name, why string, log *slog.Logger) {
	m := &missingChannel{name: name, warning: "a fallback via " + name + " is not sent, because " + why, log: log}
	m.lines.Every = warnEvery
	p.missing = append(p.missing, m)
}

// render adds the warnings to the receipts of a request, and encodes the response.
func (p *Publisher) render(r *Request, receipts []Receipt) ([]byte, error) {
	for _, m := range p.missing {
		for i := range receipts {
			d := &r.drafts[i]
			f := d.Fallback
			if f == nil { // a scheduled notification gets its rule when it is due
				f = notify.FallbackOf(p.Fallbacks, d.Kind)
			}
			if d.Ephemeral || !f.Names(m.name) {
				continue
			}
			if receipts[i].Warning = strings.TrimPrefix(receipts[i].Warning+"; "+m.warning, "; "); m.lines.Allow() {
				m.log.Warn(m.warning, "client", r.Idempotency.Client)
			}
		}
	}
	return r.Render(receipts)
}
