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
	p.warnOfItems(r, receipts)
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
			if receipts[i].warn(m.warning); m.lines.Allow() {
				m.log.Warn(m.warning, "client", r.Idempotency.Client)
			}
		}
	}
	return r.Render(receipts)
}

// warnOfItems adds what is wrong with each notification itself.
func (p *Publisher) warnOfItems(r *Request, receipts []Receipt) {
	retention := p.Broker.Boxes().Retention()
	for i := range r.Items {
		item := &r.Items[i]
		if item.Err != nil {
			continue
		}
		warnings := item.Warnings(retention)
		if item.Fallback == nil && !item.Ephemeral && (item.Audience == nil || !item.Audience.Everyone) {
			if text := notify.FallbackOf(p.Fallbacks, item.Kind).Warning(retention); text != "" {
				warnings = append(warnings, "in HERALD_FALLBACK, "+text)
			}
		}
		n, text := max(1, len(item.Users)), strings.Join(warnings, "; ") // a broadcast has one receipt
		for j := range receipts[:n] {
			receipts[j].warn(text)
		}
		receipts = receipts[n:]
	}
}

func (r *Receipt) warn(text string) {
	if r.Warning != "" && text != "" {
		r.Warning += "; "
	}
	r.Warning += text
}
