package api

import (
	"regexp"
	"time"

	"herald/internal/channel/email"
	"herald/internal/delivery"
	"herald/internal/notify/via"
	"herald/internal/server/api/module"
)

var (
	metricFailing       = module.NewMetric("delivery_failing", "1 while the messages of a channel, or of one of its apps, have failed for each of the last 20 recipients, on this node or on all together.", "channel")
	metricPaused        = module.NewMetric("delivery_paused", "1 from a failure that pauses a custom channel until your app accepts a message.", "channel")
	metricEmailAttempts = module.NewMetric("email_attempts_total", "Attempts to send an email: sent, refused (final), deferred (retried by itself), failed (it paused the channel) or postponed (a pause had just begun).", "result")
	metricEmailPaused   = module.NewMetric("email_paused", "1 from a failure that pauses email until the mail server accepts a message.")
	metricMobilePaused  = module.NewMetric("mobile_paused", "1 from a rejection of an app's credentials until they change or are accepted.", "app")
)

// channelHealth is a channel's field of GET /health.
func channelHealth(r delivery.Report) map[string]any {
	health := map[string]any{"status": r.Trouble.State()}
	if t := r.Trouble; t != (delivery.Trouble{}) {
		health["reply"], health["at"] = public(t.Words), healthTime(t.At)
	}
	if next := r.NextProbe(); next != 0 {
		health["nextProbeAt"] = healthTime(next)
	}

	apps := map[string]string{}
	for app, why := range r.PausedApps() {
		if why != "" {
			apps[app] = public(why)
		}
	}
	if len(apps) > 0 {
		health["apps"] = apps
	}
	return health
}

func healthTime(unixMs int64) string { return time.UnixMilli(unixMs).UTC().Format(time.RFC3339) }

var ipAddress = regexp.MustCompile(`(\b\d{1,3}(\.\d{1,3}){3}\b|\[[[:xdigit:]]*:[[:xdigit:]:.]*(%\w+)?\])(:\d+)?`)

// public hides the IP addresses in the error of a connection, which describe a private network.
func public(words string) string { return ipAddress.ReplaceAllString(words, "***") }

func channelMetrics(m module.Metrics, channel string, r delivery.Report) {
	m.Gauge(metricFailing, module.OneIf(r.Trouble.Run), channel)
	for app, why := range r.PausedApps() {
		m.Gauge(metricMobilePaused, module.OneIf(why != ""), app)
	}
	if via.IsCustom(channel) {
		m.Gauge(metricPaused, module.OneIf(r.Paused), channel)
	}
	if a := r.Attempts; channel == email.Via.Name {
		m.Gauge(metricEmailPaused, module.OneIf(r.Paused))
		module.CountEach(m, metricEmailAttempts, map[string]uint64{
			"sent": r.Sent, "refused": a.Refused, "deferred": a.Retried, "failed": a.Paused, "postponed": a.Postponed,
		})
	}
}
