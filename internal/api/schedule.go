package api

import (
	"context"
	"errors"
	"time"

	"herald/internal/module"
	"herald/internal/schedule"
)

var (
	metricPending   = module.NewMetric("scheduled_pending", "Scheduled notifications in Redis at the last poll of this node.")
	metricAdded     = module.NewMetric("scheduled_total", "Notifications scheduled through this node.")
	metricPublished = module.NewMetric("scheduled_delivered_total", "Scheduled notifications published by this node.")
	metricCancelled = module.NewMetric("scheduled_cancelled_total", "Scheduled notifications cancelled through this node.")
	metricPostponed = module.NewMetric("scheduled_postponed_total", "Scheduled notifications that Redis refused to publish and that are postponed by a minute.")
	metricTakenBack = module.NewMetric("scheduled_taken_back_total", "Scheduled notifications removed by this node, because the request that they came with failed.")
	metricLate      = module.NewMetric("scheduled_late_seconds", "Delay of scheduled notifications that this node delivered.")
)

// Schedule publishes scheduled notifications when they are due.
func Schedule(s *schedule.Scheduler) module.Module {
	return module.Module{
		Run: s.Run, Wake: s.Look,
		Metrics: func(m module.Metrics) {
			st := s.Stats()
			m.Gauge(metricPending, float64(st.Pending))
			m.Count(metricAdded, st.Added)
			m.Count(metricPublished, st.Delivered)
			m.Count(metricCancelled, st.Cancelled)
			m.Count(metricPostponed, st.Failed)
			m.Count(metricTakenBack, st.TakenBack)
			module.Histogram(m, metricLate, st.Late, time.Second)
		},
		Erase: func(ctx context.Context, userID string) error { return cancelAll(ctx, s, userID) }, EraseStage: module.Sources,
	}
}

// cancelPage is how many scheduled notifications cancelAll lists at a time.
const cancelPage = 100

// cancelAll cancels a user's scheduled notifications.
func cancelAll(ctx context.Context, s *schedule.Scheduler, userID string) error {
	for after := ""; ; {
		list, more, err := s.List(ctx, userID, after, cancelPage)
		if err != nil {
			return err
		}
		for _, e := range list {
			if err := s.Cancel(ctx, e.ID); err != nil && !errors.Is(err, schedule.ErrNotFound) {
				return err
			}
			after = e.ID
		}
		if !more {
			return nil
		}
	}
}
