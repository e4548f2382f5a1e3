package api

import (
	"time"

	"herald/internal/delivery/email"
	"herald/internal/module"
)

var (
	metricEmailAttempts     = module.NewMetric("email_attempts_total", "Attempts to send an e-mail: sent, refused (final), deferred (retried by itself), failed (it paused the channel) or postponed (a pause had just begun).", "result")
	metricEmailConnections  = module.NewMetric("email_connections_total", "Connections that this node opened to the mail server.")
	metricEmailFailedLogins = module.NewMetric("email_failed_logins_total", "Logins that the mail server rejected.")
	metricEmailPaused       = module.NewMetric("email_paused", "1 from a failure that pauses e-mail until the mail server accepts a message.")
)

// Email delivers fallbacks by e-mail.
func Email(channel *email.Channel) module.Module {
	return module.Module{
		Delivery: channel, Run: channel.Run, Close: channel.Close,
		Health: func(fields map[string]any) { fields["email"] = emailHealth(channel.Stats().Trouble) },
		Metrics: func(m module.Metrics) {
			st := channel.Stats()
			module.CountEach(m, metricEmailAttempts, map[string]uint64{
				"sent": st.Sent, "refused": st.Refused, "deferred": st.Deferred, "failed": st.Failed, "postponed": st.Postponed,
			})
			m.Count(metricEmailConnections, st.Connections)
			m.Count(metricEmailFailedLogins, st.FailedLogins)
			m.Gauge(metricEmailPaused, module.OneIf(st.Trouble.Paused))
		},
	}
}

// emailHealth is the field email of GET /health.
func emailHealth(t email.Trouble) map[string]any {
	if t.Reply == "" {
		return map[string]any{"status": "ok"}
	}
	health := map[string]any{"status": "failing", "reply": t.Reply, "at": time.UnixMilli(t.At).UTC().Format(time.RFC3339)}
	if t.Paused {
		health["status"] = "paused"
	}
	return health
}
