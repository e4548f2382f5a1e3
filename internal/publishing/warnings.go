package publishing

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"herald/internal/notify"
	"herald/internal/publishing/schedule"
	"herald/internal/redis/redisx"
)

// warnEvery is the interval between log lines about the same mistake in the configuration.
const warnEvery = time.Hour

// channelCheck finds what goes wrong with fallbacks via a channel.
type channelCheck struct {
	name    string
	warning func(*notify.Draft) string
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
	warning := "a fallback via " + name + " is not sent, because " + why
	p.WarnVia(name, log, func(*notify.Draft) string { return warning })
}

// WarnVia asks warning about each notification whose fallback names a channel, with the draft of one of its
// recipients. A result other than "" becomes a Receipt.Warning, and is logged once an hour. Call it before the
// first publish.
func (p *Publisher) WarnVia(name string, log *slog.Logger, warning func(*notify.Draft) string) {
	c := &channelCheck{name: name, warning: warning, log: log}
	c.lines.Every = warnEvery
	p.checks = append(p.checks, c)
}

// render adds the warnings to the receipts of a request, and encodes the response.
func (p *Publisher) render(r *Request, receipts []Receipt) ([]byte, error) {
	p.warnOfItems(r, receipts)
	return r.Render(receipts)
}

// warnOfChannels returns what goes wrong with the channels of a draft's fallback f, which may be nil.
func (p *Publisher) warnOfChannels(r *Request, d *notify.Draft, f *notify.Fallback) (warnings []string) {
	for _, c := range p.checks {
		if d.Ephemeral || !f.Names(c.name) {
			continue
		}
		if text := c.warning(d); text != "" {
			if warnings = append(warnings, text); c.lines.Allow() {
				c.log.Warn(text, "client", r.Idempotency.Client)
			}
		}
	}
	return warnings
}

// warnOfItems adds what is wrong with each notification and its fallback.
func (p *Publisher) warnOfItems(r *Request, receipts []Receipt) {
	retention, drafts := p.Broker.Boxes().Retention(), r.drafts
	for i := range r.Items {
		item := &r.Items[i]
		if item.Err != nil {
			continue
		}
		warnings, fallback := item.Warnings(retention), item.Fallback
		if item.Fallback == nil && !item.Ephemeral && (item.Audience == nil || !item.Audience.Everyone) {
			fallback = item.FallbackUnder(p.Fallbacks) // a scheduled notification gets its rule when it is due
			warnings = append(warnings, ruleWarnings(fallback, item.TTL, retention)...)
		}
		warnings = append(warnings, p.warnOfChannels(r, &drafts[0], fallback)...)
		warnings = append(warnings, p.warnOfEmail(item, fallback)...)
		n, text := max(1, len(item.Users)), strings.Join(warnings, "; ") // a broadcast has one receipt
		for j := range receipts[:n] {
			receipts[j].warn(text)
		}
		receipts, drafts = receipts[n:], drafts[n:]
	}
}

// ruleWarnings returns the warnings that a fallback from HERALD_FALLBACK would get as part of a request. f may be nil.
func ruleWarnings(f *notify.Fallback, ttl, retention time.Duration) []string {
	if f == nil {
		return nil
	}

	var r notify.Request
	r.Fallback = f
	r.TTL = min(ttl, retention) // a longer one has a warning of its own

	warnings := r.Warnings(retention)
	for i, text := range warnings {
		warnings[i] = "in HERALD_FALLBACK, " + text
	}

	return warnings
}

func (r *Receipt) warn(text string) {
	if r.Warning != "" && text != "" {
		r.Warning += "; "
	}
	r.Warning += text
}

// warnOfReplay returns a warning if a repeated response names a scheduled notification that will not be delivered.
func (p *Publisher) warnOfReplay(ctx context.Context, response []byte) string {
	var ids []string
	for _, match := range naming.FindAllStringSubmatch(string(response), -1) {
		if match[1] == "scheduled" {
			ids = append(ids, strings.Trim(match[2], `"`))
		}
	}

	scheduler, ok := p.Schedule.(*schedule.Scheduler)
	if !ok || !scheduler.AnyRemoved(ctx, ids) {
		return ""
	}

	return "this response repeats an earlier one, and a notification that it scheduled has been canceled or replaced since: " +
		"to schedule it again, use a new Idempotency-Key"
}
