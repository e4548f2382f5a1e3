package api

import (
	"herald/internal/module"
	"herald/webhook"
)

var (
	metricOutbox       = module.NewMetric("outbox_items_total", "Items of an outbox, such as webhooks, by what this node did with them. retried: failed attempts; refused: no longer true or wanted; dropped: the outbox was full.", "outbox", "outcome")
	metricOutboxQueues = module.NewMetric("outbox_queues", "Users with items in an outbox at this node's last poll.", "outbox")
	metricWebhook      = module.NewMetric("webhook_disabled", "1 while the webhook endpoint is disabled, because all attempts of a day have failed.")
)

// Webhooks posts events to the backend. s may be nil.
func Webhooks(s *webhook.Sender) module.Module {
	if s == nil {
		return module.Module{}
	}
	return module.Module{
		Run: s.Run, Wake: s.Look,
		Erase:  s.Forget, // after the log, when not even a running fallback can store another event
		Health: func(fields map[string]any) { fields["webhook"] = s.Health() },
		Metrics: func(m module.Metrics) {
			m.Gauge(metricWebhook, module.OneIf(s.Health().Status == "disabled"))
			st := s.Stats()
			m.Gauge(metricOutboxQueues, float64(st.Queues), "webhook")
			module.CountEach(m, metricOutbox, map[string]uint64{
				"added": st.Added, "sent": st.Sent, "retried": st.Retried, "refused": st.Refused, "given_up": st.GivenUp, "dropped": st.Dropped,
			}, "webhook")
		},
	}
}
