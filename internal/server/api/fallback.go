package api

import (
	"time"

	"herald/internal/delivery"
	"herald/internal/fallback"
	"herald/internal/notify/via"
	"herald/internal/server/api/module"
)

var metricFallback = module.NewMetric("fallback_total", "Fallbacks that this node handled, by outcome. pushed, mobile_sent, told and emailed mean sent by Web Push, mobile push, webhook and email, and a custom channel's name followed by _sent means sent on that channel. needless means that the user had the notification in time, or has muted it. unreached means that there was nowhere to send it. refused means that a push service rejected it, and counts each browser. given_up means that its retries were exhausted: it failed for a day, or waited for a week. A digest counts once, and each notification that it leaves out counts as needless.", "outcome")

var metricBacklog = module.NewMetric("delivery_queued", "Messages in the queue of a channel at the last check of this node.", "channel")

var metricOldest = module.NewMetric("delivery_oldest_age_seconds", "How long the oldest queued email or push notification had been due when this node last checked.", "channel")

// Fallback reaches users who do not get a notification in time.
func Fallback(f *fallback.Fallback) module.Module {
	return module.Module{
		Send: f.Run, Run: f.FollowChanges, Wake: f.Look, DataLost: f.DataLost, Forget: f.ForgetTraced,
		Health: func(fields map[string]any) {
			backlog := f.Backlog()
			oldest := f.Oldest()
			custom := map[string]any{}

			for channel, r := range f.Reports() {
				health := channelHealth(r)
				if backlog[channel] > 0 {
					health["waiting"] = backlog[channel]
					health["oldestAgeMs"] = oldest[channel].Milliseconds()
				}

				if via.IsCustom(channel) { // its name could be that of another field
					custom[channel] = health
					fields["channels"] = custom
				} else {
					fields[channel] = health
				}
			}

			if trouble := f.AppTrouble(); trouble.Paused {
				fields["preferences"] = channelHealth(delivery.Report{Trouble: trouble})
			}
		},
		Incident: func() *module.Incident {
			trouble := f.AppTrouble()
			if !trouble.Paused {
				return nil
			}

			return &module.Incident{
				Title: "Your app does not return preferences", At: time.UnixMilli(trouble.At), Ongoing: true,
				Detail: "Some " + public(trouble.Words) + ". They go out when your app responds.",
			}
		},
		Metrics: func(m module.Metrics) {
			for channel, r := range f.Reports() {
				channelMetrics(m, channel, r)
			}
			module.CountEach(m, metricFallback, f.Outcomes())
			for channel, n := range f.Backlog() {
				m.Gauge(metricBacklog, float64(n), channel)
			}
			for channel, age := range f.Oldest() {
				m.Gauge(metricOldest, age.Seconds(), channel)
			}
		},
	}
}
