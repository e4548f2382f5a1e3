package api

import (
	"herald/internal/base/capacity"
	"herald/internal/channel/webhook"
	"herald/internal/delivery"
	"herald/internal/notify/via"
	"herald/internal/server/api/module"
)

var (
	metricOutbox       = module.NewMetric("outbox_items_total", "Items of an outbox, such as webhooks, by what this node did with them. retried: failed attempts; refused: no longer true or wanted; dropped: the outbox was full.", "outbox", "outcome")
	metricOutboxQueues = module.NewMetric("outbox_queues", "Users with items in an outbox at this node's last poll.", "outbox")
	metricWebhook      = module.NewMetric("webhook_disabled", "1 while the webhook endpoint is disabled, because all attempts of a day have failed.")
)

// Webhooks posts events to the backend.
func Webhooks(s *webhook.Sender) module.Module {
	return module.Module{
		Send: s.Run, Wake: s.Look, Pools: []capacity.Pool{s.Pool().(capacity.Pool)},
		Erase:  s.Forget, // after the log, when not even a running fallback can store another event
		Health: func(fields map[string]any) { fields["webhook"] = webhookHealth(s) },
		Metrics: func(m module.Metrics) {
			r := s.Report()
			channelMetrics(m, via.Webhook.Name, r)
			m.Gauge(metricWebhook, module.OneIf(r.Trouble.Paused))
			st := s.Stats()
			m.Gauge(metricOutboxQueues, float64(st.Queues), "webhook")
			module.CountEach(m, metricOutbox, map[string]uint64{
				"added": st.Added, "sent": st.Sent, "retried": st.Retried, "refused": st.Refused, "given_up": st.GivenUp, "dropped": st.Dropped,
			}, "webhook")
		},
	}
}

// webhookHealth is channelHealth with the fields and states that only webhooks have.
func webhookHealth(s *webhook.Sender) map[string]any {
	r, h := s.Report(), s.Health()
	if r.Trouble != (delivery.Trouble{}) && r.Trouble.Status == 0 { // the error names a private address
		r.Trouble.Words = "no response"
	}
	health := channelHealth(r)
	for field, value := range map[string]string{"status": h.Status, "since": h.Since, "pausedUntil": h.PausedUntil} {
		if value != "" {
			health[field] = value
		}
	}
	return health
}
