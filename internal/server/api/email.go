package api

import (
	"herald/internal/channel/email"
	"herald/internal/channel/email/emailcontent"
	"herald/internal/server/api/module"
)

var (
	metricEmailConnections  = module.NewMetric("email_connections_total", "Connections that this node opened to the mail server.")
	metricEmailFailedLogins = module.NewMetric("email_failed_logins_total", "Logins that the mail server rejected.")
)

// Email delivers fallbacks by e-mail.
func Email(channel *email.Channel) module.Module {
	return module.Module{
		Delivery: channel, Run: channel.Run, Close: channel.Close,
		Metrics: func(m module.Metrics) {
			st := channel.Stats()
			m.Count(metricEmailConnections, st.Connections)
			m.Count(metricEmailFailedLogins, st.FailedLogins)
		},
	}
}

// EmailContents erases a user from the e-mails of publishes.
func EmailContents(store *emailcontent.Store) module.Module { return module.Module{Erase: store.Erase} }
